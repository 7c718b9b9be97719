// Keeps the list of nodes in the directory of esctl secure in step with the cluster.
#pragma once

#include "commands.h"
#include "secure_folder.h"
#include "secure_plan.h"
#include "secure_probe.h"

namespace esc::esctl {

// Adds new nodes and drops removed ones, and writes the settings for nodes and clients. If the cluster does
// not respond, an existing list stays as it is.
[[nodiscard]] Result<SecurePlan> update_plan(const SecureFolder& folder, const Options& options,
                                             const SecureOptions& requested);
// Adds the names of --name.
[[nodiscard]] Status add_names(SecurePlan& plan, const SecureOptions& requested);
// Returns true if the cluster responds and its nodes differ from those in the plan.
[[nodiscard]] bool has_other_nodes(const SecurePlan& plan, const SecureProbe& probe);

}  // namespace esc::esctl
