// The local replica of one topic partition: its offsets, its segment files and its tail cache (the newest
// batches, held in the Raft group's FrameRing). The offset ranges are:
//
//   [log_start_offset(), log().next_offset())   in segment files
//   [log().next_offset(), high_watermark())     committed, only in the tail cache
//   [high_watermark(), next_offset())           uncommitted
//
// The tail cache may also hold batches that are already in the files. Reads prefer the cache.
//
// Threading: one CPU core. The Raft group's PartitionSet owns each partition.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/base/topic_id.h"
#include "esc/base/units.h"
#include "esc/dedup/pending.h"
#include "esc/dedup/window.h"
#include "esc/replica/frame_ring.h"
#include "esc/replica/mirror_mark.h"
#include "esc/replica/partition_transactions.h"
#include "esc/store/partition_log.h"

namespace esc::replica {

// Topic settings that the broker passes to a partition.
using RollRules = store::RollRules;
using CompactionRules = store::CompactionRules;

// The replicated properties of a partition. Only the segment rolling limits can change after creation. A
// change is a Raft log entry and applies to the batches that follow it.
struct PartitionIdentity {
  PartitionId id;
  TopicId topic_id{};
  std::string topic;
  std::int32_t index = 0;  // within the topic
  std::uint64_t segment_bytes = 64 * kMiB;
  std::int64_t segment_ms = -1;

  [[nodiscard]] store::RollRules rolling() const { return {segment_bytes, segment_ms}; }
  void set_rolling(const store::RollRules& rules) {
    segment_bytes = rules.bytes;
    segment_ms = rules.ms;
  }
};

// The topic's retention limits. -1 means unlimited.
struct Retention {
  std::int64_t ms = -1;
  std::int64_t bytes = -1;
  // These two apply to a promoted copy. See MirrorMark::log_starts.
  bool completes_deletions = false;  // the source's deletions take effect when they are due
  bool holds_compaction = false;     // compaction also waits for the end of the delete delay
  bool operator==(const Retention&) const = default;
};

// A deletion that the operator may not expect.
struct DueDeletion {
  bool is_after_promotion = false;  // otherwise, the records arrived with old timestamps
  WallMs at = 0;                    // by RaftGroup::time()
};

// The event ids (client-supplied deduplication keys) of a batch, one per record. Id::none() is true for a
// record without an id. `ids` is empty if the topic does not deduplicate or no record has an id.
struct BatchIds {
  std::span<const dedup::Id> ids;
  dedup::Limits limits;
};

// The deduplication state of a partition.
struct PartitionIds {
  dedup::Window window;    // committed event ids
  dedup::Pending pending;  // ids that are uncommitted or belong to an open transaction
  // Maps each event id of an open transaction to the index of the entry that began the transaction in this
  // Raft group. Only the leader maintains this map.
  dedup::Pending undecided;

  // Returns the number of ids that count against dedup.window.bytes.
  [[nodiscard]] std::uint64_t used(WallMs now, std::int64_t window_ms) const {
    return window.ids_at(now, window_ms) + pending.size();
  }
};

// Selects consumers by isolation level: read_uncommitted, read_committed or both.
enum class Readers : std::uint8_t { of_uncommitted = 1, of_committed = 2, all = 3 };

// A delayed fetch or a fetch session that waits for changes in a partition. The caller of
// Partition::add_waiter() owns the waiter and must remove it from the partition's list.
struct FetchWaiter : ListNode<FetchWaiter> {
  // Called with ok when the high watermark, the last stable offset or the log start offset changes, and when
  // a split begins. `bytes` is the size of the batches that became readable for `kind`, and may be 0. When
  // the partition becomes unavailable, it unlinks the waiter and passes an error. The callback may unlink
  // this waiter, but no other waiter of the partition.
  void (*notify)(FetchWaiter&, std::uint64_t bytes, Errc code) = nullptr;
  void* context = nullptr;
  Readers kind = Readers::of_uncommitted;
  bool notified = false;  // maintained by the owner of the waiter
};

// The first record of a leader epoch.
struct EpochStart {
  std::int32_t epoch = -1;
  Offset start;
  bool operator==(const EpochStart&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.epoch, self.start); }
};

// The end of a leader epoch (KIP-101), which is the offset after its last record. Both fields are -1 if the
// epoch does not exist yet.
struct EpochEnd {
  std::int32_t epoch = -1;
  Offset end{-1};
};

// The state that a partition derives from its batches. It is identical on all replicas at the same Raft
// index.
struct PartitionDerivedState {
  std::unique_ptr<PartitionIds> ids;  // created when the first event id arrives
  std::vector<EpochStart> epochs;     // leader epochs of the committed records, ascending
  Index through{0};                   // the last Raft index that this state reflects
  PartitionTransactions transactions;
  std::unique_ptr<MirrorMark> mirror_mark;  // null unless a mirror has created the partition

  [[nodiscard]] PartitionIds& event_ids() {
    if (ids == nullptr) ids = std::make_unique<PartitionIds>();
    return *ids;
  }
};

// The ends of the linked list of a partition's batches in the FrameRing. See TailCache.
struct PartitionTailCache {
  std::uint64_t oldest = kNoEntry;
  std::uint64_t newest = kNoEntry;
  [[nodiscard]] bool empty() const { return oldest == kNoEntry; }
};

// The last mark that this node has appended as the leader of `term`.
struct ProposedMark {
  Term term;
  MirrorMark mark;
};

class Partition;

// The committed batches of a partition that are not yet in its segment files. SegmentWriter maintains the
// backlog and queues it for writing.
struct SegmentBacklog : ListNode<SegmentBacklog> {
  explicit SegmentBacklog(Partition& owner) : partition(owner) {}

  Partition& partition;
  // The serial number in the FrameRing of the oldest batch whose write has not started, or kNoEntry if there
  // is none.
  std::uint64_t first = kNoEntry;
  std::uint64_t last = kNoEntry;  // serial number of the newest batch in the backlog
  std::uint64_t bytes = 0;        // size of the backlog, including the batches being written
  Nanos waiting_since = 0;
  std::uint64_t active_in = 0;  // the last window of PartitionActivity in which a batch was added
  bool unsynced = false;        // the partition has batches whose sync has not begun
  bool deferred = false;        // the backlog is small and waits longer than usual
};

class Partition {
 public:
  Partition(PartitionIdentity identity, std::unique_ptr<store::PartitionLog> log)
      : identity_(std::move(identity)),
        log_(std::move(log)),
        next_offset_(log_->next_offset()),
        high_watermark_(log_->next_offset()) {}

  [[nodiscard]] PartitionId id() const { return identity_.id; }
  [[nodiscard]] const PartitionIdentity& identity() const { return identity_; }
  [[nodiscard]] store::PartitionLog& log() { return *log_; }
  [[nodiscard]] const store::PartitionLog& log() const { return *log_; }

  // Returns the next offset that the leader will assign.
  [[nodiscard]] Offset next_offset() const { return next_offset_; }
  // Returns the offset after the last committed record. Consumers may read up to it.
  [[nodiscard]] Offset high_watermark() const { return high_watermark_; }
  // Returns the offset before which all transactions are decided. read_committed consumers stop there.
  [[nodiscard]] Offset last_stable_offset() const {
    const std::vector<OpenTransaction>& open = memory_.transactions.open;
    if (open.empty()) return high_watermark_;
    return std::min(std::max(open.front().first, log_start_offset()), high_watermark_);
  }
  // Returns the committed log start offset. The files may still contain earlier records.
  [[nodiscard]] Offset log_start_offset() const {
    return std::max(log_->log_start_offset(), log_start_wanted_);
  }
  // Returns the size of the committed batches, including those that are not yet in the segment files.
  [[nodiscard]] std::uint64_t stored_bytes() const { return log_->bytes() + backlog_.bytes; }
  [[nodiscard]] bool deleted() const { return deleted_; }
  // Returns true if this node, as the leader, has appended a split that passes the partition to the child.
  [[nodiscard]] bool leaving() const { return leaving_; }

  [[nodiscard]] const Retention& retention() const { return retention_; }
  void set_retention(const Retention& retention) { retention_ = retention; }
  // Only the leader updates this value.
  [[nodiscard]] const std::optional<DueDeletion>& due_deletion() const { return due_deletion_; }
  void set_due_deletion(const std::optional<DueDeletion>& due) { due_deletion_ = due; }
  // Returns nullopt if the topic is not compacted.
  [[nodiscard]] const std::optional<store::CompactionRules>& compaction() const { return compaction_; }
  void set_compaction(const std::optional<store::CompactionRules>& rules) { compaction_ = rules; }
  // Sets whether message.timestamp.type is LogAppendTime.
  void set_log_append_time(bool on) { log_append_time_ = on; }
  [[nodiscard]] bool log_append_time() const { return log_append_time_; }
  // Returns the leader epochs of the committed records in ascending order.
  [[nodiscard]] const std::vector<EpochStart>& epochs() const { return memory_.epochs; }
  // Returns the newest known leader epoch that is not greater than `epoch`, together with its end offset. An
  // epoch ends where the next one begins, or at the high watermark if no later epoch has committed records.
  // `current` is the current leader epoch.
  [[nodiscard]] EpochEnd end_of_epoch(std::int32_t epoch, std::int32_t current) const;
  // Returns the mark at the end of the Raft log, on the leader of `term`. It may be uncommitted.
  [[nodiscard]] const MirrorMark& mirror_mark(Term term) const;
  void add_waiter(FetchWaiter& waiter) { waiters_.push_back(waiter); }

  // --- mutators for the components of the Raft group ---

  [[nodiscard]] PartitionDerivedState& memory() { return memory_; }
  [[nodiscard]] const PartitionDerivedState& memory() const { return memory_; }
  [[nodiscard]] PartitionTailCache& tail() { return tail_; }
  [[nodiscard]] const PartitionTailCache& tail() const { return tail_; }
  [[nodiscard]] SegmentBacklog& backlog() { return backlog_; }

  void set_next_offset(Offset next) { next_offset_ = next; }
  void set_high_watermark(Offset committed) { high_watermark_ = committed; }
  [[nodiscard]] bool has_waiters() const { return !waiters_.empty(); }
  void notify(std::uint64_t bytes, Errc code, Readers whom = Readers::all) {
    waiters_.for_each([&](FetchWaiter& waiter) {
      if (code != Errc::ok) waiter.unlink();
      waiter.notify(waiter, whom == Readers::all || whom == waiter.kind ? bytes : 0, code);
    });
  }
  void set_proposed_mark(ProposedMark proposed) {
    proposed_mark_ = std::make_unique<ProposedMark>(std::move(proposed));
  }
  void mark_deleted() { deleted_ = true; }
  void set_leaving(bool leaving) { leaving_ = leaving; }
  // Applies new segment rolling rules from offset `from` onward.
  void set_rolling(Offset from, const store::RollRules& rules) {
    identity_.set_rolling(rules);
    log_->set_rolling(from, rules);
  }
  // Sets the committed log start offset. The segment files may still end before `start`, especially on a
  // follower. In that case, call catch_up_with_log_start() after more batches have been written, to apply the
  // new offset to the files.
  void set_log_start(Offset start) {
    log_start_wanted_ = std::max(log_start_wanted_, start);
    catch_up_with_log_start();
    notify(0, Errc::ok);
  }
  void catch_up_with_log_start() {
    const Offset start = std::min(log_start_wanted_, log_->next_offset());
    if (start > log_->log_start_offset()) log_->set_log_start(start);
  }

 private:
  PartitionIdentity identity_;
  std::unique_ptr<store::PartitionLog> log_;
  Offset next_offset_{0};
  Offset high_watermark_{0};
  Offset log_start_wanted_{0};  // the committed log start offset
  Retention retention_;
  std::optional<DueDeletion> due_deletion_;
  std::optional<store::CompactionRules> compaction_;
  bool log_append_time_ = false;
  bool deleted_ = false;
  bool leaving_ = false;
  PartitionDerivedState memory_;
  std::unique_ptr<ProposedMark> proposed_mark_;
  IntrusiveList<FetchWaiter> waiters_;
  PartitionTailCache tail_;
  SegmentBacklog backlog_{*this};
};

}  // namespace esc::replica
