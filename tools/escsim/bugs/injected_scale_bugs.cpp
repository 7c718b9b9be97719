// The injected bugs of moves, splits, catalog followers and the planner.
#include <array>

#include "injected_bugs.h"

namespace esc::escsim {
namespace {

void move_and_remove_nodes(Scenario& s) {
  s.nodes_change = true;
  s.groups = 2;
  s.later_groups = 0;
  s.automatic_group_count = false;
}

// Nodes often fail in the middle of their file operations.
void cut_power_often(Scenario& s) {
  s.power_every = 300 * kMillisecond;
}

void repeat_batches(Scenario& s) {
  s.idempotent_producers = s.producers;
  s.event_producers = 0;
}

// A node gets no catalog updates for a while, and leaders change often.
void move_with_outdated_catalogs(Scenario& s) {
  s.sever_every = 300 * kMillisecond;
  s.move_every = 200 * kMillisecond;
  s.rebalance_after = 200 * kMillisecond;
  s.stop_every = 500 * kMillisecond;
  s.down_max = 2;
}

template <Outage kOutage>
void end_with(Scenario& s) {
  s.outage = kOutage;
  s.balance_delay = 3 * kSecond;
}

void split_in_quick_succession(Scenario& s) {
  s.chaos_time = kSecond;
}

template <auto kInjectedBug>
constexpr InjectedBug of_moves(std::string_view name, std::string_view what, std::uint32_t seeds,
                               std::string_view sign, void (*surround)(Scenario&) = nullptr) {
  return {.name = name,
          .what = what,
          .seeds = seeds,
          .apply = [](shard::ShardOptions& options) { switch_on(options, kInjectedBug); },
          .sign = sign,
          .features = in_mode(Feature::moves),
          .surround = surround};
}

template <auto kInjectedBug>
constexpr InjectedBug of_mode(Feature mode, std::string_view name, std::string_view what, std::uint32_t seeds,
                              std::string_view sign, void (*surround)(Scenario&) = nullptr) {
  InjectedBug injected_bug = of_moves<kInjectedBug>(name, what, seeds, sign, surround);
  injected_bug.features = in_mode(mode);
  return injected_bug;
}

template <auto kInjectedBug>
constexpr InjectedBug of_splits(std::string_view name, std::string_view what, std::uint32_t seeds,
                                std::string_view sign = {}, void (*surround)(Scenario&) = nullptr) {
  InjectedBug injected_bug = of_mode<kInjectedBug>(Feature::splits, name, what, seeds, sign, surround);
  injected_bug.transactions = sign.empty();  // the other bugs need no transactions, which slow a seed down
  return injected_bug;
}

template <catalog::InjectedBug kInjectedBug>
constexpr InjectedBug of_planner(std::string_view name, std::string_view what, std::string_view sign,
                                 void (*surround)(Scenario&) = nullptr, std::uint32_t seeds = 20) {
  return of_mode<kInjectedBug>(Feature::scaled, name, what, seeds, sign, surround);
}

constexpr std::array kInjectedScaleBugs = std::to_array<InjectedBug>({
    of_moves<replica::InjectedBug::voter_removed_first>(
        "voter_removed_first", "a move removes voters before their replacements can vote", 30,
        "depends on a single voter"),
    of_moves<replica::InjectedBug::placement_alone_deletes>(
        "placement_alone_deletes", "a node deletes its replica as soon as a move begins", 30,
        "in which it is a voter"),
    of_moves<replica::InjectedBug::new_leader_does_not_ask>(
        "new_leader_does_not_ask", "a new leader changes the members without checking its placement", 400,
        "by an outdated placement", move_with_outdated_catalogs),
    of_moves<replica::InjectedBug::old_report_deletes>(
        "old_report_deletes", "a node deletes a replica that was added after the last recorded members", 30,
        "in which it is a voter", move_with_outdated_catalogs),
    of_moves<broker::InjectedBug::catalog_unconfirmed>(
        "catalog_unconfirmed", "a node serves clients before the controller has confirmed its catalog", 40,
        "a catalog from before its start", move_with_outdated_catalogs),
    of_moves<broker::InjectedBug::catalog_command_skipped>(
        "catalog_command_skipped", "a node omits a command when it sends its catalog", 60,
        "a different catalog", move_with_outdated_catalogs),
    of_splits<replica::InjectedBug::child_term_not_ahead>(
        "child_term_not_ahead", "the child starts at the term of the split", 200, "a lower leader epoch"),
    of_splits<replica::InjectedBug::appends_after_split>(
        "appends_after_split", "a leader appends to the child's partitions after the split", 60),
    of_splits<replica::InjectedBug::checkpoint_before_child>(
        "checkpoint_before_child", "the parent replaces its checkpoint before the child exists", 200,
        "different partitions"),
    of_splits<replica::InjectedBug::start_removes_child>(
        "start_removes_child", "a start removes the files of a pending child", 400, "is missing"),
    of_splits<replica::InjectedBug::branches_not_inherited>(
        "branches_not_inherited", "the child starts without the open transactions", 200),
    of_splits<replica::InjectedBug::confirm_omits_child>(
        "confirm_omits_child", "the parent confirms a decision without naming its child", 200),
    of_splits<replica::InjectedBug::join_omits_ancestors>(
        "join_omits_ancestors", "the child registers a branch without naming its ancestors", 200),
    of_splits<replica::InjectedBug::split_finishes_early>(
        "split_finishes_early", "a split finishes before the child has registered its open transactions",
        1000),
    of_moves<replica::InjectedBug::moved_replica_bootstraps>(
        "moved_replica_bootstraps", "the new replica of a move founds its Raft group", 30, ""),
    of_moves<replica::InjectedBug::learner_promoted_early>(
        "learner_promoted_early", "a learner votes before it has the entry that added it", 30,
        "before it has caught up"),
    of_moves<controller::InjectedBug::node_removed_early>(
        "node_removed_early", "a node leaves the cluster while a moved Raft group still has it", 100,
        "is still a member", move_and_remove_nodes),
    of_moves<broker::InjectedBug::newer_catalog_ignored>(
        "newer_catalog_ignored", "a node keeps serving although other nodes report a newer catalog", 60,
        "a lagging catalog", move_with_outdated_catalogs),
    of_moves<broker::InjectedBug::older_catalog_loaded>(
        "older_catalog_loaded", "a node takes the catalog of a replica that is still catching up", 30,
        "sent_ < update->index"),
    of_splits<replica::InjectedBug::child_stays_awaited>("child_stays_awaited",
                                                         "a child starts a second time after a restart", 60),
    of_splits<replica::InjectedBug::blank_child_beside_parent>(
        "blank_child_beside_parent", "a node creates a blank child before its parent has split", 30,
        "is still splitting"),
    of_splits<replica::InjectedBug::child_renames_not_synced>(
        "child_renames_not_synced", "the partitions pass to the child without a directory sync", 100, "",
        cut_power_often),
    of_splits<replica::InjectedBug::child_forgets_producers>(
        "child_forgets_producers", "the child starts without the producers of its partitions", 60, "",
        repeat_batches),
    of_splits<replica::InjectedBug::end_numbers_not_inherited>(
        "end_numbers_not_inherited", "the child starts without the numbers of earlier decisions", 60),
    of_splits<catalog::InjectedBug::splits_overlap>(
        "splits_overlap", "the controller accepts a split while another one is running", 30,
        "acknowledged, but has not begun", split_in_quick_succession),
    of_planner<catalog::InjectedBug::racks_ignored>("racks_ignored",
                                                    "the planner places replicas without regard to racks",
                                                    "replicas in 2 racks", nullptr, 10),
    of_planner<catalog::InjectedBug::failed_node_kept>("failed_node_kept",
                                                       "the planner never replaces a failed node",
                                                       "still has replicas", end_with<Outage::node_fails>),
    of_planner<catalog::InjectedBug::repair_without_delay>(
        "repair_without_delay", "the planner replaces a node as soon as it is down", "is replaced after",
        end_with<Outage::node_fails>),
    of_planner<catalog::InjectedBug::failed_rack_replaced>("failed_rack_replaced",
                                                           "the planner replaces a whole rack",
                                                           "is replaced after", end_with<Outage::rack_fails>),
    of_planner<catalog::InjectedBug::drained_node_kept>(
        "drained_node_kept", "the planner does not drain a node", "has not left the cluster",
        end_with<Outage::node_leaves>),
    of_planner<catalog::InjectedBug::too_few_raft_groups>(
        "too_few_raft_groups", "the planner makes fewer Raft groups than nodes", "not every node is a voter"),
    of_planner<catalog::InjectedBug::topic_factor_ignored>(
        "topic_factor_ignored", "the planner ignores the replication factor of a topic", "has 3 replicas"),
    of_planner<catalog::InjectedBug::load_ignored>(
        "load_ignored", "the planner does not even out the replicas", "has no share of the replicas"),
    of_planner<catalog::InjectedBug::leaders_ignored>(
        "leaders_ignored", "the planner does not even out the leaders", "more leaderships than"),
    of_mode<controller::InjectedBug::lease_unconfirmed>(Feature::secured, "lease_unconfirmed",
                                                        "a node grants itself a lease", 100, "holds a lease"),
    of_mode<broker::InjectedBug::lease_before_catalog>(Feature::secured, "lease_before_catalog",
                                                       "a lease starts before the node has its catalog", 100,
                                                       "holds a lease"),
});

}  // namespace

std::span<const InjectedBug> injected_scale_bugs() {
  return kInjectedScaleBugs;
}

}  // namespace esc::escsim
