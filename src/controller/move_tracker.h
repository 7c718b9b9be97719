// Ends each move of a Raft group once its leader reports the placed nodes as the members, and finishes a
// split once the leader of its child allows it.
//
// Threading: the core of Raft group 0.
#pragma once

#include "esc/controller/host.h"
#include "esc/replica/raft_group.h"

namespace esc::controller {

class MoveTracker {
 public:
  // `group` is Raft group 0, and `master` is its committed catalog.
  MoveTracker(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master)
      : host_(host), group_(group), master_(master) {}

  void do_work(Nanos now);

 private:
  [[nodiscard]] bool propose(const catalog::CatalogCommand& command);

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  Index checked_;  // the catalog index at the last check
  Nanos next_check_ = 0;
  Term term_;  // of the last proposal
  Index proposed_;
};

}  // namespace esc::controller
