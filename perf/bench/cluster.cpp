#include "cluster.h"

#include <algorithm>
#include <utility>

#include "clocks.h"
#include "esc/client/remedy.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/list_offsets.h"

namespace esc::bench {

namespace {

constexpr Nanos kConnectTimeout = 5 * kSecond;
constexpr Nanos kCallTimeout = 30 * kSecond;
constexpr Nanos kRetryPause = 20 * kMillisecond;

Error kafka_error(std::string_view what, wire::ErrorCode code, wire::NullableString message = std::nullopt) {
  std::string text = std::string(what) + ": " + std::string(wire::to_string(code)) + " (" +
                     std::to_string(static_cast<int>(code)) + ")";
  if (message && !message->empty()) text += ": " + std::string(*message);
  if (client::passes(code)) return Error{Errc::not_leader, std::move(text)};
  const bool unknown = code == wire::ErrorCode::unknown_topic_or_partition;
  return Error{unknown ? Errc::not_found : Errc::invalid_argument, std::move(text)};
}

std::string explain(const client::ClientError& failure) {
  using enum client::ClientError::Kind;
  const std::string call = failure.api == nullptr ? "" : std::string(failure.api->name) + ": ";
  switch (failure.kind) {
    case bad_address: return "'" + failure.address + "' is not host:port";
    case unknown_host:
      return "cannot resolve " + failure.address.substr(0, failure.address.rfind(':')) + ": " + failure.cause;
    case not_connected: return "cannot connect to " + failure.address + ": " + failure.cause;
    case bad_certificates: return "cannot load the trust store: " + failure.cause;
    case no_tls:
      return failure.address + " does not use TLS; check security.protocol in the --command-config file";
    case wants_tls:
      return failure.address +
             " closed the connection at the first request. If the listener requires TLS, set "
             "security.protocol in a --command-config file";
    case no_agreement: return "TLS handshake failed with " + failure.address + ": " + failure.cause;
    case not_trusted: return "the certificate of " + failure.address + " is not trusted: " + failure.cause;
    case other_host: return "the certificate of " + failure.address + " does not match the host name";
    case bad_key_store: return "cannot load the client certificate: " + failure.cause;
    case wants_certificate:
      return failure.address + " requires a TLS client certificate: see --command-config";
    case certificate_rejected:
      return failure.address + " rejected the TLS client certificate: " + failure.cause;
    case wants_authentication:
      return failure.address +
             " closed the connection. The listener probably requires authentication; pass credentials with "
             "--command-config";
    case no_token: return "cannot get an OAuth token from " + failure.cause;
    case authentication_failed:
      return "SASL authentication failed: " + failure.address + " reported: " + failure.cause;
    case no_version: return call + "the server and esc-bench have no version of this API in common";
    case request_too_long: return "the request is too large";
    case no_response: return call + "the request timed out";
    case not_sent:
    case closed: return call + "the server closed the connection";
    case not_kafka:
      return call + "the response has an invalid size; check that the address is a Kafka listener";
    case foreign_response: return call + "the response has an invalid header";
    case malformed_response: return call + "the response is malformed: " + failure.cause;
  }
  return failure.cause;
}

client::Deadline after(Nanos time) {
  return std::chrono::steady_clock::now() + std::chrono::nanoseconds(time);
}

client::ClientProgram speaker() {
  return {.client_id = kClientId,
          .explain = explain,
          .message_bytes_max = 1 * kGiB,  // fetched batches come in long answers
          .access = &client::program_access()};
}

std::vector<std::string> addresses_of(const Options& options, const TopicMap& known) {
  std::vector<std::string> addresses = client::addresses_in(options.bootstrap);
  for (const client::Node& node : known.nodes) {
    if (std::ranges::find(addresses, node.address) == addresses.end()) addresses.push_back(node.address);
  }
  return addresses;
}

// Repeats `attempt` while it fails with a retriable Kafka error, for at most kCallTimeout.
auto with_retries(const auto& attempt) {
  const Nanos deadline = monotonic_nanos() + kCallTimeout;
  while (true) {
    auto result = attempt();
    if (result || result.error().code != Errc::not_leader || monotonic_nanos() > deadline) return result;
    sleep_until(monotonic_nanos() + kRetryPause);
  }
}

Result<std::vector<std::int64_t>> list_offsets_once(const TopicMap& map, std::string_view topic,
                                                    std::int64_t timestamp) {
  std::vector<std::int64_t> offsets(map.leaders.size(), -1);
  for (const client::Node& node : map.nodes) {
    std::vector<wire::ListOffsetsRequest::Partition> partitions;
    for (std::size_t i = 0; i < map.leaders.size(); ++i) {
      if (map.leaders[i] != node.id) continue;
      partitions.push_back({.partition_index = static_cast<std::int32_t>(i), .timestamp = timestamp});
    }
    if (partitions.empty()) continue;
    auto connection = client::BlockingClient::connect(node.address, speaker(), after(kConnectTimeout),
                                                      after(kConnectTimeout + kCallTimeout));
    if (!connection) return std::unexpected(connection.error());
    const wire::ListOffsetsRequest::Topic topics[] = {{.name = topic, .partitions = partitions}};
    wire::ListOffsetsRequest request;
    request.topics = topics;
    // Nothing newer is needed, and librdkafka's mock broker gets the newer ones wrong.
    const auto response = connection->call<wire::ListOffsetsResponse>(request, 3);
    if (!response) return std::unexpected(response.error());
    for (const auto& answered : response->message.topics) {
      for (const auto& partition : answered.partitions) {
        if (partition.error_code != wire::ErrorCode::none) {
          return std::unexpected(kafka_error("ListOffsets", partition.error_code));
        }
        const auto index = static_cast<std::size_t>(partition.partition_index);
        if (index < offsets.size()) offsets[index] = partition.offset;
      }
    }
  }
  return offsets;
}

}  // namespace

Result<std::unique_ptr<client::BlockingClient>> open_session(const std::string& address) {
  const client::Deadline deadline = after(kConnectTimeout);
  auto connection = client::BlockingClient::connect(address, speaker(), deadline, deadline);
  if (!connection) return std::unexpected(connection.error());
  return std::make_unique<client::BlockingClient>(std::move(*connection));
}

Status renew_session(client::BlockingClient& session) {
  if (!session.reauthentication_due()) return {};
  session.set_deadline(after(kCallTimeout));
  return session.reauthenticate_if_due();
}

Result<ProducerIdentity> init_producer_id(client::BlockingClient& session) {
  return with_retries([&]() -> Result<ProducerIdentity> {
    session.set_deadline(after(kCallTimeout));
    const auto response = session.call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{});
    if (!response) return std::unexpected(response.error());
    const wire::InitProducerIdResponse& body = response->message;
    if (body.error_code != wire::ErrorCode::none)
      return std::unexpected(kafka_error("InitProducerId", body.error_code));
    return ProducerIdentity{.id = body.producer_id, .epoch = body.producer_epoch};
  });
}

ClusterClient::ClusterClient(const Options& options, const TopicMap& known)
    : options_(options), cluster_(addresses_of(options, known), speaker()) {}

Result<TopicMap> ClusterClient::find_topic(Nanos time_limit) {
  auto map = cluster_.find_topic(options_.topic, after(time_limit), client::BlockingCluster::View::of_all);
  if (map && map->error != wire::ErrorCode::none && map->error != wire::ErrorCode::leader_not_available)
    return std::unexpected(kafka_error("topic '" + options_.topic + "'", map->error));
  return map;
}

Status ClusterClient::create_topic() {
  return with_retries([this] { return create_topic_once(); });
}

Status ClusterClient::create_topic_once() {
  std::vector<wire::CreateTopicsRequest::Config> configs;
  for (const std::string& config : options_.topic_configs) {
    const std::size_t equals = config.find('=');
    if (equals == std::string::npos)
      return fail(Errc::invalid_argument, "--topic-config " + config + ": expected KEY=VALUE");
    configs.push_back({.name = std::string_view(config).substr(0, equals),
                       .value = std::string_view(config).substr(equals + 1)});
  }
  auto controller = cluster_.controller(after(kCallTimeout));
  if (!controller) return std::unexpected(controller.error());
  wire::CreateTopicsRequest::Topic wanted[] = {{}};
  wanted[0].name = options_.topic;
  wanted[0].num_partitions = static_cast<std::int32_t>(options_.partitions);
  wanted[0].replication_factor = options_.replication;
  wanted[0].configs = configs;
  wire::CreateTopicsRequest request;
  request.topics = wanted;
  const auto response = controller->call<wire::CreateTopicsResponse>(request);
  if (!response) return std::unexpected(response.error());
  for (const auto& made : response->message.topics) {
    if (made.error_code == wire::ErrorCode::none || made.error_code == wire::ErrorCode::topic_already_exists)
      continue;
    return std::unexpected(
        kafka_error("cannot create topic '" + options_.topic + "'", made.error_code, made.error_message));
  }
  return {};
}

Result<TopicMap> ClusterClient::wait_for_leaders(Nanos topic_timeout) {
  const Nanos topic_deadline = monotonic_nanos() + topic_timeout;
  return with_retries([&]() -> Result<TopicMap> {
    auto map = find_topic(kCallTimeout);
    if (map && !map->complete())
      return fail(Errc::not_leader, "topic '" + options_.topic + "' has partitions without a leader");
    if (!map && map.error().code == Errc::not_found && monotonic_nanos() <= topic_deadline)
      map.error().code = Errc::not_leader;
    return map;
  });
}

Result<std::vector<std::int64_t>> list_offsets(const Options& options, const TopicMap& known,
                                               std::int64_t timestamp) {
  ClusterClient cluster(options, known);
  return with_retries([&]() -> Result<std::vector<std::int64_t>> {
    auto map = cluster.wait_for_leaders(kCallTimeout);
    if (!map) return std::unexpected(map.error());
    map->leaders.resize(known.leaders.size(), -1);  // a run ignores partitions that were added later
    return list_offsets_once(*map, options.topic, timestamp);
  });
}

}  // namespace esc::bench
