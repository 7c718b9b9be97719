#include "esc/catalog/policy_differences.h"

#include <algorithm>
#include <map>

#include "esc/catalog/node_settings.h"
#include "esc/catalog/policy.h"
#include "esc/settings/policy.h"
#include "esc/settings/value.h"

namespace esc::catalog {
namespace {

std::string list_nodes(const std::vector<NodeId>& nodes) {
  std::string text = nodes.size() == 1 ? "node " : "nodes ";
  for (const NodeId node : nodes) {
    if (node != nodes.front()) text += node == nodes.back() ? " and " : ", ";
    text += std::to_string(node.value());
  }
  return text;
}

std::string advice(const settings::NodeKey& key, bool is_in_all_files, bool is_stricter) {
  const bool may_be_dynamic = !key.file_is_minimum || is_stricter;
  const std::string dynamic = "change " + std::string(key.name) + " with esctl config";
  if (!is_in_all_files)
    return "write the same value into the file of every node" + (may_be_dynamic ? ", or " + dynamic : "");
  return may_be_dynamic ? dynamic : "to apply it, restart one node without the key, and then with it";
}

}  // namespace

AdoptionPreview preview_adoption(const Catalog& catalog, const FileValues& files) {
  AdoptionPreview preview;
  for (const auto& [key, nodes, result] : separate_values(catalog, files)) {
    if (nodes.empty() || (nodes.size() == 1 && nodes.begin()->first == result)) continue;
    std::string text = std::string(key->file_key.empty() ? key->name : key->file_key) + " is ";
    for (const auto& [value, with_value] : nodes)
      text += (value == nodes.begin()->first ? "" : ", ") + readable(*key, value) + " on " +
              list_nodes(with_value);
    text += result ? "; when the upgrade is finalized, all nodes use " + readable(*key, *result)
                   : "; before you finalize the upgrade, remove the values of single nodes with esctl config";
    (result ? preview.differences : preview.obstacles).push_back(std::move(text));
  }
  return preview;
}

std::vector<std::string> unadopted_values(const Catalog& catalog, const Policy& policy) {
  const Settings& dynamic = catalog.settings_of(settings_of_all_nodes());
  const settings::NodeSettings cluster = resolve(settings::with_base_values({}, policy.base), {{}, dynamic});
  std::vector<std::string> texts;
  for (const settings::NodeKey& key : settings::node_keys()) {
    if (!has_base_value(key)) continue;
    std::map<std::string, std::vector<NodeId>> nodes;
    for (const auto& [node, file] : policy.files) {
      if (const std::string* const value = find_setting(file, key.file_key)) nodes[*value].push_back(node);
    }
    const bool is_dynamic = std::ranges::any_of(
        dynamic, [&](const auto& setting) { return settings::find_node_key(setting.first) == &key; });
    const std::string of_cluster = value_of(key, cluster);
    for (const auto& [value, with_value] : nodes) {
      const bool is_stricter = key.file_is_minimum && merged(key, value, of_cluster) == value;
      if (value == of_cluster || (is_dynamic && !is_stricter)) continue;
      texts.push_back(std::string(key.file_key) + " is " + readable(key, value) +
                      " in the configuration of " + list_nodes(with_value) +
                      (is_stricter ? " and applies only there" : " but is ignored") +
                      ", because the cluster has " + readable(key, of_cluster) + "; " +
                      advice(key, with_value.size() == policy.files.size(), is_stricter));
    }
    // The operator may have meant to revoke the role while a node was down that was later removed.
    if (key.merge == settings::Merge::common && nodes.empty() && !is_dynamic && !of_cluster.empty())
      texts.push_back(std::string(key.file_key) + " is in no configuration file, but the cluster still has " +
                      readable(key, of_cluster) + "; " + advice(key, true, false));
  }
  return texts;
}

}  // namespace esc::catalog
