// The idempotent producers of a group: which of their batches the log has, and the ids that they get. Private
// to the group.
//
// What is committed is the same on every member; a leader also knows what it has appended.
//
// Threading: the group's core. Memory: see ProducerTable.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "../commands.h"
#include "esc/replica/appended.h"
#include "producer_table.h"

namespace esc::replica {

class Producers {
 public:
  explicit Producers(RaftGroupId group) : group_(group) {}

  // --- a leader's ----------------------------------------------------------------------------------

  // Whether the batch is the next one of its producer: see replica::evaluate. busy: too many producers at
  // once wait for their commit.
  [[nodiscard]] ProducerVerdict evaluate(const ProducerBatch& batch) const;
  [[nodiscard]] bool knows(const ProducerKey& key) const { return pending_.find(committed_, key) != nullptr; }
  void appended(const ProducerBatch& batch) { pending_.add(committed_, batch); }
  // An id that no producer of the cluster has had. Nothing: a block of ids is needed, see block_to_ask_for().
  [[nodiscard]] std::optional<std::int64_t> take_id();
  // The next block, which is to be committed by the entry that block_asked() names. busy: one is on its way.
  // out_of_range: there are no ids any more.
  [[nodiscard]] std::expected<ProducerIdBlock, Errc> block_to_ask_for() const;
  void block_asked(Index entry) { block_entry_ = entry; }
  // What was appended and is not committed is forgotten: the next leader knows whether it happened.
  void lose_leadership();

  // --- every member's --------------------------------------------------------------------------------

  void commit(const ProducerBatch& batch);
  void commit(Index entry, const ProducerIdBlock& block);
  void forget(PartitionId partition);
  [[nodiscard]] std::vector<ProducerInfo> of(PartitionId partition) const;

  // For checkpoints: what is known of the producers, and how many ids were given out.
  [[nodiscard]] ProducerTable& table() { return committed_; }
  [[nodiscard]] const ProducerTable& table() const { return committed_; }
  [[nodiscard]] std::uint64_t ids_given() const { return ids_given_; }
  void learn_ids_given(std::uint64_t count) { ids_given_ = std::max(ids_given_, count); }

 private:
  RaftGroupId group_;
  ProducerTable committed_;
  ProducerOverlay pending_;
  std::uint64_t ids_given_ = 0;  // by this group: committed blocks
  std::uint64_t next_id_ = 0;    // of this leader's block
  std::uint64_t ids_end_ = 0;
  Index block_entry_{0};  // that will bring the next one; 0: none is on its way
};

}  // namespace esc::replica
