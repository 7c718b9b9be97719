// Models how three nodes create the child of a split. The parent has committed its `split` entry on nodes 0
// and 1. A seed is the directory that holds the child's first checkpoint until the child opens.
#include "search.h"

namespace esc::scale_model {
namespace {

struct Split {
  enum class Bug : u8 {
    none,
    child_opens_before_checkpoint,
    snapshot_replaces_entry,
    empty_child_has_new_incarnation,
    every_start_deletes_seeds,
    blank_child_beside_parent,
    finished_by_majority,
    earlier_checkpoint_completes,
    missing_partitions_unnoticed
  };
  // `empty` and `full` have the parent's incarnation. `blank` and `copied` have a new one.
  enum Content : u8 { absent, empty, full, blank, copied };
  struct Node {
    bool has_entry = false;   // the parent's log has `split`, and thus all records of the child's partitions
    bool has_parent = true;   // the parent's replica exists, with the incarnation that `split` names
    bool past_split = false;  // the parent's durable checkpoint is past `split`
    Content seed = absent;
    Content child = absent;
    u8 first_starts = 0;    // how often the child has opened from a seed
    bool replaced = false;  // a fourth node has taken this node's place in the child
    // The parent is before `split` but no longer lists the partitions, so a restart deletes their files.
    bool dropped_partitions = false;
  };

  static constexpr const char* kVotesForgotten = "one incarnation starts twice and forgets its votes";
  static constexpr const char* kRecordsMissing = "a replica of the child claims records that it lacks";
  static constexpr const char* kMinority = "acknowledged records are no longer on a majority";

  Bug bug = Bug::none;
  Node nodes[3] = {{.has_entry = true}, {.has_entry = true}, {}};
  bool finished = false;
  bool disk_lost = false;
  bool records_missing = false;

  static bool stores(const Node& x) { return x.replaced || x.child == full || x.child == copied; }
  [[nodiscard]] int count(auto test) const { return static_cast<int>(std::ranges::count_if(nodes, test)); }

  void open_child(int i) {
    Node& x = nodes[i];
    const Content seed = std::exchange(x.seed, absent);
    if (x.child != absent) return;
    x.child = seed == empty && bug == Bug::empty_child_has_new_incarnation ? blank : seed;
    ++x.first_starts;
  }

  void next(Steps<Split>& steps) const {
    if (count(stores) >= (bug == Bug::finished_by_majority ? 2 : 3))
      steps.add("the controller finishes the split").finished = true;
    for (int i = 0; i < 3; ++i) {
      const Node& x = nodes[i];
      const bool before_split = x.has_parent && !x.past_split;
      if (before_split) parent_steps(steps, i);
      child_steps(steps, i, before_split);
      if (finished && x.has_parent && (!x.past_split || x.seed == absent)) {
        Node& n = steps.add("the parent moves away from node {}", i).nodes[i];
        n.has_parent = n.has_entry = false;
        n.seed = absent;
      }
      if (!x.past_split || bug == Bug::every_start_deletes_seeds)
        steps.add_fault("node {} restarts", i).nodes[i].seed = absent;
      if (disk_lost) continue;
      Split& n = steps.add_fault("node {} loses its disk", i);
      n.disk_lost = true;
      n.nodes[i] = {.has_parent = false, .first_starts = x.first_starts, .replaced = x.replaced};
    }
  }

  // Lists the steps of a parent whose checkpoint is before `split`.
  void parent_steps(Steps<Split>& steps, int i) const {
    const Node& x = nodes[i];
    if (count([](const Node& y) { return y.has_entry && !y.past_split; }) > 0)
      steps.add("node {} gets the entry", i).nodes[i].has_entry = true;
    if (x.has_entry && x.seed != full) {
      const bool complete = !x.dropped_partitions || bug == Bug::missing_partitions_unnoticed;
      Split& n = steps.add("node {} applies the entry and writes the seed", i);
      n.nodes[i].seed = complete ? full : empty;
      n.records_missing = records_missing || (complete && x.dropped_partitions);
    }
    if (x.has_entry && (x.seed == full || x.child == full || (x.seed == empty && x.dropped_partitions)))
      steps.add("node {} checkpoints the parent", i).nodes[i].past_split = true;
    if (x.seed == full && bug == Bug::earlier_checkpoint_completes)
      steps.add("node {} completes an earlier checkpoint without the partitions", i)
          .nodes[i]
          .dropped_partitions = true;
    const bool has_snapshot = count([](const Node& y) { return y.past_split; }) > 0;
    if (!has_snapshot || (x.has_entry && bug != Bug::snapshot_replaces_entry)) return;
    // The node may abandon the snapshot and get the entry after all.
    Node& n = steps.add("node {} begins a snapshot of the parent and writes an empty seed", i).nodes[i];
    n.seed = empty;
    n.dropped_partitions = true;
    if (x.seed == empty) steps.add("node {} installs the snapshot", i).nodes[i].past_split = true;
  }

  void child_steps(Steps<Split>& steps, int i, bool before_split) const {
    const Node& x = nodes[i];
    const bool commits = count(stores) >= 2;
    const bool has_leader =
        count(stores) >= 1 && count([](const Node& y) { return stores(y) || y.child == empty; }) >= 2;
    if (x.seed != absent && (x.past_split || (x.seed == full && bug == Bug::child_opens_before_checkpoint)))
      steps.add("node {} renames the seed and opens the child", i).open_child(i);
    if (x.child == absent && x.seed == absent && !x.replaced &&
        (!before_split || bug == Bug::blank_child_beside_parent))
      steps.add("node {} creates a blank child for its placement", i).nodes[i].child = blank;
    if (x.child == empty && has_leader)
      steps.add("node {} gets a snapshot of the child", i).nodes[i].child = full;
    if (!commits) return;
    if (x.child == blank) steps.add("the child admits node {} again", i).nodes[i].child = copied;
    Node& n = steps.add("the child moves away from node {}", i).nodes[i];
    n.replaced = true;
    n.child = absent;
  }

  [[nodiscard]] const char* violation() const {
    if (count([](const Node& x) { return x.first_starts > 1; }) > 0) return kVotesForgotten;
    if (records_missing) return kRecordsMissing;
    const auto has_records = [](const Node& x) {
      return stores(x) || x.seed == full || (!x.past_split && x.has_entry && !x.dropped_partitions);
    };
    return count(has_records) < (disk_lost ? 1 : 2) ? kMinority : nullptr;
  }
  [[nodiscard]] bool goal() const { return finished && count(stores) == 3; }
};

TEST(SplitModel, the_child_starts_once_per_incarnation_and_keeps_all_records) {
  expect_no_violation(Split(), 4'709);
}

TEST(SplitModel, each_injected_bug_causes_its_violation) {
  using enum Split::Bug;
  expect_violations<Split>({{child_opens_before_checkpoint, Split::kVotesForgotten},
                            {snapshot_replaces_entry, Split::kMinority},
                            {empty_child_has_new_incarnation, kStuck},
                            {every_start_deletes_seeds, Split::kMinority},
                            {blank_child_beside_parent, Split::kMinority},
                            {finished_by_majority, kStuck},
                            {earlier_checkpoint_completes, Split::kMinority},
                            {missing_partitions_unnoticed, Split::kRecordsMissing}});
}

}  // namespace
}  // namespace esc::scale_model
