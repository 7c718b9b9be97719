#include "placement_rules.h"

#include <algorithm>

#include "esc/replica/forced_reconfiguration.h"

namespace esc::replica {
namespace {

bool has_members(const raft::Core& core, const SettledMembers& settled) {
  const auto number = [](const raft::MemberIncarnation& member) { return member.incarnation.value(); };
  return std::ranges::equal(core.configuration().incarnations, settled.incarnations, {}, number);
}

}  // namespace

// The index alone is not enough, because the leader may have reported that of its snapshot.
bool predates(const raft::Core& core, const SettledMembers& settled) {
  return core.configurations().current_index() < settled.index && !has_members(core, settled) &&
         !was_forced_between(settled.term, core.term());
}

bool is_dispensable(const raft::Core& core, raft::Incarnation incarnation, const Placement& placement) {
  const SettledMembers& settled = placement.settled;
  if (std::ranges::count(settled.incarnations, incarnation.value()) > 0 || settled.incarnations.empty() ||
      was_forced_between(settled.term, core.term()))
    return false;
  const Index index = core.configurations().current_index();
  // A configuration from a snapshot has the snapshot's index, so the settled one can seem to be newer. A
  // placed replica may be a new copy that has not yet received the entry that adds it.
  if (!placement.includes(core.node()) && index <= core.commit_index() && has_members(core, settled))
    return true;
  // An entry of an earlier term that follows the settled configuration was never committed.
  return index <= settled.index || core.log().last_term() < settled.term;
}

bool was_abandoned(const raft::Core& core, const SettledMembers& settled) {
  return core.last_index() > Index(0) && was_forced_between(core.log().last_term(), settled.term);
}

}  // namespace esc::replica
