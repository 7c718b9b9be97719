// A position in a text, for error messages. Lines and columns start at 1, and columns count characters, not
// bytes.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace esc::json {

struct LinePlace {
  std::size_t line = 1;
  std::size_t column = 1;

  // Returns the position after `text`, assuming that `text` starts at this position.
  [[nodiscard]] LinePlace behind(std::string_view text) const;
  // Returns text such as "line 3, column 12".
  [[nodiscard]] std::string in_words() const;
};

}  // namespace esc::json
