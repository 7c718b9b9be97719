// The settings of a topic. The table has all keys of Kafka 4.4.
//
// Source: Kafka's topic configuration reference, and KIP-226 for the names of the broker-level defaults.
#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include "esc/base/quantity.h"
#include "esc/settings/table.h"
#include "esc/settings/topic_settings.h"
#include "esc/settings/value.h"
#include "esc/wire/event_id.h"
#include "internal.h"

#define ESC_TOPIC(member) ESC_FIELD(TopicSettings, member)

namespace esc::settings {
namespace {

using TopicKeys = std::vector<TopicKey>;

// Segments must not roll too often, because each costs a file and a few KiB of memory.
constexpr std::int64_t kRollMsMin = 1000;
constexpr std::int64_t kMessageBytesMin = 1024;
constexpr std::string_view kLargestInt64 = "9223372036854775807";
constexpr SpecialValue kNoLimit = {kLargestInt64, "No limit"};

constexpr std::array<std::string_view, 3> kCleanupPolicies = {"delete", "compact", "compact,delete"};
constexpr Type kCleanupPolicyType = {.kind = Kind::list, .choices = kCleanupPolicies};
constexpr std::array<std::string_view, 2> kTimestampTypes = {"CreateTime", "LogAppendTime"};
// The names after the first are indexed by wire::Codec.
constexpr std::array<std::string_view, 6> kCompressionTypes = {"producer", "uncompressed", "gzip",
                                                               "snappy",   "lz4",          "zstd"};

// Accepts the policies in any order, as Kafka does.
Status set_cleanup_policy(TopicSettings& topic, std::string_view value) {
  bool deletes = false;
  bool compacts = false;
  for (const std::string_view word : words_of(value)) {
    if (word != "delete" && word != "compact") return must_be(accepted_values(kCleanupPolicyType));
    (word == "delete" ? deletes : compacts) = true;
  }
  topic.cleanup_delete = deletes;
  topic.cleanup_compact = compacts;
  return {};
}
std::string cleanup_policy(const TopicSettings& topic) {
  if (!topic.cleanup_compact) return "delete";
  return topic.cleanup_delete ? "compact,delete" : "compact";
}

Status set_dirty_ratio(TopicSettings& topic, std::string_view value) {
  double ratio = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), ratio);
  if (error != std::errc{} || end != value.data() + value.size() || !(ratio >= 0 && ratio <= 1))
    return must_be("a number from 0 to 1");
  topic.min_cleanable_dirty_ratio = ratio;
  return {};
}
std::string dirty_ratio(const TopicSettings& topic) {
  std::array<char, 32> text;
  const auto [end, error] =
      std::to_chars(text.data(), text.data() + text.size(), topic.min_cleanable_dirty_ratio);
  return {text.data(), error == std::errc{} ? end : text.data()};
}

Field<TopicSettings> dedup_id_field() {
  Field<TopicSettings> field = ESC_TOPIC(dedup_id);
  field.set_text = [](TopicSettings& topic, std::string_view value) -> Status {
    if (!wire::EventIdRule::parse(value)) return must_be("key or header:NAME");
    topic.dedup_id = value;
    return {};
  };
  return field;
}

// The Kafka APIs accept values up to the node's limit, which only the configuration file raises.
Field<TopicSettings> max_message_bytes_field() {
  Field<TopicSettings> field = ESC_TOPIC(max_message_bytes);
  field.set_number = [](TopicSettings& topic, std::int64_t bytes) {
    topic.max_message_bytes = bytes;
    topic.message_bytes_limit = std::max(TopicSettings().message_bytes_limit, bytes);
  };
  field.set_text = [](TopicSettings& topic, std::string_view value) {
    Status status = parse_number(bytes_in(kMessageBytesMin, topic.message_bytes_limit), value)
                        .transform([&topic](std::int64_t bytes) { topic.max_message_bytes = bytes; });
    if (parse_integer(value) > topic.message_bytes_limit)
      status.error().message += "; to allow more, raise topics.max_message_bytes on all nodes";
    return status;
  };
  return field;
}

std::int64_t compression_type(const TopicSettings& topic) {
  return topic.codec ? static_cast<std::int64_t>(*topic.codec) + 1 : 0;
}
void set_compression_type(TopicSettings& topic, std::int64_t index) {
  topic.codec = index == 0 ? std::nullopt : std::optional(static_cast<wire::Codec>(index - 1));
}

Status set_topic_budget(TopicSettings& topic, std::string_view value) {
  return set_latency_budget(topic.latency_budget, value);
}
std::string topic_budget(const TopicSettings& topic) {
  return latency_budget_text(topic.latency_budget);
}

Status check_throttled_replicas(TopicSettings&, std::string_view value) {
  if (value.empty() || value == "*") return {};
  for (const std::string_view pair : words_of(value)) {
    const std::size_t colon = pair.find(':');
    if (colon == std::string_view::npos || !parse_integer(pair.substr(0, colon)) ||
        !parse_integer(pair.substr(colon + 1)))
      return must_be("PARTITION:BROKER,... or *");
  }
  return {};
}

// The file's lower limits reject a number that was meant in a larger unit, such as retention_ms = 7.
TopicKeys retention_keys() {
  return {
      TopicKey("cleanup.policy", {.text = cleanup_policy, .set_text = set_cleanup_policy}, kCleanupPolicyType,
               "Whether old segments are deleted (delete), the latest record of each key is kept (compact), "
               "or both",
               {.merge = Merge::none, .node_name = "log.cleanup.policy", .decides_cleanup = true}),
      TopicKey("retention.ms", ESC_TOPIC(retention_ms), millis_in(-1, kInt64Max),
               "A segment is deleted when its newest record is older than this; -1 means no limit",
               {.node_name = "log.retention.ms",
                .file_key = "topics.retention_ms",
                .file_type = or_unlimited(millis_in(1'000, kMillisecondsMax)),
                .decides_cleanup = true,
                .special_values = {{{"-1", "No time limit"}}}}),
      TopicKey("retention.bytes", ESC_TOPIC(retention_bytes), bytes_in(-1, kInt64Max),
               "The oldest sealed segments are deleted when a partition exceeds this size; -1 means no limit",
               {.node_name = "log.retention.bytes",
                .file_key = "topics.retention_bytes",
                .file_type = or_unlimited(bytes_in(kMiB, kMiB * kGiB)),
                .decides_cleanup = true,
                .special_values = {{{"-1", "No size limit"}}}}),
  };
}

TopicKeys compaction_keys() {
  return {
      TopicKey(
          "delete.retention.ms", ESC_TOPIC(delete_retention_ms), millis_in(0, kInt64Max / 2),
          "Time for which compaction keeps a tombstone after it has removed the earlier records of the key",
          {.node_name = "log.cleaner.delete.retention.ms", .decides_cleanup = true}),
      TopicKey("min.cleanable.dirty.ratio", {.text = dirty_ratio, .set_text = set_dirty_ratio},
               {.kind = Kind::real},
               "Sealed segments are compacted when at least this fraction of them is uncompacted",
               {.merge = Merge::none, .node_name = "log.cleaner.min.cleanable.ratio"}),
      TopicKey("min.compaction.lag.ms", ESC_TOPIC(min_compaction_lag_ms), millis_in(0, kInt64Max / 2),
               "A segment with a record younger than this is not compacted",
               {.node_name = "log.cleaner.min.compaction.lag.ms",
                .decides_cleanup = true,
                .special_values = {{{"0", "No delay"}}}}),
      TopicKey("max.compaction.lag.ms", ESC_TOPIC(max_compaction_lag_ms), millis_in(kRollMsMin, kInt64Max),
               "A segment older than this is compacted regardless of the dirty ratio; a compacted topic also "
               "rolls segments after this time",
               {.node_name = "log.cleaner.max.compaction.lag.ms", .special_values = {kNoLimit}}),
  };
}

TopicKeys deduplication_keys() {
  return {
      TopicKey("dedup.window.ms", ESC_TOPIC(dedup_window_ms), millis_in(-1, dedup::kWindowMsMax),
               "A record is dropped if its event id was committed to the same partition within this time, "
               "and is acknowledged with the original offset; -1 or 0 disables deduplication",
               {.special_values = {{{"-1", "Disabled"}, {"0", "Disabled"}}}}),
      TopicKey("dedup.id", dedup_id_field(), kText,
               "Source of a record's event id, either header:NAME or key"),
      TopicKey("dedup.window.bytes", ESC_TOPIC(dedup_window_bytes), bytes_in(dedup::kBytesMin, 16 * kGiB),
               "Memory and disk limit for the event ids of a partition (40 bytes each); at the limit, the "
               "partition rejects new ids until old ones expire"),
  };
}

TopicKeys record_keys() {
  return {
      TopicKey("max.message.bytes", max_message_bytes_field(), bytes_in(kMessageBytesMin, kInt32Max),
               "Maximum size of a record batch as received (after compression)",
               {.node_name = "message.max.bytes",
                .file_key = "topics.max_message_bytes",
                .file_type = bytes_in(kMessageBytesMin, 64 * kMiB)}),
      // The upper limit is the size of the largest Java array.
      TopicKey(
          "max.decompressed.message.bytes", ESC_TOPIC(decompressed_record_bytes_max),
          bytes_in(1, kInt32Max - 8), "Maximum size of a record in a compressed batch, after decompression",
          {.node_name = "max.decompressed.message.bytes", .special_values = {{{"2147483639", "No limit"}}}}),
      TopicKey("message.timestamp.type", ESC_TOPIC(log_append_time), one_of(kTimestampTypes),
               "Whether records keep the producer's timestamp or get the time of their append",
               {.merge = Merge::none, .node_name = "log.message.timestamp.type"}),
      TopicKey("message.timestamp.before.max.ms", ESC_TOPIC(timestamp_before_max_ms), millis_in(0, kInt64Max),
               "A record is rejected if its timestamp is more than this far behind the server's clock",
               {.node_name = "log.message.timestamp.before.max.ms", .special_values = {kNoLimit}}),
      TopicKey("message.timestamp.after.max.ms", ESC_TOPIC(timestamp_after_max_ms), millis_in(0, kInt64Max),
               "A record is rejected if its timestamp is more than this far ahead of the server's clock",
               {.node_name = "log.message.timestamp.after.max.ms", .special_values = {kNoLimit}}),
  };
}

TopicKeys compression_keys() {
  return {
      TopicKey("compression.type", {compression_type, set_compression_type}, one_of(kCompressionTypes),
               "Batches that use another codec are recompressed; producer keeps the producer's codec",
               {.merge = Merge::none, .node_name = "compression.type"}),
      TopicKey(
          "compression.gzip.level", ESC_TOPIC(gzip_level), count_in(-1, 9),
          "Compression level for compression.type=gzip",
          {.node_name = "compression.gzip.level", .special_values = {{{"-1", "Default level of gzip"}}}}),
      TopicKey("compression.lz4.level", ESC_TOPIC(lz4_level), count_in(1, 17),
               "Compression level for compression.type=lz4", {.node_name = "compression.lz4.level"}),
      TopicKey("compression.zstd.level", ESC_TOPIC(zstd_level), count_in(-131072, 22),
               "Compression level for compression.type=zstd", {.node_name = "compression.zstd.level"}),
  };
}

// A mirror copies neither of the next two, because each cluster has its own replicas and hardware.
TopicKeys replication_keys() {
  return {TopicKey(
      "min.insync.replicas", ESC_TOPIC(min_insync_replicas), count_in(1, 32),
      "Minimum number of replicas that store a record before it is acknowledged with acks=all; a majority is "
      "always required",
      {.node_name = "min.insync.replicas", .is_mirrored = false, .special_values = {{{"1", "A majority"}}}})};
}

TopicKeys monitoring_keys() {
  return {TopicKey(kLatencyBudgetKey, {.text = topic_budget, .set_text = set_topic_budget},
                   kLatencyBudgetType,
                   "Time inside the node that 99 % of the topic's produce requests should not exceed; it is "
                   "only monitored, and 0 means no budget",
                   {.is_mirrored = false, .special_values = {{{"0", "No budget"}}}})};
}

TopicKeys segment_keys() {
  return {
      // Segments below 16 KiB cannot hold a useful index; above 1 GiB positions would not fit their fields.
      TopicKey("segment.bytes", ESC_TOPIC(segment_bytes), bytes_in(16 * kKiB, kGiB),
               "Maximum size of a segment file",
               {.node_name = "log.segment.bytes",
                .file_key = "topics.segment_bytes",
                .file_type = bytes_in(kMiB, kGiB)}),
      TopicKey("segment.ms", ESC_TOPIC(segment_ms), millis_in(kRollMsMin, kInt64Max),
               "A segment is rolled when a new record is more than this much newer than the segment's first "
               "records",
               {.node_name = "log.roll.ms"}),
  };
}

TopicKey without_effect(std::string_view name, std::string_view node_name, const Type& type,
                        std::string_view default_text, std::string_view help, Definition rest = {}) {
  rest.node_name = node_name;
  rest.has_effect = rest.is_mirrored = false;
  rest.default_text = default_text;
  Field<TopicSettings> field;
  if (type.kind == Kind::list) field.set_text = check_throttled_replicas;
  return {name, field, type, help, rest};
}

TopicKeys compatibility_keys() {
  constexpr std::string_view kFlushed =
      "No effect: every record is on stable storage before it is acknowledged";
  constexpr std::string_view kThrottled = "No effect: lagging followers are throttled automatically";
  constexpr std::string_view kNotRemote = "No effect: there is no remote storage";
  constexpr Definition kUnlimited = {.special_values = {kNoLimit}};
  constexpr Definition kLikeRetention = {.special_values = {{{"-2", "Same as the retention"}}}};
  return {
      without_effect("errors.deadletterqueue.group.enable", "", kBoolean, "false",
                     "No effect: there are no share groups"),
      without_effect("file.delete.delay.ms", "log.segment.delete.delay.ms", millis_in(0, kInt64Max), "60000",
                     "No effect: a file is deleted when its last read has finished"),
      without_effect("flush.messages", "log.flush.interval.messages", count_in(1, kInt64Max), kLargestInt64,
                     kFlushed, kUnlimited),
      without_effect("flush.ms", "log.flush.interval.ms", millis_in(0, kInt64Max), kLargestInt64, kFlushed,
                     kUnlimited),
      without_effect("follower.replication.throttled.replicas", "", {.kind = Kind::list}, "", kThrottled),
      without_effect("index.interval.bytes", "log.index.interval.bytes", bytes_in(0, kInt32Max), "4096",
                     "No effect: the index interval is chosen automatically"),
      without_effect("leader.replication.throttled.replicas", "", {.kind = Kind::list}, "", kThrottled),
      without_effect("local.retention.bytes", "log.local.retention.bytes", bytes_in(-2, kInt64Max), "-2",
                     kNotRemote, kLikeRetention),
      without_effect("local.retention.ms", "log.local.retention.ms", millis_in(-2, kInt64Max), "-2",
                     kNotRemote, kLikeRetention),
      without_effect("preallocate", "log.preallocate", kBoolean, "false",
                     "No effect: files are preallocated automatically"),
      without_effect("remote.copy.lag.bytes", "log.remote.copy.lag.bytes", bytes_in(-1, kInt64Max), "-1",
                     kNotRemote, {.special_values = {{{"-1", "Not set"}}}}),
      without_effect("remote.copy.lag.ms", "log.remote.copy.lag.ms", millis_in(-1, kInt64Max), "0",
                     kNotRemote),
      without_effect("remote.log.copy.disable", "", kBoolean, "false", kNotRemote),
      without_effect("remote.log.delete.on.disable", "", kBoolean, "false", kNotRemote),
      without_effect("remote.storage.enable", "", kBoolean, "false", "Segments stay on the nodes",
                     {.fixed_because = "there is no remote storage"}),
      without_effect("segment.index.bytes", "log.index.size.max.bytes", bytes_in(4, kInt32Max), "10485760",
                     "No effect: an index is as large as its segment needs"),
      without_effect(
          "segment.jitter.ms", "log.roll.jitter.ms", millis_in(0, kInt64Max), "0",
          "No effect: segments roll according to their records, which already differ between partitions"),
      without_effect("unclean.leader.election.enable", "unclean.leader.election.enable", kBoolean, "false",
                     "A replica that lacks acknowledged records never becomes the leader",
                     {.fixed_because = "a replica that lacks acknowledged records never becomes the leader"}),
  };
}

TopicKeys make_topic_keys() {
  TopicKeys all;
  const auto add = [&all](std::string_view category, TopicKeys keys) {
    for (TopicKey& key : keys) {
      key.scope = Scope::topic;
      key.category = category;
      all.push_back(std::move(key));
    }
  };
  add("Retention", retention_keys());
  add("Compaction", compaction_keys());
  add("Deduplication", deduplication_keys());
  add("Records", record_keys());
  add("Compression", compression_keys());
  add("Replication", replication_keys());
  add("Monitoring", monitoring_keys());
  add("Segments", segment_keys());
  add("Kafka compatibility", compatibility_keys());
  return all;
}

}  // namespace

std::span<const TopicKey> topic_keys() {
  static const TopicKeys keys = make_topic_keys();
  return keys;
}

}  // namespace esc::settings

#undef ESC_TOPIC
