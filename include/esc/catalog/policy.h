// The rules by which the cluster takes the base values of its policy keys (esc/settings/policy.h) from the
// configuration files of its nodes. docs/decisions/0073-policy.md gives the reasons.
//
// The functions do no I/O.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "esc/catalog/catalog.h"
#include "esc/catalog/moves.h"
#include "esc/catalog/node_options.h"
#include "esc/settings/key.h"

namespace esc::catalog {

// Returns the files that the members report. A report with an older catalog than the last command::SetPolicy
// is skipped, because the node may have sent it before a restart with another file.
[[nodiscard]] FileValues reported_files(const Catalog& catalog, const NodeOptions& options,
                                        const ClusterReports& reports);

// Returns the catalog's policy after it has taken these files.
[[nodiscard]] Policy policy_with(const Catalog& catalog, const NodeOptions& options, const FileValues& files);

// Returns the values of a node before its dynamic settings apply. They already include what the controller
// will take from the node's file, so that an edit has its effect from the start of the process.
[[nodiscard]] settings::NodeSettings static_settings(const Catalog& catalog, const NodeOptions& of_file);

// Returns the next command that the controller must propose at feature level 5, if there is one.
[[nodiscard]] std::optional<CatalogCommand> next_policy_command(const Catalog& catalog,
                                                                const NodeOptions& options,
                                                                const FileValues& files);

// The values of one policy key, if each node uses its own file and its own dynamic settings.
struct SeparateValues {
  const settings::NodeKey* key = nullptr;
  std::map<std::string, std::vector<NodeId>> nodes{};  // by value
  std::optional<std::string> merged{};                 // the value for the whole cluster, if one is safest
};
[[nodiscard]] std::vector<SeparateValues> separate_values(const Catalog& catalog, const FileValues& files);

}  // namespace esc::catalog
