// The open and aborted transactions of one partition, according to the committed Raft log. Checkpoints and
// snapshots store this state. It is never rebuilt from the records.
//
// When a transaction commits, it is removed from this state, and no marker (control batch) is written. When a
// transaction aborts, the leader appends a marker, and this state keeps the offset range from the
// transaction's first record to that marker. read_committed consumers skip the producer's records in that
// range.
//
// Threading: the Raft group's CPU core; no I/O. Memory: 32 bytes per aborted transaction until its marker is
// deleted or compacted, and 24 bytes per event id (record deduplication key) of an open transaction.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/lazy_deque.h"
#include "esc/dedup/window.h"
#include "esc/txn/message.h"

namespace esc::replica {

struct OpenTransaction {
  struct EventId {
    dedup::Id id;
    Offset offset;
    static void describe(auto& fields, auto& self) { fields(self.id.high, self.id.low, self.offset); }
  };

  txn::Owner owner;
  Offset first;
  bool aborted = false;        // aborted, but the marker is not committed yet
  std::vector<EventId> ids{};  // added to the deduplication window when the transaction commits
  dedup::Limits limits{};
  static void describe(auto& fields, auto& self) {
    fields(self.owner, self.first, self.aborted, self.ids, self.limits.window_ms, self.limits.bytes_max);
  }
};

struct AbortedTransaction {
  std::int64_t producer = -1;
  Offset first;
  Offset marker;
  // Every transaction that was aborted after this one begins at or after this offset. each_aborted() uses the
  // bound to end its search early.
  Offset stable;
  static void describe(auto& fields, auto& self) {
    fields(self.producer, self.first, self.marker, self.stable);
  }
};

struct PartitionTransactions {
  std::vector<OpenTransaction> open;      // sorted by first offset
  LazyDeque<AbortedTransaction> aborted;  // sorted by marker offset
  // The offset after the last transactional batch that this state reflects. The segment files can contain
  // batches beyond this offset if the replica received part of a snapshot and then abandoned the fetch.
  Offset known_until{0};
  // `aborted` no longer lists the transactions whose markers precede this offset, because their records have
  // been deleted or removed by compaction.
  Offset forgotten_until{0};

  [[nodiscard]] OpenTransaction* find_open(std::int64_t producer) {
    const auto found =
        std::ranges::find(open, producer, [](const auto& each) { return each.owner.producer; });
    return found == open.end() ? nullptr : &*found;
  }
  // Calls visit(const AbortedTransaction&) for each aborted transaction that overlaps [from, until).
  template <class F>
  void each_aborted(Offset from, Offset until, F&& visit) const {
    for (auto at = std::ranges::lower_bound(aborted, from, {}, &AbortedTransaction::marker);
         at != aborted.end(); ++at) {
      if (at->first < until) visit(*at);
      if (at->stable >= until) return;
    }
  }
  static void describe(auto& fields, auto& self) {
    fields(self.known_until, self.forgotten_until, self.open, self.aborted);
  }
};

}  // namespace esc::replica
