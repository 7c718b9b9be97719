// The lists of settings in the manual are generated from their definitions. These tests keep them current.
// After a change of a definition: ESC_UPDATE_MANUAL=1 tools/test Manual
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "../../src/app/config_key.h"
#include "esc/base/quantity.h"
#include "esc/base/saved_text.h"
#include "esc/settings/policy.h"
#include "esc/settings/resolve.h"
#include "esc/settings/table.h"
#include "esc/settings/value.h"

namespace esc::app {
namespace {

// Compares, or replaces, the text between `begin` and the next `end`.
void check_page(const std::string& path, std::string_view begin, std::string_view end,
                const std::string& generated) {
  // The compiler names this file relative to the build directory, where tests run.
  const auto page = std::filesystem::path(__FILE__).parent_path() / "../../docs" / path;
  std::ifstream in(page);
  if (!in) GTEST_SKIP() << "not run in the build directory: " << page << " is not there";
  std::string text{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  ASSERT_TRUE(text.contains(begin)) << begin;
  const std::size_t first = text.find(begin) + begin.size();
  const std::size_t last = text.find(end, first);
  ASSERT_NE(last, std::string::npos) << end;
  if (std::getenv("ESC_UPDATE_MANUAL") != nullptr) {
    std::ofstream(page) << text.replace(first, last - first, generated);
    return;
  }
  EXPECT_EQ(text.substr(first, last - first), generated) << "run again with ESC_UPDATE_MANUAL=1";
}

std::string range(const ConfigKey& key, const std::string& low, const std::string& high) {
  return fmt::format(" ({} to {}{})", low, high, key.type.may_be_unlimited ? ", or unlimited" : "");
}

// Returns the accepted values in parentheses, or nothing if the default shows the type. The section SYNTAX of
// the page explains the types and units.
std::string short_values(const ConfigKey& key) {
  switch (key.type.kind) {
    case Kind::count: return range(key, std::to_string(key.type.min), std::to_string(key.type.max));
    case Kind::size: return range(key, format_size(key.type.min), format_size(key.type.max));
    case Kind::duration:
      return range(key, format_duration(key.type.min, key.type.unit),
                   format_duration(key.type.max, key.type.unit));
    case Kind::choice: return fmt::format(" ({})", fmt::join(key.type.choices, ", "));
    case Kind::address: return " (HOST:PORT)";
    case Kind::cpu_list: return " (CPU list)";
    default: return "";
  }
}

std::string key_list() {
  std::string text;
  const Config defaults;
  for (const ConfigKey& key : config_keys()) {
    text += fmt::format("\n**{}** = {}{}\n:   {}\n", key.name, print_key(defaults, key), short_values(key),
                        help_in_file(key));
    if (key.type.kind == Kind::node_list || key.type.kind == Kind::listener_list ||
        key.type.kind == Kind::issuer_list) {
      text += fmt::format("    Accepts {}.\n", accepted_values(key));
    }
  }
  return text;
}

TEST(Manual, escd_toml_lists_every_key_with_what_it_accepts) {
  check_page("man/escd.toml.5.md", "# KEYS\n", "\n# SEE ALSO\n", key_list());
}

constexpr std::array<std::string_view, 5> kMergeRules = {
    "Retention keys take the longest or largest value", "Security keys take the strictest value",
    "Lists keep the elements that all files have", "Switches and lower bounds take false or the lowest value",
    "Limits and other defaults take the largest value"};

std::string_view merge_rule(const settings::Definition& key) {
  if (key.merge == settings::Merge::common) return kMergeRules[2];
  if (key.merge == settings::Merge::smallest) return kMergeRules[3];
  if (key.decides_cleanup) return kMergeRules[0];
  return key.file_is_minimum ? kMergeRules[1] : kMergeRules[4];
}

TEST(Manual, escd_toml_lists_the_policy_keys_by_merge_rule) {
  std::string text;
  for (const std::string_view rule : kMergeRules) {
    std::vector<std::string> names;
    for (const ConfigKey& key : config_keys()) {
      if (has_base_value(key) && merge_rule(key) == rule) names.push_back(fmt::format("**{}**", key.name));
    }
    text += fmt::format("\n- {}: {}.", rule, fmt::join(names, ", "));
  }
  check_page("man/escd.toml.5.md", "A missing key counts as its default.\n", "\n\n", text);
}

std::string as_code(std::string_view name) {
  return name.empty() ? "" : fmt::format("`{}`", name);
}

// Returns the first three cells of a row. The accepted values come from the error message of the key's
// parser.
template <class Values>
std::string first_cells(const settings::Key<Values>& key, Values defaults) {
  std::string value = value_of(key, defaults);
  if (value.empty() || !set_value(key, defaults, value)) value = "Not set";
  const auto special = std::ranges::find(key.special_values, value, &settings::SpecialValue::value);
  if (special != key.special_values.end())
    value = value.size() > 2 ? std::string(special->meaning)
                             : fmt::format("{} ({})", value, lower_case(special->meaning));
  std::string accepted = set_value(key, defaults, "?").error().message;
  accepted.erase(0, accepted.find("must be ") + std::string_view("must be ").size());
  constexpr std::string_view kWhole = "a whole number from ";
  if (accepted.contains(kWhole)) accepted.erase(accepted.find(kWhole), kWhole.size());
  if (key.type.max > settings::kMillisecondsMax) accepted = fmt::format("{} or more", key.type.min);
  if (key.merge == settings::Merge::common) accepted = "a list with semicolons";
  return fmt::format("| `{}` | {} | {} |", key.name, value, accepted);
}

void check_table(std::string_view last_columns, const std::string& rows) {
  const std::string rule = "|---|---|---|---|---|";
  check_page("reference/kafka-api.md", fmt::format("{}\n{}", last_columns, rule), "\n\n", rows);
}

TEST(Manual, kafka_api_lists_the_topic_settings) {
  settings::Overrides of_new_topic;
  settings::adopt_new_defaults(of_new_topic);
  const auto defaults = resolve(settings::TopicSettings(), of_new_topic);
  std::string rows;
  std::vector<std::string> without_effect;
  for (const settings::TopicKey& key : settings::topic_keys()) {
    if (key.has_effect) {
      rows += fmt::format("\n{} {} | {} |", first_cells(key, defaults), as_code(key.node_name),
                          as_code(key.file_key));
    } else {
      without_effect.push_back(
          as_code(key.name) +
          (key.fixed_because.empty() ? "" : fmt::format(" (only {})", value_of(key, defaults))));
    }
  }
  check_table("| Dynamic default | Key in the file |", rows);
  check_page("reference/kafka-api.md", "but have no effect:\n", ".\n\n",
             fmt::format("{}", fmt::join(without_effect, ", ")));
}

TEST(Manual, kafka_api_lists_the_settings_of_nodes_and_consumer_groups) {
  std::string rows;
  const auto add = [&rows]<class Values>(const settings::Key<Values>& key, std::string_view scope) {
    if (key.scope == settings::Scope::topic || !key.has_effect) return;
    rows += fmt::format("\n{} {} | {} |", first_cells(key, Values()), scope, as_code(key.file_key));
  };
  for (const settings::NodeKey& key : settings::node_keys()) add(key, is_policy(key) ? "Cluster" : "Node");
  for (const settings::GroupKey& key : settings::group_keys()) add(key, "Consumer group");
  check_table("| Scope | Key in the file |", rows);
}

}  // namespace
}  // namespace esc::app
