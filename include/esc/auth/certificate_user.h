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

// Returns the user name, or an error for the server log. `subject` and `alternatives` are the DER of the
// subject and of the subjectAltName extension.
//
// The rules are applied to each alternative name of the selected kind. All results must be equal, so the
// order of the names does not matter. DEFAULT skips a DNS name without a dot, because a host called "admin"
// is not the user admin.
[[nodiscard]] Result<std::string> certificate_user(PrincipalSource source, const PrincipalRules& rules,
                                                   std::string_view subject, std::string_view alternatives);

}  // namespace esc::auth
