// Applies the settings in the catalog to the parts of a node that the module `catalog` does not know.
#pragma once

#include "esc/broker/cluster_view.h"
#include "esc/broker/options.h"
#include "esc/catalog/node_settings.h"
#include "esc/replica/partition.h"

namespace esc::broker {

// Passes the retention, timestamp and compaction settings to a partition.
void apply_to(const settings::TopicSettings& settings, replica::Partition& partition);
// Also turns off retention while the topic follows a mirror.
void apply_to(const TopicView& view, replica::Partition& partition);

// Returns the size and age at which segments roll. These values are replicated through the partition's Raft
// log, so that all replicas roll at the same offsets.
[[nodiscard]] replica::RollRules roll_rules(const settings::TopicSettings& settings);

// Writes this node's new and changed dynamic settings to the server log. `told` holds the settings as of the
// previous call, and the function updates it.
void log_settings(obs::LogSource& log, const BrokerOptions& of_file, const catalog::Catalog& catalog,
                  catalog::Settings& told);
// Logs each base value that differs from the node's file, unless `told` has it already.
void log_base_values(obs::LogSource& log, const catalog::Settings& file,
                     const settings::NodeSettings& in_force, catalog::Settings& told);

}  // namespace esc::broker
