// The open and aborted transactions of one partition, according to the committed Raft log. Checkpoints and
// snapshots store this state. It is never rebuilt from the records.
//
// A commit leaves neither state nor a marker. An abort appends a marker (a control batch) and records the
// offset range from the transaction's first record to that marker. Consumers skip the producer's records in
// that range.
//
// Threading: the Raft group's CPU core; no I/O. Memory: 32 bytes per aborted transaction until its marker is
// deleted or compacted, and 24 bytes per event id (record deduplication key) of an open transaction.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <vector>

#include "esc/base/ids.h"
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
  Offset stable;  // no transaction with a later marker begins before this offset
  static void describe(auto& fields, auto& self) {
    fields(self.producer, self.first, self.marker, self.stable);
  }
};

struct PartitionTransactions {
  std::vector<OpenTransaction> open;       // sorted by first offset
  std::deque<AbortedTransaction> aborted;  // sorted by marker offset
  // The offset after the last transactional batch that this state reflects. The files may contain later
  // batches after an abandoned snapshot fetch.
  Offset known_until{0};
  // Aborted transactions before this offset are no longer listed, because compaction removed their records.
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
