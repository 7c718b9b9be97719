// Compares the machine with a node's requirements. Each finding has a description and a suggested fix.
//
// The node logs the problems at every start, and `escd doctor` prints all findings.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/app/config.h"
#include "esc/topo/placement.h"
#include "machine_facts.h"

namespace esc::app {

enum class Grade : std::uint8_t {
  good,
  advice,   // the node works, but could perform better
  risk,     // the node runs, but may fail or lose data later
  failure,  // the node cannot run
};
[[nodiscard]] std::string_view to_string(Grade grade);

struct Finding {
  Grade grade = Grade::good;
  std::string subject;     // such as "open files"
  std::string_view event;  // the log event name; empty for a failure, which is logged as cannot_start
  std::string says;
  std::string fix{};  // empty when good
};

// Returns the findings for a node with the threads of `plan`.
[[nodiscard]] std::vector<Finding> evaluate_machine(const Config& config, const topo::Plan& plan,
                                                    const MachineFacts& facts);

// Splits a message of the form "cause: fix". The fix may be empty.
[[nodiscard]] std::pair<std::string_view, std::string_view> cause_and_fix(std::string_view failure);

}  // namespace esc::app
