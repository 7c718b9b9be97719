// The kinds of client quota and their validation, as in Kafka. A quota applies to an entity, which is a user,
// a client id, both, or an IP address.
//
// Threading: any thread; the functions are pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "esc/catalog/command.h"

namespace esc::catalog {

enum class QuotaKind : std::uint8_t { produced_bytes, fetched_bytes, request_time, mutations, connections };

// The quota names, indexed by QuotaKind. request_percentage is a percentage of one core's time, and the
// others are rates per second.
inline constexpr std::array<std::string_view, 5> kQuotaKeys = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
    "connection_creation_rate"};

// Maps a Kafka entity type to a field of QuotaEntity.
struct EntityPart {
  std::string_view type;
  std::uint8_t bit;
  std::string QuotaEntity::* name;

  // Returns the value of the field for a name in a request.
  [[nodiscard]] std::string stored_name(std::string_view given) const;
};
inline constexpr std::array kEntityParts = {
    EntityPart{"user", QuotaEntity::kUser, &QuotaEntity::user},
    EntityPart{"client-id", QuotaEntity::kClient, &QuotaEntity::client},
    EntityPart{"ip", QuotaEntity::kAddress, &QuotaEntity::address}};

// Returns null for an unknown entity type.
[[nodiscard]] const EntityPart* find_entity_part(std::string_view type);

// Returns the reason why the entity is invalid, or an empty string if it is valid.
[[nodiscard]] std::string entity_problem(const QuotaEntity& entity);
// Returns the reason why the quota is invalid for the entity, or an empty string if it is valid.
[[nodiscard]] std::string quota_problem(const QuotaEntity& entity, std::string_view key, double value);

}  // namespace esc::catalog
