#include "name_selection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <set>

#include "json.h"

namespace esc::esctl {

namespace {

constexpr std::string_view kPatternAdvice =
    "A pattern is a regular expression for the whole name, such as 'test-.*'";

}  // namespace

std::string check_pattern(const std::string& pattern) {
  const RE2 compiled(pattern, RE2::Quiet);
  return compiled.ok() ? ""
                       : fmt::format("'{}' is invalid ({}). {}", shown(pattern), shown(compiled.error()),
                                     kPatternAdvice);
}

Result<std::vector<std::string>> select_names(const NameSelection& selection, std::string_view kind,
                                              const ListNames& list_all) {
  std::set<std::string> selected;
  if (!selection.regex) {
    std::vector<std::string> names;
    for (const std::string& name : selection.names) {
      if (selected.insert(typed(name)).second) names.push_back(typed(name));
    }
    return names;
  }
  const auto all = list_all();
  if (!all) return std::unexpected(all.error());
  for (const std::string& pattern : selection.names) {
    const RE2 compiled(pattern, RE2::Quiet);
    const bool with_internal = pattern.starts_with("__") || pattern.starts_with("^__");
    for (const std::string& name : *all) {
      if ((with_internal || !name.starts_with("__")) && RE2::FullMatch(utf8(name), compiled))
        selected.insert(name);
    }
  }
  if (!selected.empty()) return std::vector(selected.begin(), selected.end());
  return fail(Errc::not_found,
              fmt::format("no {} matches '{}'. {}", kind,
                          shown(fmt::format("{}", fmt::join(selection.names, "' or '"))), kPatternAdvice));
}

std::vector<std::vector<std::string>> in_parts(const std::vector<std::string>& names, std::size_t size) {
  std::vector<std::vector<std::string>> parts((names.size() + size - 1) / size);
  for (std::size_t i = 0; i < names.size(); ++i) parts[i / size].push_back(names[i]);
  return parts;
}

void print_matches(const std::vector<std::string>& names, const std::string& what, bool as_json) {
  if (as_json) {
    fmt::print("{}\n", Json::object().set("deleted", Json::array()).set("matched", json_array(names)).text());
    return;
  }
  for (const std::string& name : names) fmt::print("{}\n", shown(name));
  fmt::print("Nothing was changed. Add --execute to delete {}.\n", what);
}

}  // namespace esc::esctl
