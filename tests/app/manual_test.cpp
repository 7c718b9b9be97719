// The list of keys in escd.toml(5) is generated from the table; this keeps it current.
// After a change of the table: ESC_UPDATE_MANUAL=1 build/dev/tests/test_app --gtest_filter='Manual.*'
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "../../src/app/config_key.h"
#include "esc/base/quantity.h"

namespace esc::app {
namespace {

constexpr std::string_view kBegin = "# KEYS\n";
constexpr std::string_view kEnd = "\n# SEE ALSO\n";

std::string range(const ConfigKey& key, const std::string& low, const std::string& high) {
  return fmt::format(" ({} to {}{})", low, high, key.may_be_unlimited ? ", or unlimited" : "");
}

// Returns the accepted values in parentheses, or nothing if the default shows the type. The section SYNTAX of
// the page explains the types and units.
std::string short_values(const ConfigKey& key) {
  switch (key.kind) {
    case KeyKind::count: return range(key, std::to_string(key.low), std::to_string(key.high));
    case KeyKind::size: return range(key, format_size(key.low), format_size(key.high));
    case KeyKind::duration:
      return range(key, format_duration(key.low, key.unit_ns), format_duration(key.high, key.unit_ns));
    case KeyKind::choice: return fmt::format(" ({})", fmt::join(key.choices, ", "));
    case KeyKind::address: return " (HOST:PORT)";
    case KeyKind::cpu_list: return " (CPU list)";
    case KeyKind::text: EXPECT_EQ(key.high, 4096) << "SYNTAX gives one limit for all strings"; break;
    case KeyKind::boolean:
    case KeyKind::node_list:
    case KeyKind::listener_list:
    case KeyKind::issuer_list: break;
  }
  return "";
}

std::string key_list() {
  std::string text;
  const Config defaults;
  for (const ConfigKey& key : config_keys()) {
    text += fmt::format("\n**{}** = {}{}\n:   {}\n", key.path, print_key(defaults, key), short_values(key),
                        key.meaning);
    if (key.kind == KeyKind::node_list || key.kind == KeyKind::listener_list ||
        key.kind == KeyKind::issuer_list) {
      text += fmt::format("    Accepts {}.\n", accepted_values(key));
    }
  }
  return text;
}

TEST(Manual, escd_toml_lists_every_key_with_what_it_accepts) {
  // The compiler names this file relative to the build directory, where tests run.
  const auto page = std::filesystem::path(__FILE__).parent_path() / "../../docs/man/escd.toml.5.md";
  std::ifstream in(page);
  if (!in) GTEST_SKIP() << "not run in the build directory: " << page << " is not there";
  const std::string text{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  const std::size_t begin = text.find(kBegin);
  const std::size_t end = text.find(kEnd);
  ASSERT_NE(begin, std::string::npos);
  ASSERT_NE(end, std::string::npos);
  const std::string expected = text.substr(0, begin + kBegin.size()) + key_list() + text.substr(end);
  if (std::getenv("ESC_UPDATE_MANUAL") != nullptr) {
    std::ofstream(page) << expected;
    return;
  }
  EXPECT_EQ(text, expected) << "run again with ESC_UPDATE_MANUAL=1";
}

}  // namespace
}  // namespace esc::app
