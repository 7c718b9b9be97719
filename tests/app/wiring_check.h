// A check shows that the value of one key arrives at the component that uses it. wiring_test.cpp requires a
// check for every key in the product's tables, and runs it on a node with and without the value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "test_node.h"

namespace esc::app::test {

// Numbers, booleans, enumerators and strings as one text, separated by blanks.
struct Observed {
  template <class... Values>
  Observed(const Values&... values) {  // NOLINT(google-explicit-constructor)
    (add(values), ...);
  }
  std::string text;

 private:
  template <class Value>
  void add(const Value& value) {
    if constexpr (std::is_enum_v<Value>) {
      add(static_cast<int>(value));
    } else if constexpr (std::is_arithmetic_v<Value>) {
      add(std::to_string(value));
    } else {
      text += (text.empty() ? "" : " ") + std::string(value);
    }
  }
};

struct WiringCheck {
  std::string_view key;
  std::string value;  // as a user writes it, and different from the default
  Observed expected;  // in the units of the component; it may contain placeholders, as the value may
  Observed (*observe)(TestNode& node);
  Settings context{};  // other keys that must be set for this one to have an effect
};

// Makes WiringCheck::observe from expressions that use `node`.
#define ESC_OBSERVE(...) [](TestNode& node) { return Observed{__VA_ARGS__}; }

// For the keys of the configuration file.
[[nodiscard]] std::vector<WiringCheck> config_checks();
// Creates the certificates, keys and secrets that config_checks() name.
void write_config_files(const Sandbox& sandbox);

// For the settings that change while the cluster runs.
[[nodiscard]] std::vector<WiringCheck> node_setting_checks();
[[nodiscard]] std::vector<WiringCheck> consumer_group_setting_checks();
[[nodiscard]] std::vector<WiringCheck> topic_setting_checks();

// The consumer group and the topic that the checks look at.
inline constexpr std::string_view kCheckedName = "orders";
// Creates the topic with the node's defaults unless it exists, and returns its first partition.
[[nodiscard]] const replica::Partition& checked_partition(TestNode& node);
// Sends IncrementalAlterConfigs. `type` is one of broker::kResource*.
void alter_settings(TestNode& node, std::int8_t type, const Settings& settings);

}  // namespace esc::app::test
