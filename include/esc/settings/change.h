// Validates and applies the changes of CreateTopics, AlterConfigs and IncrementalAlterConfigs.
//
// Each function returns the overrides that result from `before` and `changes`. `replaces_all` discards the
// existing overrides first. An error message names the key, and lists the accepted values or suggests another
// key.
#pragma once

#include <span>

#include "esc/base/result.h"
#include "esc/settings/node_settings.h"
#include "esc/settings/overrides.h"

namespace esc::settings {

// Removing an unknown key is allowed, unless it looks like a misspelling.
[[nodiscard]] Result<Overrides> change_topic(const TopicSettings& defaults, const Overrides& before,
                                             const std::vector<ConfigChange>& changes, bool replaces_all);

[[nodiscard]] Result<Overrides> change_group(const GroupSettings& defaults, const Overrides& before,
                                             const std::vector<ConfigChange>& changes, bool replaces_all);

// Changes the dynamic settings of one node or of the cluster. `of_file` has no dynamic values, and
// `file_settings` serves to explain where a static key is set.
[[nodiscard]] Result<Overrides> change_node(const NodeSettings& of_file,
                                            std::span<const FileSetting> file_settings,
                                            const Overrides& before, const std::vector<ConfigChange>& changes,
                                            bool replaces_all);

}  // namespace esc::settings
