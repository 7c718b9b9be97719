// Handles leadership changes of a Raft group. A leader transfers leadership when another node is the
// preferred leader, when its own disk is full, or when its node lacks a current catalog or a catalog lease.
//
// A new leader may assign offsets only after the first entry of its term is committed. Before that, the
// leader may not have applied all acknowledged writes of earlier terms.
//
// Threading: the Raft group's CPU core.
#pragma once

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/obs/log.h"
#include "esc/raft/effects.h"

namespace esc::replica {

struct RaftGroupParts;

class Leadership {
 public:
  explicit Leadership(RaftGroupParts& parts) : parts_(parts) {}

  void change(const raft::LeadershipChange& change);
  void committed(Index index);
  // Proposes kFeatureLevelMin if this node is the elected leader of a Raft group below that level.
  void raise_old_level();
  // Steps down and discards the entries that were not yet proposed to raft::Core. Proposed entries stay in
  // the Raft log, where the next leader commits or truncates them.
  void lose();

  // --- leader placement ---

  // See RaftGroup::set_preferred_leader().
  void set_preferred(NodeId node);
  [[nodiscard]] NodeId preferred() const;
  void hurry() { hurried_ = true; }
  void balance(Nanos now);
  void transfer_ended(bool done);
  // Updates whether this node may stand for election. A node with a full disk normally does not, because as
  // the leader it would have to reject produce requests. If no other node becomes the leader, this node
  // stands anyway, because deleting data requires a leader.
  void evaluate_fitness(Nanos now);

  // --- shutdown ---

  void begin_handover();
  [[nodiscard]] bool handing_over() const { return handover_deadline_ != 0; }
  [[nodiscard]] bool handed_over() const;

 private:
  // Returns kFeatureLevelMin, unless a test emulates an older release.
  [[nodiscard]] FeatureLevel serving_level() const;
  [[nodiscard]] bool stays(NodeId node) const;
  // Returns true if the members have moved since this replica last took part (placement_rules.h).
  [[nodiscard]] bool is_outdated() const;
  void yield_without_catalog(Nanos now);

  RaftGroupParts& parts_;
  Term noop_term_;
  Index noop_index_;  // this node starts serving as leader when this entry commits
  Nanos handover_deadline_ = 0;
  NodeId preferred_;  // 0 if no preference is set
  bool hurried_ = false;
  Nanos balance_at_ = 0;
  // The commit index when the transfer to the preferred node was scheduled. The transfer is canceled unless
  // that node has this entry on disk at the scheduled time, balance_at_.
  Index balance_index_;
  // The backoff before the next transfer to the preferred node. It doubles after each failed transfer.
  Nanos balance_pause_ = 0;
  Nanos balanced_at_ = 0;  // when the last transfer to the preferred node began, or 0
  bool returned_ = false;  // this node became the leader again soon after that transfer
  Nanos full_since_ = 0;   // when the disk became full, or 0 if it is not full
  Nanos yield_at_ = 0;     // 0 unless this node is the leader and lacks a current catalog or a lease
  std::size_t yields_ = 0;
  bool yielding_ = false;
  obs::LogLimiter yield_limiter_{.burst = 1, .interval = 60 * kSecond};
};

}  // namespace esc::replica
