// Maps a verified client certificate to a user name, for mTLS authentication.
//
// Threading: no shared state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "esc/auth/principal_rules.h"
#include "esc/base/result.h"

namespace esc::auth {

// The part of a certificate to which the principal rules apply.
enum class PrincipalSource : std::uint8_t { subject, uri, dns };

// Parses "subject", "uri" or "dns", ignoring case. An empty string means the subject.
[[nodiscard]] Result<PrincipalSource> parse_principal_source(std::string_view text);

// Returns the user name, or an error for the server log. `subject` is the DER-encoded subject, and
// `alternatives` is the DER-encoded subjectAltName extension.
//
// If `source` is `uri` or `dns`, the rules are applied to each alternative name of that kind. All names that
// match a rule must map to the same user, so their order does not matter. The rule DEFAULT, which returns a
// name unchanged, skips DNS names without a dot. Otherwise a host called "admin" would authenticate as the
// user admin.
[[nodiscard]] Result<std::string> certificate_user(PrincipalSource source, const PrincipalRules& rules,
                                                   std::string_view subject, std::string_view alternatives);

}  // namespace esc::auth
