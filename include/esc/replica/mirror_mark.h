// The state of a partition that a mirror has created, and the changes that a mirror makes to it
// (docs/decisions/0071-mirrors.md).
#pragma once

#include <cstdint>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/dedup/window.h"
#include "esc/wire/event_id.h"

namespace esc::replica {

// Whether a topic follows its source, according to one copy of the catalog.
struct MirrorState {
  Index since{};  // the catalog index of the last change, or 0 if no mirror has created the topic
  bool follows = false;
  std::int64_t gap = 0;               // the number of offsets that the promotion skips
  std::int64_t delete_delay_ms = -1;  // the mirror's delay at the promotion, or -1 if it ends there
};

// The replicated mirror state of a partition. describe() defines its format (docs/formats/wal.md).
struct MirrorMark {
  struct LogStart {
    Offset offset;
    WallMs time = 0;  // when the mirror saw the offset or, after the promotion, when the offset is due
    bool operator==(const LogStart&) const = default;
    static void describe(auto& fields, auto& self) { fields(self.offset, self.time); }
  };

  Index since{};  // as in MirrorState
  bool follows = false;
  Offset writable_from{};  // the offset of the first record after the promotion
  // The following fields are used while the partition follows.
  std::int32_t source_epoch = -1;  // the source's leader epoch at the end of the copy, or -1 if unknown
  bool has_copied = false;         // a batch of the source has been appended
  bool diverged = false;           // the source has lost records that were copied
  std::int64_t missed = 0;         // offsets that the source deleted before they were copied
  // The source's log start offsets that wait for the delay, ascending. A promotion keeps them, and adds an
  // element whose time is one delay later. Retention waits for that time.
  std::vector<LogStart> log_starts{};
  // A reverse mirror has reclaimed the partition with its records, and has not compared the ends yet.
  bool unconfirmed = false;
  bool lacks_tombstones = false;  // the source may have removed a tombstone before it was copied
  // These two fields are also set by a promotion, for a later reverse mirror.
  Offset common_end{-1};   // the end of the records that both clusters had at the promotion, or -1 if unknown
  WallMs complete_at = 0;  // the copy needs no tombstone that the source wrote before this time

  // Returns true while the delete delay protects the records from the partition's own retention.
  [[nodiscard]] bool delays_deletion(WallMs now) const {
    return follows || (!log_starts.empty() && now < log_starts.back().time);
  }

  bool operator==(const MirrorMark&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.since, self.follows, self.writable_from, self.source_epoch, self.has_copied, self.diverged,
           self.missed, self.log_starts, self.unconfirmed, self.lacks_tombstones, self.common_end,
           self.complete_at);
  }
};

// Describes which copied records have their event id in the source's deduplication window.
struct CopiedIds {
  Offset from{-1};  // the first such record, or -1 if there is none
  wire::EventIdRule rule{};
  dedup::IdKey key{};
  dedup::Limits limits{};
};

struct CopyChange {
  Index since;  // the condition of every change: the partition follows, and its mark has this index

  // If `end` is not negative, the partition log must end there with `previous_epoch`. The leader then makes
  // one of four changes. It `confirms` a reclaimed partition if the log ends at `source_end`, and stops it
  // otherwise. Or it records that the source has `diverged`, or fills the offsets up to `skip_to`, or appends
  // `batches`, after which the source's epoch is `source_epoch`.
  Offset end{-1};
  std::int32_t previous_epoch = -1;
  bool diverged = false;
  Offset skip_to{-1};
  ByteView batches{};  // must have valid checksums and no producer, and continue the log without a gap
  CopiedIds ids{};
  std::int32_t source_epoch = -1;
  bool lacks_tombstones = false;
  bool confirms = false;

  // The source's log ended at `source_end` at the time `source_end_at`. If `end` is negative and the copy has
  // reached that offset, the mark takes the time, at most once per `mark_interval_ms`.
  Offset source_end{-1};
  WallMs source_end_at = 0;
  std::int64_t mark_interval_ms = 0;

  // If `end` is negative, this offset becomes the log start offset after the delay. Each such change also
  // applies the earlier offsets whose delay has passed. A negative offset changes nothing.
  Offset log_start{-1};
  std::int64_t delete_delay_ms = 0;
};

}  // namespace esc::replica
