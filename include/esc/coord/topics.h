// The topic metadata that the group coordinator needs to assign partitions, and sets of partitions.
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

// A sorted list without duplicates.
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

// The identity of a group member's client, for ACL checks.
struct Viewer {
  std::string principal;  // empty if the client is not subject to ACLs
  std::string host;
  std::vector<std::string> groups{};  // principals of the client's user groups
};

// The topics that this node knows. The string views in results stay valid until the topics change.
class Topics {
 public:
  virtual ~Topics() = default;
  // Returns the version of the latest metadata change on this node. Versions increase and are comparable
  // between nodes.
  [[nodiscard]] virtual std::uint64_t version() const { return 0; }
  [[nodiscard]] virtual std::optional<TopicInfo> find(std::string_view) const { return std::nullopt; }
  [[nodiscard]] virtual std::optional<TopicInfo> find(const wire::Uuid&) const { return std::nullopt; }
  virtual void each(const std::function<void(const TopicInfo&)>&) const {}
  // Returns true if the client may describe the topic. The result changes only when version() changes.
  [[nodiscard]] virtual bool shows(const Viewer&, std::string_view) const { return true; }
  // Returns false if the mirror with this id has promoted the consumer group, or has been deleted.
  [[nodiscard]] virtual bool still_mirrors(std::uint64_t /*mirror*/, std::string_view /*group*/) const {
    return true;
  }
};
inline const Topics kNoTopics;

}  // namespace esc::coord
