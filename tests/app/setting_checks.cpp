// One check for each setting of nodes, consumer groups and topics that IncrementalAlterConfigs changes.
#include <array>
#include <stdexcept>

#include "../../src/broker/groups/coordinators.h"
#include "../../src/broker/transactions/transactions.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/user_change.h"
#include "esc/client/reply.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/codec.h"
#include "esc/wire/message.h"
#include "wiring_check.h"

namespace esc::app::test {
namespace {

// `version` is a flexible one.
template <class Response, class Request>
client::Reply<Response> call_node(TestNode& node, const Request& request, std::int16_t version) {
  std::vector<std::byte> buffer(4 * kKiB);
  wire::Writer writer(buffer);
  wire::encode_request(writer, request, version, 1, std::nullopt);
  const std::string response = node.exchange(ByteView(buffer).first(writer.total_bytes()));
  constexpr std::size_t kHeaderBytes = 5;  // the correlation id, and no tagged fields
  client::Reply<Response> reply(as_bytes(response).subspan(kHeaderBytes), version);
  if (!reply) throw std::runtime_error("the response cannot be decoded");
  return reply;
}

void require_success(const auto& result) {
  if (result.error_code != wire::ErrorCode::none)
    throw std::runtime_error("the node rejects the request: " +
                             std::string(result.error_message.value_or("")));
}

const broker::BrokerOptions& current_options(TestNode& node) {
  node.serve();
  return node.broker().context().options();
}

const coord::Options& coordinator_options(TestNode& node) {
  node.serve();
  return node.broker().coordinators().of(RaftGroupId(0)).options();
}

const txn::Options& transaction_options(TestNode& node) {
  node.serve();
  return node.broker().transactions().of(RaftGroupId(0)).options();
}

ConsumerTimes consumer_times_of(TestNode& node) {
  return coordinator_options(node).own_consumer_times(kCheckedName);
}

Observed observe_audit(TestNode& node) {
  node.serve();
  const broker::Audit& audit = node.broker().context().audit();
  return {audit.on(), audit.has_topic()};
}

Observed observe_peer_tls(TestNode& node) {
  node.serve();
  return node.shard().peer_transport().security().policy;
}

Observed observe_muted(TestNode& node) {
  node.serve();
  return catalog::group_settings(node.broker().context().cluster().catalog(), {}, kCheckedName).is_muted;
}

// The produce path reads these settings for each batch.
const settings::TopicSettings& topic_of(TestNode& node) {
  (void)checked_partition(node);
  return node.broker().context().cluster().find(kCheckedName)->settings;
}

store::CompactionRules compaction_of(TestNode& node) {
  return checked_partition(node).compaction().value_or(store::CompactionRules());
}

// How the node compresses a batch that arrives uncompressed.
Observed observe_compression(TestNode& node) {
  const auto compression = settings::compression_of(topic_of(node), wire::Codec::none);
  return compression ? Observed(compression->codec, compression->level) : Observed("unchanged");
}

}  // namespace

const replica::Partition& checked_partition(TestNode& node) {
  if (node.group().partitions().empty()) {
    const std::array topics = {wire::CreateTopicsRequest::Topic{
        .name = kCheckedName, .num_partitions = -1, .replication_factor = -1}};
    wire::CreateTopicsRequest request;
    request.topics = topics;
    request.timeout_ms = 30'000;
    require_success(call_node<wire::CreateTopicsResponse>(node, request, 7).message.topics[0]);
    if (!node.run_until([&node] { return !node.group().partitions().empty(); }))
      throw std::runtime_error("the topic has no partition");
  }
  return *node.group().partitions().front();
}

void alter_settings(TestNode& node, std::int8_t type, const Settings& settings) {
  using Resource = wire::IncrementalAlterConfigsRequest::Resource;
  if (type == catalog::kResourceTopic) (void)checked_partition(node);
  if (settings.empty()) return;
  std::vector<Resource::Config> configs;
  for (const auto& [key, value] : settings)
    configs.push_back({.name = key, .config_operation = 0, .value = std::string_view(value)});
  // An empty name means all nodes.
  const std::array resources = {
      Resource{.resource_type = type,
               .resource_name = type == catalog::kResourceBroker ? "" : kCheckedName,
               .configs = configs}};
  wire::IncrementalAlterConfigsRequest request;
  request.resources = resources;
  require_success(call_node<wire::IncrementalAlterConfigsResponse>(node, request, 1).message.responses[0]);
}

std::vector<WiringCheck> node_setting_checks() {
  return {
      {"auto.create.topics.enable", "false", false, ESC_OBSERVE(current_options(node).auto_create_topics)},
      {"balance", "off", false, ESC_OBSERVE(current_options(node).balances)},
      {"balance.delay.ms", "77000", 77 * kSecond, ESC_OBSERVE(current_options(node).balance_delay)},
      {"connections.max.idle.ms", "77000", 77 * kSecond, ESC_OBSERVE(current_options(node).connection_idle)},
      {"default.replication.factor", "5", 5, ESC_OBSERVE(current_options(node).replication_factor)},
      {"kafka.when_isolated", "serve", true, ESC_OBSERVE(current_options(node).serves_cut_off)},
      {"kafka.authorization", "observe", settings::AuthorizationMode::observe,
       ESC_OBSERVE(current_options(node).authorization)},
      {"log.level", "debug", true, ESC_OBSERVE(node.parts().log.enabled(obs::LogLevel::debug))},
      {"num.partitions", "77", 77, ESC_OBSERVE(current_options(node).default_partitions)},
      {"produce.latency.budget.ms", "0.77", 770 * kMicrosecond,
       ESC_OBSERVE(current_options(node).latency_budget)},
      {"tuning.copy.bytes_per_second", "7000000", 7000000,
       ESC_OBSERVE(node.group().options().copy_bytes_per_second)},
      {"tuning.limits.partitions_max", "77", 77, ESC_OBSERVE(current_options(node).partitions_max)},
      {"tuning.limits.topics_max", "77", 77, ESC_OBSERVE(current_options(node).topics_max)},
      {"audit.log", "true", {true, false}, observe_audit},
      {"audit.topic", "true", {true, true}, observe_audit},
      {"group.consumer.heartbeat.interval.ms", "7000", 7000,
       ESC_OBSERVE(consumer_times_of(node).heartbeat_interval_ms)},
      {"group.consumer.session.timeout.ms", "77000", 77'000,
       ESC_OBSERVE(consumer_times_of(node).session_timeout_ms)},
      {"kafka.administrators", "Group:ops", true,
       ESC_OBSERVE(catalog::is_administrator(current_options(node), {.groups = {"ops"}}))},
      {"peer.tls", "require", tls::LinkPolicy::require, observe_peer_tls},
      {"tuning.consumer_groups.initial_rebalance_delay_ms", "7000", 7 * kSecond,
       ESC_OBSERVE(coordinator_options(node).initial_rebalance_delay)},
      {"tuning.consumer_groups.session_timeout_min_ms", "7000", 7000,
       ESC_OBSERVE(coordinator_options(node).session_timeout_ms_min)},
      {"tuning.consumer_groups.session_timeout_max_ms", "7000", 7000,
       ESC_OBSERVE(coordinator_options(node).session_timeout_ms_max)},
      {"tuning.consumer_groups.members_max", "77", 77,
       ESC_OBSERVE(coordinator_options(node).group_members_max)},
      {"tuning.consumer_groups.groups_max", "77", 77, ESC_OBSERVE(coordinator_options(node).groups_max)},
      {"tuning.consumer_groups.state_bytes_max", "7000000", 7'000'000,
       ESC_OBSERVE(coordinator_options(node).state_bytes_max)},
      {"tuning.consumer_groups.offsets_retention_ms", "7000", 7000,
       ESC_OBSERVE(coordinator_options(node).offsets_retention_ms)},
      {"tuning.transactions.timeout_max_ms", "7000", 7000,
       ESC_OBSERVE(transaction_options(node).timeout_max_ms)},
      {"tuning.transactions.id_expiration_ms", "7000", 7000,
       ESC_OBSERVE(transaction_options(node).id_expiration_ms)},
      {"tuning.transactions.state_bytes_max", "7000000", 7'000'000,
       ESC_OBSERVE(transaction_options(node).state_bytes_max)},
  };
}

std::vector<WiringCheck> consumer_group_setting_checks() {
  return {
      {"consumer.heartbeat.interval.ms", "7000", 7000,
       ESC_OBSERVE(consumer_times_of(node).heartbeat_interval_ms)},
      {"consumer.session.timeout.ms", "77000", 77'000,
       ESC_OBSERVE(consumer_times_of(node).session_timeout_ms)},
      {"console.muted", "true", true, observe_muted},
  };
}

std::vector<WiringCheck> topic_setting_checks() {
  const Settings compacted = {{"cleanup.policy", "compact"}};
  return {
      {"cleanup.policy",
       "compact",
       {true, -1},
       ESC_OBSERVE(checked_partition(node).compaction().has_value(), checked_partition(node).retention().ms)},
      {"compression.type",
       "lz4",
       {wire::Codec::lz4, int{wire::CompressionSettings::kLz4Level}},
       observe_compression},
      {"compression.gzip.level",
       "7",
       {wire::Codec::gzip, 7},
       observe_compression,
       {{"compression.type", "gzip"}}},
      {"compression.lz4.level",
       "7",
       {wire::Codec::lz4, 7},
       observe_compression,
       {{"compression.type", "lz4"}}},
      {"compression.zstd.level",
       "7",
       {wire::Codec::zstd, 7},
       observe_compression,
       {{"compression.type", "zstd"}}},
      {"dedup.id", "header:order", "order",
       ESC_OBSERVE(wire::EventIdRule::parse(topic_of(node).dedup_id)->header)},
      {"dedup.window.bytes", "77000000", 77'000'000, ESC_OBSERVE(topic_of(node).dedup_window_bytes)},
      {"dedup.window.ms", "77000", 77'000, ESC_OBSERVE(topic_of(node).dedup_window_ms)},
      {"delete.retention.ms", "77000", 77'000, ESC_OBSERVE(compaction_of(node).delete_retention_ms),
       compacted},
      {"max.compaction.lag.ms",
       "77000",
       {77'000, 77'000},
       ESC_OBSERVE(compaction_of(node).max_lag_ms, checked_partition(node).identity().segment_ms),
       compacted},
      {"min.compaction.lag.ms", "77000", 77'000, ESC_OBSERVE(compaction_of(node).min_lag_ms), compacted},
      {"min.cleanable.dirty.ratio", "0.25", 250, ESC_OBSERVE(compaction_of(node).dirty_permille), compacted},
      {"max.decompressed.message.bytes", "77000", 77'000,
       ESC_OBSERVE(topic_of(node).decompressed_record_bytes_max)},
      {"max.message.bytes", "77000", 77'000, ESC_OBSERVE(topic_of(node).max_message_bytes)},
      {"message.timestamp.after.max.ms", "77000", 77'000, ESC_OBSERVE(topic_of(node).timestamp_after_max_ms)},
      {"message.timestamp.before.max.ms", "77000", 77'000,
       ESC_OBSERVE(topic_of(node).timestamp_before_max_ms)},
      {"message.timestamp.type", "LogAppendTime", true,
       ESC_OBSERVE(checked_partition(node).log_append_time())},
      {"min.insync.replicas", "2", 2, ESC_OBSERVE(topic_of(node).min_insync_replicas)},
      {"produce.latency.budget.ms", "0.77", 770 * kMicrosecond, ESC_OBSERVE(topic_of(node).latency_budget)},
      {"retention.bytes", "77000000", 77'000'000, ESC_OBSERVE(checked_partition(node).retention().bytes)},
      {"retention.ms", "77000", 77'000, ESC_OBSERVE(checked_partition(node).retention().ms)},
      {"segment.bytes", "7700000", 7'700'000, ESC_OBSERVE(checked_partition(node).identity().segment_bytes)},
      {"segment.ms", "77000", 77'000, ESC_OBSERVE(checked_partition(node).identity().segment_ms)},
  };
}

}  // namespace esc::app::test
