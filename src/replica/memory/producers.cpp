#include "producers.h"

namespace esc::replica {
namespace {

constexpr std::uint32_t kIdsPerBlock = 1000;
// A producer id combines the Raft group id and a counter, so it is unique without coordination.
constexpr std::uint32_t kCountBits = txn::kProducerCountBits;
constexpr std::uint64_t kIdsMax = (std::uint64_t{1} << kCountBits) - kIdsPerBlock;

}  // namespace

ProducerVerdict Producers::evaluate(const ProducerBatch& batch) const {
  const ProducerVerdict verdict = replica::evaluate(pending_.find(committed_, batch.key), batch);
  if (verdict.code == Errc::ok && !pending_.has_room(batch.key)) return {Errc::busy};
  return verdict;
}

std::optional<std::int64_t> Producers::take_id() {
  if (next_id_ >= ids_end_) return std::nullopt;
  return static_cast<std::int64_t>((std::uint64_t{group_.value()} << kCountBits) | next_id_++);
}

std::expected<ProducerIdBlock, Errc> Producers::block_to_ask_for() const {
  if (block_entry_ != Index(0)) return std::unexpected(Errc::busy);
  if (ids_given_ > kIdsMax) return std::unexpected(Errc::out_of_range);
  return ProducerIdBlock{ids_given_, kIdsPerBlock};
}

void Producers::lose_leadership() {
  pending_.clear();
  next_id_ = ids_end_ = 0;
  block_entry_ = Index(0);
}

void Producers::commit(const ProducerBatch& batch) {
  committed_.apply(batch);
  pending_.committed(batch.key, batch.batch.index);
}

// Only the leader that proposed a block uses it. Its remaining ids are abandoned when the leader changes.
// An empty block skips all lower ids, also those of a block that was proposed before it committed.
void Producers::commit(Index entry, const ProducerIdBlock& block) {
  const bool is_skipped = block.first < ids_given_;
  raise_ids_given(block.first + block.count);
  if (block.count == 0) next_id_ = ids_end_;
  if (entry != block_entry_) return;
  block_entry_ = Index(0);
  if (is_skipped) return;
  next_id_ = block.first;
  ids_end_ = block.first + block.count;
}

void Producers::forget(PartitionId partition) {
  committed_.forget(partition);
  pending_.forget(partition);
}

std::vector<ProducerInfo> Producers::of(PartitionId partition) const {
  std::vector<ProducerInfo> found;
  committed_.for_each(partition, [&](const ProducerKey& key, const ProducerState& state) {
    const SequencedBatch& last = state.batches[state.batches.size() - 1];
    found.push_back({key.producer, state.epoch, last.last_sequence, last.time});
  });
  return found;
}

}  // namespace esc::replica
