// A regular expression that selects topics. It uses RE2 syntax, as Kafka's brokers do, and must match the
// whole topic name.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace esc::coord {

class TopicPattern {
 public:
  explicit TopicPattern(std::string_view text);
  ~TopicPattern();
  TopicPattern(TopicPattern&&) noexcept;
  TopicPattern& operator=(TopicPattern&&) noexcept;

  // Returns the compilation error, or an empty string if the expression is valid.
  [[nodiscard]] std::string error() const;
  [[nodiscard]] bool matches(std::string_view topic) const;

 private:
  std::unique_ptr<re2::RE2> expression_;
};

}  // namespace esc::coord
