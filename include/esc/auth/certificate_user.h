// Finds the user that a trusted client certificate stands for.
//
// Pure. Threading: none of its own.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "esc/auth/principal_rules.h"
#include "esc/base/result.h"

namespace esc::auth {

// The part of a certificate to which the principal rules apply.
enum class PrincipalSource : std::uint8_t { subject, uri, dns };

// Takes the name of an enumerator, in any case. An empty text means the subject.
[[nodiscard]] Result<PrincipalSource> parse_principal_source(std::string_view text);

// `subject` and `alternatives` are the DER of the subject and of the subjectAltName extension. The error is
// for the server log.
//
// The rules apply to each alternative name of the kind, and all results must be equal, so the order of the
// names decides nothing. DEFAULT skips a DNS name without a dot, because a host called "admin" is not the
// user admin.
[[nodiscard]] Result<std::string> certificate_user(PrincipalSource source, const PrincipalRules& rules,
                                                   std::string_view subject, std::string_view alternatives);

}  // namespace esc::auth
