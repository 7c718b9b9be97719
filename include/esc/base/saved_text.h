// Decodes text files as editors and shells save them.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace esc {

// Strips a byte order mark and converts UTF-16 to UTF-8. Other bytes are returned unchanged. UTF-16 without a
// mark is recognized by the zero bytes of its ASCII characters. The error names the cause.
[[nodiscard]] std::expected<std::string, std::string> decode_saved_text(std::string_view bytes);

}  // namespace esc
