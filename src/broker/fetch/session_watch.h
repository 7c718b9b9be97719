// The waiters of a fetch session. They stay registered with their partitions between requests, and collect
// the partitions that change, so that a request need not inspect the others (docs/decisions/0035).
//
// Threading: the session's core (the origin) allocates and frees a SessionWatch. Each CoreWatch and its
// waiters belong to the core that owns the partitions (the owner), which contacts the origin only by replying
// to a call.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "fetch_call.h"

namespace esc::broker {

// The origin sets `context` to the CoreWatch once, before the owner first uses the waiter.
struct SessionWaiter : replica::FetchWaiter {
  std::uint32_t next_changed = kNoSlot;
  FetchPosition position;
};

// The part of a SessionWatch for one core. As a Call, it makes the owner unregister the waiters.
struct CoreWatch : Call {
  std::span<SessionWaiter> waiters;  // the waiters of all cores, by slot
  bool used = false;                 // True if the core has any waiter. Only the origin uses this field.
  FetchCall* waiting = nullptr;      // the call that is in its first step, if any
  std::uint32_t changed = kNoSlot;   // the head of the list of notified waiters
};

struct SessionWatch : RouterOwned {
  SessionWatch(std::size_t slots, std::uint32_t core_count) : waiters(slots), cores(core_count) {
    for (CoreWatch& core : cores) core.waiters = waiters;
  }
  // Assigns a waiter to its partition's core. A partition that moves needs a new SessionWatch.
  void assign(std::uint32_t slot, CoreId core) {
    CoreWatch& watch = cores[core.value()];
    watch.used = true;
    if (waiters[slot].context == nullptr) waiters[slot].context = &watch;
    ESC_ASSERT(waiters[slot].context == &watch);
  }

  std::vector<SessionWaiter> waiters;
  std::vector<CoreWatch> cores;
  Gather closing;  // counts the cores that have yet to unregister their waiters
};

}  // namespace esc::broker
