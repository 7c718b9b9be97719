// Lists the topics from which this core's leaders will delete records that the operator may expect to stay.
#pragma once

#include <string>
#include <vector>

#include "esc/broker/core_context.h"

namespace esc::broker {

struct TopicDeletion {
  std::string topic;
  bool is_after_promotion = false;
  WallMs in_ms = 0;
};

// Returns at most 100 topics, with the earliest deletion first.
[[nodiscard]] std::vector<TopicDeletion> due_deletions(const CoreContext& context);

}  // namespace esc::broker
