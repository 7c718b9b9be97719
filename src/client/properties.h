// A parser for Java properties files.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace esc::client {

using Properties = std::map<std::string, std::string, std::less<>>;

// Parses `text` and trims white space around values. If a key is repeated, the last value wins. The text is
// UTF-8, whereas Java assumes Latin-1, but \uXXXX escapes work as in Java. For keys that only librdkafka has,
// backslashes are literal, as in librdkafka.
[[nodiscard]] Properties parse_properties(std::string_view text);

}  // namespace esc::client
