// Describes settings for DescribeConfigs, CreateTopics and NodeStatus responses, with their effective values
// and sources.
//
// Threading: any core, with its own context. This is not a hot path, so it uses the heap.
#pragma once

#include <vector>

#include "esc/broker/core_context.h"
#include "esc/settings/resolve.h"

namespace esc::broker {

using settings::Setting;

// `effective` is the result of settings::resolve() for the overrides.
[[nodiscard]] std::vector<Setting> settings_of_topic(const CoreContext& context,
                                                     const settings::TopicSettings& effective,
                                                     const catalog::Settings& overrides);
// Leaves out the dynamic settings that apply only to this node, unless `own` is true.
[[nodiscard]] std::vector<Setting> settings_of_node(const CoreContext& context, bool own);

}  // namespace esc::broker
