// Inspects one node after every iteration of its event loops, checks the node's own invariants, and reports
// its elections and commits to the model. move_checks.cpp and catalog_checks.cpp implement some of the
// methods.
#pragma once

#include <map>
#include <vector>

#include "esc/shard/shard.h"
#include "probes.h"

namespace esc::escsim {

class Host;
struct World;

class Observer {
 public:
  using Incarnations = std::map<RaftGroupId, raft::Incarnation>;

  Observer(Host& host, World& world) : host_(host), world_(world) {}

  void process_started();
  void after_step(std::uint32_t core);
  void process_ended() { seen_.clear(); }
  // Call these two regularly. The first fails the seed if the node keeps serving although it can reach a node
  // with a newer catalog. The second records the limits that the node has hit, and returns the stages that it
  // is in.
  void check_catalog_lag(const std::vector<std::unique_ptr<Host>>& hosts);
  [[nodiscard]] Stages probe();

  // Returns the incarnation that the replica has shown last, or 0 if it has shown none on this disk.
  [[nodiscard]] raft::Incarnation incarnation(RaftGroupId id) const;
  [[nodiscard]] const Incarnations& incarnations() const { return incarnations_; }
  // These three release the node from what it has shown before its data was lost or changed.
  void disk_replaced(const Incarnations& on_disk) {
    promises_.clear();
    incarnations_ = on_disk;
  }
  void forget_incarnation(RaftGroupId id) { incarnations_.erase(id); }
  void forget_promise(RaftGroupId id) { promises_.erase(id); }

 private:
  // All that observe_group() looks at before it goes into the records: most turns change nothing of it.
  struct View {
    raft::HardState hard_state;
    raft::HardState durable_hard_state;
    raft::Incarnation incarnation;
    NodeId leader;
    bool is_leader = false;
    bool leading = false;
    Index last;
    Term last_term;
    Index durable;
    Index snapshot;
    Index commit;
    bool operator==(const View&) const = default;
  };

  struct Seen;

  void observe_group(shard::Shard& shard, replica::RaftGroup& group);
  [[nodiscard]] static View view_of(const replica::RaftGroup& group);
  void observe_log(replica::RaftGroup& group);
  void observe_members(const replica::RaftGroup& group, Seen& seen);
  void observe_closed_replicas();
  void observe_catalog();
  void observe_lease();
  void observe_fence(const replica::RaftGroup& group, Seen& seen);
  void observe_cleanup(const replica::RaftGroup& group);
  void compare_with_promise(const replica::RaftGroup& group);
  void observe_partition(replica::RaftGroup& group, replica::Partition& partition);

  Host& host_;
  World& world_;
  std::vector<std::byte> read_buffer_ = std::vector<std::byte>(256 * kKiB);

  struct Seen {
    Index commit;
    Index core_commit;
    Fence fence;
    bool leading = false;
    NodeId leader;
    Term term;
    Term led;  // complete as the leader of this term
    raft::Configuration members;
    Index members_index;          // of the configuration that this node last had as the leader
    Index placement_at_election;  // Placement::since of the newest one that any node had then
    View view;
    Index last;
    Term last_term;
    std::map<PartitionId, Offset> offsets;
  };
  std::map<RaftGroupId, Seen> seen_;
  struct SeenCatalog {
    Index newest_at_boot{};  // on any node
    Index index{};
    bool was_current = false;
    Index awaited{};  // a reachable node has had this index
    Nanos awaited_since = 0;
    Nanos lease_until = 0;
  };
  SeenCatalog catalog_seen_;
  // What the node has called durable, by acting on it: every later incarnation must have it.
  struct Promise {
    raft::HardState hard_state;
    Index index;
    Term term;  // of that entry
  };
  std::map<RaftGroupId, Promise> promises_;
  Incarnations incarnations_;
};

}  // namespace esc::escsim
