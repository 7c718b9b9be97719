// Keeps the partitions of each Raft group consistent with the topics in the cluster view. It proposes
// partition creations, deletions, segment roll settings and mirror marks to the log of that Raft group. Only
// the leader acts, but every node has the view, so a new leader continues where the previous one stopped.
//
// The view may be older than the one that a previous leader used. This is safe because partition ids only
// increase and are never reused:
//   - A partition whose id the view has not yet allocated is newer than the view, so it is kept.
//   - Partitions are created in id order. A missing partition whose id does not exceed the highest id that
//     the Raft group has ever had was therefore deleted, and is not created again.
//
// A new leader compares the Raft group with the whole view. After that it examines only changed topics.
//
// A partition is changed or deleted in the Raft group that has it, which around a split may differ from the
// one in the view. The parent proposes a split only when it matches the view, so that no partition is
// missing.
//
// A Raft group that matches the view also gets the catalog's fence (docs/decisions/0072-catalog-fences.md).
//
// Threading: the broker's core.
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

  // Notifies the reconciler that the cluster view has changed. Without an argument, any topic may have
  // changed. With an argument, only the topic in `change` has. Each call increments version().
  void cluster_changed() {
    whole_ = ++version_;
    wake_mirrors();
  }
  void cluster_changed(ClusterChange change) {
    changes_.push_back({++version_, std::move(change)});
    wake_mirrors();
  }
  [[nodiscard]] std::uint64_t version() const { return version_; }
  // Returns true if all Raft groups that this core leads have committed the changes up to `version`.
  [[nodiscard]] bool settled(std::uint64_t version) const;
  std::uint32_t do_work();

 private:
  struct Work {
    enum class Kind : std::uint8_t { create, remove, roll, mirror, producer_ids };
    Kind kind = Kind::remove;
    replica::PartitionIdentity identity;  // a deletion uses only the id
    replica::MirrorState mirror_state;
  };
  struct RaftGroupState {
    Term term;               // the term in which this node leads; 0 if it is not the leader
    std::uint64_t done = 0;  // the latest version that is fully committed
    // The version() that the Raft group will match once all of `work` is committed, or 0 if no work is
    // planned.
    std::uint64_t planned = 0;
    std::vector<Work> work;
    std::size_t cursor = 0;
    Index last;  // the index of the latest proposal
    // True if the Raft group has, or once had, a partition whose id the cluster view has not yet allocated.
    bool ahead = false;
    bool creates_copies = false;  // `work` creates partitions that need a mirror mark afterward
  };
  [[nodiscard]] static std::expected<Index, Errc> propose(replica::RaftGroup& group, const Work& work);
  void plan(replica::RaftGroup& group, RaftGroupState& state) const;
  void plan_all(replica::RaftGroup& group, RaftGroupState& state) const;
  void plan_changes(replica::RaftGroup& group, RaftGroupState& state) const;
  static void plan_topic(replica::RaftGroup& group, const TopicView& view, RaftGroupState& state);
  void plan_removal(PartitionId id, RaftGroupState& state) const;
  static void sort_by_id(RaftGroupState& state);
  void drop_old_changes();
  void wake_mirrors() const;
  [[nodiscard]] std::uint32_t advance(replica::RaftGroup& group, RaftGroupState& state) const;

  CoreContext& context_;
  std::vector<RaftGroupState> groups_;  // indexed by Raft group id
  std::uint64_t version_ = 0;
  std::uint64_t whole_ = 0;  // the latest version at which the whole view changed
  struct Change {
    std::uint64_t version = 0;
    ClusterChange what;
  };
  std::deque<Change> changes_;  // changes that some Raft group has yet to commit
};

}  // namespace esc::broker
