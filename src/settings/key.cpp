#include "esc/settings/key.h"

#include <algorithm>

#include "esc/migration/setting_names.h"

namespace esc::settings {
namespace {

template <class Values>
const Key<Values>* find_key(std::span<const Key<Values>> keys, std::string_view name,
                            std::string_view Definition::* member = &Definition::name) {
  const auto found = std::ranges::find(keys, name, member);
  return name.empty() || found == keys.end() ? nullptr : &*found;
}

}  // namespace

const TopicKey* find_topic_key(std::string_view name) {
  return find_key(topic_keys(), name);
}

const GroupKey* find_group_key(std::string_view name) {
  return find_key(group_keys(), name);
}

const NodeKey* find_node_key(std::string_view name) {
  // A renamed setting must not be stored under both of its names.
  if (migration::stored_setting_name(name) != name) return nullptr;
  return find_key(node_keys(), migration::standard_setting_name(name));
}

const NodeKey* find_overriding_key(std::string_view file_key) {
  return find_key(node_keys(), file_key, &Definition::file_key);
}

}  // namespace esc::settings
