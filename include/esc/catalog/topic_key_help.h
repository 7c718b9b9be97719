// Describes the topic settings for forms, such as those of the console. All views point to static strings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::catalog {

struct TopicKeyHelp {
  std::string_view name{};
  std::string_view node_name{};  // the node setting that can replace `built_in`; empty if there is none
  std::string_view category{};
  std::string_view explanation{};
  std::string_view type{};  // "integer", "number", "boolean", "choice" or "text"
  std::string_view unit{};  // "ms", "bytes" or empty
  std::string built_in{};
  std::optional<std::int64_t> min{};
  std::optional<std::int64_t> max{};
  std::vector<std::string_view> choices{};
  std::vector<std::pair<std::string_view, std::string_view>> special_values{};  // each value with its meaning
  bool has_effect = true;
};

// Returns all topic settings by category, the most commonly used first.
[[nodiscard]] std::vector<TopicKeyHelp> topic_key_help();

}  // namespace esc::catalog
