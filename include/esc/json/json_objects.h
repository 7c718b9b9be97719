// JSON objects out of a text that comes in parts, one after the other.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace esc::json {

class JsonObjects {
 public:
  void add(std::string_view part);
  // All that are whole, as they were written; empty when there is none. What can be no object is given as it
  // is, and broken() is true from then on.
  [[nodiscard]] std::string take();
  // What is left of one that is not whole.
  [[nodiscard]] std::string take_rest();
  [[nodiscard]] bool any() const { return whole_ > 0; }
  [[nodiscard]] bool broken() const { return broken_; }
  [[nodiscard]] std::size_t size() const { return text_.size(); }

 private:
  std::string text_;
  std::size_t seen_ = 0;
  std::size_t whole_ = 0;  // up to the end of the last whole object
  int depth_ = 0;
  bool quoted_ = false;
  bool escaped_ = false;
  bool broken_ = false;
};

}  // namespace esc::json
