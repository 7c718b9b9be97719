// The parameters that a seed determines before the simulation starts, such as sizes, timings and enabled
// faults.
#pragma once

#include <cstdint>
#include <string>

#include "esc/base/units.h"
#include "esc/sim/datagrams.h"
#include "esc/sim/loop.h"
#include "esc/sim/network.h"
#include "features.h"

namespace esc::escsim {

// What happens to a scaled cluster after it has recovered from the faults and is balanced.
enum class Outage : std::uint8_t { none, node_fails, rack_fails, node_leaves };

struct Scenario {
  std::uint32_t nodes = 3;
  std::uint32_t cores = 1;  // of each node
  std::uint32_t groups = 1;
  std::uint32_t later_groups = 0;      // how many of them are added after the bootstrap
  bool splits = false;                 // splits add those Raft groups
  bool automatic_group_count = false;  // the new cluster adds them without an operator
  Nanos balance_delay = 0;  // unless 0, the replication factor is 3, and the planner adds those Raft groups
  std::int32_t partitions = 2;
  std::uint32_t producers = 2;
  std::uint32_t idempotent_producers = 0;  // of these
  std::uint32_t event_producers = 0;       // of these; the topic then drops duplicates by event id
  std::uint32_t consumers = 1;
  std::uint32_t group_members = 0;  // of one consumer group
  bool lag_watcher = false;         // somebody asks every node where that group stands
  Nanos chaos_time = 4 * kSecond;
  // For each phase of the end: a slow disk takes 100 KB/s of a snapshot, and may need two of them.
  Nanos heal_time = 60 * kSecond;

  // Memory and files of a node.
  std::uint32_t frame_bytes_max = 32 * 1024;
  bool frames_differ = false;  // every second node has a quarter of that, and at times of the arena too
  std::uint64_t frame_arena_bytes = 512 * kKiB;
  std::uint64_t wal_segment_bytes = 64 * kKiB;
  std::uint64_t wal_bytes_max = 4 * kMiB;
  std::uint32_t wal_depth = 2;
  Nanos idle_watermark_delay = 5 * kMillisecond;
  std::uint64_t segment_bytes = 32 * kKiB;
  Nanos checkpoint_interval = kSecond;
  std::uint64_t checkpoint_bytes = 128 * kKiB;
  bool defers_writes = false;  // one active partition is enough to defer segment writes and checkpoints
  std::uint64_t direct_bytes_max = 256 * kKiB;
  std::uint64_t retain_bytes = 256 * kKiB;
  Nanos rebalance_after = 2 * kSecond;
  std::uint64_t copy_bytes_per_second = 8 * kMiB;
  std::uint32_t batch_events_max = 16;
  Nanos batch_delay = kMillisecond;
  bool drops_forbidden = false;  // leaders are stable, so a follower must have memory for all that it is sent

  // Clients.
  std::uint32_t in_flight = 3;
  std::uint32_t batch_records_max = 4;
  std::uint32_t record_bytes_max = 600;
  Nanos think_max = 25 * kMillisecond;
  bool wide_requests = false;   // for several partitions and topics, with epochs and limits of all sizes
  bool fetch_sessions = false;  // consumers use incremental fetch sessions
  bool racks = false;           // each node has its own rack, and consumers also fetch from followers

  bool reads_behind_writes = false;  // producers send ListOffsets right after a batch
  bool short_lived_producers = false;
  bool changes_automatic_topic = false;  // they also extend and delete their topic

  bool files_differ = false;  // see ConfigFiles

  // Limits, which are equal on all nodes. 0 keeps the default.
  std::uint32_t producers_max = 0;
  std::uint32_t event_ids_max = 0;
  std::uint32_t epochs_max = 0;
  std::uint32_t expected_batches_max = 0;

  // Transactions.
  std::uint32_t jobs = 0;       // transactional ids
  std::uint32_t rivals = 0;     // of these: a second producer takes the id
  std::uint32_t job_names = 0;  // the first number in their names, which choose their coordinators
  std::int32_t output_partitions = 0;
  bool output_ids = false;  // the output drops duplicates by event id
  bool output_compacted = false;
  Nanos transaction_pause_max = 0;

  sim::NetworkOptions network{};
  sim::SimLoopOptions loop{};
  Nanos clock_offset_max = 0;
  std::int64_t drift_ppm_max = 0;

  // Mean time between two faults of a kind, over the whole cluster; 0: none of that kind.
  Nanos crash_every = 0;      // SIGKILL
  Nanos power_every = 0;      // power cut
  Nanos stop_every = 0;       // SIGTERM
  Nanos pause_every = 0;      // SIGSTOP
  Nanos partition_every = 0;  // of one node or between two, one-way or both
  Nanos reset_every = 0;
  Nanos stall_every = 0;  // of a disk
  Nanos eio_every = 0;
  Nanos full_every = 0;         // ENOSPC
  Nanos rot_every = 0;          // a flipped bit in a file of a minority
  Nanos wall_every = 0;         // jump of the wall clock
  Nanos fuse_every = 0;         // a crash in the middle of recovery
  Nanos replace_every = 0;      // a node comes back with a blank disk
  bool nodes_change = false;    // an operator removes and adds nodes
  Nanos renew_every = 0;        // a node that is out of the cluster gets a blank disk
  bool topic_changes = false;   // a second topic is deleted and created again
  bool rule_changes = false;    // of where the topic's segments end
  Nanos unreadable_every = 0;   // sectors of a minority that cannot be read
  Nanos grows_after = 0;        // the first node begins alone, and gets the others then; 0: all are there
  bool forgets = false;         // the passing topic is trimmed, and there is a compacted one
  bool days_wrong = false;      // one clock at a time
  Nanos expires_after = 0;      // the age at which the events of one topic are forgotten; 0: there is none
  bool append_time = false;     // they get their time from the leader
  bool clocks_step = false;     // sometimes all clocks are wrong by the same hours
  bool old_timestamps = false;  // the expiring records are a month old when they arrive
  bool blocks_lost = false;     // of bit rot, some is of whole blocks
  Nanos copy_every = 0;         // a node gets back an older copy of its data
  Nanos start_renewal = 0;   // how often nodes tell that they go on; 0: copies are only of nodes that are off
  Nanos all_full_every = 0;  // the disks of several nodes, for longer
  bool upgrades = false;     // the nodes run the release before, and are replaced one by one
  bool secured = false;      // ACLs are enforced, and one user's access changes during the run
  bool datagram_paths = false;  // most nodes have a port for datagrams, not always with the same room
  sim::DatagramFaults datagrams;
  Nanos datagram_cut_every = 0;  // datagrams from one node to another are lost for a while, and TCP goes on
  bool stage_faults = false;     // see Faults::on_stages()
  Nanos long_cut_every = 0;      // any links fail for longer than the catalog lease
  bool stops_at_fences = false;  // a leader often shuts down right after it has committed a fence
  bool cleanup_changes = false;  // the retention and the cleanup policy of a topic change
  bool stale_client = false;     // the recreated topic has a second client
  Nanos sever_every = 0;         // the leader of group 0 and another node lose each other for long
  // All disks but one are lost for good then, and an operator lets that node go on alone; 0: never.
  Nanos forced_after = 0;
  Nanos move_every = 0;        // an operator moves a Raft group to other nodes
  std::uint32_t down_max = 1;  // nodes down or cut off by faults at a time

  // Faults that wait for the worst moment: one in so many elections, truncations and stalls is followed by
  // one; 0: none. They do not ask for down_max.
  std::uint32_t ambush_one_in = 0;
  Nanos ambush_delay_max = 0;  // after that moment

  Outage outage = Outage::none;
  bool raises_topic_factor = false;  // an operator sets the replication factor of the main topic to 5

  bool mirrored = false;         // a second cluster mirrors this one
  bool keeps_following = false;  // no operator promotes the copies
  bool is_target = false;        // this is the second cluster

  [[nodiscard]] bool scaled() const { return balance_delay > 0; }
  [[nodiscard]] std::string describe() const;
};

// The same seed always gives the same scenario. `nodes` 0: the seed decides.
[[nodiscard]] Scenario make_scenario(std::uint64_t seed, std::uint32_t nodes, Features features);
// Returns the scenario of the cluster that mirrors `source`.
[[nodiscard]] Scenario make_target_scenario(const Scenario& source, std::uint64_t seed);

}  // namespace esc::escsim
