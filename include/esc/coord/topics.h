// What the coordinator has to know of topics to assign their partitions, and partitions as it assigns them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/wire/types.h"

namespace esc::coord {

struct TopicPartition {
  wire::Uuid topic;
  std::int32_t index = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

// In order, each once.
using Partitions = std::vector<TopicPartition>;

[[nodiscard]] inline Partitions without(const Partitions& some, const Partitions& others) {
  Partitions left;
  std::ranges::set_difference(some, others, std::back_inserter(left));
  return left;
}
[[nodiscard]] inline Partitions merged(const Partitions& some, const Partitions& others) {
  Partitions all;
  all.reserve(some.size() + others.size());
  std::ranges::set_union(some, others, std::back_inserter(all));
  return all;
}

struct TopicInfo {
  std::string_view name;
  wire::Uuid id;
  std::int32_t partitions = 0;
};

// The client behind a member, as rules name it.
struct Viewer {
  std::string principal;  // empty: no rule counts for it
  std::string host;
  std::vector<std::string> groups{};  // their principals
};

// The topics that this node knows. Views stay valid until the topics change.
class Topics {
 public:
  virtual ~Topics() = default;
  // Of the change that was learned last: the same on every node, and growing.
  [[nodiscard]] virtual std::uint64_t version() const { return 0; }
  [[nodiscard]] virtual std::optional<TopicInfo> find(std::string_view) const { return std::nullopt; }
  [[nodiscard]] virtual std::optional<TopicInfo> find(const wire::Uuid&) const { return std::nullopt; }
  virtual void each(const std::function<void(const TopicInfo&)>&) const {}
  // Whether the client may know of the topic. That changes with the version, too.
  [[nodiscard]] virtual bool shows(const Viewer&, std::string_view) const { return true; }
};
inline const Topics kNoTopics;

}  // namespace esc::coord
