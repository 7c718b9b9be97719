// Extracts complete JSON objects from a stream that arrives in arbitrary chunks.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace esc::json {

class JsonObjects {
 public:
  void add(std::string_view part);
  // Removes and returns the text of all complete objects, or an empty string if no object is complete yet.
  // Only whitespace is allowed between objects. If other text appears there, broken() becomes true and this
  // function returns all buffered text.
  [[nodiscard]] std::string take();
  // Removes and returns all buffered text, including an incomplete object.
  [[nodiscard]] std::string take_rest();
  [[nodiscard]] bool any() const { return whole_ > 0; }
  [[nodiscard]] bool broken() const { return broken_; }
  [[nodiscard]] std::size_t size() const { return text_.size(); }

 private:
  std::string text_;
  std::size_t seen_ = 0;
  std::size_t whole_ = 0;  // the offset after the last complete object
  int depth_ = 0;
  bool quoted_ = false;
  bool escaped_ = false;
  bool broken_ = false;
};

}  // namespace esc::json
