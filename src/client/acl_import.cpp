#include "esc/client/acl_import.h"

#include <fmt/format.h>

#include "esc/auth/ip_range.h"
#include "esc/base/text.h"

namespace esc::client {
namespace {

// Java prints all eight groups of an IPv6 address.
std::string as_java_prints(const auth::IpRange& address) {
  const auto& bytes = address.bytes;
  if (!address.is_v6) return fmt::format("{}.{}.{}.{}", bytes[0], bytes[1], bytes[2], bytes[3]);
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i += 2)
    text += fmt::format("{}{:x}", i == 0 ? "" : ":", bytes[i] * 256 + bytes[i + 1]);
  return text;
}

// True if the host would match clients here that it does not match at the source.
bool matches_more_here(const auth::Acl& rule, HostMatching matching) {
  if (auth::has_host_range(rule)) return matching == HostMatching::text;
  const auto address = auth::IpRange::of_address(rule.host);
  return address && matching != HostMatching::native && as_java_prints(*address) != rule.host;
}

std::string import_line(const auth::Acl& rule, std::string_view reason) {
  return fmt::format(
      "{} {} on {} for {} from host {}: {}", rule.permission == auth::Permission::allow ? "ALLOW" : "DENY",
      auth::name_of(rule.operation), shown(auth::resource_text(rule.type, rule.pattern, rule.resource)),
      shown(rule.principal), shown(rule.host), reason);
}

}  // namespace

HostMatching host_matching_of(const ServerKind& source) {
  constexpr std::int16_t kMetadataVersionWithRanges = 32;  // Kafka 4.4-IV1
  if (source.is_escd) return HostMatching::native;
  return source.metadata_version >= kMetadataVersionWithRanges ? HostMatching::text_and_ranges
                                                               : HostMatching::text;
}

AclImport plan_acl_import(const std::set<auth::Acl>& source, HostMatching matching, bool with_groups,
                          std::string_view groups_remedy) {
  AclImport plan;
  for (const auth::Acl& original : source) {
    auth::Acl rule = original;
    rule.host = auth::canonical_host(rule.host).value_or(rule.host);
    const bool allows = rule.permission == auth::Permission::allow;
    Status effective = auth::check_effective(rule);
    if (effective && auth::is_for_group(rule) && !with_groups) {
      effective = fail(Errc::unsupported,
                       "the members of this user group are unknown; " + std::string(groups_remedy));
    }
    if (!effective) {
      // A valid ACL for a user that has no effect here has none in Kafka either. Other principal types may
      // come from a plugin of the source.
      const bool is_harmless =
          allows || (auth::check(rule) && rule.principal.starts_with(auth::kPrincipalPrefix));
      (is_harmless ? plan.left_out : plan.unenforceable)
          .push_back(import_line(original, effective.error().message));
    } else if (allows && matches_more_here(original, matching)) {
      plan.left_out.push_back(
          import_line(original, "this host would match more clients here than at the source"));
    } else {
      plan.rules.insert(std::move(rule));
    }
  }
  return plan;
}

}  // namespace esc::client
