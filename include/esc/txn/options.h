#pragma once

#include <cstdint>

#include "esc/base/bug_injection.h"
#include "esc/base/units.h"

namespace esc::txn {

// Bugs planted on purpose, so that the simulator can show that its checkers find them. Never set in service.
enum class InjectedBug : std::uint8_t {
  none,
  end_before_commit,    // answers EndTxn when the decision is proposed
  ends_not_resent,      // a new leader takes every end for confirmed
  old_epoch_joins,      // a share of an epoch that is over joins the next transaction
  over_instead_of_end,  // a share whose end is on its way is told to abort
  late_end_taken,       // EndTxn counts from whatever connection
  init_before_done,     // a new owner is answered while groups lack the last end
  add_before_done,      // so is the next transaction of the same epoch
};

struct Options {
  std::int32_t timeout_max_ms = 3'600'000;
  std::int64_t id_expiration_ms = 604'800'000;  // after its last use
  std::uint64_t state_bytes_max = 32 * kMiB;    // of one Raft group; above it idle ids go early, oldest first
  BugInjection<InjectedBug> injected_bug;
};

}  // namespace esc::txn
