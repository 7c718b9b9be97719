// The options of a node that the catalog can override or that its validation reads. broker::BrokerOptions
// adds all other options.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bug_injection.h"
#include "esc/base/node_record.h"
#include "esc/base/units.h"
#include "esc/catalog/injected_bug.h"
#include "esc/catalog/topic_settings.h"

namespace esc::obs {
enum class LogLevel : std::uint8_t;  // esc/obs/log.h, which a pure module cannot include
}

namespace esc::catalog {

// One key of the configuration file with its value and its default (`unless_set`), for DescribeConfigs.
struct FileSetting {
  std::string_view key;  // `key` and `meaning` point to static strings
  std::string value;
  std::string unless_set;
  ConfigType type = ConfigType::string;
  bool secret = false;
  std::string_view meaning;
};

// The values of kafka.authorization. `off` ignores ACLs, `observe` logs denials but allows the operations,
// and `on` enforces ACLs.
enum class AuthorizationMode : std::uint8_t { off, observe, on };

struct NodeOptions {
  NodeId node{1};
  std::vector<NodeRecord> nodes;  // all nodes, including this one; empty for a single node
  std::string rack;               // this node's rack; empty if the configuration file names none
  std::string cluster_id;         // the id that is reported to clients
  std::vector<std::string> administrator_groups;  // user groups whose members are administrators
  std::uint32_t groups = 1;                       // the number of Raft groups that this node has opened
  std::uint32_t later_groups = 0;                 // how many of them were added after the cluster's bootstrap
  // True if the configuration leaves the number of Raft groups to the cluster.
  bool automatic_group_count = false;
  std::vector<FileSetting> file_settings;
  BugInjection<InjectedBug> catalog_bug;

  // Dynamic settings override the following fields (node_settings.h).
  //
  // `authorization` is the stricter of the value in the configuration file and the dynamic setting.
  AuthorizationMode authorization = AuthorizationMode::off;
  bool serves_cut_off = false;  // an isolated node keeps using possibly stale users and ACLs
  bool auto_create_topics = true;
  std::int32_t default_partitions = 1;
  std::uint8_t replication_factor = 0;  // 0 if unset; only the catalog's value has an effect
  bool balances = true;                 // if false, the planner only repairs and drains
  Nanos balance_delay = 600 * kSecond;  // how long a problem must last before the planner acts on it
  TopicSettings topic_defaults;
  Nanos connection_idle = 600 * kSecond;  // idle connection timeout; disabled if negative
  Nanos latency_budget = 0;               // the node's p99 budget for Produce requests; 0 if there is none
  std::uint32_t topics_max = 10'000;
  std::uint32_t partitions_max = 100'000;
  std::uint64_t copy_bytes_per_second = 128 * kMiB;  // see replica::RaftGroupOptions
  obs::LogLevel log_level{1};                        // info

  // Returns the number of Raft groups that were created at bootstrap. Only these store consumer groups.
  [[nodiscard]] std::uint32_t first_groups() const { return groups - later_groups; }
  // Returns this node's record from the configuration file, or one without addresses if it is not listed.
  [[nodiscard]] NodeRecord own_record() const {
    const auto own = std::ranges::find(nodes, node, &NodeRecord::node);
    NodeRecord record = own == nodes.end() ? NodeRecord{.node = node} : *own;
    record.rack = rack;
    return record;
  }
  // Returns the value of a key of the configuration file, or an empty string for an unknown key.
  [[nodiscard]] std::string_view of_file(std::string_view key) const {
    const auto found = std::ranges::find(file_settings, key, &FileSetting::key);
    return found == file_settings.end() ? std::string_view() : std::string_view(found->value);
  }
};

}  // namespace esc::catalog
