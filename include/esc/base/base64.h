// Base64 encoding with padding (RFC 4648, section 4).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace esc {

[[nodiscard]] std::string to_base64(std::string_view bytes);
// Decodes `text`, or returns nullopt if it is invalid. Accepts missing padding and the URL-safe alphabet
// (section 5).
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

}  // namespace esc
