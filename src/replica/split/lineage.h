// What a Raft group knows about splits: its own origin, and its latest split. Checkpoints store it
// (docs/formats/checkpoint.md).
#pragma once

#include <algorithm>
#include <vector>

#include "esc/base/ids.h"
#include "esc/raft/configuration.h"

namespace esc::replica {

// The body of an entry of kind `split`.
struct SplitEntry {
  struct Voter {
    NodeId node{};
    raft::Incarnation incarnation{};

    static void describe(auto& fields, auto& self) { fields(self.node, self.incarnation); }
  };

  RaftGroupId child{};                    // 0 if there is no split
  std::vector<Voter> voters{};            // of both Raft groups, ascending
  std::vector<PartitionId> partitions{};  // those that pass to the child, ascending

  // Returns 0 if the node is not a voter.
  [[nodiscard]] raft::Incarnation incarnation_of(NodeId node) const {
    const auto voter = std::ranges::find(voters, node, &Voter::node);
    return voter == voters.end() ? raft::Incarnation(0) : voter->incarnation;
  }
  [[nodiscard]] bool moves(PartitionId id) const { return std::ranges::binary_search(partitions, id); }

  static void describe(auto& fields, auto& self) { fields(self.child, self.voters, self.partitions); }
};

// The replica of the child that this node has yet to create. The values are stored on disk.
enum class PendingChild : std::uint8_t {
  none = 0,
  empty = 1,  // the replica votes, and fetches a snapshot
  full = 2,   // the replica gets the partitions and their state from the parent's checkpoint
};

struct Lineage {
  std::vector<RaftGroupId> ancestors{};  // oldest first; empty unless a split has created this Raft group
  Index born{};                          // the index of that split

  SplitEntry split{};  // `split.partitions` is empty unless `pending` is full
  Index split_index{};
  Term split_term{};
  PendingChild pending = PendingChild::none;  // the only field that differs between replicas

  [[nodiscard]] bool empty() const { return born == Index(0) && split_index == Index(0); }

  static void describe(auto& fields, auto& self) {
    fields(self.ancestors, self.born, self.split, self.split_index, self.split_term, self.pending);
  }
};

}  // namespace esc::replica
