// The values of the settings of a topic. topic_table.cpp describes the fields.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "esc/base/units.h"
#include "esc/dedup/window.h"
#include "esc/wire/compression.h"

namespace esc::settings {

// A topic and a node have separate budgets under this name, so the node's value is not a topic default.
inline constexpr std::string_view kLatencyBudgetKey = "produce.latency.budget.ms";

struct TopicSettings {
  std::int64_t retention_ms = 604'800'000;  // -1 for no limit
  std::int64_t retention_bytes = -1;        // per partition; -1 for no limit
  std::int64_t segment_bytes = 64 * kMiB;
  std::int64_t max_message_bytes = kMiB;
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
  std::int64_t message_bytes_limit = 32 * kMiB;

  friend bool operator==(const TopicSettings&, const TopicSettings&) = default;
};

// Returns the settings for recompressing a batch that uses `codec`, or nullopt to store the batch as it is.
[[nodiscard]] std::optional<wire::CompressionSettings> compression_of(const TopicSettings& settings,
                                                                      wire::Codec codec);

[[nodiscard]] inline dedup::Limits dedup_limits(const TopicSettings& settings) {
  return {settings.dedup_window_ms, static_cast<std::uint64_t>(settings.dedup_window_bytes)};
}

}  // namespace esc::settings
