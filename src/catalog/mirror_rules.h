// The rules for changing mirrors and their topics.
#pragma once

#include "esc/catalog/validation.h"
#include "rejected.h"

namespace esc::catalog {

[[nodiscard]] Validated validate_mirror_change(const ValidationContext& context, const Catalog& master,
                                               const ChangeMirror& change);

[[nodiscard]] Validated validate_access_copy(const ValidationContext& context, const Catalog& master,
                                             command::CopyAccess change);

// Makes a topic follow the source's topic `source_id`, with these overrides.
[[nodiscard]] Validated update_copy(const ValidationContext& context, const Mirror& mirror,
                                    const Topic& topic, const TopicId& source_id, Settings overrides);

// Returns the overrides that give a copy these effective settings.
[[nodiscard]] Result<Settings> overrides_of_copy(const TopicSettings& defaults, const Settings& settings);

// Returns the error for a client that tries to change a following topic.
[[nodiscard]] std::unexpected<Rejected> is_following(const Catalog& master, const Topic& topic);

}  // namespace esc::catalog
