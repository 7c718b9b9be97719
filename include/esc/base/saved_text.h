// Decodes text files in the encodings that editors and shells commonly write.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace esc {

// Strips a byte order mark and converts UTF-16 to UTF-8. Other bytes are returned unchanged. UTF-16 without a
// mark is recognized by the zero bytes of its ASCII characters. The error names the cause.
[[nodiscard]] std::expected<std::string, std::string> decode_saved_text(std::string_view bytes);

// Removes leading and trailing spaces, tabs and line breaks.
[[nodiscard]] std::string_view strip_blanks(std::string_view text);
// Converts ASCII letters to lower case and leaves all other bytes unchanged.
[[nodiscard]] std::string lower_case(std::string_view text);
// Appends a Unicode character in UTF-8.
void append_code_point(std::string& out, std::uint32_t code);

}  // namespace esc
