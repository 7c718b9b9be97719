// What a leader takes into the group's log: batches of producers, and commands. Private to the group; what
// the functions promise stands at those of the same name in Group.
//
// Threading: the group's core. Nothing is allocated per batch.
#pragma once

#include <expected>
#include <optional>

#include "esc/logfmt/entry.h"
#include "esc/replica/appended.h"
#include "memory/deduper.h"
#include "memory/producer_state.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;

class Proposals {
 public:
  Proposals(RaftGroupState& group, Checkpointer& checkpointer) : group_(group), checkpointer_(checkpointer) {}

  [[nodiscard]] Errc accepting() const;
  [[nodiscard]] std::expected<Appended, Errc> append_batch(Partition& partition, ByteView batch,
                                                           const BatchIds& ids,
                                                           std::optional<WallMs> max_timestamp,
                                                           const txn::Writer* writer);
  // ok: it does not.
  [[nodiscard]] Errc waits_for_transaction(const Partition& partition, const BatchIds& ids,
                                           const txn::Writer* writer) const;
  [[nodiscard]] std::expected<Index, Errc> append_command(logfmt::EntryKind kind, PartitionId partition,
                                                          ByteView body);
  [[nodiscard]] std::expected<Index, Errc> set_log_start(PartitionId id, Offset start);
  [[nodiscard]] std::expected<std::int64_t, Errc> take_producer_id();
  void raise_level(FeatureLevel level);
  void lose_leadership() { level_proposed_ = FeatureLevel(0); }

 private:
  [[nodiscard]] Errc rejection() const;
  void confirm_clock(const Partition& partition, ByteView batch, std::optional<WallMs> max_timestamp);
  // Nothing: the batch is the next one of its producer.
  [[nodiscard]] std::expected<std::optional<Appended>, Errc> respond_to_repeated(const ProducerBatch& batch,
                                                                                 const txn::Writer* writer);
  [[nodiscard]] std::expected<Index, Errc> enter(const txn::Writer& writer, const ProducerBatch& batch,
                                                 const BatchIds& ids);
  [[nodiscard]] std::expected<Appended, Errc> respond_to_dropped(Partition& partition,
                                                                 const DeduplicatedBatch& sifted,
                                                                 const ProducerBatch* sequenced);
  // Returns the number of the entry's record in the ring.
  [[nodiscard]] std::expected<std::uint64_t, Errc> write(Partition& partition,
                                                         const DeduplicatedBatch& sifted, const BatchIds& ids,
                                                         std::optional<WallMs> max_timestamp);

  RaftGroupState& group_;
  Checkpointer& checkpointer_;
  FeatureLevel level_proposed_;  // by this leader; 0: none
};

}  // namespace esc::replica
