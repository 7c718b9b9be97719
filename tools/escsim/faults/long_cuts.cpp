// The network faults that outlast the catalog lease and every timeout. Clients still reach all nodes.
#include <algorithm>

#include "faults.h"

namespace esc::escsim {

Host* Faults::controller() const {
  const auto found = std::ranges::find_if(hosts_, [](const auto& each) {
    const replica::RaftGroup* const group = each->group(catalog::kCatalogGroup);
    return group != nullptr && group->leading();
  });
  return found == hosts_.end() ? nullptr : found->get();
}

// Disconnects the leader of Raft group 0 from one node for longer than a catalog lease. The other
// nodes reach both, so that node keeps its leaderships. At first, the leader's messages are only delayed, and
// some still arrive.
void Faults::sever() {
  const Host* const leader = controller();
  Host* const host = victim();
  if (host == nullptr || leader == nullptr || leader == host) return;
  State& state = states_[host->number() - 1];
  state.isolated = true;
  state.severed_from = leader->number();
  world_.trace.event(host->name(), "receives nothing from {}", leader->name());
  world_.network.block(state.severed_from, host->number());
  later(prng_.between(0, 2500) * kMillisecond, &Faults::let_through, *host);
}

void Faults::let_through(Host& host) {
  world_.network.unblock(states_[host.number() - 1].severed_from, host.number());
  later(prng_.between(0, 250) * kMillisecond, &Faults::cut_for_long, host);
}

void Faults::cut_for_long(Host& host) {
  const std::uint32_t other = states_[host.number() - 1].severed_from;
  world_.network.block(other, host.number());
  world_.network.block(host.number(), other);
  later(prng_.between(6000, 9000) * kMillisecond, &Faults::reconnect, host);
}

std::vector<Host*> Faults::choose_side() {
  std::vector<std::pair<Host*, const replica::RaftGroup*>> leaders;
  for (const auto& host : hosts_) {
    for (RaftGroupId id(1); id.value() < world_.scenario.groups; ++id) {
      const replica::RaftGroup* const group = host->group(id);
      if (group != nullptr && group->leading() && host.get() != controller())
        leaders.emplace_back(host.get(), group);
    }
  }
  if (leaders.empty()) return {};
  // A Raft group that has moved away from Raft group 0 can be cut off while the controller keeps its
  // majority.
  const raft::Configuration& of_catalog = controller()->group(catalog::kCatalogGroup)->core().configuration();
  const auto [leader, group] = leaders[prng_.below(leaders.size())];
  const raft::Configuration& members = group->core().configuration();
  std::vector<Host*> side = {leader};
  for (const bool is_catalog_voter : {false, true}) {
    for (const NodeId voter : members.voters) {
      Host* const host = hosts_[voter.value() - 1].get();
      if (of_catalog.is_voter(voter) == is_catalog_voter && side.size() < members.majority() &&
          host != leader && host != controller())
        side.push_back(host);
    }
  }
  return side;
}

// Cuts the link between a leader and the controller, all links of a Raft group's majority, or random links of
// a node.
void Faults::cut_links() {
  if (controller() == nullptr ||
      std::ranges::any_of(hosts_, [this](const auto& host) { return disturbed(*host); }))
    return;
  std::vector<Host*> side = choose_side();
  const bool is_minority = !side.empty() && 2 * side.size() < hosts_.size();
  const bool whole_side = is_minority && side.size() > 1 && prng_.chance(3, 4);
  const bool random = !whole_side && (side.empty() || prng_.chance(1, 3));
  if (random) side = {hosts_[prng_.below(hosts_.size())].get()};
  if (!whole_side) side.resize(1);
  const Nanos duration = prng_.between(7, 11) * kSecond;
  for (Host* const host : side) {
    for (const auto& other : hosts_) {
      const bool cuts = whole_side || (random ? prng_.chance(2, 3) : other.get() == controller());
      if (!cuts || std::ranges::count(side, other.get()) > 0) continue;
      const std::uint64_t direction = random ? prng_.below(4) : 2;
      if (direction != 0) world_.network.block(host->number(), other->number());
      if (direction != 1) world_.network.block(other->number(), host->number());
      world_.trace.event(host->name(), "loses its link to {} for {} s", other->name(), duration / kSecond);
    }
    states_[host->number() - 1].isolated = true;
    later(duration, &Faults::reconnect, *host);
  }
}

}  // namespace esc::escsim
