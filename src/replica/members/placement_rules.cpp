#include "placement_rules.h"

#include <algorithm>

#include "esc/replica/forced_reconfiguration.h"

namespace esc::replica {

// The index alone is not enough, because the leader may have reported that of its snapshot.
bool predates(const raft::Core& core, const SettledMembers& settled) {
  const auto number = [](const raft::MemberIncarnation& member) { return member.incarnation.value(); };
  return core.configurations().current_index() < settled.index &&
         !std::ranges::equal(core.configuration().incarnations, settled.incarnations, {}, number) &&
         !was_forced_between(settled.term, core.term());
}

bool is_dispensable(const raft::Core& core, raft::Incarnation incarnation, const SettledMembers& settled) {
  if (std::ranges::count(settled.incarnations, incarnation.value()) > 0 || settled.incarnations.empty() ||
      was_forced_between(settled.term, core.term()))
    return false;
  // An entry of an earlier term that follows the settled configuration was never committed.
  return core.configurations().current_index() <= settled.index || core.log().last_term() < settled.term;
}

bool was_abandoned(const raft::Core& core, const SettledMembers& settled) {
  return core.last_index() > Index(0) && was_forced_between(core.log().last_term(), settled.term);
}

}  // namespace esc::replica
