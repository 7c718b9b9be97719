// Handles leadership changes. The leader transfers leadership to the preferred leader, and also gives it up
// when its disk is full.
//
// A new leader may assign offsets only after the first entry of its term is committed, because only then has
// it applied every acknowledged write.
//
// Threading: the Raft group's CPU core.
#pragma once

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/raft/effects.h"

namespace esc::replica {

struct RaftGroupParts;

class Leadership {
 public:
  explicit Leadership(RaftGroupParts& parts) : parts_(parts) {}

  void change(const raft::LeadershipChange& change);
  void committed(Index index);
  // Steps down and discards entries that were not yet proposed. The next leader commits or truncates the
  // rest.
  void lose();

  // --- leader placement ---

  // See RaftGroup::set_preferred_leader().
  void set_preferred(NodeId node);
  [[nodiscard]] NodeId preferred() const;
  void hurry() { hurried_ = true; }
  // See RaftGroup::set_catalog_current().
  void set_catalog_current(bool current);
  void balance(Nanos now);
  void transfer_ended(bool done);
  // Updates whether this node may stand for election. A node with a full disk avoids leadership because it
  // would reject producers. It still leads if no other node can, so that data can be deleted.
  void evaluate_fitness(Nanos now);

  // --- shutdown ---

  void begin_handover();
  [[nodiscard]] bool handing_over() const { return handover_deadline_ != 0; }
  [[nodiscard]] bool handed_over() const;

 private:
  [[nodiscard]] bool stays(NodeId node) const;

  RaftGroupParts& parts_;
  Term noop_term_;
  Index noop_index_;  // this node starts serving as leader when this entry commits
  bool catalog_current_ = true;
  Nanos handover_deadline_ = 0;
  NodeId preferred_;  // 0 if no preference is set
  bool hurried_ = false;
  Nanos balance_at_ = 0;
  Index balance_index_;      // the preferred node must have this entry on disk by balance_at_
  Nanos balance_pause_ = 0;  // doubles when the preferred node does not take over
  Nanos full_since_ = 0;     // when the disk became full, or 0 if it is not full
};

}  // namespace esc::replica
