// Selects topics or consumer groups by name or by regular expression.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"

namespace esc::esctl {

struct NameSelection {
  std::vector<std::string> names;
  bool regex = false;    // `names` are RE2 patterns, each of which must match a whole name
  bool execute = false;  // confirms a deletion by pattern

  // JSON output is an object for a single name, and an array otherwise.
  [[nodiscard]] bool is_single() const { return !regex && names.size() == 1; }
  [[nodiscard]] bool is_dry_run() const { return regex && !execute; }
};

// The advice for an unknown name that contains '*'.
inline constexpr const char* kRegexHint = "to select names by a pattern such as 'test-.*', add --regex";

// Returns the syntax error, or an empty string if the pattern is valid.
[[nodiscard]] std::string check_pattern(const std::string& pattern);

// Returns the given names without duplicates, or the sorted matches among the names from `list_all`. An
// internal name, which begins with "__", matches only a pattern that begins with "__". Fails with
// Errc::not_found if nothing matches. `kind` is "topic" or "consumer group".
using ListNames = std::function<Result<std::vector<std::string>>()>;
[[nodiscard]] Result<std::vector<std::string>> select_names(const NameSelection& selection,
                                                            std::string_view kind, const ListNames& list_all);

// Splits `names` into parts of at most `size` names, one for each request.
[[nodiscard]] std::vector<std::vector<std::string>> in_parts(const std::vector<std::string>& names,
                                                             std::size_t size);

// Prints the result of a deletion's dry run. `what` describes the objects that --execute would delete.
void print_matches(const std::vector<std::string>& names, const std::string& what, bool as_json);

}  // namespace esc::esctl
