// Chooses the partition of a record. A key maps to the same partition as in Kafka's Java producer.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "esc/wire/event_id.h"

namespace esc::client {

// Returns the key's murmur2 hash, with the sign bit cleared, modulo `partitions`.
[[nodiscard]] std::int32_t partition_of(std::string_view key, std::int32_t partitions);

// Returns the event id of a record that has `key` and `headers`, or an empty text. `dedup_id` is the field of
// the topic's metadata.
[[nodiscard]] std::string_view event_id_of(const auto& record, std::string_view dedup_id) {
  const auto rule = wire::EventIdRule::parse(dedup_id);
  if (!rule) return {};
  if (rule->key) return record.key ? *record.key : std::string_view();
  for (const auto& [name, value] : record.headers) {
    if (name == rule->header) return value ? *value : std::string_view();
  }
  return {};
}

// Returns the partition for the record's key, or else for its event id, because each partition detects
// duplicates separately. Returns nullopt if any partition will do.
[[nodiscard]] std::optional<std::int32_t> partition_for(const auto& record, std::string_view dedup_id,
                                                        std::int32_t partitions) {
  if (record.key) return partition_of(*record.key, partitions);
  const std::string_view id = event_id_of(record, dedup_id);
  return id.empty() ? std::nullopt : std::optional(partition_of(id, partitions));
}

}  // namespace esc::client
