// Models catalog fences (docs/decisions/0072-catalog-fences.md) on three nodes, which are the voters of a
// Raft group and of its child. The controller is on a fourth node. Only node 0 has a second core, and only
// that node can crash and start again.
//
// Catalogs are numbered. The first command changes the settings of a topic, and the second deletes the topic.
// A forced reconfiguration replaces both with a new history. The model omits cleanup and the expiry of
// leases. It also omits a Fetch from an isolated replica, which no fence reaches.
#include "search.h"

namespace esc::scale_model {
namespace {

struct Fence {
  enum class Bug : u8 {
    none,
    no_relay,
    minority_has_catalog,
    fence_before_deletion,
    other_core_ignored,
    leader_below_fence,
    follower_below_fence,
    early_response,
    only_leader_reports,
    early_recreation,
    child_without_fence,
    child_not_awaited,
    child_not_recorded,
    lease_ignored,
    old_lease_counts,
    lease_ignores_other_core,
    fence_only_rises
  };
  // With cut_link, node 0 cannot reach the controller.
  enum class Scenario : u8 { cut_link, split, forced, change_after_forced };
  enum Catalog : u8 { empty, changed, deleted, lowered, changed_again };
  static constexpr u8 kNobody = 3;
  struct Node {
    u8 catalog = empty;      // on the core of the Raft groups
    u8 offered = empty;      // the newest catalog that it has ever reported
    bool has_lease = false;  // requested after the latest fence entry
  };
  struct Group {
    u8 fence = 0;
    u8 reported = 0;  // the highest fence in any report, because a report or its replica can be late
    u8 leader = kNobody;
    bool serves = false;
    bool has_partition = true;
  };

  static constexpr const char* kOldCatalog = "a replica serves without an acknowledged change";
  static constexpr const char* kOldTopic = "a leader accepts records for a topic that was created again";

  Scenario scenario = Scenario::cut_link;
  Bug bug = Bug::none;
  bool fences_name_history = false;  // every fence of the new history exceeds those of the old one
  u8 committed = empty;
  u8 acknowledged = empty;
  bool recreated = false;
  bool splitting = false;  // in the committed catalog
  bool crashed = false;
  u8 failed = kNobody;    // this node and the controller are down for good
  u8 other_core = empty;  // the catalog on the second core of node 0
  Node nodes[3] = {};
  u8 group_count = 1;
  Group groups[2] = {};

  [[nodiscard]] bool can_force() const { return scenario >= Scenario::forced; }
  [[nodiscard]] bool reaches_controller(int n) const { return n != 0 || scenario != Scenario::cut_link; }
  [[nodiscard]] u8 on_all_cores(int n) const { return n == 0 ? other_core : nodes[n].catalog; }
  [[nodiscard]] u8 used_for_fence(int n) const {
    return bug == Bug::other_core_ignored ? nodes[n].catalog : on_all_cores(n);
  }
  [[nodiscard]] u8 fence_of(int catalog) const {
    return small(catalog < lowered || fences_name_history ? catalog : catalog - lowered);
  }
  static bool continues(int older, int newer) {
    return older <= newer && (older == empty || (older < lowered) == (newer < lowered));
  }

  [[nodiscard]] bool may_serve(const Group& group, int n) const {
    const bool cores_agree =
        fence_of(on_all_cores(n)) == fence_of(nodes[n].catalog) || bug == Bug::lease_ignores_other_core;
    return fence_of(used_for_fence(n)) >= group.fence ||
           (nodes[n].has_lease && cores_agree && bug != Bug::lease_ignored);
  }
  [[nodiscard]] bool is_confirmed(int catalog, bool awaits_child) const {
    return groups[0].reported >= fence_of(catalog) &&
           (!splitting || !awaits_child || groups[1].reported >= fence_of(catalog));
  }

  void load(int n, int catalog) {
    nodes[n].catalog = small(catalog);
    nodes[n].offered = std::max(nodes[n].offered, small(catalog));
  }
  void depose(int n) {
    for (Group& group : groups) {
      if (group.leader == n) elect(group, kNobody);
    }
  }
  static void elect(Group& group, int n) {
    group.leader = small(n);
    group.serves = false;
  }
  void restart(int n) {
    nodes[n] = {.offered = nodes[n].offered};
    if (n == 0) other_core = empty;
    depose(n);
  }

  void next(Steps<Fence>& steps) const {
    if (failed == kNobody) controller_steps(steps);
    for (const int n : {0, 1, 2}) {
      if (n != failed) node_steps(steps, n);
    }
    for (int g = 0; g < group_count; ++g) group_steps(steps, g);
    if (other_core != nodes[0].catalog)
      steps.add("the second core of node 0 catches up").other_core = nodes[0].catalog;
    if (crashed || failed != kNobody || can_force()) return;
    Fence& after_crash = steps.add_fault("node 0 crashes and loses its catalog");
    after_crash.restart(0);
    after_crash.crashed = true;
    for (int n = 0; n < 3 && scenario == Scenario::cut_link; ++n) {
      Fence& s = steps.add_fault("node {} and the controller fail", n);
      s.failed = small(n);
      s.depose(n);
    }
  }

  void controller_steps(Steps<Fence>& steps) const {
    if (committed < deleted || (committed == lowered && scenario == Scenario::change_after_forced))
      ++steps.add("the controller commits catalog {}", committed + 1).committed;
    for (int c = committed < lowered ? changed : changed_again; c <= committed; ++c) {
      if (c > acknowledged && (is_confirmed(c, bug != Bug::child_not_awaited) || bug == Bug::early_response))
        steps.add("the controller acknowledges catalog {}", c).acknowledged = small(c);
    }
    if (committed == deleted && !can_force() &&
        (is_confirmed(deleted, bug != Bug::child_not_recorded) || bug == Bug::early_recreation))
      steps.add("the controller forgets the deleted topic and creates it again").recreated = true;
    if (scenario == Scenario::split && committed < deleted)
      steps.add("the controller begins the split").splitting = true;
    if (can_force() && committed == deleted) {
      Fence& s = steps.add_fault("a forced reconfiguration loses both commands");
      s.committed = lowered;
      s.acknowledged = empty;
    }
  }

  void node_steps(Steps<Fence>& steps, int n) const {
    const u8 own = nodes[n].catalog;
    for (const int from : {0, 1, 2}) {
      if (from != failed && continues(own, nodes[from].catalog) && bug != Bug::no_relay)
        steps.add("node {} fetches the catalog of node {}", n, from).load(n, nodes[from].catalog);
    }
    if (failed != kNobody || !reaches_controller(n)) return;
    if (!continues(own, committed))
      return steps.add("node {} restarts, because its catalog is abandoned", n).restart(n);
    for (int c = own + 1; c <= committed; ++c) {
      if (continues(c, committed)) steps.add("node {} gets catalog {} from the controller", n, c).load(n, c);
    }
    if (can_force() && own == committed) steps.add("node {} gets a lease", n).nodes[n].has_lease = true;
  }

  void group_steps(Steps<Fence>& steps, int g) const {
    const Group& group = groups[g];
    for (const int n : {0, 1, 2}) {
      if (n == failed || n == group.leader) continue;
      // Progress must not depend on replacing a leader that is up.
      Fence& s = group.leader == kNobody ? steps.add("Raft group {} elects node {}", g, n)
                                         : steps.add_fault("node {} replaces a leader", n);
      elect(s.groups[g], n);
    }
    if (failed == kNobody && (reaches_controller(group.leader) || bug != Bug::only_leader_reports)) {
      steps.add("a replica of Raft group {} reports fence {}", g, group.fence).groups[g].reported =
          std::max(group.reported, group.fence);
    }
    if (group.serves) return leader_steps(steps, g);
    if (group.leader != kNobody && (may_serve(group, group.leader) || bug == Bug::leader_below_fence))
      steps.add("the leader of Raft group {} begins to serve", g).groups[g].serves = true;
  }

  void leader_steps(Steps<Fence>& steps, int g) const {
    const Group& group = groups[g];
    const bool must_delete = group.has_partition && nodes[group.leader].catalog == deleted && !can_force();
    if (must_delete) steps.add("Raft group {} deletes its partition", g).groups[g].has_partition = false;
    if (splitting && group_count == 1 && !must_delete) {
      Fence& s = steps.add("the parent splits");
      s.group_count = 2;
      s.groups[1].fence = bug == Bug::child_without_fence ? u8{0} : group.fence;
      s.groups[1].has_partition = group.has_partition;
    }
    const u8 catalog = used_for_fence(group.leader);
    const auto offers =
        std::ranges::count_if(nodes, [&](const Node& node) { return node.offered >= catalog; });
    if ((offers < 2 && bug != Bug::minority_has_catalog) ||
        (must_delete && bug != Bug::fence_before_deletion))
      return;
    const u8 fence = fence_of(catalog);
    if (fence == group.fence || (fence < group.fence && bug == Bug::fence_only_rises)) return;
    Fence& s = steps.add("Raft group {} commits fence {}", g, fence);
    s.groups[g].fence = fence;
    for (Node& node : s.nodes) node.has_lease = node.has_lease && bug == Bug::old_lease_counts;
  }

  // A batch may have been resolved before the deletion, so only the absence of the partition rejects it. A
  // follower serves a forwarded OffsetFetch after it has applied the leader's commit index.
  [[nodiscard]] const char* violation() const {
    for (const Group& group : groups) {
      if (!group.serves) continue;
      if (recreated && group.has_partition) return kOldTopic;
      for (const int n : {0, 1, 2}) {
        const bool serves = n == group.leader || may_serve(group, n) || bug == Bug::follower_below_fence;
        if (n != failed && serves && on_all_cores(n) < acknowledged) return kOldCatalog;
      }
    }
    return nullptr;
  }
  [[nodiscard]] bool goal() const {
    if (!groups[0].serves || (group_count == 2 && !groups[1].serves)) return false;
    if (failed != kNobody) return true;
    if (!can_force()) return recreated && acknowledged == deleted;
    return groups[0].fence == fence_of(committed) && (committed == lowered || acknowledged == committed);
  }
};

TEST(CatalogFenceModel, changes_hold_despite_a_cut_link_and_survivors_lead_without_a_controller) {
  expect_no_violation(Fence{.scenario = Fence::Scenario::cut_link}, 12'539);
}

TEST(CatalogFenceModel, changes_hold_in_the_parent_and_the_child_of_a_split) {
  expect_no_violation(Fence{.scenario = Fence::Scenario::split}, 310'698);
}

TEST(CatalogFenceModel, a_raft_group_leads_again_after_the_catalog_is_lowered) {
  expect_no_violation(Fence{.scenario = Fence::Scenario::forced}, 67'857);
}

// If the new history reused numbers, a fence of the old one could confirm a change that no replica has seen.
TEST(CatalogFenceModel, a_change_after_a_forced_reconfiguration_holds_only_if_fences_name_their_history) {
  using enum Fence::Scenario;
  EXPECT_EQ(Search(Fence{.scenario = change_after_forced}).violation(), Fence::kOldCatalog);
  expect_no_violation(Fence{.scenario = change_after_forced, .fences_name_history = true}, 203'116);
}

struct FenceRule {
  const char* name;
  Fence::Scenario scenario;
  Fence::Bug bug;  // removes the rule
  std::string_view violation;
};

std::vector<FenceRule> fence_rules() {
  using enum Fence::Bug;
  using enum Fence::Scenario;
  return {{"every_node_relays", cut_link, no_relay, kStuck},
          {"a_majority_has_the_catalog_first", cut_link, minority_has_catalog, kStuck},
          {"the_deletion_precedes_the_fence", cut_link, fence_before_deletion, Fence::kOldTopic},
          {"all_cores_have_the_catalog", cut_link, other_core_ignored, Fence::kOldCatalog},
          {"a_leader_reaches_the_fence", cut_link, leader_below_fence, Fence::kOldCatalog},
          {"a_follower_reaches_the_fence", cut_link, follower_below_fence, Fence::kOldCatalog},
          {"the_response_waits", cut_link, early_response, Fence::kOldCatalog},
          {"a_follower_can_confirm", cut_link, only_leader_reports, kStuck},
          {"a_recreation_waits", cut_link, early_recreation, Fence::kOldTopic},
          {"a_child_inherits_the_fence", split, child_without_fence, Fence::kOldCatalog},
          {"the_response_waits_for_the_child", split, child_not_awaited, Fence::kOldCatalog},
          {"a_recreation_waits_for_the_child", split, child_not_recorded, Fence::kOldTopic},
          {"a_lease_overrides_the_fence", forced, lease_ignored, kStuck},
          {"the_lease_is_newer_than_the_fence", forced, old_lease_counts, Fence::kOldCatalog},
          {"the_lease_needs_all_cores", forced, lease_ignores_other_core, Fence::kOldCatalog},
          {"the_last_fence_entry_wins", forced, fence_only_rises, kStuck}};
}

using CatalogFenceRule = testing::TestWithParam<FenceRule>;

TEST_P(CatalogFenceRule, is_necessary) {
  const Search<Fence> search(Fence{.scenario = GetParam().scenario, .bug = GetParam().bug});
  EXPECT_EQ(search.violation(), GetParam().violation) << search.path();
}

INSTANTIATE_TEST_SUITE_P(Model, CatalogFenceRule, testing::ValuesIn(fence_rules()),
                         [](const auto& rule) { return std::string(rule.param.name); });

}  // namespace
}  // namespace esc::scale_model
