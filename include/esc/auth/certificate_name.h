// Converts the subject and the alternative names of a certificate to text, as input for principal mapping
// rules.
//
// Threading: no shared state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace esc::auth {

inline constexpr std::size_t kSubjectBytesMax = 4096;

// Formats a DER-encoded X.501 Name as Java does (RFC 2253), with the last component first. CN, L, ST, O, OU,
// C, STREET, DC and UID appear by name, and other attributes by OID, as in 2.5.4.5=#13023432. Returns nullopt
// if the name is malformed, exceeds kSubjectBytesMax or is not valid text.
[[nodiscard]] std::optional<std::string> subject_text(std::string_view der);

// The values are the DER tags of GeneralName (RFC 5280, 4.2.1.6).
enum class AlternativeName : std::uint8_t { dns = 0x82, uri = 0x86 };

// Returns the names of the given kind from a DER-encoded subjectAltName extension. If `der` is empty, the
// result is an empty list. DNS names are converted to lower case.
//
// Returns nullopt if the DER is malformed or one of these names is invalid. A valid name consists of
// printable ASCII characters other than the space. A URI must have a scheme, and a DNS name must not have a
// scheme.
[[nodiscard]] std::optional<std::vector<std::string>> alternative_names(std::string_view der,
                                                                        AlternativeName kind);

}  // namespace esc::auth
