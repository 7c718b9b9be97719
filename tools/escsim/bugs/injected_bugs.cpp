#include "injected_bugs.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <vector>

namespace esc::escsim {
namespace {

void send_events_again(Scenario& s) {
  s.idempotent_producers = 0;
  s.event_producers = s.producers;
}

// Nodes get blank disks, and records have been deleted and compacted by then. Nobody removes nodes meanwhile:
// with the blank disk that could be the majority.
void learn_and_forget(Scenario& s) {
  s.nodes_change = false;
  s.forgets = true;
  s.topic_changes = true;
  s.down_max = (s.nodes - 1) / 2;
  s.retain_bytes = 16 * kKiB;
  s.checkpoint_interval = 300 * kMillisecond;
  s.replace_every = kSecond;
  s.chaos_time = 8 * kSecond;
}

// Copies are slow, save their progress often, and are interrupted by restarts.
void interrupt_copies(Scenario& s) {
  learn_and_forget(s);
  s.racks = true;
  s.checkpoint_interval = 30 * kMillisecond;
  s.copy_bytes_per_second = 128 * kKiB;
  s.replace_every = 2 * kSecond;
  s.crash_every = s.power_every = 600 * kMillisecond;
}

// Backlogs stay small, and a node runs long enough between power cuts to write a deferred checkpoint.
void defer_and_cut_power(Scenario& s) {
  s.defers_writes = true;
  s.forgets = s.topic_changes = false;
  s.checkpoint_interval = 200 * kMillisecond;
  s.record_bytes_max = 64;
  s.frame_arena_bytes = 4 * kMiB;
  s.crash_every = s.stop_every = s.eio_every = 0;
  s.power_every = 3 * kSecond;
  s.chaos_time = 5 * kSecond;
}

// Segments are large enough that all appends between two checkpoints use O_DIRECT.
void append_directly_and_cut_power(Scenario& s) {
  s.defers_writes = false;
  s.segment_bytes = s.direct_bytes_max = kMiB;
  s.checkpoint_interval = 200 * kMillisecond;
  s.record_bytes_max = 1200;
  s.power_every = 2 * kSecond;
  s.chaos_time = 6 * kSecond;
}

void expire_by_own_clock(shard::ShardOptions& options) {
  switch_on(options, replica::InjectedBug::own_clock_expires);
}

void keep_a_diary(Scenario& s) {
  s.nodes_change = false;
  s.grows_after = 0;
  s.expires_after = 5 * kSecond;
  s.append_time = true;
  s.days_wrong = true;
  s.wall_every = 300 * kMillisecond;
}

// Leaders are cut off again and again, and nothing else happens.
void lose_offices(Scenario& s) {
  s.topic_changes = true;
  s.nodes_change = false;
  s.crash_every = s.power_every = s.stop_every = s.pause_every = s.eio_every = s.replace_every =
      s.copy_every = 0;
  s.partition_every = 300 * kMillisecond;
  s.chaos_time = 10 * kSecond;
}

// Logs hang while leaders change, and nodes lose power when what was held up has just been written.
void hold_up_logs(Scenario& s) {
  s.nodes_change = false;
  s.crash_every = s.stop_every = s.pause_every = s.partition_every = s.replace_every = 0;
  s.ambush_one_in = 1;
  s.ambush_delay_max = 30 * kMillisecond;
  s.loop.disk.max = 60 * kMillisecond;
  s.think_max = 5 * kMillisecond;
  s.wal_depth = 1;
  s.chaos_time = 8 * kSecond;
}

// Producers write faster than the disks, so the rings are full. No fault occurs.
void fill_rings(Scenario& s) {
  s = Scenario();
  s.drops_forbidden = true;
  s.rebalance_after = 0;
  s.frame_arena_bytes = 256 * kKiB;
  s.wal_segment_bytes = 512 * kKiB;
  s.retain_bytes = 2 * kMiB;
  s.partitions = 8;
  s.producers = 8;
  s.consumers = 0;
  s.in_flight = 5;
  s.record_bytes_max = 5000;
  s.think_max = kMillisecond;
  s.loop.disk.max = 10 * kMillisecond;
  s.chaos_time = 1500 * kMillisecond;
}

// Often disconnects a node from the leader of Raft group 0, so that the node misses ACL changes.
void change_permissions(Scenario& s) {
  s.crash_every = s.power_every = s.stop_every = s.eio_every = s.full_every = s.fuse_every = 0;
  s.sever_every = 5 * kSecond;
  s.chaos_time = 25 * kSecond;
}

// An operator adds a Raft group, and no node restarts.
void only_add_group(Scenario& s) {
  s = {};
  s.groups = 2;
  s.later_groups = 1;
  s.chaos_time = 2 * kSecond;
  s.heal_time = 10 * kSecond;
}

// Little else than jobs, in groups whose messages to each other are often slow. No node fails.
void only_jobs(Scenario& s) {
  Scenario jobs;
  jobs.groups = 3;
  jobs.frame_arena_bytes *= 2;
  jobs.partitions = 1;
  jobs.producers = 1;
  jobs.consumers = 0;
  jobs.wide_requests = true;
  jobs.think_max = 40 * kMillisecond;
  jobs.chaos_time = 3 * kSecond;
  jobs.heal_time = 10 * kSecond;
  jobs.checkpoint_interval = 300 * kMillisecond;
  jobs.rebalance_after = 200 * kMillisecond;
  jobs.network.slow_one_in = 30;
  jobs.network.slow_max = 60 * kMillisecond;
  jobs.jobs = 2;
  jobs.rivals = s.rivals;
  jobs.job_names = s.job_names;
  jobs.output_partitions = 3;
  jobs.transaction_pause_max = 10 * kMillisecond;
  s = jobs;
}

void jobs_lose_leaders(Scenario& s) {
  only_jobs(s);
  s.partition_every = s.power_every = 1200 * kMillisecond;
  s.chaos_time = 6 * kSecond;
  s.heal_time = Scenario().heal_time;
}

// So late that ends are sent again.
void jobs_hear_late(Scenario& s) {
  only_jobs(s);
  s.rivals = 0;
  s.network.slow_one_in = 60;
  s.network.slow_max = 250 * kMillisecond;
  s.heal_time = Scenario().heal_time;
}

void jobs_are_compacted(Scenario& s) {
  only_jobs(s);
  s.output_compacted = true;
  s.output_partitions = 2;
  s.record_bytes_max = 2000;
  s.network.slow_one_in = 0;
}

void jobs_have_ids(Scenario& s) {
  only_jobs(s);
  s.output_ids = true;
}

template <auto kInjectedBug>
constexpr InjectedBug of_transactions(std::string_view name, std::string_view what, std::uint32_t seeds,
                                      void (*surround)(Scenario&) = only_jobs, std::string_view sign = {}) {
  return {.name = name,
          .what = what,
          .seeds = seeds,
          .apply = [](shard::ShardOptions& options) { switch_on(options, kInjectedBug); },
          .sign = sign,
          .nodes = 3,
          .surround = surround,
          .transactions = true};
}

template <peer::InjectedBug kInjectedBug>
constexpr InjectedBug of_datagram_paths(std::string_view name, std::string_view what, std::uint32_t seeds) {
  return {
      .name = name,
      .what = what,
      .seeds = seeds,
      .apply = [](shard::ShardOptions& options) { options.group.datagram_path.injected_bug = kInjectedBug; },
      .sign = "on a link with a datagram path",
      .features = in_mode(Feature::lanes)};
}

constexpr std::array kInjectedBugs = std::to_array<InjectedBug>({
    {"vote_before_durable", "a vote is sent before it is on disk", 600,
     [](shard::ShardOptions& options) {
       options.group.injected_bug = raft::InjectedBug::vote_before_durable;
     }},
    {"ack_before_durable", "received entries count as durable at once", 200,
     [](shard::ShardOptions& options) {
       options.group.injected_bug = raft::InjectedBug::ack_before_durable;
     }},
    {"stale_mark_counted",
     "completions from before a truncation are counted",
     600,
     [](shard::ShardOptions& options) { options.group.injected_bug = raft::InjectedBug::stale_mark_counted; },
     {},
     3,
     Mistake::none,
     Features::until(Feature::growth),
     hold_up_logs},
    {.name = "window_ignored",
     .what = "a leader sends more entries than a follower has memory for",
     .seeds = 10,
     .apply =
         [](shard::ShardOptions& options) { options.group.injected_bug = raft::InjectedBug::window_ignored; },
     .sign = "dropped entries for lack of memory",
     .nodes = 3,
     .surround = fill_rings},
    {.name = "received_batch_cut",
     .what = "a follower copies a batch incompletely after it has verified the checksum",
     .seeds = 10,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::received_batch_cut); },
     .nodes = 3},
    {"old_term_commit", "entries of earlier terms are committed by counting replicas", 300,
     [](shard::ShardOptions& options) { options.group.injected_bug = raft::InjectedBug::old_term_commit; }},
    {"conflict_off_by_one", "a follower keeps the first conflicting entry", 60,
     [](shard::ShardOptions& options) {
       options.group.injected_bug = raft::InjectedBug::conflict_off_by_one;
     }},
    {"vote_without_log_check", "a node votes for a candidate with a shorter Raft log", 60,
     [](shard::ShardOptions& options) {
       options.group.injected_bug = raft::InjectedBug::vote_without_log_check;
     }},
    {"prefix_unchecked", "a follower appends entries without checking the preceding entry", 100,
     [](shard::ShardOptions& options) { options.group.injected_bug = raft::InjectedBug::prefix_unchecked; }},
    {"progress_outlives_disk", "a node's acknowledgments still count after its disk was replaced", 60,
     [](shard::ShardOptions& options) {
       options.group.injected_bug = raft::InjectedBug::progress_outlives_disk;
     },
     "is older than the data that"},
    {"learner_counted", "learners count for commits", 60,
     [](shard::ShardOptions& options) { options.group.injected_bug = raft::InjectedBug::learner_counted; }},
    {"incarnation_ignored", "responses count regardless of the sender's incarnation", 1200,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::incarnation_ignored); }},
    {"blank_disk_is_member", "a blank disk votes under its old id at once", 150,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::blank_disk_is_member); }},
    {"frame_durable_when_submitted", "a frame counts as durable when its write begins", 60,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::frame_durable_when_submitted);
     }},
    {"hard_state_not_written", "term and vote are never written", 60,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::hard_state_not_written); }},
    {.name = "leads_before_noop",
     .what = "a new leader assigns offsets before its no-op is applied",
     .seeds = 200,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::leads_before_noop); },
     .features = Features::until(Feature::data_path)},
    {"waiters_done_at_step_down", "producers are acknowledged when leadership is lost", 60,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::waiters_done_at_step_down);
     }},
    {"replay_applies_uncommitted", "a restart treats every durable entry as committed", 100,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::replay_applies_uncommitted);
     }},
    {"checkpoint_past_durable", "a checkpoint covers entries that are not durable in the local WAL", 900,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::checkpoint_past_durable); },
     "older than the data directory"},
    {"checkpoint_without_sync", "segment files are not synced before the checkpoint", 100,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::checkpoint_without_sync); },
     "the checkpoint expects"},
    {"offsets_kept_at_step_down", "offsets of uncommitted records are not rolled back", 100,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::offsets_kept_at_step_down);
     },
     "record.partition == nullptr"},
    {"producers_not_in_checkpoint", "restarts and snapshots forget idempotent producers", 300,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::producers_not_in_checkpoint);
     }},
    {"duplicate_without_commit", "a repeated batch is acknowledged before its original is committed", 250,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::duplicate_without_commit);
     }},
    {"producers_kept_at_step_down", "batches lost with leadership still count as seen", 900,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::producers_kept_at_step_down);
     }},
    {"vote_not_repeated", "WAL frames written after a vote omit the vote", 60,
     [](shard::ShardOptions& options) {
       options.group.wal.injected_bug = wal::InjectedBug::vote_not_repeated;
     }},
    {"commit_recorded_early", "frames record everything written as committed", 150,
     [](shard::ShardOptions& options) {
       options.group.wal.injected_bug = wal::InjectedBug::commit_recorded_early;
     }},
    {"damage_taken_for_tail",
     "recovery ends the WAL at the first damaged frame, even if that frame was durable", 100,
     [](shard::ShardOptions& options) {
       options.group.wal.injected_bug = wal::InjectedBug::damage_taken_for_tail;
     }},
    {"damage_keeps_incarnation", "a replica keeps its incarnation after it quarantines damaged data", 100,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::damage_keeps_incarnation);
     }},
    {"watermark_early", "frames in flight are recorded as durable", 200,
     [](shard::ShardOptions& options) { options.group.wal.injected_bug = wal::InjectedBug::watermark_early; },
     "was durable; nothing has been changed"},
    {"event_ids_not_in_checkpoint", "event ids are forgotten with every restart and snapshot", 200,
     [](shard::ShardOptions& options) {
       switch_on(options, replica::InjectedBug::event_ids_not_in_checkpoint);
     }},
    {"event_id_without_commit", "a duplicate is acknowledged before its original is committed", 200,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::event_id_without_commit); }},
    {"produce_without_commit", "records are acknowledged when they are appended, before the commit", 60,
     [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::produce_without_commit); }},
    {"groups_not_saved", "consumer groups are left out of checkpoints", 60,
     [](shard::ShardOptions&
            options) { options.broker.coordinator_bug = coord::InjectedBug::groups_not_saved; }},
    {"nodes_changed_early", "a membership change is acknowledged when it is proposed", 60,
     [](shard::ShardOptions& options) { switch_on(options, controller::InjectedBug::nodes_changed_early); }},
    {"deleted_partitions_stay", "Raft groups keep the partitions of a deleted topic", 60,
     [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::deleted_partitions_stay); },
     "of a deleted topic are still there"},
    {"fetch_parts_overlap", "one partition's records are read over the end of another's", 30,
     [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::fetch_parts_overlap); }},
    {.name = "session_misses_change",
     .what = "a fetch session is not notified of changes to one partition",
     .seeds = 30,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::session_misses_change); },
     .sign = "stale high watermark",
     .surround = [](Scenario& s) { s.fetch_sessions = true; }},
    {"sync_before_commit", "an assignment is handed out before it is committed", 150,
     [](shard::ShardOptions& options) {
       options.broker.coordinator_bug = coord::InjectedBug::sync_before_commit;
     }},
    {"generation_not_fenced", "offset commits from old generations are accepted", 150,
     [](shard::ShardOptions& options) {
       options.broker.coordinator_bug = coord::InjectedBug::generation_not_fenced;
     }},
    {"old_copy_is_member", "a replica restored from an old copy participates as if it were current", 400,
     [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::old_copy_is_member); },
     "still has damaged data"},
    {.name = "own_clock_expires",
     .what = "event ids expire by the leader's clock alone",
     .seeds = 100,
     .apply = expire_by_own_clock,
     .nodes = 3,
     .surround =
         [](Scenario& s) {
           send_events_again(s);
           s.days_wrong = true;
           s.wall_every = 300 * kMillisecond;
         }},
    {.name = "own_clock_stamps",
     .what = "append times come from the leader's clock alone",
     .seeds = 100,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::own_clock_stamps); },
     .nodes = 3,
     .surround = keep_a_diary},
    {.name = "own_clock_deletes",
     .what = "retention deletes records by the leader's clock alone",
     .seeds = 100,
     .apply = expire_by_own_clock,
     .nodes = 3,
     .surround =
         [](Scenario& s) {
           keep_a_diary(s);
           s.event_producers = 0;
         }},
    {.name = "clock_step_expires",
     .what = "retention deletes records when all clocks step forward",
     .seeds = 200,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::clock_step_expires); },
     .sign = "was deleted after",
     .nodes = 3,
     .surround =
         [](Scenario& s) {
           keep_a_diary(s);
           s.append_time = false;
           s.clocks_step = true;
         }},
    {.name = "old_timestamps_expire",
     .what = "retention deletes records with old timestamps right after their append",
     .seeds = 200,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, replica::InjectedBug::old_timestamps_expire);
         },
     .sign = "was deleted after"},
    {.name = "own_clock_judges",
     .what = "record timestamps are validated against the leader's clock alone",
     .seeds = 100,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::own_clock_decides); },
     .nodes = 3,
     .surround =
         [](Scenario& s) {
           keep_a_diary(s);
           s.append_time = false;
         }},
    {.name = "renewals_ignored",
     .what = "a copy taken from a running node is treated as its newest data",
     .seeds = 100,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::renewals_ignored); },
     .sign = "still has damaged data",
     .nodes = 3,
     .surround =
         [](Scenario& s) {
           s.nodes_change = false;
           s.grows_after = 0;
           s.down_max = 1;
           s.start_renewal = 100 * kMillisecond;
           s.copy_every = 300 * kMillisecond;
           s.chaos_time = 5 * kSecond;
         }},
    {.name = "compaction_not_told",
     .what = "a snapshot omits the offset up to which its records were compacted",
     .seeds = 60,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, replica::InjectedBug::compaction_not_reported);
         },
     .sign = "did not end",  // a returning node never catches up
     .nodes = 3,
     .surround = learn_and_forget},
    {.name = "lagging_follower_serves",
     .what = "a follower serves consumers although its files are ahead of its transaction state",
     .seeds = 400,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, replica::InjectedBug::lagging_follower_serves);
         },
     .nodes = 3,
     .surround = interrupt_copies,
     .transactions = true},
    {.name = "any_report_names_leader",
     .what = "the report of a deposed leader overrides that of its successor",
     .seeds = 50,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, broker::InjectedBug::any_report_names_leader);
         },
     .nodes = 3},
    {.name = "log_start_not_told",
     .what = "a resynchronized replica also has the partition's deleted records",
     .seeds = 400,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, replica::InjectedBug::log_start_not_reported);
         },
     .sign = "differs at node",
     .nodes = 3,
     .surround = learn_and_forget},
    {.name = "full_disk_forgets",
     .what = "a checkpoint that failed on a full disk counts as written",
     .seeds = 60,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::full_disk_forgets); },
     .sign = "neither in the WAL nor in the checkpoint",
     .nodes = 1,
     .surround =
         [](Scenario& s) {
           s.all_full_every = 700 * kMillisecond;
           s.power_every = 500 * kMillisecond;
           s.retain_bytes = 16 * kKiB;
           s.checkpoint_interval = 200 * kMillisecond;
           s.record_bytes_max = 6000;  // so that the log is used again
           s.think_max = 3 * kMillisecond;
           s.chaos_time = 6 * kSecond;
         }},
    {.name = "checkpoint_past_deferred",
     .what = "a checkpoint covers batches whose segment write is deferred",
     .seeds = 60,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, replica::InjectedBug::checkpoint_past_deferred);
         },
     .nodes = 1,
     .surround = defer_and_cut_power},
    {.name = "direct_write_not_synced",
     .what = "a checkpoint does not sync segment appends that used O_DIRECT",
     .seeds = 60,
     .apply =
         [](shard::ShardOptions& options) {
           options.group.store.injected_bug = store::InjectedBug::direct_write_not_synced;
         },
     .nodes = 3,
     .surround = append_directly_and_cut_power},
    {.name = "last_change_forgotten",
     .what = "a controller that loses leadership assumes that its last change was not applied",
     .seeds = 400,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, controller::InjectedBug::last_change_forgotten);
         },
     .surround = lose_offices},
    {.name = "forced_start_loses",
     .what = "a forced start uses a node that lacks committed entries",
     .seeds = 400,
     .mistake = Mistake::wrong_survivor,
     .features = in_mode(Feature::forced)},
    {.name = "forced_start_repeated",
     .what = "every start repeats the forced reconfiguration",
     .seeds = 60,
     .mistake = Mistake::at_every_start,
     .features = in_mode(Feature::forced)},
    {.name = "lease_from_answer",
     .what = "the five-second catalog lease starts at the leader's response instead of the request",
     .seeds = 200,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::lease_from_response); },
     .nodes = 3,
     .features = in_mode(Feature::secured),
     .surround = change_permissions},
    {.name = "revoked_early",
     .what = "a revocation is acknowledged while nodes may still use the old permission",
     .seeds = 200,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, controller::InjectedBug::revoked_early); },
     .nodes = 3,
     .features = in_mode(Feature::secured),
     .surround = change_permissions},
    {.name = "old_rights_stay",
     .what = "a permission outlives the ACL that granted it",
     .seeds = 30,
     .apply = [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::old_acls_stay); },
     .features = in_mode(Feature::secured)},
    {.name = "added_group_uninformed",
     .what = "a Raft group that opens at run time does not get its initial voters",
     .seeds = 20,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, broker::InjectedBug::added_group_uninformed);
         },
     .sign = "Raft group 1: not every node is a voter",
     .surround = only_add_group},
    {.name = "parked_fetch_unchecked",
     .what = "a delayed fetch completes without being authorized again",
     .seeds = 100,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, broker::InjectedBug::parked_fetch_unchecked);
         },
     .features = in_mode(Feature::secured),
     .surround = change_permissions},
    {.name = "allow_before_deny",
     .what = "an ALLOW ACL overrides a DENY ACL",
     .seeds = 30,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::allow_before_deny); },
     .features = in_mode(Feature::secured)},
    {.name = "half_a_change",
     .what = "some ACLs are lost when several are created at once",
     .seeds = 30,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, controller::InjectedBug::half_a_change); },
     .features = in_mode(Feature::secured)},
    {.name = "nonce_by_suffix",
     .what = "SCRAM accepts a nonce that merely ends with the one that the server sent",
     .seeds = 30,
     .apply = [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::nonce_by_suffix); },
     .features = in_mode(Feature::secured)},
    {.name = "level_raised_early",
     .what = "the feature level is raised before every node supports it",
     .seeds = 30,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, controller::InjectedBug::level_raised_early);
         },
     .features = in_mode(Feature::upgraded)},
    of_transactions<txn::InjectedBug::end_before_commit>(
        "end_before_commit", "EndTxn is acknowledged when its decision is appended, before the commit", 200,
        jobs_lose_leaders),
    of_transactions<txn::InjectedBug::ends_not_resent>(
        "ends_not_resent", "a new coordinator does not resend earlier outcomes to other Raft groups", 200,
        jobs_lose_leaders),
    of_transactions<txn::InjectedBug::old_epoch_joins>("old_epoch_joins",
                                                       "a Raft group joins a transaction with a stale epoch",
                                                       60, only_jobs, "did not end"),
    of_transactions<txn::InjectedBug::over_instead_of_end>(
        "over_instead_of_end", "a Raft group that joins after a commit receives an abort", 200,
        jobs_lose_leaders),
    of_transactions<txn::InjectedBug::late_end_taken>(
        "late_end_taken", "an EndTxn of an older connection ends the next transaction", 60),
    of_transactions<txn::InjectedBug::init_before_done>(
        "init_before_done", "a new epoch is assigned before all Raft groups have the previous outcome", 60),
    of_transactions<txn::InjectedBug::add_before_done>(
        "add_before_done",
        "the next transaction of an epoch begins before all Raft groups have the previous outcome", 60),
    of_transactions<replica::InjectedBug::batch_ahead_of_end>(
        "batch_ahead_of_end", "a producer's next batch overtakes the end of its last transaction", 60),
    of_transactions<replica::InjectedBug::ends_without_number>(
        "ends_without_number", "a delayed duplicate of an outcome ends the next transaction of its epoch",
        200, jobs_hear_late),
    of_transactions<replica::InjectedBug::transactions_not_in_checkpoint>(
        "transactions_not_in_checkpoint", "restarts and snapshots forget transactions", 60,
        jobs_lose_leaders),
    of_transactions<replica::InjectedBug::aborted_keys_compacted>(
        "aborted_keys_compacted", "aborted values replace committed ones", 60, jobs_are_compacted),
    of_transactions<replica::InjectedBug::survivors_stay_transactional>(
        "survivors_stay_transactional",
        "records that survive compaction are treated as part of an aborted transaction", 60,
        jobs_are_compacted),
    of_transactions<replica::InjectedBug::aborted_ids_kept>(
        "aborted_ids_kept", "the event ids of aborted records count as seen", 60, jobs_have_ids),
    of_transactions<broker::InjectedBug::join_not_awaited>(
        "join_not_awaited", "a batch is acknowledged before the coordinator has registered its Raft group",
        60, jobs_lose_leaders),
    of_transactions<broker::InjectedBug::stable_is_high_watermark>(
        "stable_is_high_watermark", "read_committed consumers receive records of open transactions", 60),
    of_transactions<broker::InjectedBug::staged_offsets_stable>(
        "staged_offsets_stable", "offsets of an open transaction count as stable", 60),
    of_datagram_paths<peer::InjectedBug::not_resent>(
        "lane_not_poured", "a TCP send does not first resend unacknowledged datagram messages", 150),
    of_datagram_paths<peer::InjectedBug::frames_counted>(
        "lane_frames_counted", "a duplicated frame is counted in place of a lost one", 60),
    of_datagram_paths<peer::InjectedBug::held_acknowledged>(
        "lane_held_acknowledged", "a datagram message is acknowledged before earlier messages", 60),
});

}  // namespace

std::span<const InjectedBug> injected_bugs() {
  static const std::vector<InjectedBug> all = [] {
    std::vector<InjectedBug> bugs(kInjectedBugs.begin(), kInjectedBugs.end());
    std::ranges::copy(injected_scale_bugs(), std::back_inserter(bugs));
    std::ranges::copy(injected_mirror_bugs(), std::back_inserter(bugs));
    std::ranges::copy(injected_catalog_bugs(), std::back_inserter(bugs));
    std::ranges::copy(injected_order_bugs(), std::back_inserter(bugs));
    return bugs;
  }();
  return all;
}

bool is_sign_of(const InjectedBug& injected_bug, std::string_view reason) {
  if (!injected_bug.sign.empty()) return reason.find(injected_bug.sign) != std::string_view::npos;
  constexpr std::string_view kOther[] = {"no progress", "the process died", "not deterministic",
                                         "timed out after"};
  return std::ranges::none_of(kOther, [&](std::string_view start) { return reason.starts_with(start); });
}

const InjectedBug* injected_bug_named(std::string_view name) {
  const auto found = std::ranges::find(injected_bugs(), name, &InjectedBug::name);
  return found == injected_bugs().end() ? nullptr : &*found;
}

}  // namespace esc::escsim
