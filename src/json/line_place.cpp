#include "esc/json/line_place.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace esc::json {

LinePlace LinePlace::behind(std::string_view text) const {
  const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n'));
  const std::string_view last = lines == 0 ? text : text.substr(text.rfind('\n') + 1);
  const auto begins_one = [](char c) { return (static_cast<std::uint8_t>(c) & 0xC0) != 0x80; };  // UTF-8
  const auto characters = static_cast<std::size_t>(std::ranges::count_if(last, begins_one));
  return {.line = line + lines, .column = (lines == 0 ? column : 1) + characters};
}

std::string LinePlace::in_words() const {
  return fmt::format("line {}, column {}", line, column);
}

}  // namespace esc::json
