#include "producer_table.h"

#include <algorithm>

#include "../log/state_format.h"
#include "esc/base/byte_codec.h"
#include "esc/base/fields.h"
#include "esc/base/log_time.h"
#include "esc/logfmt/entry.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

// Bounds the expiry work per entry after a long idle period.
constexpr int kExpiredPerBatch = 4;
constexpr std::uint32_t kMarkedPerCall = 4 * kPendingProducersMax;
constexpr std::size_t kBatchBytes = 4 + 4 + 8 + 8 + 8 + 8;
constexpr std::size_t kProducerBytesMin = 8 + 2 + 1 + kBatchBytes;

void encode(const ProducerKey& key, const ProducerState& state, ByteWriter& writer) {
  writer.number(key.producer);
  writer.number(state.epoch);
  writer.number(static_cast<std::uint8_t>(state.batches.size()));
  for (const SequencedBatch& batch : state.batches) write_fields(writer, batch);
}

std::optional<SequencedBatch> decode_batch(ByteReader& reader) {
  const auto batch = read_fields<SequencedBatch>(reader);
  const bool valid = batch.first_sequence >= 0 && batch.last_sequence >= 0 &&
                     batch.base_offset >= Offset(0) && batch.time >= 0 && batch.index > Index(0);
  if (reader.failed() || !valid) return std::nullopt;
  return batch;
}

bool decode_state(ByteReader& reader, ProducerState& state) {
  state.epoch = reader.number<std::int16_t>();
  const auto batches = reader.number<std::uint8_t>();
  if (reader.failed() || state.epoch < 0 || batches == 0 || batches > kProducerBatchesMax) return false;
  for (std::uint8_t i = 0; i < batches; ++i) {
    const auto batch = decode_batch(reader);
    if (!batch) return false;
    if (!state.batches.empty() && batch->index <= state.batches.back().index) return false;
    state.batches.push_back(*batch);
  }
  return true;
}

}  // namespace

void ProducerTable::apply(ProducerBatch batch, std::uint32_t size_max) {
  // A producer with a wrong timestamp is still removed in LRU order, like any other.
  time_ = log_time_after(time_, batch.batch.time);
  batch.batch.time = time_;
  if (!batch.time_in_doubt) expire();
  ProducerState* state = map_.find(batch.key);
  if (state == nullptr) {
    if (map_.full() || map_.size() >= size_max) {
      erase(map_.oldest());
      ++evicted_;
    }
    state = &map_.insert(batch.key);
  } else {
    save_if_pending(batch.key, *state);
    map_.touch(batch.key);
  }
  advance(*state, batch);
}

void ProducerTable::expire() {
  for (int i = 0; i < kExpiredPerBatch && map_.size() > 0; ++i) {
    const ProducerKey oldest = map_.oldest();
    if (time_ - map_.find(oldest)->batches.back().time <= kProducerExpiryMs) return;
    erase(oldest);
  }
}

std::uint32_t ProducerTable::count_active(WallMs now) {
  mark_idle(log_time_after(time_, now), kMarkedPerCall);
  return map_.size() - map_.idle_count();
}

// An entry from a clock that was far ahead counts as idle, or it would keep all newer ones active.
void ProducerTable::mark_idle(WallMs now, std::uint32_t count_max) {
  for (; count_max > 0 && map_.oldest_active() != nullptr; --count_max) {
    const WallMs used = map_.oldest_active()->batches.back().time;
    if (now - used <= kProducerIdleMs && !was_far_ahead(used, now)) return;
    map_.mark_idle();
  }
}

void ProducerTable::erase(ProducerKey key) {
  if (out_ != nullptr) save_if_pending(key, *map_.find(key));
  map_.erase(key);
}

// Resets the time to that of the newest entry, so that a table loaded from a checkpoint behaves identically.
void ProducerTable::forget(PartitionId partition) {
  if (out_ != nullptr)
    map_.for_each(partition, [this](const auto& key, const auto& state) { save_if_pending(key, state); });
  map_.erase_partition(partition);
  time_ = map_.size() == 0 ? 0 : map_.find(map_.newest())->batches.back().time;
}

void ProducerTable::clear() {
  map_.clear();
  time_ = 0;
}

void ProducerTable::begin_saving(StateRecords& out, bool everything) {
  out_ = &out;
  saving_above_ = everything ? 0 : saving_through_;
  saving_through_ = map_.last_serial();
  map_.begin_walk();
}

bool ProducerTable::save_some() {
  if (out_ == nullptr) return true;
  for (; map_.walked() != nullptr && map_.walked()->serial > saving_above_; map_.walk_on()) {
    if (out_->budget_used()) return false;
    save_if_pending(map_.walked_key(), *map_.walked());
  }
  out_ = nullptr;
  return true;
}

// The iteration runs in descending serial order, so entries above its position are already saved.
void ProducerTable::save_if_pending(const ProducerKey& key, const ProducerState& state) {
  if (out_ == nullptr || map_.walked() == nullptr) return;
  if (state.serial <= saving_above_ || state.serial > map_.walked()->serial) return;
  out_->put(StateTable::producers, state_key(key.partition, key.producer),
            [&](std::vector<std::byte>& bytes) {
              ByteWriter writer(bytes);
              writer.number(state.serial);
              encode(key, state, writer);
            });
}

std::uint64_t ProducerTable::oldest_serial() const {
  return map_.size() == 0 ? map_.last_serial() + 1 : map_.find(map_.oldest())->serial;
}

bool ProducerTable::load(PartitionId partition, ByteView bytes) {
  ByteReader reader(bytes);
  const std::uint32_t count = reader.count(kProducerBytesMin);
  for (std::uint32_t i = 0; i < count; ++i) {
    const ProducerKey key{partition, reader.number<std::int64_t>()};
    ProducerState state;
    if (!decode_state(reader, state)) return false;
    if (key.producer < 0 || map_.full() || map_.find(key) != nullptr) return false;
    map_.insert(key) = state;
    time_ = std::max(time_, state.batches.back().time);
  }
  return reader.at_end();
}

void ProducerTable::finish_load() {
  map_.sort_by_index();
  mark_idle(time_, UINT32_MAX);
}

std::optional<ProducerBatch> producer_batch(PartitionId partition, ByteView bytes) {
  const auto batch = wire::BatchView::parse(bytes);
  if (!batch || !batch->has_producer_id()) return std::nullopt;
  ProducerBatch sequenced;
  sequenced.key = {partition, batch->producer_id()};
  sequenced.epoch = batch->producer_epoch();
  sequenced.batch.first_sequence = batch->base_sequence();
  sequenced.batch.last_sequence = last_sequence(batch->base_sequence(), batch->record_count());
  sequenced.batch.base_offset = Offset(batch->base_offset());
  sequenced.batch.last_offset = Offset(batch->last_offset());
  return sequenced;
}

// Records dropped as duplicates still count toward the producer's sequence.
void place(ProducerBatch& batch, const EntryRecord& record) {
  const auto stored = wire::BatchView::parse(ByteView(record.body, record.body_bytes));
  const std::int64_t count = std::int64_t{stored->record_count()} + header_of(record).dropped;
  batch.batch.last_sequence = last_sequence(batch.batch.first_sequence, count);
  batch.batch.base_offset = Offset(stored->base_offset());
  batch.batch.last_offset = Offset(stored->last_offset());
  place_in_log(batch, record);
}

void place_in_log(ProducerBatch& batch, const EntryRecord& record) {
  const logfmt::EntryHeader header = header_of(record);
  batch.time_in_doubt = (header.flags & logfmt::kEntryTimeInDoubt) != 0;
  batch.batch.time = header.timestamp_ms;
  batch.batch.index = record.index;
}

void ProducerOverlay::add(const ProducerTable& committed, const ProducerBatch& batch) {
  ProducerState* state = map_.find(batch.key);
  if (state == nullptr) {
    const ProducerState* known = committed.find(batch.key);
    const ProducerState before = known != nullptr ? *known : ProducerState{};
    state = &map_.insert(batch.key);
    *state = before;
    state->idle = false;
  }
  advance(*state, batch);
}

void ProducerOverlay::committed(const ProducerKey& key, Index index) {
  const ProducerState* state = map_.find(key);
  if (state != nullptr && state->batches.back().index <= index) map_.erase(key);
}

}  // namespace esc::replica
