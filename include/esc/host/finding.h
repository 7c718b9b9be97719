// The result of one check of the machine, and the output formats of `escd doctor`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::host {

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
  std::string fix{};   // empty when good
  bool warns = false;  // true for advice that is logged as a warning, like a risk
};

// Splits a message of the form "cause: fix". The fix may be empty.
[[nodiscard]] std::pair<std::string_view, std::string_view> cause_and_fix(std::string_view failure);

[[nodiscard]] std::string format_findings(const std::vector<Finding>& findings);
[[nodiscard]] std::string format_findings_json(const std::vector<Finding>& findings);

// Word-wraps `text` after the prefix `first`, with a hanging indent.
[[nodiscard]] std::string paragraph(const std::string& first, const std::string& text);

}  // namespace esc::host
