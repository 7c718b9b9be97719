// Appends the entries of mirrored partitions on the leader (docs/decisions/0071-mirrors.md). The RaftGroup
// functions of the same names document the contracts.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <expected>

#include "esc/replica/partition.h"
#include "log/replicated_log.h"

namespace esc::replica {

struct RaftGroupState;
class Proposals;

class Mirroring {
 public:
  Mirroring(RaftGroupState& group, Proposals& proposals) : group_(group), proposals_(proposals) {}

  [[nodiscard]] std::expected<Index, Errc> propose_mirror_state(PartitionId id, const MirrorState& wanted);
  [[nodiscard]] std::expected<Index, Errc> append_copy(Partition& partition, const CopyChange& change);

 private:
  // Each of these returns ok if it has appended all its entries.
  [[nodiscard]] Errc set_mark(Partition& partition, const MirrorMark& mark);
  [[nodiscard]] Errc append(Partition& partition, ByteView batch, ReplicatedLog::For whom,
                            const CopiedIds& ids = {});
  [[nodiscard]] Errc fill(Partition& partition, Offset until, WallMs timestamp);
  [[nodiscard]] Errc skip(Partition& partition, MirrorMark mark, Offset until);
  [[nodiscard]] Errc append_batches(Partition& partition, MirrorMark mark, const CopyChange& change);
  [[nodiscard]] Errc confirm(Partition& partition, MirrorMark mark, const CopyChange& change);
  [[nodiscard]] Errc follow_positions(Partition& partition, MirrorMark mark, const CopyChange& change);
  [[nodiscard]] Errc follow_log_start(Partition& partition, MirrorMark mark, const CopyChange& change);

  RaftGroupState& group_;
  Proposals& proposals_;
  Index last_;  // the last entry that the current call has appended, or else the commit index
};

}  // namespace esc::replica
