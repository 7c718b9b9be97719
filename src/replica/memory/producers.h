// Tracks the sequence numbers of a Raft group's idempotent producers and allocates producer ids. All replicas
// have the same committed state. The leader also tracks the batches that it has appended but not yet
// committed. It admits a producer only if the table has room or an idle entry, so that no replica evicts a
// producer that may still retry. To allocate ids, the leader first reserves a block of them with a Raft log
// entry.
//
// Threading: the Raft group's CPU core. Memory: see ProducerTable.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "../commands.h"
#include "../raft_group_context.h"
#include "esc/replica/appended.h"
#include "producer_table.h"

namespace esc::replica {

class Producers {
 public:
  explicit Producers(const RaftGroupContext& context)
      : context_(context), committed_(context.options.producers_max) {}

  // --- leader only ---

  // Checks the batch's sequence (see ProducerVerdict). Returns busy if too many producers have uncommitted
  // batches, and producers_full if the producer would displace an active one.
  [[nodiscard]] ProducerVerdict evaluate(const ProducerBatch& batch);
  [[nodiscard]] bool knows(const ProducerKey& key) const { return pending_.find(committed_, key) != nullptr; }
  void appended(const ProducerBatch& batch) { pending_.add(committed_, batch); }
  // Returns a cluster-wide unique producer id, or nullopt if a new block is needed (see block_to_ask_for()).
  [[nodiscard]] std::optional<std::int64_t> take_id();
  // Returns the next block of ids. The caller proposes it and passes the entry's index to block_asked().
  // Fails with busy if a block is already proposed, and with out_of_range if the ids are exhausted.
  [[nodiscard]] std::expected<ProducerIdBlock, Errc> block_to_ask_for() const;
  void block_asked(Index entry) { block_entry_ = entry; }
  // Discards the uncommitted state. The next leader determines whether those batches commit.
  void lose_leadership();

  // --- all replicas ---

  void commit(ProducerBatch batch);
  void commit(Index entry, const ProducerIdBlock& block);
  void forget(PartitionId partition);
  [[nodiscard]] std::vector<ProducerInfo> of(PartitionId partition) const;

  [[nodiscard]] ProducerUse use() { return {committed_.count_active(context_.time()), capacity()}; }

  // Checkpoints use these to save and restore the producer table and the number of reserved ids.
  [[nodiscard]] ProducerTable& table() { return committed_; }
  [[nodiscard]] const ProducerTable& table() const { return committed_; }
  [[nodiscard]] std::uint64_t ids_given() const { return ids_given_; }
  void raise_ids_given(std::uint64_t count) { ids_given_ = std::max(ids_given_, count); }

 private:
  [[nodiscard]] std::uint32_t capacity() const;
  [[nodiscard]] Errc admit(const ProducerKey& key);

  const RaftGroupContext& context_;
  ProducerTable committed_;
  ProducerOverlay pending_;
  std::uint64_t ids_given_ = 0;  // number of ids in this Raft group's committed blocks
  std::uint64_t next_id_ = 0;    // next id in this leader's block
  std::uint64_t ids_end_ = 0;
  // The index of the uncommitted entry that reserves the next block of ids, or 0 if there is none.
  Index block_entry_{0};
};

}  // namespace esc::replica
