// What a node needs of its machine, judged: each finding is a sentence, and what to do about it.
//
// Told in the log at every start, and all together by `escd doctor`.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/app/config.h"
#include "machine_facts.h"

namespace esc::app {

enum class Grade : std::uint8_t {
  good,
  advice,   // it works, and could work better
  risk,     // it works until something happens
  failure,  // it does not work
};
[[nodiscard]] std::string_view to_string(Grade grade);

struct Finding {
  Grade grade = Grade::good;
  std::string subject;     // "open files"
  std::string_view event;  // its name in the log; empty for a failure, which is told as cannot_start
  std::string says;
  std::string fix{};  // empty when good
};

// `cores`: data cores, as planned.
[[nodiscard]] std::vector<Finding> evaluate_machine(const Config& config, std::size_t cores,
                                                    const MachineFacts& facts);

// The parts of "what is wrong: what to do"; the second one may be empty.
[[nodiscard]] std::pair<std::string_view, std::string_view> cause_and_fix(std::string_view failure);

}  // namespace esc::app
