#include "esc/base/name_patterns.h"

#include <gtest/gtest.h>

namespace esc {
namespace {

bool matches_by_backtracking(std::string_view pattern, std::string_view name) {
  if (pattern.empty()) return name.empty();
  if (pattern[0] == '*' && matches_by_backtracking(pattern.substr(1), name)) return true;
  if (name.empty() || (pattern[0] != '*' && pattern[0] != name[0])) return false;
  return matches_by_backtracking(pattern[0] == '*' ? pattern : pattern.substr(1), name.substr(1));
}

std::vector<std::string> all_texts(std::string_view letters, std::size_t length_max) {
  std::vector<std::string> texts{""};
  for (std::size_t i = 0; texts[i].size() < length_max; ++i) {
    for (const char letter : letters) texts.push_back(texts[i] + letter);
  }
  return texts;
}

TEST(NamePatterns, agree_with_backtracking_on_all_short_texts) {
  const std::vector<std::string> names = all_texts("ab", 5);
  for (const std::string& pattern : all_texts("ab*", 5)) {
    for (const std::string& name : names)
      ASSERT_EQ(matches_any({pattern}, name), matches_by_backtracking(pattern, name))
          << pattern << " " << name;
  }
}

TEST(NamePatterns, an_exclusion_wins_and_a_dot_is_literal) {
  const NameFilter filter{.included = {"orders.*", "audit"}, .excluded = {"*.test"}};
  EXPECT_TRUE(filter.selects("orders.eu"));
  EXPECT_TRUE(filter.selects("audit"));
  EXPECT_FALSE(filter.selects("orders-eu"));
  EXPECT_FALSE(filter.selects("orders.test"));
}

}  // namespace
}  // namespace esc
