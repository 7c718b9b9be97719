#include "growth.h"

#include <algorithm>

namespace esc::escsim {

Growth::Growth(World& world, std::vector<std::unique_ptr<Host>>& hosts, Prng prng)
    : world_(world),
      hosts_(hosts),
      prng_(prng),
      restart_at_(world.clock.now() + world.scenario.grows_after),
      installed_(hosts.size()) {
  hosts_.front()->configure(Role::alone);
  for (std::size_t i = 1; i < hosts_.size(); ++i) hosts_[i]->configure(Role::absent);
}

// An operator has seen it work: a node that has never written anything has nothing to grow from.
bool Growth::serves() const {
  const Host& first = *hosts_.front();
  if (!first.serving()) return false;
  for (std::uint32_t id = 0; id < world_.scenario.groups; ++id) {
    const replica::RaftGroup* const group = first.group(RaftGroupId(id));
    if (group == nullptr || !group->leading()) return false;
  }
  return true;
}

void Growth::advance(bool now_at_last) {
  const Nanos now = world_.clock.now();
  if (!grows_) {
    if ((now < restart_at_ && !now_at_last) || !serves()) return;
    grows_ = true;
    world_.trace.event("growth", "the single node grows into a cluster");
    hosts_.front()->configure(Role::member);
    restart_at_ = now + prng_.between(0, 300) * kMillisecond;
    for (std::size_t i = 1; i < hosts_.size(); ++i)
      installed_[i] = now + prng_.between(0, 800) * kMillisecond;
  }
  for (std::size_t i = 1; i < hosts_.size(); ++i)
    if (!hosts_[i]->present() && now >= installed_[i]) hosts_[i]->configure(Role::joining);
  if (now >= restart_at_) restart_first();
}

// Unless it has died by itself meanwhile: any start reads the new configuration.
void Growth::restart_first() {
  Host& first = *hosts_.front();
  if (first.booted_as() == Role::alone) first.terminate();
}

}  // namespace esc::escsim
