// Admits one incoming and one outgoing snapshot copy per node (docs/decisions/0064).
//
// Threading: any core. The mutex is taken once per message of a copy, and never on the data path.
#pragma once

#include <array>
#include <mutex>
#include <utility>

#include "esc/replica/copy_claim.h"

namespace esc::shard {

class CopySlots {
 public:
  // See replica::RaftGroupOwner::claim_copy().
  [[nodiscard]] bool claim(const replica::CopyClaim& claim) {
    const std::scoped_lock lock(mutex_);
    replica::CopyClaim& held = slots_[std::to_underlying(claim.direction)];
    if (held.until > claim.now && held.holder != claim.holder && held.priority >= claim.priority)
      return claim.priority == replica::CopyPriority::blocking;
    held = claim;
    return true;
  }

 private:
  std::mutex mutex_;
  std::array<replica::CopyClaim, 2> slots_;  // indexed by direction
};

}  // namespace esc::shard
