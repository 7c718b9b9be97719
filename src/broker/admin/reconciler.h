// Brings the groups that this node leads in line with the cluster view: partitions to create and to delete,
// and other rules of where their segments end, are proposed to the groups' own logs. Every node watches the
// same cluster view, and only a group's leader acts, so whoever leads next goes on where the last one
// stopped.
//
// The cluster view may lag behind what an earlier leader of the group has seen. Partition numbers only grow
// and are never used again, which decides what a stale cluster view cannot know:
//   not yet in the cluster view (number >= its next one): left alone;
//   gone from the group but still in the cluster view: creations are proposed in the order of their numbers,
//   so one below the highest that the group has ever had has been deleted before, and is not made again.
//
// A group is compared with the whole cluster view when leadership arrives; from then on with what has
// changed.
//
// Threading: the core of the broker.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <string>
#include <vector>

#include "esc/broker/core_context.h"

namespace esc::broker {

class Reconciler {
 public:
  explicit Reconciler(CoreContext& context) : context_(context) {}

  // The cluster view has changed: as a whole, or in one topic. The version counts changes, from 1.
  void cluster_changed() { whole_ = ++version_; }
  void cluster_changed(ClusterChange change) { changes_.push_back({++version_, std::move(change)}); }
  [[nodiscard]] std::uint64_t version() const { return version_; }
  // What the cluster view wanted at `version` is committed in every group of this core that is led here.
  [[nodiscard]] bool settled(std::uint64_t version) const;
  std::uint32_t do_work();

 private:
  struct Work {
    enum class Kind : std::uint8_t { create, remove, roll };
    Kind kind = Kind::remove;
    replica::PartitionIdentity identity;  // only the id counts for a deletion
  };
  struct RaftGroupState {
    Term term;                  // of our leadership; 0: not led here
    std::uint64_t done = 0;     // version reached
    std::uint64_t planned = 0;  // version of `work`; 0: no plan
    std::vector<Work> work;
    std::size_t cursor = 0;
    Index last;          // of the proposals
    bool ahead = false;  // the group has had partitions that the cluster view does not know yet
  };
  [[nodiscard]] static std::expected<Index, Errc> propose(replica::RaftGroup& group, const Work& work);
  void plan(replica::RaftGroup& group, RaftGroupState& state) const;
  void plan_all(replica::RaftGroup& group, RaftGroupState& state) const;
  void plan_changes(replica::RaftGroup& group, RaftGroupState& state) const;
  static void plan_topic(replica::RaftGroup& group, const TopicView& view, RaftGroupState& state);
  void plan_removal(PartitionId id, RaftGroupState& state) const;
  static void sort_by_id(RaftGroupState& state);
  void drop_old_changes();
  [[nodiscard]] std::uint32_t advance(replica::RaftGroup& group, RaftGroupState& state) const;

  CoreContext& context_;
  std::vector<RaftGroupState> groups_;  // by id
  std::uint64_t version_ = 0;
  std::uint64_t whole_ = 0;  // the newest version that is not among the changes
  struct Change {
    std::uint64_t version = 0;
    ClusterChange what;
  };
  std::deque<Change> changes_;  // that some group here has not followed
};

}  // namespace esc::broker
