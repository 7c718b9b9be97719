// Detects stalled WAL writes of a Raft group. The disk counts as stalled if entries are pending and none has
// become durable for kLooks samples (one second). The class counts samples instead of time, so that a paused
// process is not mistaken for a stalled disk. It does no I/O.
#pragma once

#include <cstdint>

#include "esc/base/ids.h"

namespace esc::broker {

class DiskWatch {
 public:
  static constexpr std::uint32_t kLooks = 10;

  // Takes a sample. `durable` is the last durable index of the Raft log, and `last` is its last index.
  void look(Index durable, Index last) {
    waits_ = durable < last && durable == durable_ ? waits_ + 1 : 0;
    durable_ = durable;
  }
  [[nodiscard]] bool hangs() const { return waits_ >= kLooks; }

 private:
  Index durable_;
  std::uint32_t waits_ = 0;
};

}  // namespace esc::broker
