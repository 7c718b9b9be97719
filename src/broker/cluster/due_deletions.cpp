#include "due_deletions.h"

#include <algorithm>
#include <map>

namespace esc::broker {

std::vector<TopicDeletion> due_deletions(const CoreContext& context) {
  constexpr std::size_t kTopicsMax = 100;
  std::map<std::pair<std::string_view, bool>, WallMs> earliest;
  for (const replica::RaftGroup* const group : context.local_groups()) {
    if (!group->leading()) continue;
    for (const replica::Partition* const partition : group->partitions()) {
      const auto& due = partition->due_deletion();
      if (!due) continue;
      const WallMs in_ms = std::max<WallMs>(due->at - group->time(), 0);
      WallMs& known =
          earliest.try_emplace({partition->identity().topic, due->is_after_promotion}, in_ms).first->second;
      known = std::min(known, in_ms);
    }
  }
  std::vector<TopicDeletion> deletions;
  deletions.reserve(earliest.size());
  for (const auto& [key, in_ms] : earliest) deletions.push_back({std::string(key.first), key.second, in_ms});
  std::ranges::stable_sort(deletions, {}, &TopicDeletion::in_ms);
  if (deletions.size() > kTopicsMax) deletions.resize(kTopicsMax);
  return deletions;
}

}  // namespace esc::broker
