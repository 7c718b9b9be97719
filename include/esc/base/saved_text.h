// Reads text files, which are UTF-8 with an optional byte order mark.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace esc {

// Strips the byte order mark of UTF-8, and returns other bytes unchanged. Fails for UTF-16 and UTF-32, with a
// message that names the encoding and the command to convert it.
[[nodiscard]] std::expected<std::string, std::string> decode_saved_text(std::string_view bytes);

// Removes leading and trailing spaces, tabs and line breaks.
[[nodiscard]] std::string_view strip_blanks(std::string_view text);
// Converts ASCII letters to lower case and leaves all other bytes unchanged.
[[nodiscard]] std::string lower_case(std::string_view text);
[[nodiscard]] bool equals_ignoring_case(std::string_view a, std::string_view b);
// Appends a Unicode character in UTF-8.
void append_code_point(std::string& out, std::uint32_t code);

}  // namespace esc
