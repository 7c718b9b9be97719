// The options of a node that the catalog can override or that its validation reads. broker::BrokerOptions
// adds all other options.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bug_injection.h"
#include "esc/base/node_record.h"
#include "esc/catalog/injected_bug.h"
#include "esc/settings/node_settings.h"
#include "esc/settings/policy.h"

namespace esc::catalog {

using settings::TopicSettings;

struct NodeOptions : settings::NodeSettings {
  NodeId node{1};
  std::vector<NodeRecord> nodes;   // all nodes, including this one; empty for a single node
  std::string rack;                // this node's rack; empty if the configuration file names none
  std::string cluster_id;          // the id that is reported to clients
  std::uint32_t groups = 1;        // the number of Raft groups that this node has opened
  std::uint32_t later_groups = 0;  // how many of them were added after the cluster's bootstrap
  // True if the configuration leaves the number of Raft groups to the cluster.
  bool automatic_group_count = false;
  std::vector<settings::FileSetting> file_settings;
  // The keys that the configuration sets. The list may omit those whose values differ from their defaults.
  std::vector<std::string_view> written_keys;
  BugInjection<InjectedBug> catalog_bug;

  // Returns the number of Raft groups that were created at bootstrap. Only these store consumer groups.
  [[nodiscard]] std::uint32_t first_groups() const { return groups - later_groups; }
  // Returns this node's record from the configuration file, or one without addresses if it is not listed.
  [[nodiscard]] NodeRecord own_record() const {
    const auto own = std::ranges::find(nodes, node, &NodeRecord::node);
    NodeRecord record = own == nodes.end() ? NodeRecord{.node = node} : *own;
    record.rack = rack;
    return record;
  }
  // The object must have the values of the configuration file.
  [[nodiscard]] settings::Overrides file_values() const { return settings::file_values(*this, written_keys); }
  // Returns the value of a key of the configuration file, or an empty string for an unknown key.
  [[nodiscard]] std::string_view of_file(std::string_view key) const {
    const auto found =
        std::ranges::find(file_settings, key, [](const auto& each) { return each.definition->name; });
    return found == file_settings.end() ? std::string_view() : std::string_view(found->value);
  }
};

}  // namespace esc::catalog
