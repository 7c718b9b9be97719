// Base64 as RFC 4648 has it (section 4), with padding.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace esc {

[[nodiscard]] std::string to_base64(std::string_view bytes);
// Nothing: it is no base64. Padding may be missing; the letters of section 5 (URLs) are taken, too.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

}  // namespace esc
