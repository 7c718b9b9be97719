#include "producers.h"

namespace esc::replica {
namespace {

constexpr std::uint32_t kIdsPerBlock = 1000;
// A producer id combines the Raft group id and a counter, so it is unique without coordination.
constexpr std::uint32_t kCountBits = txn::kProducerCountBits;
constexpr std::uint64_t kIdsMax = (std::uint64_t{1} << kCountBits) - kIdsPerBlock;
// Below kLevelOfKeptProducers, the other replicas evict at this size and cannot load a larger table. The
// leader then admits every producer, as they do.
constexpr std::uint32_t kProducersMaxBefore = 65'536;

}  // namespace

ProducerVerdict Producers::evaluate(const ProducerBatch& batch) {
  const ProducerVerdict verdict = replica::evaluate(pending_.find(committed_, batch.key), batch);
  return verdict.code == Errc::ok ? ProducerVerdict{admit(batch.key)} : verdict;
}

std::uint32_t Producers::capacity() const {
  const std::uint32_t maximum = context_.options.producers_max;
  return context_.level >= kLevelOfKeptProducers ? maximum : std::min(maximum, kProducersMaxBefore);
}

// The active entries and the producers of uncommitted batches together always fit into the table. An idle
// entry needs room too, because an earlier batch may evict it before its own batch commits.
Errc Producers::admit(const ProducerKey& key) {
  if (!pending_.has_room(key)) return Errc::busy;
  if (committed_.size() + pending_.size() < capacity() || pending_.contains(key) ||
      capacity() < context_.options.producers_max ||
      context_.is_injected(InjectedBug::active_producer_evicted))
    return Errc::ok;
  const std::uint32_t active = committed_.count_active(context_.time());
  if (const ProducerState* const known = committed_.find(key); known != nullptr && !known->idle)
    return Errc::ok;
  if (active >= capacity()) return Errc::producers_full;
  return active + pending_.size() < capacity() ? Errc::ok : Errc::busy;
}

std::optional<std::int64_t> Producers::take_id() {
  if (next_id_ >= ids_end_) return std::nullopt;
  return static_cast<std::int64_t>((std::uint64_t{context_.options.id.value()} << kCountBits) | next_id_++);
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

void Producers::commit(ProducerBatch batch) {
  if (context_.level < kLevelOfClockSteps)
    batch.time_in_doubt = false;  // all replicas must expire the same state
  committed_.apply(batch, capacity());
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
