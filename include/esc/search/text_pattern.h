// Finds a substring in every form in which the console displays a payload: the raw bytes, the decoded text,
// JSON with its escape sequences resolved or with other spacing, and hexadecimal digits.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/search/decode.h"

namespace esc::search {

class TextPattern {
 public:
  TextPattern() = default;
  TextPattern(std::string text);  // implicit, because a pattern is only a prepared string

  [[nodiscard]] bool empty() const { return text_.empty(); }

  [[nodiscard]] bool occurs_in(DecodedRecord& record) const;
  [[nodiscard]] bool occurs_in(Payload& payload) const;
  [[nodiscard]] bool occurs_in(std::string_view content) const;

 private:
  [[nodiscard]] bool occurs_with_other_spacing(std::string_view json) const;

  // Each member after the first is empty if it does not apply to the text.
  std::string text_;
  std::string with_escape_;         // with ESC in place of its displayed form
  std::string hex_digits_;          // in lower case, without 0x
  std::string compact_;             // a JSON fragment without whitespace around its punctuation
  std::vector<std::string> words_;  // the first words of that fragment, which rule out most records quickly
};

}  // namespace esc::search
