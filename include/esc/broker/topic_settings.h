// Topic configuration: what the settings of a topic come to, how they are changed and described. The keys
// themselves are the table in src/broker/settings/topic_keys.cpp.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/replica/partition.h"
#include "esc/wire/compression.h"
#include "esc/wire/event_id.h"

namespace esc::broker {

struct TopicSettings {
  std::int64_t retention_ms = 604'800'000;  // -1: no limit
  std::int64_t retention_bytes = -1;        // per partition; -1: no limit
  std::int64_t segment_bytes = 64 * kMiB;
  std::int64_t max_message_bytes = 1'048'588;
  std::int64_t decompressed_record_bytes_max = std::numeric_limits<std::int32_t>::max() - 8;
  std::int64_t min_insync_replicas = 1;  // beyond the majority that commits; of acks=all only
  bool log_append_time = false;          // records carry the time of their append instead of the producer's
  // Records whose event id was committed in this time, in the same partition, are dropped; -1: none are.
  std::int64_t dedup_window_ms = -1;
  std::int64_t dedup_window_bytes = 256 * kMiB;  // of memory and files for ids, per partition
  // cleanup.policy: old segments are deleted, or sealed ones compacted, or both.
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  std::int64_t delete_retention_ms = 86'400'000;  // of tombstones, once they are compacted
  std::int64_t min_compaction_lag_ms = 0;
  double min_cleanable_dirty_ratio = 0.5;
  std::string dedup_id = "header:event-id";  // where the id is: a header's name, or "key"
  std::int64_t segment_ms = 604'800'000;     // of record time, from a segment's first batch on
  std::int64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();
  // Of a record, compared with the server's clock; not when the topic stamps the time of the append.
  std::int64_t timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t timestamp_after_max_ms = std::numeric_limits<std::int64_t>::max();
  // Batches in another codec are packed anew before they are stored; unset: all stay as they come.
  std::optional<wire::Codec> codec;
  std::int64_t gzip_level = wire::CompressionSettings::kGzipLevel;
  std::int64_t lz4_level = wire::CompressionSettings::kLz4Level;
  std::int64_t zstd_level = wire::CompressionSettings::kZstdLevel;
  // No setting of a topic, but of its node: as far as max.message.bytes goes.
  std::int64_t message_bytes_limit = 1'048'588;

  friend bool operator==(const TopicSettings&, const TopicSettings&) = default;
};

// What a partition is told of its topic.
void apply_to(const TopicSettings& settings, replica::Partition& partition);

// Where its segments end. That goes through the log of the partition's group, so that all members do alike.
[[nodiscard]] store::RollRules roll_rules(const TopicSettings& settings);

// How a batch with this codec is to be stored; nothing: as it is.
[[nodiscard]] std::optional<wire::CompressionSettings> compression_of(const TopicSettings& settings,
                                                                      wire::Codec codec);

// Views into `settings`.
[[nodiscard]] wire::EventIdRule event_id_rule(const TopicSettings& settings);

using TopicOverrides = std::vector<std::pair<std::string, std::string>>;

// Applies one key; the message says what is accepted, or which key was probably meant.
[[nodiscard]] Status apply_override(TopicSettings& settings, std::string_view key, std::string_view value);
// One key of a topic's configuration is to be changed. `append` and `subtract` are of keys that are lists.
struct ConfigChange {
  enum class Operation : std::uint8_t { set = 0, remove = 1, append = 2, subtract = 3 };  // Kafka's
  Operation operation = Operation::set;
  std::string key;
  std::string value;  // not of `remove`
  bool operator==(const ConfigChange&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.operation, self.key, self.value); }
};
// The overrides of an existing topic after these changes of it; with `replaces_all` of a topic that has none.
// Refused by name: what cannot be set, and what contradicts each other. `defaults`: of what is not
// overridden. What only other servers know can be removed.
[[nodiscard]] Result<TopicOverrides> change_overrides(const TopicSettings& defaults,
                                                      const TopicOverrides& before,
                                                      const std::vector<ConfigChange>& changes,
                                                      bool replaces_all);
// A topic that is created now follows today's defaults also where topics that exist keep their old ones:
// message.timestamp.after.max.ms is an hour.
void adopt_new_defaults(TopicOverrides& overrides);
// What holds without the topic's own settings.
[[nodiscard]] TopicSettings resolve_defaults(const TopicSettings& defaults, const TopicOverrides& overrides);
// Overrides from the log were checked before they were proposed; what this version does not know is skipped.
[[nodiscard]] TopicSettings resolve(const TopicSettings& defaults, const TopicOverrides& overrides);

enum class ConfigType : std::uint8_t {
  unknown = 0,
  boolean = 1,
  string = 2,
  int32 = 3,
  int16 = 4,
  int64 = 5,
  real = 6,
  list = 7
};

struct ConfigDescription {
  std::string_view key;
  std::string value;
  ConfigType type = ConfigType::string;
  bool read_only = false;
  std::string_view documentation;
  std::string_view node_key;  // what a node's default of it is called in Kafka; may be empty
};
// Every key with its effective value, ascending by key.
[[nodiscard]] std::vector<ConfigDescription> describe(const TopicSettings& settings,
                                                      const TopicOverrides& overrides = {});

// Kafka's rules for topic names: 1-249 of [a-zA-Z0-9._-], not "." or "..". Null when valid, else the reason.
[[nodiscard]] const char* topic_name_problem(std::string_view name);

}  // namespace esc::broker
