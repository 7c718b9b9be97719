// The server-side partition assignors for KIP-848 consumer groups.
//
//   uniform  balances the number of partitions per member and moves as few partitions as possible
//   range    gives each member one contiguous range of each topic, in member order, so that topics with the
//            same subscribers and partition count are co-partitioned
//
// The assignors are pure functions. Members with the same subscription share one Reading, and topics with the
// same subscribers are assigned together, so the cost is roughly linear in members plus partitions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/coord/topics.h"

namespace esc::coord {

struct TopicSize {
  wire::Uuid topic;
  std::int32_t partitions = 0;
  friend auto operator<=>(const TopicSize&, const TopicSize&) = default;
};
using Reading = std::vector<TopicSize>;  // subscribed topics, sorted and without duplicates

struct Assignee {
  const Reading* reads = nullptr;
  Partitions partitions;  // the current assignment on input, the target assignment on output
};

// Returns true if an assignor with this name exists.
[[nodiscard]] bool knows_assignor(std::string_view name);
[[nodiscard]] std::string assignor_names();
inline constexpr std::string_view kDefaultAssignor = "uniform";

void assign(std::string_view assignor, std::vector<Assignee>& members);

}  // namespace esc::coord
