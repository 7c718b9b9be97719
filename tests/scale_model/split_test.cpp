// Models how three nodes create the child of a split. The parent has committed its `split` entry on nodes 0
// and 1.
#include "search.h"

namespace esc::scale_model {
namespace {

struct Split {
  enum class Bug : u8 {
    none,
    child_starts_without_mark,
    snapshot_replaces_entry,
    empty_child_has_new_incarnation,
    start_removes_child,
    blank_child_beside_parent,
    finished_by_majority,
    checkpoint_before_child,
    missing_partitions_unnoticed
  };
  // `empty` and `full` have the parent's incarnation. `blank` and `copied` have a new one.
  enum Content : u8 { absent, empty, full, blank, copied };
  struct Node {
    bool has_entry = false;    // the parent's log has `split`, and thus all records of the child's partitions
    bool has_parent = true;    // the parent's replica exists, with the incarnation that `split` names
    bool past_split = false;   // the parent's durable checkpoint is at or past `split`
    Content pending = absent;  // the child that this checkpoint says is yet to be created
    bool installing = false;   // the parent fetches a snapshot from after `split`; a restart forgets it
    bool dropped_partitions = false;  // that snapshot has deleted the child's partitions
    bool awaited = true;              // the file group-<g>.awaited exists
    Content child = absent;
    u8 first_starts = 0;    // how often the child has started with the parent's incarnation
    bool replaced = false;  // a fourth node has taken this node's place in the child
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

  void next(Steps<Split>& steps) const {
    if (count(stores) >= (bug == Bug::finished_by_majority ? 2 : 3))
      steps.add("the controller finishes the split").finished = true;
    for (int i = 0; i < 3; ++i) {
      const Node& x = nodes[i];
      const bool before_split = x.has_parent && !x.past_split;
      if (before_split) parent_steps(steps, i);
      if (x.pending != absent && (!x.awaited || bug == Bug::checkpoint_before_child))
        steps.add("node {} replaces the parent's checkpoint", i).nodes[i].pending = absent;
      child_steps(steps, i, before_split);
      if (finished && x.has_parent && x.pending == absent && !x.installing) {
        Node& n = steps.add("the parent moves away from node {}", i).nodes[i];
        n.has_parent = n.has_entry = false;
      }
      add_faults(steps, i);
    }
  }

  void add_faults(Steps<Split>& steps, int i) const {
    const Node& x = nodes[i];
    for (const bool deletion_is_durable : {false, true}) {
      Node& n = steps.add_fault("node {} restarts", i).nodes[i];
      n.installing = false;
      n.dropped_partitions = x.dropped_partitions && (deletion_is_durable || !x.installing);
      if (bug == Bug::start_removes_child) n.pending = absent;
    }
    if (disk_lost) return;
    Split& n = steps.add_fault("node {} loses its disk", i);
    n.disk_lost = true;
    n.nodes[i] = {.has_parent = false, .first_starts = x.first_starts, .replaced = x.replaced};
  }

  // Lists the steps of a parent whose checkpoint is before `split`.
  void parent_steps(Steps<Split>& steps, int i) const {
    const Node& x = nodes[i];
    if (!x.installing && count([](const Node& y) { return y.has_entry; }) > 0)
      steps.add("node {} gets the entry", i).nodes[i].has_entry = true;
    if (x.has_entry && !x.installing) {
      const bool complete = !x.dropped_partitions || bug == Bug::missing_partitions_unnoticed;
      Split& n = steps.add("node {} applies the entry and writes the checkpoint", i);
      n.nodes[i].past_split = true;
      n.nodes[i].pending = complete ? full : empty;
      n.records_missing = records_missing || (complete && x.dropped_partitions);
    }
    const bool has_snapshot = count([](const Node& y) { return y.past_split; }) > 0;
    if (has_snapshot && (!x.has_entry || bug == Bug::snapshot_replaces_entry)) {
      Node& n = steps.add("node {} begins a snapshot of the parent", i).nodes[i];
      n.installing = n.dropped_partitions = true;
    }
    if (!x.installing) return;
    Node& n = steps.add("node {} installs the snapshot", i).nodes[i];
    n.past_split = true;
    n.installing = false;
    n.pending = empty;
  }

  void child_steps(Steps<Split>& steps, int i, bool before_split) const {
    const Node& x = nodes[i];
    const bool has_leader =
        count(stores) >= 1 && count([](const Node& y) { return stores(y) || y.child == empty; }) >= 2;
    const Content due = x.installing ? empty : x.pending;
    if (due != absent && (x.awaited || (bug == Bug::child_starts_without_mark && x.child == absent))) {
      Node& n = steps.add("node {} removes the mark and opens the child", i).nodes[i];
      n.awaited = false;
      n.child = due == empty && bug == Bug::empty_child_has_new_incarnation ? blank : due;
      ++n.first_starts;
    }
    if (x.child == absent && !x.replaced && has_leader &&
        ((!before_split && x.pending == absent) || bug == Bug::blank_child_beside_parent)) {
      Node& n = steps.add("node {} creates a blank child for its placement", i).nodes[i];
      n.awaited = false;
      n.child = blank;
    }
    if (x.child == empty && has_leader)
      steps.add("node {} gets a snapshot of the child", i).nodes[i].child = full;
    if (count(stores) < 2) return;
    if (x.child == blank) steps.add("the child admits node {} again", i).nodes[i].child = copied;
    Node& n = steps.add("the child moves away from node {}", i).nodes[i];
    n.replaced = true;
    n.child = absent;
  }

  [[nodiscard]] const char* violation() const {
    if (count([](const Node& x) { return x.first_starts > 1; }) > 0) return kVotesForgotten;
    if (records_missing) return kRecordsMissing;
    const auto has_records = [](const Node& x) {
      const bool in_parent = x.past_split ? x.pending == full : x.has_entry && !x.dropped_partitions;
      return stores(x) || (in_parent && x.awaited);
    };
    return count(has_records) < (disk_lost ? 1 : 2) ? kMinority : nullptr;
  }
  [[nodiscard]] bool goal() const { return finished && count(stores) == 3; }
};

TEST(SplitModel, the_child_starts_once_per_incarnation_and_keeps_all_records) {
  expect_no_violation(Split(), 19'864);
}

TEST(SplitModel, each_injected_bug_causes_its_violation) {
  using enum Split::Bug;
  expect_violations<Split>({{child_starts_without_mark, Split::kVotesForgotten},
                            {snapshot_replaces_entry, Split::kMinority},
                            {empty_child_has_new_incarnation, kStuck},
                            {start_removes_child, Split::kMinority},
                            {blank_child_beside_parent, Split::kMinority},
                            {finished_by_majority, kStuck},
                            {checkpoint_before_child, Split::kMinority},
                            {missing_partitions_unnoticed, Split::kRecordsMissing}});
}

}  // namespace
}  // namespace esc::scale_model
