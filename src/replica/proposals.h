// Validates batches and commands on the leader and appends them to the Raft log. The RaftGroup functions of
// the same names document the contracts.
//
// Threading: the Raft group's CPU core. Nothing is allocated per batch.
#pragma once

#include <expected>
#include <optional>

#include "esc/logfmt/entry.h"
#include "esc/replica/appended.h"
#include "esc/replica/state_machine.h"
#include "memory/deduper.h"
#include "memory/producer_state.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;

class Proposals final : public CommandLog {
 public:
  Proposals(RaftGroupState& group, Checkpointer& checkpointer) : group_(group), checkpointer_(checkpointer) {}

  [[nodiscard]] Errc accepting() const;
  [[nodiscard]] std::expected<Appended, Errc> append_batch(Partition& partition, ByteView batch,
                                                           const BatchIds& ids,
                                                           std::optional<WallMs> max_timestamp,
                                                           const txn::Writer* writer);
  // Returns ok unless the batch must wait for another transaction to end.
  [[nodiscard]] Errc waits_for_transaction(const Partition& partition, const BatchIds& ids,
                                           const txn::Writer* writer) const;
  [[nodiscard]] std::expected<Index, Errc> append_command(logfmt::EntryKind kind, PartitionId partition,
                                                          ByteView body) override;
  [[nodiscard]] std::expected<Index, Errc> set_log_start(PartitionId id, Offset start);
  [[nodiscard]] std::expected<std::int64_t, Errc> take_producer_id();
  [[nodiscard]] std::expected<Index, Errc> skip_foreign_producer_ids();
  // Requires an elected leader, which need not serve yet.
  void raise_level(FeatureLevel level);
  bool propose_catalog_fence();
  void lose_leadership() {
    level_proposed_ = FeatureLevel(0);
    fence_proposed_at_ = Index(0);
  }
  // Returns ok if commands are accepted now.
  [[nodiscard]] Errc rejection() const;

 private:
  void confirm_clock(const Partition& partition, ByteView batch, std::optional<WallMs> max_timestamp);
  // Checks the sequence number of an idempotent producer's batch. If the batch is a retry, returns the
  // position at which it was first appended. Returns nullopt if the batch is new and continues the sequence.
  [[nodiscard]] std::expected<std::optional<Appended>, Errc> respond_to_repeated(const ProducerBatch& batch,
                                                                                 const txn::Writer* writer);
  [[nodiscard]] std::expected<Index, Errc> enter(const txn::Writer& writer, const ProducerBatch& batch,
                                                 const BatchIds& ids);
  [[nodiscard]] std::expected<Appended, Errc> respond_to_dropped(Partition& partition,
                                                                 const DeduplicatedBatch& sifted,
                                                                 const ProducerBatch* sequenced);
  // Returns the entry's serial number in the ring.
  [[nodiscard]] std::expected<std::uint64_t, Errc> write(Partition& partition,
                                                         const DeduplicatedBatch& sifted, const BatchIds& ids,
                                                         std::optional<WallMs> max_timestamp);

  RaftGroupState& group_;
  Checkpointer& checkpointer_;
  FeatureLevel level_proposed_;  // the feature level that this leader has proposed, or 0
  Index fence_proposed_at_;      // the index of this leader's last `catalog_fence` entry, or 0
};

}  // namespace esc::replica
