// Models transactions across two splits. Partition 0 stays in Raft group 0. Partition 1 goes to Raft group 1
// and then to Raft group 2, so lower Raft groups are the ancestors of higher ones. One producer runs two
// transactions, each of which writes to both partitions.
#include <cstdlib>

#include "search.h"

namespace esc::scale_model {
namespace {

struct Transactions {
  enum class Bug : u8 {
    none,
    branches_not_inherited,
    end_numbers_not_inherited,
    confirm_omits_child,
    join_ignores_ends_of_ancestors,
    join_ignores_added_ancestors,
    splits_overlap,
    finished_before_join
  };
  enum Fate : u8 { absent, open, committed, aborted };
  struct Branch {
    bool exists = false;
    u8 epoch = 0;
    u8 after_end = 0;  // the Raft group's end number when the branch began
    bool joined = false;
    bool inherited = false;
  };
  struct RaftGroup {
    Branch branch{};
    u8 end_number = 0;  // transaction t has end number t + 1
    bool names_child = false;
  };
  // The coordinator's state for a decided transaction. Sets of Raft groups have one bit for each.
  struct End {
    Fate verdict = absent;
    u8 logged = 0;  // the Raft groups whose confirmation is not in the coordinator's log
    u8 waiting = 0;
    u8 sent = 0;
    u8 confirms[3] = {};  // in the network, by Raft group: bit 0 without the child, bit 1 with it
  };

  static constexpr const char* kTorn = "a part of a committed transaction is aborted";
  static constexpr const char* kNeedlessAbort = "a healthy transaction is aborted";
  static constexpr const char* kUncommitted = "a record is visible without a commit";

  Bug bug = Bug::none;
  bool version_2 = false;    // KIP-890: there is no AddPartitionsToTxn, and each end raises the epoch
  bool second_ends = false;  // if false, the second transaction must stay open
  RaftGroup groups[3] = {};
  u8 owner = 0;             // the Raft group of partition 1
  u8 finished_splits = 0;   // according to the catalog
  Fate records[2][2] = {};  // indexed by transaction and partition
  u8 begun = 0;
  u8 epoch_of[2] = {};
  u8 epoch = 0;  // this field and the next three belong to the coordinator
  u8 added = 0;  // the Raft groups of the open transaction
  u8 decided = 0;
  End ends[2] = {};
  u8 old_joins = 0;  // the Raft groups whose join for transaction 0 may still arrive

  [[nodiscard]] int group_of(int partition) const { return partition == 0 ? 0 : owner; }
  static int with_ancestors(int g) { return (2 << g) - 1; }

  void close_branch(int g, Fate verdict) {
    for (auto& transaction : records) {
      for (const int p : {0, 1}) {
        if (group_of(p) == g && transaction[p] == open) transaction[p] = verdict;
      }
    }
    groups[g].branch = {};
  }

  void begin(int adds) {
    epoch_of[begun++] = epoch;
    added |= small(adds);
    if (ends[0].waiting != 0) return;
    ends[0].logged = 0;  // this entry also records the confirmations
    std::ranges::fill(ends[0].confirms, u8{0});
  }

  void produce(int t, int p) {
    RaftGroup& group = groups[group_of(p)];
    if (!group.branch.exists) group.branch = {true, epoch_of[t], group.end_number};
    records[t][p] = open;
    if (t == 0 && epoch == 0 && !version_2) old_joins |= small(1 << group_of(p));
  }

  void split() {
    RaftGroup& parent = groups[owner];
    RaftGroup& child = groups[++owner];
    if (bug != Bug::end_numbers_not_inherited) child.end_number = parent.end_number;
    parent.names_child = bug != Bug::confirm_omits_child;
    if (!parent.branch.exists || bug == Bug::branches_not_inherited) return;
    child.branch = parent.branch;
    child.branch.joined = false;
    child.branch.inherited = true;
    if (epoch == 0 && !version_2 && (old_joins >> (owner - 1) & 1) != 0) old_joins |= small(1 << owner);
  }

  void decide(Fate verdict, bool raises_epoch) {
    ends[decided++] = {verdict, added, added, added};
    added = 0;
    if (raises_epoch) ++epoch;
    if (epoch > 0) old_joins = 0;
  }

  // The response names its branch, so a late one changes nothing, and the model delivers it at once. An old
  // join names no existing branch.
  void on_join(int g, int join_epoch, bool current) {
    const int ending = bug == Bug::join_ignores_ends_of_ancestors ? 1 << g : with_ancestors(g);
    for (int t = 0; t < decided; ++t) {
      if (epoch_of[t] == join_epoch && (ends[t].waiting & ending) != 0) return;  // the end is the response
    }
    const int adding = bug == Bug::join_ignores_added_ancestors ? 1 << g : with_ancestors(g);
    if (join_epoch == epoch && (version_2 || (added & adding) != 0)) {
      added |= small(1 << g);
      if (current) groups[g].branch.joined = true;
    } else if (current) {
      close_branch(g, aborted);
    }
  }

  void on_end(int g, int t) {
    RaftGroup& group = groups[g];
    const Branch& branch = group.branch;
    if (branch.exists && branch.epoch == epoch_of[t] && branch.after_end <= t)
      close_branch(g, ends[t].verdict);
    group.end_number = std::max(group.end_number, small(t + 1));
    ends[t].confirms[g] |= small(group.names_child ? 2 : 1);
  }

  void on_confirm(int g, int t, int children) {
    ends[t].waiting = small((ends[t].waiting & ~(1 << g)) | children << (g + 1));
    ends[t].sent |= ends[t].waiting;
  }

  void next(Steps<Transactions>& steps) const {
    producer_steps(steps);
    if (owner < 2 && (finished_splits == owner || bug == Bug::splits_overlap))
      steps.add("Raft group {} splits", owner).split();
    if (finished_splits < owner) {
      const Branch& branch = groups[finished_splits + 1].branch;
      if (!branch.inherited || branch.joined || bug == Bug::finished_before_join)
        ++steps.add("the controller finishes a split").finished_splits;
    }
    for (int t = 0; t < decided; ++t) {
      if (ends[t].logged != 0)
        steps.add_fault("a new coordinator sends end {} again", t).ends[t].waiting = ends[t].logged;
    }
    for (int g = 0; g <= owner; ++g) message_steps(steps, g);
  }

  void producer_steps(Steps<Transactions>& steps) const {
    const bool may_begin = begun == decided && begun < 2;
    const bool ending = decided > 0 && ends[decided - 1].waiting != 0;
    if (may_begin && version_2) steps.add("transaction {} begins", begun).begin(0);
    // The coordinator's catalog may be old, so it may add any ancestor.
    for (int g = 0; g <= owner && may_begin && !version_2 && !ending; ++g)
      steps.add("transaction {} adds Raft groups 0 and {}", begun, g).begin(1 | 1 << g);
    if (begun > decided && (decided == 0 || second_ends)) {
      if (is_open(decided) && groups[0].branch.joined && groups[owner].branch.joined)
        steps.add("transaction {} commits", decided).decide(committed, version_2);
      steps.add("transaction {} times out", decided).decide(aborted, true);
    }
    for (int t = 0; t < begun; ++t) {
      for (const int p : {0, 1}) {
        const Branch& branch = groups[group_of(p)].branch;
        if (records[t][p] == absent && (!branch.exists || branch.epoch == epoch_of[t]))
          steps.add("transaction {} writes to partition {}", t, p).produce(t, p);
      }
    }
  }

  void message_steps(Steps<Transactions>& steps, int g) const {
    const RaftGroup& group = groups[g];
    if (group.names_child && finished_splits > g)
      steps.add("Raft group {} learns that its split is finished", g).groups[g].names_child = false;
    if (group.branch.exists) steps.add("Raft group {} sends join", g).on_join(g, group.branch.epoch, true);
    if ((old_joins >> g & 1) != 0) steps.add("an old join of Raft group {} arrives", g).on_join(g, 0, false);
    for (int t = 0; t < decided; ++t) {
      if ((ends[t].sent >> g & 1) != 0) steps.add("end {} arrives at Raft group {}", t, g).on_end(g, t);
      for (const int children : {0, 1}) {
        if ((ends[t].waiting >> g & 1) != 0 && (ends[t].confirms[g] >> children & 1) != 0)
          steps.add("Raft group {} confirms and names {} children", g, children).on_confirm(g, t, children);
      }
    }
  }

  [[nodiscard]] bool is_open(int t) const { return records[t][0] == open && records[t][1] == open; }
  [[nodiscard]] const char* violation() const {
    for (const int t : {0, 1}) {
      for (const Fate fate : records[t]) {
        if (fate == aborted && ends[t].verdict == committed) return kTorn;
        if (fate == aborted && ends[t].verdict == absent) return kNeedlessAbort;
        if (fate == committed && ends[t].verdict != committed) return kUncommitted;
      }
    }
    return nullptr;
  }
  [[nodiscard]] bool goal() const {
    for (int t = 0; t < decided; ++t) {
      if (records[t][0] == open || records[t][1] == open || ends[t].waiting != 0) return false;
    }
    return finished_splits == 2 && (second_ends ? decided == 2 : is_open(1));
  }
};

TEST(SplitTransactionsModel, transactions_stay_atomic_and_open_across_two_splits) {
  expect_no_violation(Transactions{.version_2 = false}, 110'917);
  expect_no_violation(Transactions{.version_2 = true}, 135'376);
  if (std::getenv("ESC_LONG") == nullptr) return;
  expect_no_violation(Transactions{.version_2 = false, .second_ends = true}, 6'766'501);
  expect_no_violation(Transactions{.version_2 = true, .second_ends = true}, 6'138'127);
}

TEST(SplitTransactionsModel, each_injected_bug_causes_its_violation) {
  using enum Transactions::Bug;
  expect_violations<Transactions>({{branches_not_inherited, Transactions::kNeedlessAbort},
                                   {end_numbers_not_inherited, Transactions::kUncommitted},
                                   {confirm_omits_child, Transactions::kTorn},
                                   {join_ignores_ends_of_ancestors, Transactions::kTorn},
                                   {join_ignores_added_ancestors, Transactions::kNeedlessAbort},
                                   {splits_overlap, Transactions::kTorn},
                                   {finished_before_join, Transactions::kTorn}});
}

}  // namespace
}  // namespace esc::scale_model
