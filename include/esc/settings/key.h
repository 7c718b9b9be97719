// A Key is a row of a table of settings: a definition, and the field that holds the value in a struct of type
// `Values`.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "esc/base/result.h"
#include "esc/settings/definition.h"

namespace esc::settings {

// Integers, booleans (0 or 1) and choices (as an index) use the number accessors, and the other kinds use the
// text accessors. If a field has both, the Kafka APIs use the text and the configuration file uses the
// number.
template <class Values>
struct Field {
  std::function<std::int64_t(const Values&)> number{};
  std::function<void(Values&, std::int64_t)> set_number{};
  std::function<std::string(const Values&)> text{};
  // An error message says why the value is invalid. The caller adds the name and the value.
  std::function<Status(Values&, std::string_view)> set_text{};
};

template <class Values>
struct Key : Definition {
  // `rest` supplies the remaining members of the definition.
  Key(std::string_view key_name, Field<Values> key_field, const Type& key_type, std::string_view key_help,
      const Definition& rest = {})
      : Definition(rest), field(std::move(key_field)) {
    name = key_name;
    type = key_type;
    help = key_help;
  }

  Field<Values> field;
};

struct TopicSettings;
struct GroupSettings;
struct NodeSettings;
using TopicKey = Key<TopicSettings>;
using GroupKey = Key<GroupSettings>;
using NodeKey = Key<NodeSettings>;

// The topic settings are in the order of the console's form.
[[nodiscard]] std::span<const TopicKey> topic_keys();
[[nodiscard]] std::span<const GroupKey> group_keys();
// The dynamic node settings include the defaults of topics and consumer groups, which keep their scope.
[[nodiscard]] std::span<const NodeKey> node_keys();

// These functions take the name under which the catalog stores a setting (migration::stored_setting_name),
// and return null for an unknown name.
[[nodiscard]] const TopicKey* find_topic_key(std::string_view name);
[[nodiscard]] const GroupKey* find_group_key(std::string_view name);
[[nodiscard]] const NodeKey* find_node_key(std::string_view name);

// Returns the dynamic node setting that overrides a key of the configuration file, or null.
[[nodiscard]] const NodeKey* find_overriding_key(std::string_view file_key);

}  // namespace esc::settings
