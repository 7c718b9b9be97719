#include "esc/catalog/policy.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/settings/policy.h"
#include "esc/settings/value.h"

namespace esc::catalog {
namespace {

using settings::file_value;
using settings::NodeKey;

constexpr std::size_t kFilesOfCommandMax = 8;  // a command must fit into the smallest frame

// Keeps the order of the table, so that equal base values compare equal.
void set_base_value(Settings& base, const NodeKey& changed, const std::string& value) {
  if (value == file_value(changed, base)) return;
  Settings next;
  for (const NodeKey& key : settings::node_keys()) {
    if (!has_base_value(key)) continue;
    std::string now = &key == &changed ? value : file_value(key, base);
    if (now != file_value(key, {})) next.emplace_back(key.file_key, std::move(now));
  }
  base = std::move(next);
}

void merge_base_value(Settings& base, const NodeKey& key, const std::string& value) {
  set_base_value(base, key, merged(key, file_value(key, base), value).value_or(value));
}

// Merges a file into the base values, or replaces them if it is the first one.
void merge_file(Settings& base, const Settings& file, bool is_first) {
  for (const NodeKey& key : settings::node_keys()) {
    if (has_base_value(key)) (is_first ? set_base_value : merge_base_value)(base, key, file_value(key, file));
  }
}

bool protects(const NodeKey& key) {
  return key.decides_cleanup || key.decides_access;
}

std::optional<std::string> written_value(const Policy& policy, NodeId node, const NodeKey& key) {
  const auto file = policy.files.find(node);
  const std::string* const value =
      file == policy.files.end() ? nullptr : find_setting(file->second, key.file_key);
  return value == nullptr ? std::nullopt : std::optional(*value);
}

// `value` is what one file has now, or nullopt if the key was deleted from it.
void take_edit(Settings& base, const NodeKey& key, const std::optional<std::string>& value, bool all_agree) {
  if (value && all_agree) {
    set_base_value(base, key, *value);
  } else if (value) {
    // The edit must not wait for a node that is down. A minimum applies on its own node instead.
    if (protects(key) && !key.file_is_minimum) merge_base_value(base, key, *value);
  } else if (all_agree && !protects(key) && key.merge == settings::Merge::largest) {
    set_base_value(base, key, file_value(key, {}));
  } else if (all_agree) {
    merge_base_value(base, key, file_value(key, {}));
  }
}

// If every member writes a safer value than the base value, the cluster takes their merge. The files need not
// be equal, because a key that depends on this one may have changed. A join or a removal can also cause this.
void follow_all_files(Policy& policy, const std::vector<NodeRecord>& members, const NodeKey& key) {
  Settings base = policy.base;
  for (const NodeRecord& member : members) {
    const std::optional<std::string> value = written_value(policy, member.node, key);
    if (!value || merged(key, file_value(key, policy.base), *value) == file_value(key, policy.base)) return;
    merge_base_value(base, key, *value);
  }
  policy.base = std::move(base);
}

settings::NodeSettings effective_settings(const Settings& base, const settings::DynamicSettings& dynamic) {
  return resolve(settings::with_base_values({}, base), dynamic);
}

// Returns the command that removes the values of policy keys from a node's dynamic settings. If the cluster
// does not have their merge yet, returns the command that sets it.
std::optional<CatalogCommand> move_to_cluster(const Catalog& catalog, const SettingsOwner& owner) {
  Settings of_cluster = catalog.settings_of(settings_of_all_nodes());
  Settings of_node = catalog.settings_of(owner);
  const settings::NodeSettings common = effective_settings(catalog.policy().base, {{}, of_cluster});
  const FileValues& files = catalog.policy().files;
  const bool is_member =
      std::ranges::any_of(files, [&](const auto& file) { return settings_owner(file.first) == owner; });
  for (const SeparateValues& values : separate_values(catalog, files)) {
    // These keys have never been renamed, so their stored names are the standard ones.
    const std::string_view name = values.key->name;
    if (find_setting(of_node, name) == nullptr || (is_member && !values.merged)) continue;
    const auto has_name = [name](const auto& setting) { return setting.first == name; };
    std::erase_if(of_node, has_name);
    if (!is_member || !values.merged || *values.merged == value_of(*values.key, common)) continue;
    std::erase_if(of_cluster, has_name);
    of_cluster.emplace_back(name, *values.merged);
  }
  if (of_cluster != catalog.settings_of(settings_of_all_nodes()))
    return command::SetSettings{settings_of_all_nodes(), std::move(of_cluster)};
  if (of_node != catalog.settings_of(owner)) return command::SetSettings{owner, std::move(of_node)};
  return std::nullopt;
}

bool has_policy_key(const Settings& values) {
  return std::ranges::any_of(values, [](const auto& setting) {
    const NodeKey* const key = settings::find_node_key(setting.first);
    return key != nullptr && is_policy(*key);
  });
}

}  // namespace

FileValues reported_files(const Catalog& catalog, const NodeOptions& options, const ClusterReports& reports) {
  FileValues files;
  for (const NodeRecord& member : nodes_of(catalog, options).nodes) {
    const auto found = reports.find(member.node);
    if (found == reports.end()) continue;
    const NodeReport& report = found->second;
    const bool may_be_old = member.node != options.node && catalog.policy().files.contains(member.node) &&
                            report.catalog_index < catalog.policy_index();
    if (report.file_values && !may_be_old) files.emplace(member.node, *report.file_values);
  }
  return files;
}

Policy policy_with(const Catalog& catalog, const NodeOptions& options, const FileValues& files) {
  const std::vector<NodeRecord> members = nodes_of(catalog, options).nodes;
  Policy policy = catalog.policy();
  if (!catalog.has_policy())
    std::ranges::transform(members, std::back_inserter(policy.awaited), &NodeRecord::node);
  const auto all_write = [&](const NodeKey& key, const std::optional<std::string>& value) {
    return std::ranges::all_of(
        members, [&](const NodeRecord& member) { return written_value(policy, member.node, key) == value; });
  };
  for (const auto& [node, file] : files) {
    const bool is_edit = policy.files.contains(node);
    const Settings before = std::exchange(policy.files[node], file);
    const bool is_first = !catalog.has_policy() && policy.files.size() == 1;
    if (std::erase(policy.awaited, node) > 0 || is_first)
      merge_file(policy.base, file, is_first || options.catalog_bug == InjectedBug::last_file_decides);
    for (const NodeKey& key : settings::node_keys()) {
      const std::string* const old = find_setting(before, key.file_key);
      const std::optional<std::string> value = written_value(policy, node, key);
      if (is_edit && (old == nullptr ? value.has_value() : *old != value))
        take_edit(policy.base, key, value,
                  all_write(key, value) || options.catalog_bug == InjectedBug::one_edit_decides);
    }
  }
  for (const NodeKey& key : settings::node_keys()) follow_all_files(policy, members, key);
  return policy;
}

settings::NodeSettings static_settings(const Catalog& catalog, const NodeOptions& of_file) {
  const settings::NodeSettings& own = of_file;
  if (of_file.catalog_bug == InjectedBug::own_file_decides) return own;
  return with_base_values(own, policy_with(catalog, of_file, {{of_file.node, of_file.file_values()}}).base);
}

std::optional<CatalogCommand> next_policy_command(const Catalog& catalog, const NodeOptions& options,
                                                  const FileValues& files) {
  const Policy& stored = catalog.policy();
  FileValues changed;
  for (const auto& [node, file] : files) {
    const auto before = stored.files.find(node);
    if (changed.size() < kFilesOfCommandMax && (before == stored.files.end() || before->second != file))
      changed.emplace(node, file);
  }
  if (Policy policy = policy_with(catalog, options, changed);
      !changed.empty() || policy.base != stored.base) {
    policy.files = std::move(changed);
    return command::SetPolicy{std::move(policy)};
  }
  // A dynamic value of the cluster would hide the file of an awaited node.
  if (!catalog.has_policy() || !stored.awaited.empty()) return std::nullopt;
  for (const auto& [owner, values] : catalog.settings()) {
    if (owner.type != SettingsOwner::kNode) break;  // the nodes come first
    if (owner.name.empty() || !has_policy_key(values)) continue;
    if (auto command = move_to_cluster(catalog, owner)) return command;
  }
  return std::nullopt;
}

std::vector<SeparateValues> separate_values(const Catalog& catalog, const FileValues& files) {
  std::vector<SeparateValues> all;
  for (const NodeKey& key : settings::node_keys()) {
    if (is_policy(key)) all.push_back({.key = &key});
  }
  Settings base = catalog.policy().base;
  for (const auto& [node, file] : files) {
    if (!catalog.has_policy()) merge_file(base, file, node == files.begin()->first);
  }
  for (const auto& [node, file] : files) {
    const settings::NodeSettings separate = effective_settings(file, dynamic_settings(catalog, node));
    const settings::NodeSettings with_base = effective_settings(base, dynamic_settings(catalog, node));
    for (SeparateValues& values : all) {
      const std::string value = value_of(*values.key, with_base);
      if (values.nodes.empty()) values.merged = value;
      if (values.merged) values.merged = merged(*values.key, *values.merged, value);
      values.nodes[value_of(*values.key, separate)].push_back(node);
    }
  }
  return all;
}

}  // namespace esc::catalog
