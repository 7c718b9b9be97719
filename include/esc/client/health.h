// How a cluster is, judged by what all of its nodes say of themselves. `esctl` and the console ask the nodes,
// and both go by this judgement. Pure.
//
// Nodes of earlier releases say less. What they do not say is in the notes, and never guessed.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "esc/wire/api/node_status.h"

namespace esc::client {

struct NodeReport {
  std::int32_t id = 0;
  const wire::NodeStatusResponse* status = nullptr;  // null: it does not answer...
  std::string failure{};                             // ...and why; may be empty
  std::int64_t heard_ms = 0;                         // the clock here when the answer came
};

struct Health {
  // Sentences without an end, each about one thing.
  std::vector<std::string> unhealthy;  // some group has no leader
  std::vector<std::string> degraded;   // every group commits, and something has failed
  std::vector<std::string> notes;      // nothing has failed, and somebody should know
  // Each of these nodes may be stopped now, one of them: every group goes on without it.
  std::vector<std::int32_t> may_stop;
};

// How the sentence about a group without a leader ends when that passes by itself.
inline constexpr std::string_view kElecting = "an election is in progress";

[[nodiscard]] Health evaluate_health(std::span<const NodeReport> nodes);

// What an operator may do now, of so many nodes: "any one node may be stopped".
[[nodiscard]] std::string stops_text(const Health& health, std::size_t nodes);

// As a sentence begins.
[[nodiscard]] std::string capitalized(std::string text);
// "group 1", "groups 0, 1 and 2".
[[nodiscard]] std::string counted(std::string_view what, std::span<const std::int32_t> numbers);

}  // namespace esc::client
