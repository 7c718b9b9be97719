// Gives a new cluster enough Raft groups for its data cores (docs/decisions/0011-raft-group-count.md).
//
// The leader of Raft group 0 asks all nodes for their number of data cores and raises the number of Raft
// groups. It delays topic creation until the new Raft groups have leaders, so that the first topic uses all
// of them. A cluster is new until its first topic is created.
//
// Threading: the core of Raft group 0.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "esc/controller/host.h"
#include "esc/replica/raft_group.h"

namespace esc::controller {

class InitialSizing {
 public:
  // How long each leader delays topic creation. Clients usually time out after 30 seconds.
  static constexpr Nanos kTimeout = 15 * kSecond;

  // `group` is Raft group 0.
  InitialSizing(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master)
      : host_(host), group_(group), master_(master) {}

  // Returns true if topics may be created and administrators may change the number.
  [[nodiscard]] bool advance(Nanos now);
  // Handles kServiceCoresRequest.
  void on_request(const peer::RpcCaller& caller);
  [[nodiscard]] bool idle() const { return asked_.empty(); }

 private:
  // Returns 0 if this node's configuration sets the number of Raft groups, which prevents growth.
  [[nodiscard]] std::uint32_t own_cores() const;
  // Returns nullopt while the result depends on a node that has not responded.
  [[nodiscard]] std::optional<std::uint32_t> wanted_groups();
  void ask_for_cores(NodeId node);
  // Returns true when the cluster has its number of Raft groups, and all of them can get partitions.
  [[nodiscard]] bool grow(Nanos now);

  // The state of one term of leadership.
  struct Attempt {
    Term term{};
    Nanos deadline = 0;
    std::map<NodeId, std::uint32_t> cores{};
    Index proposal{};
    bool timed_out = false;
    bool finished = false;
  };

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  Attempt attempt_;
  std::set<NodeId> asked_;  // the nodes with a call in flight
};

}  // namespace esc::controller
