// One topic partition as its group sees it: offsets, the tail in memory, the segment files.
//
//   log_start <= ... files ... next_file_offset <= ... tail only ... high_watermark <= ... uncommitted ...
//   next_offset
//
// The tail may also hold batches that are already in the files; a read prefers it.
//
// Threading: one core. Owned by its group's PartitionSet.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/base/units.h"
#include "esc/dedup/pending.h"
#include "esc/dedup/window.h"
#include "esc/replica/frame_ring.h"
#include "esc/replica/partition_transactions.h"
#include "esc/store/partition_log.h"

namespace esc::replica {

using TopicId = std::array<std::byte, 16>;

// Part of the replicated log. Fixed at creation, but for how segments are rolled: that is as the last command
// of the log said, and holds for the batches behind it.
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

// Limits of the topic's configuration; -1 is none.
struct Retention {
  std::int64_t ms = -1;
  std::int64_t bytes = -1;
  bool operator==(const Retention&) const = default;
};

// The event ids of a batch on a topic that drops duplicates: one per record, none() for a record without.
// Empty: the topic does not, or no record has one.
struct BatchIds {
  std::span<const dedup::Id> ids;
  dedup::Limits limits;
};

// What a partition knows of event ids.
struct PartitionIds {
  dedup::Window window;    // committed
  dedup::Pending pending;  // appended by this leader, or in a transaction that is open
  dedup::Pending
      undecided;  // the latter, at a leader: with the entry that began the share in an offset's place
};

// Kafka's isolation levels: who reads up to the high watermark, who up to the last stable offset.
enum class Readers : std::uint8_t { of_uncommitted = 1, of_committed = 2, all = 3 };

// Somebody waits for committed bytes of a partition (a parked fetch). Owned by the waiter, who unlinks it.
struct FetchWaiter : ListNode<FetchWaiter> {
  // `bytes` have just been committed; or, with code other than ok, the partition is going away. May
  // unlink this waiter, but no other of the partition.
  void (*notify)(FetchWaiter&, std::uint64_t bytes, Errc code) = nullptr;
  void* context = nullptr;
  Readers kind = Readers::of_uncommitted;
};

// The first record of a leader epoch.
struct EpochStart {
  std::int32_t epoch = -1;
  Offset start;
  bool operator==(const EpochStart&) const = default;
};

// The end of a leader epoch (KIP-101): the offset behind its last record. -1: there is no such epoch yet.
struct EpochEnd {
  std::int32_t epoch = -1;
  Offset end{-1};
};

// What a partition remembers beside its records, on every member alike after the same entry.
struct PartitionMemory {
  std::unique_ptr<PartitionIds> ids;  // made when the first one comes
  std::vector<EpochStart> epochs;     // of the committed records, ascending
  Index through{0};                   // entries up to here have changed it
  PartitionTransactions transactions;

  [[nodiscard]] PartitionIds& event_ids() {
    if (ids == nullptr) ids = std::make_unique<PartitionIds>();
    return *ids;
  }
};

// The newest batches of a partition, in the group's ring: the ends of their chain, see Tails.
struct PartitionTailCache {
  std::uint64_t oldest = kNoEntry;
  std::uint64_t newest = kNoEntry;
  [[nodiscard]] bool empty() const { return oldest == kNoEntry; }
};

class Partition;

// What of a partition is committed and not in its files yet: a run of its entries in the ring. SegmentWriter
// keeps it, and links it while it waits for its turn.
struct SegmentBacklog : ListNode<SegmentBacklog> {
  explicit SegmentBacklog(Partition& owner) : partition(owner) {}

  Partition& partition;
  std::uint64_t first = kNoEntry;  // that is not being written; kNoEntry: none
  std::uint64_t last = kNoEntry;   // the newest one added
  std::uint64_t bytes = 0;         // with those being written
  Nanos waiting_since = 0;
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

  // The next offset the leader will assign.
  [[nodiscard]] Offset next_offset() const { return next_offset_; }
  // One past the last committed record: what consumers may read.
  [[nodiscard]] Offset high_watermark() const { return high_watermark_; }
  // Every transaction before it is decided: what those may read who read committed ones only.
  [[nodiscard]] Offset last_stable_offset() const {
    const std::vector<OpenTransaction>& open = memory_.transactions.open;
    if (open.empty()) return high_watermark_;
    return std::min(std::max(open.front().first, log_start_offset()), high_watermark_);
  }
  // Committed; the files may still have what lies before it.
  [[nodiscard]] Offset log_start_offset() const {
    return std::max(log_->log_start_offset(), log_start_wanted_);
  }
  [[nodiscard]] bool deleted() const { return deleted_; }

  [[nodiscard]] const Retention& retention() const { return retention_; }
  void set_retention(const Retention& retention) { retention_ = retention; }
  // Nothing: the topic is not compacted.
  [[nodiscard]] const std::optional<store::CompactionRules>& compaction() const { return compaction_; }
  void set_compaction(const std::optional<store::CompactionRules>& rules) { compaction_ = rules; }
  // The server stamps records with its own time as it appends them (message.timestamp.type).
  void set_log_append_time(bool on) { log_append_time_ = on; }
  [[nodiscard]] bool log_append_time() const { return log_append_time_; }
  // Of the committed records, ascending.
  [[nodiscard]] const std::vector<EpochStart>& epochs() const { return memory_.epochs; }
  // Of the newest epoch at or below `epoch` that the partition knows. `current` is that of the leader; one
  // without records so far begins where the records end.
  [[nodiscard]] EpochEnd end_of_epoch(std::int32_t epoch, std::int32_t current) const;
  void add_waiter(FetchWaiter& waiter) { waiters_.push_back(waiter); }

  // --- for the parts of its group, which change it as the log says -------------------------------------

  [[nodiscard]] PartitionMemory& memory() { return memory_; }
  [[nodiscard]] const PartitionMemory& memory() const { return memory_; }
  [[nodiscard]] PartitionTailCache& tail() { return tail_; }
  [[nodiscard]] const PartitionTailCache& tail() const { return tail_; }
  [[nodiscard]] SegmentBacklog& backlog() { return backlog_; }

  void set_next_offset(Offset next) { next_offset_ = next; }
  void set_high_watermark(Offset committed) { high_watermark_ = committed; }
  [[nodiscard]] bool has_waiters() const { return !waiters_.empty(); }
  void notify(std::uint64_t bytes, Errc code, Readers whom = Readers::all) {
    waiters_.for_each([&](FetchWaiter& waiter) {
      if (whom == Readers::all || whom == waiter.kind) waiter.notify(waiter, bytes, code);
    });
  }
  void mark_deleted() { deleted_ = true; }
  // The segments from this offset on end by these rules.
  void set_rolling(Offset from, const store::RollRules& rules) {
    identity_.set_rolling(rules);
    log_->set_rolling(from, rules);
  }
  // Committed. The files may lag behind the log, above all at a follower: what they do not have yet goes when
  // they have it, with the next catch_up_with_log_start().
  void set_log_start(Offset start) {
    log_start_wanted_ = std::max(log_start_wanted_, start);
    catch_up_with_log_start();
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
  Offset log_start_wanted_{0};  // committed
  Retention retention_;
  std::optional<store::CompactionRules> compaction_;
  bool log_append_time_ = false;
  bool deleted_ = false;
  PartitionMemory memory_;
  IntrusiveList<FetchWaiter> waiters_;
  PartitionTailCache tail_;
  SegmentBacklog backlog_{*this};
};

}  // namespace esc::replica
