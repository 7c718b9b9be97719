// Settings of the transaction coordinator.
#pragma once

#include <cstdint>
#include <functional>

#include "esc/base/bug_injection.h"
#include "esc/base/units.h"

namespace esc::txn {

// Bugs that the simulator injects to show that its checkers detect them. Never set in production.
enum class InjectedBug : std::uint8_t {
  none,
  end_before_commit,    // responds to EndTxn before the decision is committed
  ends_not_resent,      // a new leader assumes that all participants have confirmed every decision
  old_epoch_joins,      // a transaction branch of an old epoch joins the next transaction
  over_instead_of_end,  // aborts a transaction branch whose decision is still in transit
  late_end_taken,       // accepts EndTxn from an outdated connection
  init_before_done,     // responds to InitProducerId before all participants have the last decision
  // starts another transaction in the same epoch before all participants have received the previous decision
  add_before_done,
};

struct Options {
  std::int32_t timeout_max_ms = 3'600'000;
  std::int64_t id_expiration_ms = 604'800'000;  // a transactional id expires this long after its last use
  std::function<bool()> may_expire = [] { return true; };  // false while that time may be out of date
  // The size limit for the coordinator's state in one Raft group. While the state is larger, idle
  // transactional ids expire early, beginning with the least recently used.
  std::uint64_t state_bytes_max = 32 * kMiB;
  BugInjection<InjectedBug> injected_bug;
};

}  // namespace esc::txn
