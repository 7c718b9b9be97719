// promises.txt names the tests of each row and each section of docs/reference/failures.md.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace esc::failover {
namespace {

using Names = std::set<std::string>;

std::vector<std::string> read_lines(const std::string& path_from_here) {
  const auto path = std::filesystem::path(__FILE__).parent_path() / path_from_here;
  std::ifstream file(path);
  EXPECT_TRUE(file.is_open()) << path;
  std::vector<std::string> lines;
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

// The first cell of each row of the table of failures, and the title and the headings of the page.
Names promises_of_page() {
  Names promises;
  bool in_first_section = true;
  for (const std::string& line : read_lines("../../docs/reference/failures.md")) {
    if (line.starts_with("# ") || line.starts_with("## ")) {
      in_first_section = line.starts_with("# ");
      promises.insert("Section: " + line.substr(line.find(' ') + 1));
    } else if (in_first_section && line.starts_with("| ") && !line.starts_with("| Failure |")) {
      promises.insert(line.substr(2, line.find(" |", 2) - 2));
    }
  }
  return promises;
}

std::map<std::string, Names> tests_by_promise() {
  std::map<std::string, Names> tests;
  std::string promise;
  for (const std::string& line : read_lines("promises.txt")) {
    if (line.starts_with("  ")) {
      tests[promise].insert(line.substr(2));
    } else if (!line.empty() && !line.starts_with('#')) {
      promise = line;
    }
  }
  return tests;
}

// Without suite and seed. GoogleTest lists the tests that a filter excludes, too.
Names simulated_tests() {
  Names names;
  const testing::UnitTest& program = *testing::UnitTest::GetInstance();
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    if (std::string_view(suite.name()) == "FailoverPage") continue;
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const std::string name = suite.GetTestInfo(j)->name();
      names.insert(name.substr(0, name.find('/')));
    }
  }
  return names;
}

// The name is suite/function. The test must run for every commit.
bool is_end_to_end_test(const std::string& name) {
  const std::size_t slash = name.find('/');
  if (slash == std::string::npos) return false;
  std::string decorator;
  for (const std::string& line : read_lines("../e2e/suites/" + name.substr(0, slash) + ".py")) {
    if (line.starts_with("def " + name.substr(slash + 1) + "("))
      return decorator.starts_with("@test(") && !decorator.contains("long_only") &&
             !decorator.contains("turns");
    decorator = line;
  }
  return false;
}

TEST(FailoverPage, every_row_and_every_section_has_a_test) {
  const auto tests = tests_by_promise();
  const Names promises = promises_of_page();
  for (const std::string& promise : promises)
    EXPECT_TRUE(tests.contains(promise)) << "promises.txt has no test for: " << promise;
  for (const auto& [promise, names] : tests)
    EXPECT_TRUE(promises.contains(promise)) << "the page does not have: " << promise;
}

TEST(FailoverPage, the_named_tests_exist_and_every_simulated_test_is_named) {
  const Names simulated = simulated_tests();
  Names unnamed = simulated;
  for (const auto& [promise, names] : tests_by_promise()) {
    for (const std::string& name : names) {
      EXPECT_TRUE(simulated.contains(name) || is_end_to_end_test(name)) << "there is no test " << name;
      unnamed.erase(name);
    }
  }
  EXPECT_EQ(unnamed, Names());
}

}  // namespace
}  // namespace esc::failover
