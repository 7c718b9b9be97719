// One Raft group on one node: the consensus core, its write-ahead log, its links to the other members, and
// the replicated state machine of its partitions. A single node is a group of one voter; nothing here is
// special about it.
//
//   append_*() -----------> frame ring --> WAL write --> durable --> core --> committed --> readers, answers
//   messages of the leader ----^  '--> sends to followers, in parallel      '--> segment files
//
// Threading: one core, which calls do_work() once per loop turn. Memory: the ring's block is given; the data
// path allocates nothing. Errors: busy (ring full, try again after do_work), no_space (disk full,
// retriable), not_leader, too_large; io_error once failed(): the process must stop acknowledging and exit.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "esc/base/ids.h"
#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/peer/links.h"
#include "esc/raft/core.h"
#include "esc/replica/appended.h"
#include "esc/replica/commit_waiter.h"
#include "esc/replica/frame_ring.h"
#include "esc/replica/node_record.h"
#include "esc/replica/participant.h"
#include "esc/replica/partition.h"
#include "esc/replica/raft_group_observer.h"
#include "esc/replica/raft_group_options.h"
#include "esc/replica/raft_group_stats.h"
#include "esc/replica/tail_cache_read.h"
#include "esc/wal/log.h"

namespace esc::replica {

struct RaftGroupParts;

class RaftGroup final {
 public:
  // Blocking: recovers from checkpoint and WAL. Damage is an error; in a cluster of three and more it has
  // then been marked, and owner.on_damaged() was called. `pump` runs the core's loop once, so that
  // asynchronous operations started by the replay can finish.
  [[nodiscard]] static Result<std::unique_ptr<RaftGroup>> open(io::Env env, obs::LogSource log,
                                                               const RaftGroupOptions& options,
                                                               RaftGroupObserver& listener,
                                                               RaftGroupOwner& owner,
                                                               const std::function<void()>& pump);
  ~RaftGroup();
  RaftGroup(const RaftGroup&) = delete;
  RaftGroup& operator=(const RaftGroup&) = delete;

  // --- proposals (leader only) ----------------------------------------------------------------

  // Whether producers are accepted, and if not why (not_leader, no_space, io_error, busy).
  [[nodiscard]] Errc accepting() const;
  // Nothing more of this group can be stored here before there is space, whoever leads.
  [[nodiscard]] bool disk_full() const;
  // Copies one validated record batch into the open frame, stamps offset and leader epoch. An idempotent
  // producer's batch must follow its last one: else stale_epoch or out_of_order, or, when the log has it
  // already, the place of the original, whose commit is to be waited for all the same.
  // With `ids`, one per record, records whose id was seen before are left out; when all were, the answer is
  // the offset of the first record's original, whose commit is to be waited for likewise. busy: the ring is
  // full, or ids have to be looked up on disk; the same batch is to be tried again, before any other of
  // this group with ids.
  // `max_timestamp` is that of the records, when the caller has looked at them: the header may say anything.
  // A transactional batch has a `writer`, and the errors of Participant::enter, too. already_exists: another
  // transaction that is open has one of the ids.
  [[nodiscard]] std::expected<Appended, Errc> append_batch(Partition& partition, ByteView batch,
                                                           const BatchIds& ids = {},
                                                           std::optional<WallMs> max_timestamp = {},
                                                           const txn::Writer* writer = nullptr);
  // Whether the batch would be refused for a transaction that has yet to end.
  [[nodiscard]] bool holds_up(const Partition& partition, const BatchIds& ids,
                              const txn::Writer* writer) const;
  [[nodiscard]] Participant& participant();
  // A command. Has a reserve in the ring, so that deletes go on when producers are refused.
  [[nodiscard]] std::expected<Index, Errc> append_command(logfmt::EntryKind kind, PartitionId partition,
                                                          ByteView body);
  // The waiter waits for this entry, too. Right after it was appended.
  void expect(CommitWaiter& waiter, Index index) const;
  // Any time later; done runs from do_work, or from this call when the outcome is known already.
  void wait_committed(CommitWaiter& waiter);
  // A linearizable read (ReadIndex, Raft dissertation 6.4): `waiter.done` runs, from do_work or from this
  // call, with ok once a majority has answered a heartbeat sent after this call. What is committed here then
  // is at least what anybody was told is committed before the call. not_leader: it was not so. Costs one
  // round trip, shared by all who wait, and no disk; nothing with a single voter.
  void confirm_leadership(CommitWaiter& waiter);

  [[nodiscard]] std::expected<Index, Errc> create_partition(const PartitionIdentity& identity);
  [[nodiscard]] std::expected<Index, Errc> delete_partition(PartitionId id);
  // The partition's segments end by these rules from this entry of the log on, on every member.
  [[nodiscard]] std::expected<Index, Errc> propose_rolling(PartitionId id, const store::RollRules& rules);
  // Records below `start` (at most the high watermark) may be deleted.
  [[nodiscard]] std::expected<Index, Errc> propose_log_start(PartitionId id, Offset start);

  // What may be written to this group's log and files, see esc/base/feature_level.h. Only rises.
  [[nodiscard]] FeatureLevel level() const;
  // As the leader: brings the log to this level. Nothing when it has it, or when that is on its way.
  void raise_level(FeatureLevel level);
  // What the release that began this log could do; 1 when that is not known (any more).
  [[nodiscard]] FeatureLevel begun_at() const;
  // Nothing of the log is put into a checkpoint: the next start reads it from its first entry on.
  void keep_whole_log(bool keep);

  // An id that no producer of the cluster has had. busy: a new block of ids is on its way, try again
  // after do_work.
  [[nodiscard]] std::expected<std::int64_t, Errc> take_producer_id();

  // --- members -----------------------------------------------------------------------------------

  // A connection that another node opened to this group, after its Hello was read.
  void accept(const peer::Hello& hello, io::AcceptedSocket socket);
  // A small message to the floor above on another node, at most once. False: no link, or one before it waits.
  [[nodiscard]] bool send_service(NodeId to, peer::Service service, ByteView payload);
  // The nodes of the cluster as group 0's log has them, in place of the configured ones: links follow, and
  // while this node leads, so do the members. No nodes: nothing changes.
  void set_nodes(const NodeList& nodes);
  // Who founds this group, if nobody has: every one of them has to be there (docs/decisions/0017).
  void set_initial_voters(const raft::Configuration& members);
  // Who shall lead, as long as it is a voter that stays; 0: groups take turns. When that changes, the one
  // that leads hands over as soon as the other has kept up.
  void set_preferred_leader(NodeId node);
  [[nodiscard]] NodeId preferred_leader() const;
  // The same without a change, and without the time that usually passes first.
  void hurry_balance();
  // Whether `node` is a member; an uncommitted change counts as not yet made.
  [[nodiscard]] bool may_count(NodeId node) const;
  // Whether there is a link to this node now.
  [[nodiscard]] bool linked(NodeId node) const;
  // What this node can do, as it said when there was a link last; 0: there has not been one since the start.
  [[nodiscard]] FeatureLevel level_max(NodeId node) const;
  // Whether this node's catalog of topics is as new as the cluster's: it serves nobody as a leader before.
  // True unless somebody says otherwise.
  void set_catalog_current(bool current);
  // Counts the starts of a node's data, and that they have gone on since: as far as it may be on this node's
  // disk of its own, as it is there of another one's. Data with a lower number than somebody has are old.
  [[nodiscard]] std::uint64_t newest_start(NodeId node) const;
  // Hands leadership to the member with the longest log; handed_over() turns true when this node leads no
  // more, when nobody can take over, or after a bounded time.
  void begin_handover();
  [[nodiscard]] bool handed_over() const;

  // --- reading ---------------------------------------------------------------------------------

  // Null when unknown here. Pointers stay valid until the partition is deleted and its reads ended.
  [[nodiscard]] Partition* find(PartitionId id) const;
  [[nodiscard]] const std::vector<Partition*>& partitions() const;
  // The highest id that was ever created here, also if that partition is deleted.
  [[nodiscard]] PartitionId partition_max() const;

  // Copies whole committed batches from memory, starting with the one that contains `offset`, while they fit
  // `into` and begin before `until`.
  [[nodiscard]] TailCacheRead read_tail_cache(const Partition& partition, Offset offset, ByteSpan into,
                                              Offset until = Offset(INT64_MAX)) const;
  // Whether `offset` (below the high watermark) can be served by read_tail_cache.
  [[nodiscard]] bool in_tail_cache(const Partition& partition, Offset offset) const;
  // The bytes of those, counted up to `limit`.
  [[nodiscard]] std::uint64_t tail_bytes_from(const Partition& partition, Offset offset, std::uint64_t limit,
                                              Offset until = Offset(INT64_MAX)) const;
  // Kafka's time lookup in the tail: the first batch that ends at or behind `from` and the log's start, with
  // a max timestamp >= `timestamp`; null when none.
  [[nodiscard]] const EntryRecord* tail_at_time(const Partition& partition, WallMs timestamp,
                                                Offset from = Offset(0)) const;
  // Newest timestamp of the committed records, -1 without any.
  [[nodiscard]] WallMs max_timestamp(const Partition& partition) const;
  // Where the records of a leader epoch end.
  [[nodiscard]] EpochEnd end_of_epoch(const Partition& partition, std::int32_t epoch) const;
  // How many idempotent producers are remembered, and how many had to be forgotten before their time.
  [[nodiscard]] std::uint32_t producers() const;
  [[nodiscard]] std::uint64_t producers_evicted() const;
  // Of the committed records.
  [[nodiscard]] std::vector<ProducerInfo> producers_of(const Partition& partition) const;
  // Walks all partitions: for metrics.
  [[nodiscard]] EventIdStats event_id_stats() const;
  // Bytes that were read back fail their checksum; `what` names file and position. In a cluster of three and
  // more the node then learns the group again when the others can spare it.
  void report_damage(std::string_view what);
  // Counts asynchronous reads: a deleted partition outlives them.
  void pin();
  void unpin();

  // --- the agent ---------------------------------------------------------------------------------

  // Submits frames, applies, checkpoints, reclaims. Returns the amount of work done.
  std::uint32_t do_work(Nanos now);
  // do_work must be called again by then even if nothing happens.
  [[nodiscard]] Nanos next_deadline() const;

  // Clean end: no more proposals, then a last checkpoint. stopped() turns true when all is quiet.
  void begin_shutdown();
  [[nodiscard]] bool stopped() const;

  [[nodiscard]] RaftGroupId id() const;
  // Leads, and has applied the no-op of its term: may assign offsets.
  [[nodiscard]] bool leading() const;
  [[nodiscard]] NodeId leader() const;
  [[nodiscard]] bool failed() const;
  [[nodiscard]] Term term() const;
  [[nodiscard]] Index commit_index() const;
  // Everything that was committed when the present leader was elected is committed here, too, and what it has
  // told of since.
  [[nodiscard]] bool caught_up() const;
  // By which the group forgets: a majority's clocks, see raft_group_clock.h.
  [[nodiscard]] WallMs time() const;
  [[nodiscard]] const RaftGroupStats& stats() const;
  [[nodiscard]] const RaftGroupOptions& options() const;
  // Null in a group of one node.
  [[nodiscard]] const peer::LinkOptions* link_options() const;
  [[nodiscard]] const wal::Log& wal() const;
  [[nodiscard]] const raft::Core& core() const;
  [[nodiscard]] const FrameRing& ring() const;
  // Of the data here; 0 in a group of one node.
  [[nodiscard]] raft::Incarnation incarnation() const;

 private:
  explicit RaftGroup(std::unique_ptr<RaftGroupParts> parts);

  std::unique_ptr<RaftGroupParts> parts_;
};

}  // namespace esc::replica
