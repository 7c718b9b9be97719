// The local replica of one Raft group. It combines the Raft algorithm (raft::Core), the WAL, the connections
// to the other members and the state machine of the partitions. A single node runs the same code with one
// voter. Entries are collected into frames, the units of WAL writes, in a ring buffer (frame_ring.h).
//
//   append_*() -----------> frame ring --> WAL write --> raft::Core --> committed --> consumers, responses
//   entries from the leader ---^  '--> followers (in parallel)              '--> segment files
//
// Threading: one CPU core, which calls do_work() once per event loop iteration. Memory: the caller provides
// the ring's buffer, and the data path does not allocate. Errors: busy (the ring is full; retry after
// do_work()), no_space (the disk is full; retriable), not_leader and too_large. Once failed() is true, calls
// return io_error, and the process must stop acknowledging writes and exit.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/node_record.h"
#include "esc/base/placement.h"
#include "esc/flight/timeline.h"
#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/peer/links.h"
#include "esc/raft/core.h"
#include "esc/replica/appended.h"
#include "esc/replica/catalog_state.h"
#include "esc/replica/child_replica.h"
#include "esc/replica/commit_waiter.h"
#include "esc/replica/expiry_pause.h"
#include "esc/replica/frame_ring.h"
#include "esc/replica/participant.h"
#include "esc/replica/partition.h"
#include "esc/replica/partition_reader.h"
#include "esc/replica/raft_group_observer.h"
#include "esc/replica/raft_group_options.h"
#include "esc/replica/raft_group_stats.h"
#include "esc/replica/tail_cache_read.h"
#include "esc/wal/log.h"

namespace esc::replica {

struct RaftGroupParts;

class RaftGroup final {
 public:
  // Recovers the replica from its checkpoint and WAL, and blocks until done. `pump` must run one event loop
  // iteration, so that I/O started by the replay can finish.
  //
  // The call fails if the data is damaged. In a cluster of three or more nodes, it then also marks the data
  // as damaged and calls owner.on_damaged(). The next open() moves marked data to a quarantine directory.
  //
  // `empty_wal` is the WAL from create_replica() if create_child() has just completed the replica.
  [[nodiscard]] static Result<std::unique_ptr<RaftGroup>> open(io::Env env, obs::LogSource log,
                                                               const RaftGroupOptions& options,
                                                               RaftGroupObserver& listener,
                                                               RaftGroupOwner& owner,
                                                               const std::function<void()>& pump,
                                                               std::unique_ptr<wal::Log> empty_wal = nullptr);
  // Opens an empty replica whose files exist (new_replica.h). The call writes and syncs nothing.
  [[nodiscard]] static Result<std::unique_ptr<RaftGroup>> open_new(io::Env env, obs::LogSource log,
                                                                   const RaftGroupOptions& options,
                                                                   RaftGroupObserver& listener,
                                                                   RaftGroupOwner& owner,
                                                                   std::unique_ptr<wal::Log> wal);
  ~RaftGroup();
  RaftGroup(const RaftGroup&) = delete;
  RaftGroup& operator=(const RaftGroup&) = delete;

  // --- proposals (leader only) ----------------------------------------------------------------

  // Returns ok if batches are accepted now, otherwise not_leader, no_space, io_error or busy.
  [[nodiscard]] Errc accepting() const;
  // Returns true if this replica, whether leader or follower, has run out of disk space.
  [[nodiscard]] bool disk_full() const;
  // Appends one validated record batch and assigns its offsets and leader epoch.
  //
  // An idempotent producer's batch must continue that producer's sequence, or the call fails with stale_epoch
  // or out_of_order. For a retried batch, the call returns the position at which the batch was first
  // appended.
  //
  // `ids` holds one event id (a client-supplied deduplication key) per record. A record is dropped as a
  // duplicate if the partition already has its id. If all records are dropped, the call returns the offset of
  // the stored record that has the batch's first id. The caller must wait for the commit even then, because
  // that record may still be uncommitted.
  //
  // If the caller has computed the maximum timestamp from the records, it should pass `max_timestamp`,
  // because the value in the batch header may be wrong. A transactional batch requires `writer`, and the call
  // can then also return the errors of Participant::enter().
  //
  // The errors producers_full and event_ids_full mean that the batch needs room that only time or a higher
  // limit can make. The error already_exists means that another open transaction has one of the ids. The
  // error busy means that the ring is full or that stored ids must first be read from disk. After busy, retry
  // this batch before appending any other batch with event ids to this Raft group.
  [[nodiscard]] std::expected<Appended, Errc> append_batch(Partition& partition, ByteView batch,
                                                           const BatchIds& ids = {},
                                                           std::optional<WallMs> max_timestamp = {},
                                                           const txn::Writer* writer = nullptr);
  // Returns true if the batch must wait for another transaction to end.
  [[nodiscard]] bool holds_up(const Partition& partition, const BatchIds& ids,
                              const txn::Writer* writer) const;
  [[nodiscard]] Participant& participant();
  // Appends a command, which is a Raft log entry other than a record batch. The ring reserves space for
  // commands, so data can still be deleted while new batches are rejected.
  [[nodiscard]] std::expected<Index, Errc> append_command(logfmt::EntryKind kind, PartitionId partition,
                                                          ByteView body);
  // Adds `index` to the entries that the waiter waits for. Call it immediately after appending the entry.
  void expect(CommitWaiter& waiter, Index index) const;
  // Starts waiting for the entries passed to expect() to commit. It may be called at any time after expect().
  // `waiter.done` runs from do_work(), or from this call if the outcome is already known.
  void wait_committed(CommitWaiter& waiter);
  // Returns the times of the frame that holds `index`. Call it while that commit completes a waiter.
  [[nodiscard]] flight::FrameTimes frame_times(Index index) const;
  // Confirms leadership for a linearizable read (ReadIndex, Raft dissertation 6.4). `waiter.done` receives ok
  // once a majority has acknowledged a heartbeat sent after this call. The local state then includes every
  // write acknowledged before the call. If confirmation fails, `waiter.done` receives not_leader. The
  // callback runs from do_work() or from this call.
  //
  // Concurrent waiters share a round trip, and there is no disk I/O. A single voter needs no round trip.
  void confirm_leadership(CommitWaiter& waiter);

  [[nodiscard]] std::expected<Index, Errc> create_partition(const PartitionIdentity& identity);
  [[nodiscard]] std::expected<Index, Errc> delete_partition(PartitionId id);
  // Proposes new segment rolling rules. Every member applies them to the batches after this entry.
  [[nodiscard]] std::expected<Index, Errc> propose_rolling(PartitionId id, const store::RollRules& rules);
  // Proposes a new log start offset, which must not exceed the high watermark.
  [[nodiscard]] std::expected<Index, Errc> propose_log_start(PartitionId id, Offset start);

  // Returns the feature level, which determines the formats that may be written (esc/base/feature_level.h).
  // It never decreases.
  [[nodiscard]] FeatureLevel level() const;
  // Proposes a higher feature level. Does nothing if that level is already reached or proposed.
  void raise_level(FeatureLevel level);
  // Returns the highest feature level supported by the release that created the Raft log, or 1 if unknown.
  [[nodiscard]] FeatureLevel begun_at() const;
  // Suspends checkpoints while `keep` is true, so that the next start replays the Raft log from its first
  // entry.
  void keep_whole_log(bool keep);

  // Allocates a cluster-wide unique producer id. Returns busy while a new block of ids is being committed;
  // retry after do_work().
  [[nodiscard]] std::expected<std::int64_t, Errc> take_producer_id();

  // --- mirrors (leader only; docs/decisions/0071-mirrors.md) ---
  // These functions return the index to wait for, which is the commit index if they have appended nothing.

  // Brings the partition's mark up to `wanted` unless it is newer, and fills the gap of a promotion.
  [[nodiscard]] std::expected<Index, Errc> propose_mirror_state(PartitionId id, const MirrorState& wanted);
  // Makes as much of the change as the ring has room for. Fails with stale_epoch if the partition does not
  // follow, and with out_of_order if it has diverged or its log ends differently.
  [[nodiscard]] std::expected<Index, Errc> append_copy(Partition& partition, const CopyChange& change);
  // Raises the producer ids to a random value, once, so that they differ from those of other clusters.
  [[nodiscard]] std::expected<Index, Errc> skip_foreign_producer_ids();

  // --- members -----------------------------------------------------------------------------------

  // Takes over an incoming peer connection whose Hello has been read.
  void accept(const peer::Hello& hello, io::AcceptedSocket socket);
  // Sends a message to RaftGroupObserver::on_service() on another node, at most once. Returns false if there
  // is no connection, the message is too large or the link's queue is full.
  [[nodiscard]] bool send_service(NodeId to, peer::Service service, ByteView payload);
  // Replaces the configured nodes with the node list replicated by Raft group 0. Updates the connections and,
  // on the leader, the Raft membership. An empty list has no effect.
  void set_nodes(const NodeList& nodes);
  // Sets the nodes that are to have a replica. The leader changes the Raft membership to match them.
  void set_placement(const Placement& placement);
  // Reports that the placement and the node list are as new as the catalog was at some time during `term`.
  // After the first call, a leader adds or removes no node without such a confirmation for its own term.
  void confirm_placement(Term term);
  // Returns true if a membership change waits for confirm_placement().
  [[nodiscard]] bool awaits_placement() const;
  // Returns true if the Raft group has moved and neither counts on this replica nor updates it.
  [[nodiscard]] bool obsolete() const;
  // Returns true if a forced reconfiguration has left this replica behind, so that its data must be kept.
  [[nodiscard]] bool abandoned() const;
  // Sets the voters that bootstrap this Raft group if it is new. All of them must be up
  // (docs/decisions/0017).
  void set_initial_voters(const raft::Configuration& members);
  // Sets the preferred leader. The current leader transfers leadership as soon as that node has caught up. If
  // `node` is 0, is not a voter or is being decommissioned, leaders are assigned round-robin by Raft group
  // id.
  void set_preferred_leader(NodeId node);
  [[nodiscard]] NodeId preferred_leader() const;
  // Changes RaftGroupOptions::copy_bytes_per_second, also for copies in progress.
  void set_copy_rate(std::uint64_t bytes_per_second);
  // Transfers leadership to the preferred leader without the usual delay.
  void hurry_balance();
  // Returns true if `node` may still be a member. Returns true for every node while a membership change is
  // uncommitted, and while this replica of a started Raft group knows no leader or no members.
  [[nodiscard]] bool may_count(NodeId node) const;
  // Returns true if `node` is connected.
  [[nodiscard]] bool linked(NodeId node) const;
  // Returns the highest feature level that `node` advertised on its last connection, or 0 if it has not
  // connected since startup.
  [[nodiscard]] FeatureLevel level_max(NodeId node) const;
  // While this node's catalog (the cluster metadata) is out of date or below catalog_fence(), the node cannot
  // serve clients as a leader. It then lets other nodes win elections first, and offers them its leadership.
  // Retention and compaction need the lease (docs/decisions/0072-catalog-fences.md).
  void set_catalog_state(const CatalogState& state);
  // Returns the fence of the last committed `catalog_fence` entry, or 0.
  [[nodiscard]] Fence catalog_fence() const;
  [[nodiscard]] bool reached_catalog_fence() const;
  // Appends the node's fence if the Raft log needs it, and then returns true. Call it only while the Raft
  // group has committed everything that the catalog requires.
  bool propose_catalog_fence();
  // Returns the start number of `node`. Each replica increments this durable counter at startup and
  // periodically afterward, so a lower number reveals that its data was replaced by an older copy
  // (docs/formats/starts.md). For this node, the result is the highest number that may have reached the disk.
  // For a peer, the result is the number that this node has durably stored for that peer.
  [[nodiscard]] std::uint64_t newest_start(NodeId node) const;
  // Starts transferring leadership to the member with the longest Raft log. handed_over() becomes true when
  // this node is no longer the leader, when no member can take over, or after a timeout.
  void begin_handover();
  [[nodiscard]] bool handed_over() const;

  // --- splits (docs/decisions/0069-raft-group-splits.md) ---

  // Reports that this node has created the WAL of `child`.
  void prepare_split(RaftGroupId child);
  // Proposes to pass those of `partitions`, which must be sorted, that exist to `child`. Returns false if the
  // split is already proposed, or must wait, for example until a majority has prepared.
  bool propose_split(RaftGroupId child, std::span<const PartitionId> partitions);
  // Returns the replica that this node must create now. Call child_created() when it exists or is discarded.
  [[nodiscard]] std::optional<ChildOrigin> pending_child() const;
  void child_created();
  // Returns true if this replica is past the split and will not create a replica of `child` anymore.
  [[nodiscard]] bool has_split_off(RaftGroupId child) const;
  // Reports that every split whose child has an id below `child` is finished.
  void set_splits_finished_below(RaftGroupId child);

  // Returns the Raft group from which this one was split off, or its own id if there is none.
  [[nodiscard]] RaftGroupId parent() const;
  // Makes a new child stand for election as soon as the other replicas have opened.
  void campaign();
  // Returns true, on the leader, if the split that has created this Raft group may finish. Every voter then
  // has the data, and the coordinators know of every inherited transaction branch.
  [[nodiscard]] bool origin_settled() const;
  // For the simulator. See Branches::is_consistent().
  [[nodiscard]] bool has_consistent_branches() const;

  // --- reading ---------------------------------------------------------------------------------

  // Returns the partition, or null if it is unknown. The pointer stays valid until the partition is deleted
  // and its reads have finished.
  [[nodiscard]] Partition* find(PartitionId id) const;
  [[nodiscard]] const std::vector<Partition*>& partitions() const;
  // Returns the highest partition id ever created in this Raft group, including deleted partitions.
  [[nodiscard]] PartitionId partition_max() const;

  // Returns true if consumers may read from this replica although it is not the leader. The replica must have
  // been caught_up() within the last second, and after its last snapshot fetch.
  [[nodiscard]] bool serves_as_follower() const;
  // Returns true on the leader, except during a split. Followers may then have applied more entries than it.
  [[nodiscard]] bool knows_log_ends() const;
  // Returns true if this node is the leader and `peer` is a voter that can serve consumers.
  [[nodiscard]] bool can_serve_reads(const raft::Progress& peer) const;
  // Returns a reader of the partition's committed records.
  [[nodiscard]] PartitionReader reader(PartitionId id) const;
  // Copies whole committed batches from memory to `into`, starting with the one that contains `offset`. Stops
  // at the first batch that does not fit or that begins at or after `until`. The simulator and the tests use
  // this method to check a replica without I/O.
  [[nodiscard]] TailCacheRead read_tail_cache(const Partition& partition, Offset offset, ByteSpan into,
                                              Offset until = Offset(INT64_MAX)) const;
  // Returns true if read_tail_cache() can serve `offset`, which must be below the high watermark.
  [[nodiscard]] bool in_tail_cache(const Partition& partition, Offset offset) const;
  // Returns the end offset of a leader epoch.
  [[nodiscard]] EpochEnd end_of_epoch(const Partition& partition, std::int32_t epoch) const;
  // Returns the number of tracked idempotent producers.
  [[nodiscard]] std::uint32_t producers() const;
  [[nodiscard]] ProducerUse producer_use();
  // Returns true if the partition has a committed or uncommitted batch of the producer in its table.
  [[nodiscard]] bool knows_producer(PartitionId partition, std::int64_t producer) const;
  // Returns the committed state of the partition's idempotent producers.
  [[nodiscard]] std::vector<ProducerInfo> producers_of(const Partition& partition) const;
  // Returns the number of event ids that count against the partition's dedup.window.bytes.
  [[nodiscard]] std::uint64_t event_ids_used(const Partition& partition, std::int64_t window_ms) const;
  // Returns an offset below which all event ids have expired, or -1 if the partition has no others.
  [[nodiscard]] Offset first_event_id(const Partition& partition, std::int64_t window_ms) const;
  // Collects deduplication metrics by iterating over all partitions.
  [[nodiscard]] EventIdStats event_id_stats() const;
  // Reports a checksum failure in stored data. `what` names the file and position. In a cluster of three or
  // more nodes, the replica is resynchronized once the other members can continue without it.
  void report_damage(std::string_view what);

  // --- event loop and status ---

  // Submits WAL writes, applies entries, writes checkpoints and reclaims memory. Returns the amount of work
  // done.
  std::uint32_t do_work(Nanos now);
  // Returns the latest time at which do_work() must be called again.
  [[nodiscard]] Nanos next_deadline() const;

  // Stops accepting proposals and writes a final checkpoint. stopped() becomes true when all I/O has
  // finished.
  void begin_shutdown();
  [[nodiscard]] bool stopped() const;
  // Shuts down a replica that is not the leader, while its core keeps running. Call do_work() until
  // try_close() returns true, and then destroy the object.
  void begin_close();
  [[nodiscard]] bool try_close();

  [[nodiscard]] RaftGroupId id() const;
  // Returns true if this node is the leader and has applied the no-op of its term, so it may assign offsets.
  [[nodiscard]] bool leading() const;
  [[nodiscard]] NodeId leader() const;
  [[nodiscard]] bool failed() const;
  [[nodiscard]] Term term() const;
  [[nodiscard]] Index commit_index() const;
  // Returns true if this replica has applied all committed entries of earlier terms, and has also reached the
  // commit index that the leader last reported.
  [[nodiscard]] bool caught_up() const;
  // Returns the time used for retention and expiry. It follows a majority of the node clocks
  // (raft_group_clock.h).
  [[nodiscard]] WallMs time() const;
  [[nodiscard]] std::optional<ExpiryPause> expiry_pause() const;
  [[nodiscard]] const RaftGroupStats& stats() const;
  [[nodiscard]] const RaftGroupOptions& options() const;
  // Returns null on a standalone node.
  [[nodiscard]] const peer::LinkOptions* link_options() const;
  [[nodiscard]] const wal::Log& wal() const;
  [[nodiscard]] std::uint64_t wal_bytes() const { return wal().live_bytes(); }
  [[nodiscard]] const raft::Core& core() const;
  [[nodiscard]] const FrameRing& ring() const;
  // Returns the replica's incarnation, or 0 on a standalone node. The incarnation is a random id that is
  // stored with the replica's data. A node that has lost its data gets a new one, which lets its peers detect
  // the loss.
  [[nodiscard]] raft::Incarnation incarnation() const;

 private:
  explicit RaftGroup(std::unique_ptr<RaftGroupParts> parts);

  std::unique_ptr<RaftGroupParts> parts_;
};

}  // namespace esc::replica
