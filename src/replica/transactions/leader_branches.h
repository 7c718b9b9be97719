// Implements Participant. It holds the leader's view of the transaction branches (see branches.h), including
// uncommitted entries.
//
// Each term starts from the committed state, because a leader appends only after all earlier entries are
// committed.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <vector>

#include "../log/replicated_log.h"
#include "branches.h"
#include "esc/replica/participant.h"

namespace esc::replica {

class LeaderBranches final : public Participant {
 public:
  // The maximum number of open transactions in a Raft group, and of event ids (record deduplication keys) in
  // those transactions. The limits exist because every replica keeps both in memory and in checkpoints.
  static constexpr std::size_t kOpenMax = 100'000;
  static constexpr std::size_t kEventIdsMax = 2'000'000;

  LeaderBranches(const RaftGroupContext& context, const PartitionSet& partitions, TailCache& tail_cache,
                 ReplicatedLog& log, const Branches& committed)
      : context_(context),
        partitions_(partitions),
        tail_cache_(tail_cache),
        log_(log),
        committed_(committed) {}

  [[nodiscard]] bool holds_up(const txn::Writer& writer) const override;
  [[nodiscard]] std::expected<Index, Errc> enter(const txn::Writer& writer) override;
  [[nodiscard]] std::optional<wire::ErrorCode> branch_status(std::int64_t producer,
                                                             Index branch) const override;
  void receive(const txn::Message& message) override;
  [[nodiscard]] std::vector<txn::Message> take_messages(Nanos now) override;
  [[nodiscard]] Uses take_uses() override;
  [[nodiscard]] std::int64_t largest_open() const override;

  // Returns the index of the entry that began the writer's open branch, or 0 if there is none.
  [[nodiscard]] Index branch_of(const txn::Writer& writer) const;
  [[nodiscard]] bool has_written(const txn::Writer& writer, PartitionId partition) const;
  // Returns true if `ids` more event ids fit within the limit. Counts a rejection otherwise.
  [[nodiscard]] bool admits_ids(const txn::Writer& writer, std::size_t ids);
  // Adds a batch's partition and event ids to the writer's branch. Call it after enter(), once the batch is
  // appended.
  void wrote(const txn::Writer& writer, Partition& partition, std::span<const dedup::Id> ids);
  // Handles a committed entry. If the entry holds a coordinator's decision to commit or abort, queues a
  // confirmation for that coordinator.
  void committed(const BranchEntry& entry);

  // Returns true if the coordinators have confirmed every branch that began before `index` and whose end is
  // not committed.
  [[nodiscard]] bool has_joined_all_before(Index index) const;

  void begin_leadership();
  void lose_leadership();

 private:
  // A branch that is open, or that is aborted and still needs abort markers.
  struct Live : Branch {
    // The partitions to which the branch has written. After an abort, the set holds only those that still
    // need an abort marker.
    std::set<PartitionId> partitions{};
    std::size_t event_ids = 0;
    bool joined = false;  // the coordinator has confirmed the branch
    // The value of `requests_` when the coordinator confirmed the branch. Rejections of requests up to this
    // number are outdated and are ignored.
    std::uint64_t joined_after = 0;
    bool aborted = false;
    Nanos ask_at = 0;  // when to send the next `join` message or retry the abort markers
  };

  enum Limited : std::uint8_t { kOpen, kEventIds };  // index of Uses

  [[nodiscard]] bool admits(Limited limit, bool fits, const txn::Writer& writer);
  [[nodiscard]] Errc rejection() const;
  [[nodiscard]] std::expected<Index, Errc> append(const BranchEntry& entry);
  [[nodiscard]] const Live* find_open(std::int64_t producer) const;
  void on_end(const txn::Message& message);
  void close(Live& branch, txn::Verdict verdict);
  // Returns false if some markers did not fit in the Raft log.
  [[nodiscard]] bool write_markers(Live& branch);
  void ask_at(Live& branch, Nanos when);

  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  TailCache& tail_cache_;
  ReplicatedLog& log_;
  const Branches& committed_;
  bool leading_ = false;
  std::map<std::int64_t, Live> branches_;      // by producer
  std::map<RaftGroupId, std::uint64_t> ends_;  // highest decision number from each coordinator
  // (Live::ask_at, producer id) of each branch, earliest first.
  std::set<std::pair<Nanos, std::int64_t>> due_;
  std::deque<std::pair<Index, wire::ErrorCode>> rejected_;  // recently rejected branches and their errors
  std::vector<txn::Message> messages_;
  std::uint64_t requests_ = 0;  // number of `join` messages sent, which request confirmation of a branch
  std::size_t event_ids_ = 0;
  Uses uses_{};  // only the rejection fields are maintained
};

}  // namespace esc::replica
