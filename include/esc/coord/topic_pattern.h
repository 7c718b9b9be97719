// A regular expression that names topics (RE2's syntax, as Kafka's brokers take it). A topic is meant when
// the whole of its name matches.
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

  // Empty: the expression is valid.
  [[nodiscard]] std::string error() const;
  [[nodiscard]] bool matches(std::string_view topic) const;

 private:
  std::unique_ptr<re2::RE2> expression_;
};

}  // namespace esc::coord
