#include "esc/async_client/kafka.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/async/alarm.h"
#include "esc/base/text.h"

namespace esc::async_client {

using wire::ErrorCode;

namespace {

constexpr Nanos kConnectTimeout = 2 * kSecond;
// Limits a Metadata or FindCoordinator request to another node. If that node hangs, time is left for the
// next.
constexpr Nanos kRemoteLookupTimeout = 3 * kSecond;

std::unexpected<ApiError> not_now(std::string message) {
  return std::unexpected(
      ApiError{.status = 503, .code = 50302, .message = std::move(message), .passes = true});
}

Nanos lookup_timeout(const Connector& connector, const Kafka::Lease& lease) {
  return lease->address() == connector.own_address() ? Kafka::kTimeout : kRemoteLookupTimeout;
}

}  // namespace

Kafka::Lease::Lease(Kafka& kafka, std::unique_ptr<KafkaLink> link) : kafka_(&kafka), link_(std::move(link)) {
  kafka.pool_->lend(kafka.caller_);
}

Kafka::Lease::~Lease() {
  if (kafka_ != nullptr) kafka_->pool_->give_back(kafka_->caller_, std::move(link_));
}

Kafka::Kafka(Connector& connector, Caller caller, std::shared_ptr<LinkPool> pool)
    : connector_(connector), caller_(std::move(caller)), pool_(std::move(pool)) {}

ApiError Kafka::broken(const Error& error) {
  if (error.code == Errc::too_large) return {.status = 413, .code = 413, .message = error.message};
  if (error.code == Errc::unsupported) return {.status = 501, .code = 501, .message = error.message};
  return {.status = 503, .code = 50302, .message = error.message, .passes = true};
}

Task<Outcome<void>> Kafka::perform(const Place& place, KafkaCall& call, std::int16_t newest,
                                   Nanos response_within) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(kTimeout);
  bool maybe_done = false;
  while (true) {
    Outcome<Lease> lease = co_await find(place);
    ApiError failure;
    if (lease) {
      const bool is_lookup = place.kind == Place::Kind::any && call.api() == wire::ApiKey::metadata;
      const Nanos timeout =
          is_lookup ? std::min(response_within, lookup_timeout(connector_, *lease)) : response_within;
      const Status replied = co_await (*lease)->perform(call, timeout, newest);
      const wire::ErrorCode code = replied ? call.error_code() : wire::ErrorCode::none;
      if (!replied) failure = broken(replied.error());
      maybe_done = maybe_done || failure.passes || may_be_done(code);
      const bool elsewhere = !replied || client::remedy_for(code) == client::Remedy::another_node;
      if (elsewhere && place.kind == Place::Kind::any) avoid((*lease)->address());
      if (replied && (!client::passes(code) || std::chrono::steady_clock::now() >= end)) {
        if (place.changes && maybe_done && code != wire::ErrorCode::none)
          co_return std::unexpected(unknown(error_of(code, place.name)));
        co_return Outcome<void>();
      }
    } else {
      failure = std::move(lease.error());
    }
    if ((!failure.passes && failure.code != 0) || std::chrono::steady_clock::now() >= end)
      co_return std::unexpected(place.changes && maybe_done ? unknown(failure) : std::move(failure));
    co_await pause(kRetryPause);
  }
}

Task<Outcome<Kafka::Lease>> Kafka::connect(std::string address) {
  if (auto link = pool_->take(caller_, address)) co_return Lease(*this, std::move(link));
  if (pool_->is_exhausted(caller_)) co_return not_now("too many concurrent requests");
  Lease lease(*this, nullptr);
  auto link = co_await connector_.open(address, caller_, kConnectTimeout);
  if (link) {
    lease.link_ = std::move(*link);
    co_return std::move(lease);
  }
  if (link.error().code != KafkaLink::kLoginRejected) co_return not_now(link.error().message);
  const std::string whom = caller_.user.empty() ? "" : " for " + shown(caller_.user);
  co_return reject(503, 50302,
                   fmt::format("{} rejects this node's authentication{} ({}): check that both nodes have the "
                               "same cluster.secret",
                               address, whom, link.error().message));
}

void Kafka::avoid(const std::string& address) {
  contacts_.avoid(address, std::chrono::steady_clock::now());
}

// Connects to this node, or to another one while this node is isolated or does not accept clients.
Task<Outcome<Kafka::Lease>> Kafka::any() {
  std::vector<std::string> first;
  if (std::string own = connector_.own_address(); !own.empty()) first.push_back(std::move(own));
  const std::vector<std::string> addresses = contacts_.in_order(first, std::chrono::steady_clock::now());
  ApiError last{.status = 503, .code = 50302, .message = "this node is still starting", .passes = true};
  for (const std::string& address : addresses) {
    Outcome<Lease> lease = co_await connect(address);
    asked_ = address;
    if (lease) co_return std::move(*lease);
    avoid(address);
    last = std::move(lease.error());
  }
  co_return std::unexpected(std::move(last));
}

Task<Outcome<client::Reply<wire::MetadataResponse>>> Kafka::metadata(const std::vector<std::string>* topics,
                                                                     bool may_create) {
  std::vector<wire::MetadataRequest::Topic> wanted;
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = may_create;
  if (topics != nullptr) {
    for (const std::string& topic : *topics) wanted.push_back({.name = topic});
    request.topics = wire::Array<wire::MetadataRequest::Topic>(wanted.data(), wanted.size());
    request.include_topic_authorized_operations = request.include_dedup_id = true;
  }
  auto reply = co_await ask<wire::MetadataResponse>(Place::any_node(), request);
  if (!reply) co_return std::unexpected(std::move(reply.error()));
  contacts_.update_from_metadata(reply->message);
  co_return std::move(*reply);
}

Task<Outcome<client::Reply<wire::MetadataResponse>>> Kafka::metadata_of(const std::string& topic,
                                                                        bool may_create) {
  const std::vector<std::string> one{topic};
  auto reply = co_await metadata(&one, may_create);
  if (!reply) co_return reply;
  const auto& topics = reply->message.topics;
  const ErrorCode code = code_of_one(topics);
  // A missing leader is not an error here, because each partition reports it separately.
  if (code != ErrorCode::none && code != ErrorCode::leader_not_available)
    co_return std::unexpected(error_of(code, "topic " + topic));
  co_return std::move(*reply);
}

Task<Outcome<std::string>> Kafka::leader_of(const Place& place) {
  const auto reply = co_await metadata_of(place.name);
  if (!reply) co_return std::unexpected(reply.error());
  const client::TopicMap map = client::map_of(reply->message, reply->message.topics[0]);
  if (place.number < 0 || static_cast<std::size_t>(place.number) >= map.leaders.size())
    co_return reject(404, 40402, fmt::format("topic {} has no partition {}", place.name, place.number));
  if (const client::Node* const leader = map.leader(place.number)) co_return leader->address;
  avoid(asked_);
  co_return not_now(fmt::format("partition {} of topic {} has no leader", place.number, place.name));
}

Task<Outcome<std::string>> Kafka::coordinator_of(const Place& place) {
  const wire::String name = place.name;
  const bool of_group = place.kind == Place::Kind::coordinator;
  const wire::FindCoordinatorRequest request = client::ask_for_coordinator(
      name, of_group ? client::KeyType::group : client::KeyType::transactional_id);
  Outcome<Lease> lease = co_await any();
  if (!lease) co_return std::unexpected(std::move(lease.error()));
  const auto reply =
      co_await (*lease)->call<wire::FindCoordinatorResponse>(request, lookup_timeout(connector_, *lease));
  if (!reply && reply.error().code == Errc::too_large) co_return std::unexpected(broken(reply.error()));
  if (!reply) {
    avoid((*lease)->address());
    co_return not_now(reply.error().message);
  }
  client::Coordinator found = client::coordinator_in(reply->message);
  if (found.error == ErrorCode::none) co_return std::move(found.address);
  avoid((*lease)->address());
  co_return std::unexpected(
      error_of(found.error, (of_group ? "consumer group " : "transactional id ") + place.name));
}

Task<Outcome<std::string>> Kafka::address_of(const Place& place) {
  if (!place.address.empty()) co_return place.address;
  if (place.kind == Place::Kind::leader) co_return co_await leader_of(place);
  if (place.kind == Place::Kind::coordinator || place.kind == Place::Kind::transaction_coordinator)
    co_return co_await coordinator_of(place);
  const std::vector<std::string> none;
  const auto reply = co_await metadata(&none);
  if (!reply) co_return std::unexpected(reply.error());
  std::string address = client::address_in(reply->message, place.number);
  if (address.empty()) co_return reject(404, 40403, fmt::format("there is no node {}", place.number));
  co_return std::move(address);
}

Task<Outcome<Kafka::Lease>> Kafka::find(const Place& place) {
  if (place.kind == Place::Kind::any) co_return co_await any();
  Outcome<std::string> address = co_await address_of(place);
  if (!address) co_return std::unexpected(std::move(address.error()));
  co_return co_await connect(std::move(*address));
}

Task<void> Kafka::pause(Nanos time) {
  async::Alarm alarm(context());
  co_await alarm.wait(time);
}

}  // namespace esc::async_client
