// The transactions of one partition, as the committed log has them: which are open, and which were aborted.
// They are never made from the records again: checkpoints and snapshots carry them.
//
// A commit leaves nothing behind. An abort leaves a marker, a batch of its own behind the last record, and a
// range from the first record to the marker, by which readers leave out what that producer wrote there.
//
// Pure. Threading: the group's core. Memory: 32 bytes for each aborted transaction until its marker is
// deleted or compacted, 24 for each event id of an open one.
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
  bool aborted = false;        // its marker is still to come
  std::vector<EventId> ids{};  // enter the window when it is committed
  dedup::Limits limits{};
  static void describe(auto& fields, auto& self) {
    fields(self.owner, self.first, self.aborted, self.ids, self.limits.window_ms, self.limits.bytes_max);
  }
};

struct AbortedTransaction {
  std::int64_t producer = -1;
  Offset first;
  Offset marker;
  Offset stable;  // no transaction with a later marker begins before it
  static void describe(auto& fields, auto& self) {
    fields(self.producer, self.first, self.marker, self.stable);
  }
};

struct PartitionTransactions {
  std::vector<OpenTransaction> open;       // by their first offsets
  std::deque<AbortedTransaction> aborted;  // by their markers
  // Behind the last transactional batch that this knows of. After a snapshot that was given up the files may
  // have more.
  Offset known_until{0};
  // Aborted records before it are not listed any more, since compaction has removed them.
  Offset forgotten_until{0};

  [[nodiscard]] OpenTransaction* find_open(std::int64_t producer) {
    const auto found =
        std::ranges::find(open, producer, [](const auto& each) { return each.owner.producer; });
    return found == open.end() ? nullptr : &*found;
  }
  // visit(const AbortedTransaction&) for those that reach into [from, until).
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
