// Who leads the group, and who should: a leader hands over to the node whose turn it is, and when its disk is
// full. Private to the group.
//
// A leader may assign offsets once the first entry of its term is committed: only then does it know
// everything that anybody was told is committed.
//
// Threading: the group's core.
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
  // What was not proposed is given up; what was may still be committed by the next leader, or truncated.
  void lose();

  // --- who should ------------------------------------------------------------------------------------

  // See Group::set_preferred_leader.
  void set_preferred(NodeId node);
  [[nodiscard]] NodeId preferred() const;
  void hurry() { hurried_ = true; }
  // See Group::set_catalog_current. Others are elected first, for a while.
  void set_catalog_current(bool current);
  void balance(Nanos now);
  void transfer_ended(bool done);
  // A node whose disk is full does not lead as long as somebody else does: producers would be refused. When
  // nobody else can it does, or nothing could be deleted any more.
  void evaluate_fitness(Nanos now);

  // --- the end of the process ---------------------------------------------------------------------------

  void begin_handover();
  [[nodiscard]] bool handing_over() const { return handover_deadline_ != 0; }
  [[nodiscard]] bool handed_over() const;

 private:
  [[nodiscard]] bool stays(NodeId node) const;

  RaftGroupParts& parts_;
  Term noop_term_;
  Index noop_index_;  // it leads when this is committed
  bool catalog_current_ = true;
  Nanos handover_deadline_ = 0;
  NodeId preferred_;  // 0: nobody has said
  bool hurried_ = false;
  Nanos balance_at_ = 0;
  Index balance_index_;      // the preferred node must have this entry on its disk by then
  Nanos balance_pause_ = 0;  // doubles when the preferred node does not take over
  Nanos full_since_ = 0;     // the disk, 0: it is not
};

}  // namespace esc::replica
