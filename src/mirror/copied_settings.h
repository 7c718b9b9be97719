// Translates the effective settings of a source's topic into settings for its copy. This code does no I/O.
#pragma once

#include <set>
#include <string>

#include "esc/settings/overrides.h"
#include "esc/wire/api/describe_configs.h"

namespace esc::mirror {

// Returns the settings that have an effect here, within their ranges. Adds a line to `notes` for each setting
// that it changes, and for each setting of the topic itself that it skips.
[[nodiscard]] settings::Overrides copied_settings(wire::Array<wire::DescribeConfigsResponse::Config> configs,
                                                  std::set<std::string>& notes);
// Returns true if the source's topic has its own value for a copied setting, and does not inherit a default.
[[nodiscard]] bool is_own_setting(wire::Array<wire::DescribeConfigsResponse::Config> configs,
                                  std::string_view name);

}  // namespace esc::mirror
