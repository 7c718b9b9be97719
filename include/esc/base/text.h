// Escapes untrusted text for output. Names from the network may contain any bytes, so all output of them must
// go through these functions. TextPlace selects the destination:
//
//   json   a JSON string, or a quoted value in the server log
//   label  a Prometheus label value
//   line   a single line on a terminal
//
// Invalid UTF-8 bytes always become \xHH. Control characters use an escape that suits the destination. A
// backslash becomes \x5c only if xHH follows it. Different names therefore never look the same, and typed()
// can convert a printed name back.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace esc {

enum class TextPlace : std::uint8_t { json, label, line };

// take_escaped() removes a prefix from `text`, which must not be empty, and returns the output for that
// prefix. The prefix is either a run of characters that need no escaping, or a single character that does. In
// the second case, the returned view points to the escape sequence in `room`.
using EscapeRoom = std::array<char, 24>;
[[nodiscard]] std::string_view take_escaped(TextPlace place, std::string_view& text, EscapeRoom& room);

void append_escaped(std::string& out, TextPlace place, std::string_view text);
// Returns `text` as a JSON string, including the quotes.
[[nodiscard]] std::string json_string(std::string_view text);
// Escapes a name for display. Leading and trailing spaces become \x20.
[[nodiscard]] std::string shown(std::string_view name);
// Decodes the \xHH escapes in user input, which may have been copied from shown() or JSON output.
[[nodiscard]] std::string typed(std::string_view text);

// Escapes invalid UTF-8 bytes as \xHH for a response to a client. A single invalid byte makes many clients
// fail or reject the whole response.
[[nodiscard]] std::string utf8(std::string_view name);
// Reverses utf8() for a name that a client sends back.
[[nodiscard]] std::string unescape_client_name(std::string_view text);

// Returns whether `text` is valid UTF-8 without control characters.
[[nodiscard]] bool is_text(std::string_view text);

// Returns two hexadecimal digits for each byte.
[[nodiscard]] std::string in_hex(std::string_view bytes);

// Decodes the %HH escapes of a URL. Returns nullopt if one is malformed.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);
// Truncates `text` to at most `bytes` without splitting a UTF-8 character.
[[nodiscard]] std::string_view cut(std::string_view text, std::size_t bytes);

}  // namespace esc
