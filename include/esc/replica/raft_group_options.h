// The options for RaftGroup::open(): identity, directories, limits and peers.
//
// Sizes are in bytes and durations in nanoseconds. The caller owns `ring_memory`.
#pragma once

#include <string>
#include <vector>

#include "esc/base/bug_injection.h"
#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/peer/links.h"
#include "esc/raft/config.h"
#include "esc/raft/configuration.h"
#include "esc/replica/injected_bug.h"
#include "esc/store/partition_log.h"
#include "esc/wal/log.h"

namespace esc::flight {
class CoreRecorder;
}  // namespace esc::flight

namespace esc::replica {

struct RaftGroupOptions {
  RaftGroupId id{0};
  NodeId node{1};
  // The initial voters of a new Raft group. Bootstrap waits for all of them (decision 0017), and the Raft log
  // defines the membership afterward. If this is empty, a node without `peers` is the only voter, and a node
  // with `peers` waits for set_initial_voters().
  raft::Configuration members{};
  // True if a standalone node created the data directory. A cluster member normally needs an incarnation
  // file, whose random id lets peers detect that the member has lost its data. A standalone node writes no
  // such file. This flag allows its data to be opened anyway, so that the node can become the first member of
  // a cluster.
  bool began_alone = false;
  raft::Timeouts timeouts{};
  std::uint64_t cluster_id = 0;
  std::string data_directory;  // holds this Raft group's checkpoint and partitions
  wal::Options wal;            // includes the WAL directory
  store::Options store;        // each partition overrides the segment rolling rules
  ByteSpan ring_memory;        // kBlockBytes-aligned
  std::uint32_t frame_bytes_max = 1088 * 1024;
  // While a WAL write is in flight, another one starts once this many records are waiting or `batch_delay`
  // has passed.
  std::uint32_t batch_events_max = 64;
  Nanos batch_delay = kMillisecond;
  Nanos checkpoint_interval = 10 * kSecond;
  std::uint64_t checkpoint_bytes = 64 * kMiB;
  // With at least this many active partitions, small segment writes and checkpoints are deferred (decision
  // 0052).
  std::uint32_t defer_partitions_min = 256;
  // The approximate amount of checkpoint state that one event loop iteration serializes.
  std::uint64_t checkpoint_step_bytes = 32 * kKiB;
  Nanos retention_interval = 30 * kSecond;
  // The first limit is the rate at which compaction reads, writes and decompresses data. The second is the
  // size of the map in which compaction tracks record keys, at 32 bytes per key.
  std::uint64_t compaction_bytes_per_second = 16 * kMiB;
  std::uint64_t compaction_memory_bytes = 16 * kMiB;
  // The limits on the pairs of producer and partition, and on the leader epochs of a partition. All replicas
  // must have the same limits, so only tests and the simulator change them.
  std::uint32_t producers_max = 1 << 20;
  std::uint32_t epochs_max = 256;
  std::uint64_t seed = 1;
  BugInjection<raft::InjectedBug> injected_bug;    // simulator only: a bug in raft::Core
  BugInjection<InjectedBug> replica_injected_bug;  // simulator only: a bug in this module
  // The highest feature level that this node supports. Tests and the simulator lower it to emulate an older
  // release.
  FeatureLevel level_max = kFeatureLevelMax;
  // The addresses of the other nodes, which need not all be members of the Raft group.
  std::vector<peer::PeerAddress> peers;
  std::uint16_t groups = 0;  // initial number of Raft groups, equal on all nodes; 0 accepts any number
  std::string cluster_name;
  std::string cluster_secret;
  std::string previous_cluster_secret;  // also accepted, unless empty
  peer::DatagramSetup datagram_path;
  flight::CoreRecorder* recorder = nullptr;  // optional
  // The leader retains up to this much WAL for lagging followers. A follower further behind needs a snapshot.
  std::uint64_t retain_bytes = 256 * kMiB;
  // Leadership moves to the preferred leader once that node has kept up for this long. 0 disables
  // rebalancing.
  Nanos rebalance_after = 5 * kSecond;
  // The rate at which this node, as the leader, lets a member fetch a snapshot, on top of the write rate.
  std::uint64_t copy_bytes_per_second = 128 * kMiB;
  // How often the replica increments its start number, a counter on disk, and sends the new value to its
  // peers. If the replica later reports a lower number, the peers know that its data was replaced by an older
  // copy (docs/formats/starts.md).
  Nanos start_renewal = 60 * kSecond;
  // Fault injection for tests. With a value of n, the n-th write of entries to the WAL fails with EIO. The
  // value 0 disables the fault.
  std::uint64_t fail_frame_after = 0;
};

// Returns the options that all links of the node share, including its node links.
[[nodiscard]] peer::LinkOptions shared_link_options(const RaftGroupOptions& options);

}  // namespace esc::replica
