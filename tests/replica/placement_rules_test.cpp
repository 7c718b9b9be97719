#include "../../src/replica/members/placement_rules.h"

#include <gtest/gtest.h>

#include <memory>
#include <span>

namespace esc::replica {
namespace {

// Each node's incarnation equals its id. Nodes 1 to 3 became the settled members at index 16.
class ReplicaOfNode4 : public testing::Test {
 protected:
  static raft::Configuration first_nodes(std::uint32_t count) {
    raft::Configuration members;
    for (std::uint32_t id = 1; id <= count; ++id) {
      members.voters.push_back(NodeId(id));
      members.set_incarnation(NodeId(id), raft::Incarnation(id));
    }
    return members;
  }

  // The replica has a snapshot at index 17, and then `entry` if that is not null.
  [[nodiscard]] bool may_be_deleted(std::uint32_t nodes_in_snapshot,
                                    const raft::ConfigurationEntry* entry = nullptr) const {
    const raft::TermRun run{Index(18), Term(2)};
    const std::size_t entries = entry == nullptr ? 0 : 1;
    const raft::Restored restored{.hard_state = {.term = Term(2)},
                                  .snapshot_index = Index(17),
                                  .snapshot_term = Term(2),
                                  .runs = std::span(&run, entries),
                                  .last_index = Index(17 + entries),
                                  .commit = Index(17),
                                  .applied = Index(17),
                                  .configuration = first_nodes(nodes_in_snapshot),
                                  .configurations = std::span(entry, entries)};
    const auto core = std::make_unique<raft::Core>(raft::Config{.node = NodeId(4)}, restored);
    return is_dispensable(*core, raft::Incarnation(4), placement);
  }

  Placement placement{.nodes = {NodeId(1), NodeId(2), NodeId(3)},
                      .settled = {.term = Term(2), .index = Index(16), .incarnations = {1, 2, 3}}};
};

TEST_F(ReplicaOfNode4, is_deleted_if_a_later_snapshot_has_the_settled_members) {
  EXPECT_TRUE(may_be_deleted(3));
}

TEST_F(ReplicaOfNode4, stays_if_it_is_a_new_copy) {
  placement.nodes.back() = NodeId(4);
  EXPECT_FALSE(may_be_deleted(3));
}

TEST_F(ReplicaOfNode4, stays_if_it_has_become_a_member_again) {
  EXPECT_FALSE(may_be_deleted(4));
}

TEST_F(ReplicaOfNode4, stays_while_its_second_removal_is_uncommitted) {
  const raft::ConfigurationEntry removal{Index(18), first_nodes(3)};
  EXPECT_FALSE(may_be_deleted(4, &removal));
}

}  // namespace
}  // namespace esc::replica
