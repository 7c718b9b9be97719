#include "scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "esc/base/prng.h"

#include "esc/catalog/raft_group_sizing.h"

namespace esc::escsim {
namespace {

constexpr std::int64_t kBatchesPerSecond = 100;  // of all producers together
constexpr Nanos kDiskMaxLearning = 20 * kMillisecond;

// A fault class takes part in about half of the seeds.
Nanos maybe_every(Prng& prng, Nanos low, Nanos high) {
  const bool on = prng.chance(1, 2);
  const Nanos every = prng.between(low, high);
  return on ? every : 0;
}

void choose_sizes(Scenario& s, Prng& prng) {
  s.cores = prng.chance(1, 3) ? 2 : 1;
  s.groups = static_cast<std::uint32_t>(prng.between(1, s.cores + 1));
  s.partitions = static_cast<std::int32_t>(prng.between(1, 4));
  s.producers = static_cast<std::uint32_t>(prng.between(1, 3));
  s.frame_bytes_max = prng.chance(1, 2) ? 32 * 1024 : 16 * 1024;
  s.frame_arena_bytes =
      std::uint64_t{s.frame_bytes_max} * static_cast<std::uint64_t>(prng.between(8, 16)) * s.groups;
  s.wal_segment_bytes = std::uint64_t{64 * 1024} << prng.below(2);
  s.wal_depth = static_cast<std::uint32_t>(prng.between(1, 3));
  s.segment_bytes = std::uint64_t{16 * 1024} << prng.below(3);
  s.checkpoint_interval = prng.between(100, 2000) * kMillisecond;
  s.checkpoint_bytes = std::uint64_t{32 * 1024} << prng.below(4);
  s.retain_bytes = std::uint64_t{16 * 1024} << prng.below(6);
  s.rebalance_after = prng.chance(1, 2) ? prng.between(200, 3000) * kMillisecond : 0;
  // Slower, and what a run produces does not get to a node with a blank disk before the run must end.
  s.copy_bytes_per_second = std::max(std::uint64_t{512 * kKiB} << prng.below(6), 2 * kMiB);
  s.batch_events_max = static_cast<std::uint32_t>(prng.between(1, 32));
  s.batch_delay = prng.between(0, 2) * kMillisecond;
  s.in_flight = static_cast<std::uint32_t>(prng.between(1, 5));
  s.batch_records_max = static_cast<std::uint32_t>(prng.between(1, 6));
  s.record_bytes_max = static_cast<std::uint32_t>(prng.between(32, 1200));
  s.think_max = prng.between(2, 60) * kMillisecond;
}

void choose_segment_writes(Scenario& s, Prng prng) {
  s.defers_writes = prng.chance(1, 4);
  if (prng.chance(1, 4)) s.direct_bytes_max = 12 * kKiB;
}

void choose_timing(Scenario& s, Prng& prng) {
  s.network.latency_max = prng.between(30, 2000) * kMicrosecond;
  s.network.slow_one_in = prng.chance(1, 2) ? static_cast<std::uint32_t>(prng.between(20, 500)) : 0;
  s.network.slow_max = prng.between(5, 120) * kMillisecond;
  s.network.split_one_in = prng.chance(1, 2) ? 3 : 0;
  s.loop.disk.max = prng.between(100, 3000) * kMicrosecond;
  s.loop.gap_one_in = prng.chance(1, 3) ? 2000 : 0;
  s.loop.gap_max = prng.between(1, 40) * kMillisecond;
  if (prng.chance(1, 2)) {
    s.clock_offset_max = 3600 * kSecond;
    s.drift_ppm_max = 500;
  }
}

// Leaders that change all the time, with tails that are not committed yet: what the rules of elections and
// truncation are for.
void choose_ambush(Scenario& s, Prng prng) {
  if (s.nodes < 3 || prng.chance(1, 2)) return;
  s.ambush_one_in = static_cast<std::uint32_t>(prng.between(1, 3));
  s.ambush_delay_max = prng.between(1, prng.chance(1, 2) ? 10 : 150) * kMillisecond;
  s.chaos_time = prng.between(4, 8) * kSecond;
  s.stall_every = prng.chance(1, 2) ? prng.between(300, 1500) * kMillisecond : s.stall_every;
  s.think_max = prng.between(1, 15) * kMillisecond;
  if (prng.chance(1, 3)) s.loop.disk.max = prng.between(5, 60) * kMillisecond;
  // The rest of the faults is rarer, so that elections come to their end.
  for (Nanos* every : {&s.crash_every, &s.power_every, &s.stop_every, &s.pause_every, &s.partition_every,
                       &s.reset_every, &s.fuse_every})
    *every = prng.chance(1, 2) ? 0 : *every * 3;
}

// Disks that are lost for good, one at a time.
void choose_replacements(Scenario& s, Prng prng) {
  if (s.nodes < 3 || prng.chance(1, 2)) return;
  s.replace_every = prng.between(300, 2500) * kMillisecond;
  s.chaos_time = std::max(s.chaos_time, prng.between(3, 7) * kSecond);
}

// Bits that flip in the files of one node at a time.
Nanos choose_rot(const Scenario& s, Prng prng) {
  return s.nodes < 3 || prng.chance(1, 2) ? 0 : prng.between(300, 2500) * kMillisecond;
}

// Never with disks that are lost: of two voters the loss of one is the loss of a majority.
bool choose_operator(const Scenario& s, Prng prng) {
  return s.nodes >= 3 && s.replace_every == 0 && s.rot_every == 0 && prng.chance(1, 2);
}

// A machine that is out of the cluster may be given back empty.
Nanos choose_renewals(const Scenario& s, Prng prng) {
  return s.nodes_change && prng.chance(1, 2) ? prng.between(100, 800) * kMillisecond : 0;
}

// As bit flips: what cannot be read is as good as lost.
Nanos choose_unreadable(const Scenario& s, Prng prng) {
  return s.nodes < 3 || s.nodes_change || prng.chance(2, 3) ? 0 : prng.between(300, 2500) * kMillisecond;
}

// Chooses when a single node grows to three. This excludes membership changes, because the simulated operator
// does not account for nodes that have not joined yet.
Nanos choose_growth(const Scenario& s, Prng prng) {
  if (s.nodes != 3 || s.nodes_change || !prng.chance(1, 8)) return 0;
  return prng.between(200, 2500) * kMillisecond;
}

// Chooses when a majority loses its disks. These seeds have no membership changes, for the reason given at
// choose_operator. They have no growth either, because a node that was once alone is a majority by itself if
// it returns with its old data.
Nanos choose_forced_start(const Scenario& s, Prng prng) {
  if (s.nodes < 3) return 0;
  std::ignore = prng.next();  // the regression seeds depend on the second value
  return prng.between(500, 3000) * kMillisecond;
}

void bound_rate(Scenario& s, std::int64_t batches_per_second) {
  s.think_max = std::max(s.think_max, 2 * s.producers * kSecond / batches_per_second);
}

// Under producers that never rest, or on disks where each file takes its time, who needs a snapshot would not
// catch up before the run must end: with small segments, and more so when all nodes but one need it at once.
void let_learners_catch_up(Scenario& s, std::int64_t slower) {
  bound_rate(s, kBatchesPerSecond / slower);
  s.loop.disk.max = std::min(s.loop.disk.max, kDiskMaxLearning / slower);
}

// What surrounds the log: clocks, copies, and disks that are full everywhere.
void choose_surroundings(Scenario& s, Prng prng) {
  s.forgets = prng.chance(1, 3);
  s.blocks_lost = true;
  // A node with newer data must be up to detect the old copy.
  const bool others_are_up = s.down_max <= (s.nodes - 1) / 2;
  const bool copies =
      s.nodes >= 3 && others_are_up && !s.nodes_change && s.grows_after == 0 && prng.chance(1, 2);
  if (copies) s.copy_every = prng.between(200, 1200) * kMillisecond;
  // Not where the first node is alone: its clock is the only one, and whatever it says is right.
  s.days_wrong = s.nodes >= 3 && s.grows_after == 0 && prng.chance(1, 2);
  if (s.days_wrong && s.wall_every == 0) s.wall_every = prng.between(300, 1500) * kMillisecond;
  if (prng.chance(1, 6)) s.all_full_every = prng.between(800, 2500) * kMillisecond;
  if (s.forgets || copies) let_learners_catch_up(s, 1);
  s.frames_differ = s.nodes > 1 && prng.chance(1, 3);
}

// Time that passes: events that expire while one clock is wrong, and copies of nodes that have gone on since.
void choose_passing_time(Scenario& s, Prng prng) {
  if (s.copy_every > 0 && prng.chance(2, 3)) {
    s.start_renewal = prng.between(50, 500) * kMillisecond;
    s.chaos_time = std::max(s.chaos_time, prng.between(2, 5) * kSecond);
  }
  // Membership changes may leave one voter, which then relies on its own clock.
  if (s.nodes < 3 || s.grows_after > 0 || s.nodes_change || !prng.chance(1, 3)) return;
  s.expires_after = prng.between(4000, 6000) * kMillisecond;
  s.append_time = prng.chance(1, 2);
  s.days_wrong = true;
  s.wall_every = prng.between(200, 900) * kMillisecond;
  // An append time follows the majority of the clocks.
  s.clocks_step = !s.append_time && prng.chance(1, 2);
  s.old_timestamps = !s.append_time && prng.chance(1, 3);
  let_learners_catch_up(s, 1);
}

// Ensures a second Raft group, whose leader keeps leading while it gets no ACL updates from Raft group 0.
void choose_security(Scenario& s, Prng prng, bool combines) {
  s.secured = true;
  if (s.groups == 1) {
    s.groups = 2;
    s.frame_arena_bytes *= 2;
  }
  s.partitions = std::max(s.partitions, 2);
  if (!combines) {  // as in saved seeds
    s.nodes_change = s.topic_changes = s.rule_changes = s.lag_watcher = false;
    s.renew_every = s.replace_every = 0;
    s.group_members = 0;
  }
  s.sever_every = s.nodes < 3 ? 0 : prng.between(4, 10) * kSecond;
  s.chaos_time = prng.between(10, 18) * kSecond;
  let_learners_catch_up(s, 2);
}

// A node that is removed while a Raft group bootstraps needs an operator, so these seeds keep their nodes.
void choose_added_groups(Scenario& s, Prng prng) {
  if (s.groups == 1 || s.nodes_change || s.grows_after > 0 || !prng.chance(1, 2)) return;
  s.later_groups = s.groups - 1;
  s.automatic_group_count = s.nodes > 1 && catalog::raft_groups_for(1, s.cores, s.nodes) == s.groups;
}

// The other faults become rarer, so that a leader can keep its Raft group throughout a cut.
void add_long_cuts(Scenario& s, Prng prng) {
  if (s.nodes < 3 || !prng.chance(1, s.move_every > 0 ? 3 : 7)) return;
  if (s.groups == 1) {
    s.groups = 2;
    s.frame_arena_bytes *= 2;
  }
  s.long_cut_every = prng.between(1, 2) * kSecond;
  s.chaos_time = std::max(s.chaos_time, prng.between(10, 12) * kSecond);
  s.cleanup_changes = prng.chance(2, 3);
  s.topic_changes = s.topic_changes || !s.cleanup_changes || prng.chance(1, 2);
  s.raises_topic_factor = false;
  if (prng.chance(2, 3)) s.ambush_one_in = 0;
  s.stops_at_fences = prng.chance(1, 3);
  for (Nanos* every :
       {&s.crash_every, &s.power_every, &s.stop_every, &s.pause_every, &s.partition_every, &s.fuse_every})
    *every *= 4;
  let_learners_catch_up(s, 4);
}

// Other clients do less meanwhile, so that the seed stays as small as others.
void add_transactions(Scenario& s, std::uint64_t seed) {
  if (s.jobs > 0) return;
  Prng prng = Prng(seed).fork(30);
  s.raises_topic_factor = false;
  s.jobs = static_cast<std::uint32_t>(prng.between(1, 2));
  s.rivals = prng.chance(1, 2) ? 1 : 0;
  s.job_names = static_cast<std::uint32_t>(prng.below(1000));
  s.output_partitions = static_cast<std::int32_t>(prng.between(2, 3));
  s.output_ids = prng.chance(1, 3);
  s.output_compacted = prng.chance(1, 3);
  s.transaction_pause_max = prng.between(5, 60) * kMillisecond;
  if (s.groups == 1 && !prng.chance(1, 6)) {
    s.groups = 2;
    s.frame_arena_bytes *= 2;
  }
  s.partitions = std::min(s.partitions, 2);
  bound_rate(s, kBatchesPerSecond / 4);
  let_learners_catch_up(s, 1);
}

// A table stays full for the rest of a seed, so clients that must make progress cannot share it.
void add_small_tables(Scenario& s, Prng prng) {
  s.reads_behind_writes = prng.chance(1, 3);
  if (prng.chance(1, 4)) s.epochs_max = static_cast<std::uint32_t>(prng.between(2, 4));
  if (s.event_producers > 0 && !s.output_ids && prng.chance(1, 2))
    s.event_ids_max = static_cast<std::uint32_t>(prng.between(5, 60));
  if (!prng.chance(1, 4)) return;
  s.short_lived_producers = true;
  s.raises_topic_factor = false;
  s.changes_automatic_topic = !s.mirrored && prng.chance(1, 2);
  if (prng.chance(1, 3)) s.expected_batches_max = static_cast<std::uint32_t>(prng.between(1, 4));
  if (s.jobs > 0 || s.expires_after > 0 || prng.chance(1, 3)) return;
  s.producers_max = static_cast<std::uint32_t>(prng.between(1, 8));
  s.idempotent_producers = 0;
  // A step of the log time would make producers idle that still retry.
  s.clock_offset_max = s.wall_every = 0;
  s.days_wrong = false;
}

// A file changes only at a restart, so these seeds have more of them.
void add_differing_files(Scenario& s, Prng prng) {
  if (!prng.chance(1, s.upgrades ? 2 : 6)) return;
  s.files_differ = true;
  if (s.long_cut_every == 0 && !s.secured) s.stop_every = prng.between(300, 1000) * kMillisecond;
  s.chaos_time = std::max(s.chaos_time, prng.between(3, 5) * kSecond * (s.upgrades ? 2 : 1));
  // The default retention is finite, which is safe only while the other clocks are correct.
  if (s.expires_after == 0) s.days_wrong = false;
  let_learners_catch_up(s, 2);
}

Scenario with_modes(std::uint64_t seed, std::uint32_t nodes, Features features);

Scenario with_datagram_paths(std::uint64_t seed, std::uint32_t nodes, Features others) {
  Prng prng = Prng(seed).fork(31);
  Scenario s = with_modes(seed, nodes, others);
  if (nodes == 0 && s.nodes == 1) s = with_modes(seed, 3, others);
  const auto one_in = [&prng] {
    return prng.chance(1, 4) ? 0 : static_cast<std::uint32_t>(prng.between(8, 300));
  };
  s.datagram_paths = true;
  s.datagrams = {.lost_one_in = one_in(),
                 .doubled_one_in = one_in(),
                 .damaged_one_in = one_in(),
                 .slow_one_in = one_in(),
                 .slow_max = (prng.chance(1, 2) ? 1 : 300) * kMillisecond};
  s.datagram_cut_every = maybe_every(prng, 200 * kMillisecond, 2 * kSecond);
  return s;
}

// The faults that damage data or restore a copy expect every Raft group on every node.
Scenario with_moves(std::uint64_t seed, std::uint32_t nodes, Features others) {
  Prng prng = Prng(seed).fork(74);
  Scenario s = with_modes(seed, nodes == 0 ? 5 : nodes, others);
  if (s.groups == 1) {
    s.groups = 2;
    s.frame_arena_bytes *= 2;
  }
  s.partitions = std::max(s.partitions, 2);
  s.rot_every = s.unreadable_every = s.copy_every = s.grows_after = 0;
  s.move_every = prng.between(100, 1500) * kMillisecond;
  s.sever_every = maybe_every(prng, kSecond, 4 * kSecond);
  s.chaos_time = prng.between(3, 6) * kSecond;
  let_learners_catch_up(s, 2);
  return s;
}

Scenario with_splits(std::uint64_t seed, std::uint32_t nodes, Features others) {
  Prng prng = Prng(seed).fork(75);
  const bool moves = prng.chance(1, 2) || others.has(Feature::moves);
  Scenario s = moves ? with_modes(seed, nodes, others.with(Feature::moves))
                     : with_modes(seed, nodes == 0 ? 3 : nodes, others);
  const std::uint32_t first = s.groups - s.later_groups;
  s.frame_arena_bytes /= s.groups;
  s.later_groups = static_cast<std::uint32_t>(prng.between(1, 3));
  s.groups = first + s.later_groups;
  s.frame_arena_bytes *= s.groups;
  s.splits = true;
  s.automatic_group_count = false;
  s.grows_after = 0;
  s.partitions = std::max(s.partitions, 4);
  s.chaos_time = std::max(s.chaos_time, 3 * kSecond);
  if (prng.chance(1, 2)) add_transactions(s, seed);
  return s;
}

// The planner ends with one Raft group per node besides the initial ones.
Scenario with_planner(std::uint64_t seed, std::uint32_t nodes, Features others) {
  Prng prng = Prng(seed).fork(76);
  const bool secured = Prng(seed).fork(77).chance(1, 3);
  if (secured) others = others.with(Feature::secured);
  Scenario s = with_modes(seed, nodes == 0 ? 9 : nodes, others.with(Feature::moves));
  if (secured && Prng(seed).fork(78).chance(1, 2)) add_transactions(s, seed);
  const std::uint32_t first = s.groups - s.later_groups;
  s.frame_arena_bytes /= s.groups;
  s.later_groups = s.nodes;
  s.groups = first + s.later_groups;
  s.frame_arena_bytes *= 4;
  s.automatic_group_count = false;
  s.balance_delay = prng.between(300, 3000) * kMillisecond;
  s.move_every = 0;
  s.racks = true;
  s.partitions = static_cast<std::int32_t>(prng.between(4, 9));
  s.down_max = static_cast<std::uint32_t>(prng.between(1, 2));
  s.chaos_time = prng.between(4, 9) * kSecond;
  if (prng.chance(1, 5)) s.outage = static_cast<Outage>(prng.between(1, 3));
  // Topics with different factors would need more Raft groups.
  const bool has_one_topic = s.jobs == 0 && !s.topic_changes && !s.forgets && s.expires_after == 0;
  s.raises_topic_factor = has_one_topic && prng.chance(1, 3);
  return s;
}

// The source has the clients whose data is hard to copy more often than other seeds do.
Scenario with_mirror(std::uint64_t seed, std::uint32_t nodes, Features others) {
  Prng prng = Prng(seed).fork(79);
  const std::uint64_t draw = prng.below(8);
  if (draw < 2) others = others.with(draw == 0 ? Feature::moves : Feature::splits);
  Scenario s = with_modes(seed, nodes, others);
  s.mirrored = true;
  if (prng.chance(1, 3)) add_transactions(s, seed);
  if (prng.chance(1, 3)) s.group_members = std::max(s.group_members, 2U);
  if (prng.chance(1, 3)) s.topic_changes = s.forgets = true;
  s.chaos_time = std::max(s.chaos_time, prng.between(3, 6) * kSecond);
  // The mirror waits 60 s for the response of a node that has lost power.
  s.heal_time = 150 * kSecond;
  let_learners_catch_up(s, 1);
  return s;
}

// A third of the seeds have a consumer group, so that the others stay as dense as they were.
std::uint32_t choose_members(Prng prng) {
  return prng.chance(1, 3) ? static_cast<std::uint32_t>(prng.between(2, 4)) : 0;
}

// None, all or some: the more, the later a lost answer is made up for.
void choose_idempotence(Scenario& s, Prng prng) {
  const std::uint64_t draw = prng.below(3);
  s.idempotent_producers = draw == 0   ? 0
                           : draw == 1 ? s.producers
                                       : static_cast<std::uint32_t>(prng.below(s.producers + 1));
}

// In a third of the seeds the topic drops duplicates, and who is not idempotent sends events again.
void choose_events(Scenario& s, Prng prng) {
  s.event_producers = prng.chance(1, 3) ? s.producers - s.idempotent_producers : 0;
}

// Half of all work was done for a fifth of the seeds, those with producers that never rest, and what they met
// in their eighth second others meet in their first: more seeds find more. A few stay as busy as they were
// drawn.
void bound_work(Scenario& s, Prng prng) {
  if (prng.chance(1, 16)) return;
  bound_rate(s, kBatchesPerSecond);
  s.chaos_time /= 2;
}

void choose_data_path(Scenario& s, const Prng& prng) {
  if (Prng delays = prng.fork(53); delays.chance(1, 3))
    s.idle_watermark_delay = delays.between(6, 200) * kMillisecond;
  choose_segment_writes(s, prng.fork(52));
  s.fetch_sessions = prng.fork(71).below(2) == 1;
  s.racks = s.nodes > 1 && prng.fork(72).chance(1, 2);
  // Copies last for several checkpoint intervals, so that restarts find their saved progress.
  if (Prng copies = prng.fork(73); s.nodes > 1 && copies.chance(1, 5)) {
    s.checkpoint_interval = copies.between(20, 60) * kMillisecond;
    s.copy_bytes_per_second = 512 * kKiB;
    s.retain_bytes = 16 * kKiB;
    let_learners_catch_up(s, 1);
  }
}

// Each choice has its own random numbers, so a feature does not change what the others draw.
void add_features(Scenario& s, std::uint64_t seed, Features features) {
  const Prng prng(seed);
  if (features.has(Feature::targeted_faults)) {
    choose_ambush(s, prng.fork(7));
    choose_replacements(s, prng.fork(11));
    s.group_members = choose_members(prng.fork(8));
    choose_idempotence(s, prng.fork(9));
    choose_events(s, prng.fork(10));
  }
  if (features.has(Feature::membership)) {
    s.rot_every = choose_rot(s, prng.fork(12));
    s.nodes_change = !features.has(Feature::forced) && choose_operator(s, prng.fork(13));
    bound_work(s, prng.fork(14));
  }
  if (features.has(Feature::recreation)) {
    s.topic_changes = prng.fork(15).chance(1, 4);
    s.renew_every = choose_renewals(s, prng.fork(16));
    s.lag_watcher = s.group_members > 0 && prng.fork(20).chance(1, 2);
  }
  if (features.has(Feature::unreadable_sectors)) {
    s.unreadable_every = choose_unreadable(s, prng.fork(21));
    s.rule_changes = prng.fork(22).chance(1, 3);
    if (s.rule_changes) let_learners_catch_up(s, 1);
  }
  s.wide_requests = features.has(Feature::wide_requests);
  s.upgrades = features.has(Feature::upgraded);
  if (s.upgrades) s.chaos_time = std::max(s.chaos_time, prng.fork(25).between(3, 6) * kSecond);
  if (features.has(Feature::secured)) choose_security(s, prng.fork(28), features.has(Feature::long_cuts));
  if (features.has(Feature::forced)) s.forced_after = choose_forced_start(s, prng.fork(24));
  if (features.has(Feature::growth)) s.grows_after = choose_growth(s, prng.fork(23));
  if (s.grows_after > 0 || s.forced_after > 0) let_learners_catch_up(s, 4);
  if (features.has(Feature::rollbacks)) choose_surroundings(s, prng.fork(26));
  if (features.has(Feature::expiry)) choose_passing_time(s, prng.fork(27));
  if (features.has(Feature::data_path)) choose_data_path(s, prng);
  if (features.has(Feature::jobs) && prng.fork(29).chance(1, 3)) add_transactions(s, seed);
  if (features.has(Feature::data_path)) choose_added_groups(s, prng.fork(55));
}

Scenario basic_scenario(std::uint64_t seed, std::uint32_t nodes, Features features) {
  Prng prng = Prng(seed).fork(1);
  Scenario s;
  const std::uint64_t draw = prng.below(16);
  const std::uint32_t drawn = draw == 0 && !features.has(Feature::forced) ? 1 : draw == 1 ? 5 : 3;
  s.nodes = nodes == 0 ? drawn : nodes;
  choose_sizes(s, prng);
  choose_timing(s, prng);
  s.crash_every = maybe_every(prng, 300 * kMillisecond, 2 * kSecond);
  s.power_every = maybe_every(prng, 300 * kMillisecond, 2 * kSecond);
  s.stop_every = maybe_every(prng, kSecond, 4 * kSecond);
  s.pause_every = maybe_every(prng, 300 * kMillisecond, 3 * kSecond);
  s.partition_every = maybe_every(prng, 300 * kMillisecond, 3 * kSecond);
  s.reset_every = maybe_every(prng, 100 * kMillisecond, 2 * kSecond);
  s.stall_every = maybe_every(prng, 300 * kMillisecond, 3 * kSecond);
  s.eio_every = maybe_every(prng, 2 * kSecond, 6 * kSecond);
  s.full_every = maybe_every(prng, 2 * kSecond, 6 * kSecond);
  s.rot_every = maybe_every(prng, 2 * kSecond, 6 * kSecond);
  s.wall_every = maybe_every(prng, kSecond, 3 * kSecond);
  s.fuse_every = maybe_every(prng, kSecond, 4 * kSecond);
  s.chaos_time = prng.between(1500, 5000) * kMillisecond;
  // Now and then more than a minority: nothing is acknowledged then, and nothing may be lost.
  s.down_max = prng.chance(1, 4) || s.nodes == 1 ? s.nodes : (s.nodes - 1) / 2;
  s.rot_every = 0;  // the value above is drawn only to keep the scenarios of saved seeds
  add_features(s, seed, features);
  return s;
}

// Each mode changes the scenario of the modes that follow it here.
Scenario with_modes(std::uint64_t seed, std::uint32_t nodes, Features features) {
  features = compatible(features);
  for (const auto& [mode, with_mode] : {std::pair{Feature::lanes, &with_datagram_paths},
                                        {Feature::mirrored, &with_mirror},
                                        {Feature::scaled, &with_planner},
                                        {Feature::splits, &with_splits},
                                        {Feature::moves, &with_moves}}) {
    if (features.has(mode)) return with_mode(seed, nodes, features.without({mode}));
  }
  return basic_scenario(seed, nodes, features);
}

}  // namespace

Scenario make_scenario(std::uint64_t seed, std::uint32_t nodes, Features features) {
  Scenario s = with_modes(seed, nodes, features);
  if (features.has(Feature::long_cuts)) {
    add_long_cuts(s, Prng(seed).fork(82));
    s.stage_faults = true;
    s.stale_client = s.topic_changes;
  }
  if (features.has(Feature::transactions)) add_transactions(s, seed);
  if (features.has(Feature::small_tables)) add_small_tables(s, Prng(seed).fork(83));
  if (features.has(Feature::differing_files)) add_differing_files(s, Prng(seed).fork(84));
  return s;
}

// The clocks are correct, so that the checks can measure the delete delay.
Scenario make_target_scenario(const Scenario& source, std::uint64_t seed) {
  Prng prng = Prng(seed).fork(81);
  const bool moves = prng.chance(1, 8);
  Scenario s = make_scenario(prng.next(), moves ? 5 : 3, Features::until(Feature::targeted_faults));
  s.is_target = true;
  s.chaos_time = source.chaos_time;
  s.clock_offset_max = s.drift_ppm_max = s.wall_every = 0;
  if (moves) s.move_every = prng.between(300, 1500) * kMillisecond;
  if (prng.chance(1, 4)) {
    s.splits = true;
    s.later_groups = 1;
    s.frame_arena_bytes += s.frame_arena_bytes / s.groups;
    ++s.groups;
  }
  let_learners_catch_up(s, 2);
  return s;
}

std::string Scenario::describe() const {
  const auto ms = [](Nanos time) { return time / kMillisecond; };
  return fmt::format(
      "nodes={} cores={} groups={} later={} partitions={} producers={} idempotent={} events={} members={} "
      "watcher={} "
      "frame={} "
      "wal_segment={} "
      "depth={} watermark={}ms segment={} "
      "checkpoint={}ms/{} retain={} rebalance={}ms batch={}/{}ms latency_max={}us slow=1/{}:{}ms "
      "disk_max={}us gap=1/{} drift={}ppm "
      "chaos={}ms | every ms: crash={} power={} stop={} pause={} partition={} reset={} stall={} eio={} "
      "full={} "
      "rot={} wall={} fuse={} replace={} down_max={} ambush=1/{}:{}ms operator={} renew={} topics={} "
      "rules={} unreadable={} wide={} grows={}ms forced={}ms upgrades={} forgets={} days={} copy={} "
      "all_full={} frames_differ={} expires={}ms append_time={} clocks_step={} old_timestamps={} "
      "start_renewal={}ms secured={} sever={}ms "
      "jobs={} rivals={} output={} output_ids={} output_compacted={} fetch_sessions={} racks={} move={}ms "
      "splits={} balance_delay={}ms outage={} topic_factor={} long_cut={}ms cleanup_changes={} "
      "files_differ={} short_lived={}/{} limits: producers={} ids={} epochs={} expected={}{}",
      nodes, cores, groups, later_groups, partitions, producers, idempotent_producers, event_producers,
      group_members, lag_watcher, frame_bytes_max, wal_segment_bytes, wal_depth, ms(idle_watermark_delay),
      segment_bytes, ms(checkpoint_interval), checkpoint_bytes, retain_bytes, ms(rebalance_after),
      batch_events_max, ms(batch_delay), network.latency_max / kMicrosecond, network.slow_one_in,
      ms(network.slow_max), loop.disk.max / kMicrosecond, loop.gap_one_in, drift_ppm_max, ms(chaos_time),
      ms(crash_every), ms(power_every), ms(stop_every), ms(pause_every), ms(partition_every), ms(reset_every),
      ms(stall_every), ms(eio_every), ms(full_every), ms(rot_every), ms(wall_every), ms(fuse_every),
      ms(replace_every), down_max, ambush_one_in, ms(ambush_delay_max), nodes_change, ms(renew_every),
      topic_changes, rule_changes, ms(unreadable_every), wide_requests, ms(grows_after), ms(forced_after),
      upgrades, forgets, days_wrong, ms(copy_every), ms(all_full_every), frames_differ, ms(expires_after),
      append_time, clocks_step, old_timestamps, ms(start_renewal), secured, ms(sever_every), jobs, rivals,
      output_partitions, output_ids, output_compacted, fetch_sessions, racks, ms(move_every), splits,
      ms(balance_delay), std::to_underlying(outage), raises_topic_factor ? 5 : 3, ms(long_cut_every),
      cleanup_changes, files_differ, short_lived_producers, changes_automatic_topic, producers_max,
      event_ids_max, epochs_max, expected_batches_max,
      !datagram_paths ? std::string()
                      : fmt::format(" datagrams: lost=1/{} doubled=1/{} damaged=1/{} slow=1/{}:{}ms cut={}ms",
                                    datagrams.lost_one_in, datagrams.doubled_one_in, datagrams.damaged_one_in,
                                    datagrams.slow_one_in, ms(datagrams.slow_max), ms(datagram_cut_every)));
}

}  // namespace esc::escsim
