#include "esc/catalog/node_settings.h"

#include "esc/settings/value.h"

namespace esc::catalog {

bool is_about_access(std::string_view key) {
  const settings::Definition* const found = settings::find_node_key(key);
  return found != nullptr && found->decides_access;
}

bool is_topic_default(std::string_view key) {
  const settings::Definition* const found = settings::find_node_key(key);
  return found != nullptr && found->scope == settings::Scope::topic;
}

bool is_about_cleanup(std::string_view key) {
  const settings::Definition* found = settings::find_topic_key(key);
  if (found == nullptr) found = settings::find_node_key(key);
  return found != nullptr && found->decides_cleanup;
}

Status check_against_file(const NodeOptions& of_file, std::string_view name, std::string_view value) {
  const settings::NodeKey* const key = settings::find_node_key(name);
  if (key == nullptr || !is_below_file(of_file, *key, value)) return {};
  return fail(Errc::invalid_argument, "node " + std::to_string(of_file.node.value()) + " has " +
                                          std::string(key->file_key) + " = \"" +
                                          value_of<settings::NodeSettings>(*key, of_file) +
                                          "\" from the configuration files, and a dynamic setting can only "
                                          "be stricter: write the new value into the file of every "
                                          "node, and restart the nodes");
}

SettingsOwner settings_owner(NodeId node) {
  return {.type = kResourceBroker, .name = std::to_string(node.value())};
}

settings::DynamicSettings dynamic_settings(const Catalog& catalog, NodeId node) {
  return {catalog.settings_of(settings_owner(node)), catalog.settings_of(settings_of_all_nodes())};
}

settings::GroupSettings group_settings(const Catalog& catalog, const NodeOptions& options,
                                       std::string_view group) {
  return resolve(options.group_defaults,
                 catalog.settings_of({.type = kResourceGroup, .name = std::string(group)}));
}

}  // namespace esc::catalog
