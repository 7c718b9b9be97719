#include "cluster.h"

#include <algorithm>

#include "esc/base/text.h"
#include "esc/client/cluster.h"
#include "esc/client/socket.h"
#include "esc/wire/api/list_offsets.h"

namespace esc::mirror {
namespace {

constexpr Nanos kMetadataTimeout = 10 * kSecond;
using MetadataCall = async_client::TypedKafkaCall<wire::MetadataRequest, wire::MetadataResponse>;

}  // namespace

Leaders::Leaders(const wire::MetadataResponse& metadata) {
  for (const auto& broker : metadata.brokers)
    addresses_[broker.node_id] = client::address_text(broker.host, broker.port);
  for (const wire::MetadataResponse::Topic& each : metadata.topics) {
    const std::string_view name = each.name.value_or("");
    topics_[name] = &each;
    for (const auto& partition : each.partitions) partitions_[{name, partition.partition_index}] = &partition;
  }
}

const wire::MetadataResponse::Topic* Leaders::topic(std::string_view name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : found->second;
}

Leaders::Leader Leaders::of(std::string_view topic, std::int32_t index) const {
  const auto found = partitions_.find({topic, index});
  if (found == partitions_.end()) return {};
  const auto address = addresses_.find(found->second->leader_id);
  return {address == addresses_.end() ? std::string_view() : address->second, found->second->leader_epoch};
}

Cluster::Cluster(MirrorContext& context, Side side)
    : context_(context),
      side_(side),
      addresses_(side == Side::source ? client::addresses_in(context.definition.source)
                                      : std::vector{kThisNode}) {}

bool Cluster::is_connected(const std::string& address) const {
  const auto found = links_.find(address);
  return found != links_.end() && found->second->usable();
}

std::unexpected<Error> Cluster::failure(wire::ErrorCode code) const {
  return fail(Errc::busy, side_ == Side::source ? source_error_text(code) : local_error_text(code));
}

Status Cluster::check_source(const std::string& address, const wire::MetadataResponse& metadata) const {
  const std::string_view id = metadata.cluster_id.value_or("");
  const catalog::Mirror& mirror = context_.definition;
  if (id.empty()) return fail(Errc::unsupported, shown(address) + " reports no cluster id");
  if (!mirror.started() || id == mirror.cluster_id) return {};
  return fail(Errc::invalid_argument, shown(address) + " belongs to cluster " + shown(id) +
                                          ", but the mirror follows cluster " + shown(mirror.cluster_id) +
                                          "; restore that cluster, or run esctl mirror promote --force");
}

// Most requests name topics and consumer groups, so another cluster at the same address would serve them.
Task<Status> Cluster::connect(const std::string& address) {
  links_.erase(address);
  Result<std::unique_ptr<Link>> link;
  if (side_ == Side::local)
    link = co_await context_.environment.open_local(address);
  else
    link = co_await context_.environment.open_source(context_.definition, address);
  if (!link) co_return std::unexpected(link.error());
  if (side_ == Side::source) {
    wire::MetadataRequest request;
    request.topics.emplace();
    MetadataCall call(request);
    Status status = co_await (*link)->perform(call, kMetadataTimeout, INT16_MAX);
    if (status) status = check_source(address, call.reply.message);
    if (!status) co_return status;
  }
  links_[address] = std::move(*link);
  co_return Status();
}

Task<Status> Cluster::perform(const std::string& address, async_client::KafkaCall& call, Nanos time_limit,
                              std::int16_t newest) {
  Status status;
  if (!is_connected(address)) status = co_await connect(address);
  if (status) status = co_await links_.at(address)->perform(call, time_limit, newest);
  if (!status) links_.erase(address);
  co_return status;
}

void Cluster::learn_brokers(const wire::MetadataResponse& metadata) {
  const std::string current = any_broker();
  addresses_.resize(configured_);
  for (const wire::MetadataResponse::Broker& broker : metadata.brokers) {
    std::string address = client::address_text(broker.host, broker.port);
    if (std::ranges::count(addresses_, address) == 0) addresses_.push_back(std::move(address));
  }
  preferred_ = static_cast<std::size_t>(std::ranges::find(addresses_, current) - addresses_.begin());
}

void Cluster::report_source(std::string_view cluster_id, std::string_view error) {
  if (context_.source_cluster_id == cluster_id && context_.source_error == error) return;
  if (context_.logs_source_errors && context_.source_error.empty() && !error.empty())
    context_.environment.warn(context_.definition.name, error);
  context_.source_cluster_id = cluster_id;
  context_.source_error = error;
  context_.report_again.ring();
}

Task<Result<Metadata>> Cluster::metadata_from(const std::string& address,
                                              const std::vector<std::string>* names) {
  std::vector<wire::MetadataRequest::Topic> topics;
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  if (names != nullptr) {
    for (const std::string& name : *names) topics.push_back({.name = name});
    request.topics = topics;
  }
  MetadataCall call(request);
  const Status status = co_await perform(address, call, kMetadataTimeout, INT16_MAX);
  if (!status) co_return std::unexpected(status.error());
  co_return std::move(call.reply);
}

Task<Result<Metadata>> Cluster::metadata(const std::vector<std::string>* names) {
  std::optional<Error> first_error;
  for (std::size_t left = addresses_.size(); left > 0; --left, ++preferred_) {
    auto reply = co_await metadata_from(any_broker(), names);
    if (reply && side_ == Side::source) {
      // A node that knows no controller may be isolated, and then lists only itself.
      if (reply->message.controller_id >= 0) learn_brokers(reply->message);
      report_source(reply->message.cluster_id.value_or(""), "");
    }
    if (reply) co_return std::move(reply);
    // A rejected authentication says more than a broker that is down.
    if (!first_error || first_error->code == Errc::closed) first_error = reply.error();
  }
  if (side_ == Side::source) report_source("", first_error->message);
  co_return std::unexpected(*first_error);
}

Task<Result<client::ServerKind>> Cluster::kind() {
  const wire::ApiVersionsRequest request{.client_software_name = "escd", .client_software_version = "1"};
  const auto reply = co_await ask<wire::ApiVersionsResponse>(any_broker(), request);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none) co_return failure(reply->message.error_code);
  co_return client::ServerKind::of(reply->message);
}

Task<Result<std::vector<ListedOffset>>> Cluster::list_offsets(const std::string& address,
                                                              std::span<const Place> places,
                                                              OffsetKind kind) {
  using Request = wire::ListOffsetsRequest;
  TopicList<Request::Topic, Request::Partition> list;
  const std::int64_t timestamp =
      kind == OffsetKind::log_start ? wire::kEarliestTimestamp : wire::kLatestTimestamp;
  for (const Place& place : places) list.add(*place.topic, {place.index, place.leader_epoch, timestamp});
  Request request;
  request.isolation_level = kind == OffsetKind::last_stable ? 1 : 0;
  request.topics = list.topics();
  request.timeout_ms = kSourceTimeout / kMillisecond;
  const auto reply = co_await ask<wire::ListOffsetsResponse>(address, request);
  if (!reply) co_return std::unexpected(reply.error());
  std::map<std::pair<std::string_view, std::int32_t>, ListedOffset> found;
  for (const auto& topic : reply->message.topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code != wire::ErrorCode::none || each.offset >= 0)
        found[{topic.name, each.partition_index}] = {each.error_code, each.offset};
    }
  }
  std::vector<ListedOffset> offsets;
  for (const Place& place : places) offsets.push_back(found[{place.topic->name, place.index}]);
  co_return offsets;
}

}  // namespace esc::mirror
