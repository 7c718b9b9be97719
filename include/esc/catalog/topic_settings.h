// The effective settings of a topic, and functions that compute, change and describe them. An override is a
// key that is set on the topic itself. The table of keys is in src/catalog/topic_keys.cpp.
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
#include "esc/dedup/window.h"
#include "esc/wire/compression.h"

namespace esc::catalog {

struct TopicSettings {
  std::int64_t retention_ms = 604'800'000;  // -1 for no limit
  std::int64_t retention_bytes = -1;        // per partition; -1 for no limit
  std::int64_t segment_bytes = 64 * kMiB;
  std::int64_t max_message_bytes = 1'048'588;
  std::int64_t decompressed_record_bytes_max = std::numeric_limits<std::int32_t>::max() - 8;
  // This minimum applies only to acks=all. A commit needs a majority of the replicas even if the value is
  // lower.
  std::int64_t min_insync_replicas = 1;
  bool log_append_time = false;  // message.timestamp.type is LogAppendTime
  // The deduplication window. A record is dropped if its event id (an identifier that the producer supplies;
  // see `dedup_id`) was committed to the same partition within this time. -1 disables deduplication.
  std::int64_t dedup_window_ms = -1;
  std::int64_t dedup_window_bytes = 256 * kMiB;  // memory and disk limit for a partition's event ids
  // The two flags of cleanup.policy. Both can be set.
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  std::int64_t delete_retention_ms = 86'400'000;  // how long compaction keeps a tombstone
  std::int64_t min_compaction_lag_ms = 0;
  double min_cleanable_dirty_ratio = 0.5;
  std::string dedup_id = "header:event-id";  // the source of the event id, "header:NAME" or "key"
  // The age at which a segment rolls. The age is measured by record timestamps, starting at the segment's
  // first batch.
  std::int64_t segment_ms = 604'800'000;
  std::int64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();
  // How far a record's timestamp may be behind or ahead of the server's clock. LogAppendTime topics ignore
  // these limits.
  std::int64_t timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t timestamp_after_max_ms = std::numeric_limits<std::int64_t>::max();
  // The codec of compression.type. Batches that use another codec are recompressed. If this field is nullopt,
  // batches are stored as received.
  std::optional<wire::Codec> codec;
  std::int64_t gzip_level = wire::CompressionSettings::kGzipLevel;
  std::int64_t lz4_level = wire::CompressionSettings::kLz4Level;
  std::int64_t zstd_level = wire::CompressionSettings::kZstdLevel;
  Nanos latency_budget = 0;  // the p99 budget for Produce requests; 0 if there is none
  // The node's upper bound for max.message.bytes. It cannot be set on a topic.
  std::int64_t message_bytes_limit = 1'048'588;

  friend bool operator==(const TopicSettings&, const TopicSettings&) = default;
};

// Returns the settings for recompressing a batch that uses `codec`, or nullopt to store the batch as it is.
[[nodiscard]] std::optional<wire::CompressionSettings> compression_of(const TopicSettings& settings,
                                                                      wire::Codec codec);

[[nodiscard]] inline dedup::Limits dedup_limits(const TopicSettings& settings) {
  return {settings.dedup_window_ms, static_cast<std::uint64_t>(settings.dedup_window_bytes)};
}

using TopicOverrides = std::vector<std::pair<std::string, std::string>>;

// Sets one key. An error message lists the accepted values or suggests a similar key.
[[nodiscard]] Status apply_override(TopicSettings& settings, std::string_view key, std::string_view value);
// A change to one configuration key. `append` and `subtract` apply only to list values.
struct ConfigChange {
  // The numbers are those of Kafka's IncrementalAlterConfigs.
  enum class Operation : std::uint8_t { set = 0, remove = 1, append = 2, subtract = 3 };
  Operation operation = Operation::set;
  std::string key;
  std::string value;  // unused for `remove`
  bool operator==(const ConfigChange&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.operation, self.key, self.value); }
};
// Applies `changes` to the overrides `before` and returns the result. `replaces_all` discards the existing
// overrides first. `defaults` supplies the keys without an override. Invalid or conflicting values cause an
// error that names the key. Removing an unknown key is allowed, unless it looks like a misspelling.
[[nodiscard]] Result<TopicOverrides> change_overrides(const TopicSettings& defaults,
                                                      const TopicOverrides& before,
                                                      const std::vector<ConfigChange>& changes,
                                                      bool replaces_all);
// Adds an internal marker to the overrides of a new topic. For a topic with the marker, the default of
// message.timestamp.after.max.ms is at most one hour. Older topics have no marker and keep their default.
void adopt_new_defaults(TopicOverrides& overrides);
// Returns the defaults for the topic with these overrides. The result differs from `defaults` only if the
// topic has the marker from adopt_new_defaults().
[[nodiscard]] TopicSettings resolve_defaults(const TopicSettings& defaults, const TopicOverrides& overrides);
// Returns the effective settings of a topic. The overrides were validated before they were proposed. Keys
// that this release does not know are skipped.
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
  std::string_view node_key;  // the Kafka broker setting that holds the default; may be empty
};
// Returns every key with its effective value, sorted by key.
[[nodiscard]] std::vector<ConfigDescription> describe(const TopicSettings& settings,
                                                      const TopicOverrides& overrides = {});

// Returns the reason why a topic name is invalid, or null if it is valid. As in Kafka, a name has 1 to 249
// characters from [a-zA-Z0-9._-] and is not "." or "..".
[[nodiscard]] const char* topic_name_problem(std::string_view name);

}  // namespace esc::catalog
