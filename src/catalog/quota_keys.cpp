#include "esc/catalog/quota_keys.h"

#include <algorithm>
#include <cmath>

#include "esc/auth/acl.h"
#include "esc/base/text.h"

namespace esc::catalog {
namespace {

constexpr std::size_t kEntityBytesMax = 255;
constexpr std::string_view kOfAddresses = kQuotaKeys.back();

// Returns true for the quotas that Kafka requires to be integers.
bool is_whole(std::string_view key) {
  return key.ends_with("_byte_rate") || key == kOfAddresses;
}

}  // namespace

std::string EntityPart::stored_name(std::string_view given) const {
  if (bit != QuotaEntity::kAddress) return std::string(given);
  return auth::canonical_host(given).value_or(std::string(given));
}

const EntityPart* find_entity_part(std::string_view type) {
  const auto* const part = std::ranges::find(kEntityParts, type, &EntityPart::type);
  return part == kEntityParts.end() ? nullptr : part;
}

std::string entity_problem(const QuotaEntity& entity) {
  using Entity = QuotaEntity;
  if (entity.named == 0) return "a quota must apply to a user, a client-id, both, or an ip";
  if ((entity.named & Entity::kAddress) != 0 && entity.named != Entity::kAddress)
    return "a quota cannot combine ip with user or client-id";
  if (!entity.address.empty() && auth::canonical_host(entity.address) != entity.address)
    return shown(entity.address) + " is not an IP address";
  if (entity.user.size() > kEntityBytesMax || entity.client.size() > kEntityBytesMax)
    return "the name of a quota entity can have at most " + std::to_string(kEntityBytesMax) + " bytes";
  return {};
}

std::string quota_problem(const QuotaEntity& entity, std::string_view key, double value) {
  if (std::ranges::find(kQuotaKeys, key) == kQuotaKeys.end()) return "unknown quota " + shown(key);
  const bool of_address = entity.named == QuotaEntity::kAddress;
  if (of_address != (key == kOfAddresses)) {
    return std::string(key) + (of_address ? " is for users and client-ids, not for an ip"
                                          : " is for an ip, not for users and client-ids");
  }
  if (!std::isfinite(value) || value <= 0) return std::string(key) + " must be above 0";
  if (is_whole(key) && value != std::floor(value)) return std::string(key) + " must be a whole number";
  return {};
}

}  // namespace esc::catalog
