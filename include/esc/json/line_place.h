// Where something stands in a text, as editors count: lines and characters, from 1 on.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace esc::json {

struct LinePlace {
  std::size_t line = 1;
  std::size_t column = 1;

  // Where a text ends that begins here.
  [[nodiscard]] LinePlace behind(std::string_view text) const;
  // "line 3, column 12"
  [[nodiscard]] std::string in_words() const;
};

}  // namespace esc::json
