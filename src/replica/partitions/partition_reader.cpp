#include "esc/replica/partition_reader.h"

#include <algorithm>

#include "../raft_group_state.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

ByteView batches_before(Offset until, ByteView records) {
  wire::BatchIterator batches(records);
  ByteView rest = records;
  for (auto batch = batches.next(); batch && Offset(batch->base_offset()) < until; batch = batches.next())
    rest = batches.rest();
  return records.first(records.size() - rest.size());
}

void on_partition_read(store::ReadOp& file, Errc code) {
  auto& op = *static_cast<PartitionRead*>(file.context);
  op.group->partitions.unpin();
  op.bytes = batches_before(op.until, file.bytes);
  op.first_batch_bytes = file.first_batch_bytes;
  op.done(op, code);
}

// --- searching by time ---

void find_time_in_files(TimeLookup& op, Offset from);

void finish_time_lookup(TimeLookup& op, Errc code) {
  op.group->partitions.unpin();
  op.done(op, code);
}

// Finds the first record at or after both `from` and the requested time, in a batch whose maximum timestamp
// qualifies. Returns false if the matching records were deleted.
bool find_time_in_batch(TimeLookup& op, wire::BatchView batch, Offset from) {
  op.found = {std::max(Offset(batch.base_offset()), from), batch.max_timestamp(), batch.leader_epoch()};
  // With LogAppendTime, all records have the same timestamp, but the first offsets may lack a record.
  if (batch.log_append_time() && batch.record_count() - 1 == batch.last_offset_delta()) return true;
  const auto plain = wire::batch_records(batch, op.scratch.subspan(op.scratch.size() / 2));
  if (!plain) return true;
  wire::RecordIterator records(*plain, batch.record_count());
  while (const auto record = records.next()) {
    const WallMs at =
        batch.log_append_time() ? batch.max_timestamp() : batch.base_timestamp() + record->timestamp_delta;
    const Offset offset(batch.base_offset() + record->offset_delta);
    if (at < op.timestamp || offset < from) continue;
    op.found = {offset, at, batch.leader_epoch()};
    return true;
  }
  op.found = {};
  return false;
}

void find_time_in_memory(TimeLookup& op) {
  Offset from = op.partition->log_start_offset();
  while (const EntryRecord* entry = op.group->tail_cache.at_time(*op.partition, op.timestamp, from)) {
    const auto batch = wire::BatchView::parse(ByteView(entry->body, entry->body_bytes));
    if (!batch || find_time_in_batch(op, *batch, from)) return;
    from = entry->last_offset.next();
  }
}

void on_time_found(store::TimeOp& search, Errc code) {
  auto& op = *static_cast<TimeLookup*>(search.context);
  if (op.partition->deleted()) return finish_time_lookup(op, Errc::not_found);
  if (code != Errc::ok) return finish_time_lookup(op, code);
  if (search.offset < Offset(0)) {
    find_time_in_memory(op);
    return finish_time_lookup(op, Errc::ok);
  }
  op.found = {search.offset, search.found_timestamp,
              static_cast<std::int32_t>(op.group->log.core().term().value())};
  // The store does not decompress records. Its result stays if the batch is too large for the buffer.
  const auto batch = wire::BatchView::parse(search.batch);
  if (batch && !find_time_in_batch(op, *batch, search.from))
    return find_time_in_files(op, Offset(batch->next_offset()));
  finish_time_lookup(op, Errc::ok);
}

void find_time_in_files(TimeLookup& op, Offset from) {
  op.search = store::TimeOp{};
  op.search.timestamp = op.timestamp;
  op.search.from = from;
  op.search.scratch = op.scratch.first(op.scratch.size() / 2);
  op.search.context = &op;
  op.search.done = &on_time_found;
  op.partition->log().find_time(op.search);
}

}  // namespace

bool PartitionReader::in_memory(Offset offset) const {
  return group_->tail_cache.has(*partition_, offset);
}

std::uint64_t PartitionReader::estimate_bytes(Offset from, Offset until, std::uint64_t limit) const {
  return in_memory(from) ? group_->tail_cache.bytes_from(*partition_, from, limit, until) : limit;
}

bool PartitionReader::read(PartitionRead& op) const {
  if (in_memory(op.offset)) {
    const TailCacheRead copied = group_->tail_cache.read(*partition_, op.offset, op.buffer, op.until);
    op.buffer = op.buffer.first(copied.bytes);
    op.bytes = op.buffer;
    op.first_batch_bytes = copied.bytes == 0 ? copied.needed : 0;
    return true;
  }
  store::PartitionLog& log = partition_->log();
  op.buffer = op.buffer.first(std::min<std::size_t>(op.buffer.size(), log.readable_bytes(op.offset)));
  op.group = group_;
  op.file = store::ReadOp{};
  op.file.offset = op.offset;
  op.file.buffer = op.buffer;
  op.file.context = &op;
  op.file.done = &on_partition_read;
  group_->partitions.pin();
  log.read(op.file);
  return false;
}

void PartitionReader::find_time(TimeLookup& op) const {
  op.found = {};
  op.group = group_;
  op.partition = partition_;
  group_->partitions.pin();
  find_time_in_files(op, Offset(0));
}

WallMs PartitionReader::max_timestamp() const {
  return group_->tail_cache.max_timestamp(*partition_);
}

// The list starts at the first transactional batch, because compaction removes markers and the transactional
// attribute (0x10) together, oldest first. A range without its marker would make the client skip records that
// the producer committed later.
std::optional<std::vector<AbortedTransaction>> PartitionReader::aborted_in(ByteView batches) const {
  const PartitionTransactions& transactions = partition_->memory().transactions;
  std::vector<AbortedTransaction> found;
  if (transactions.known_until == Offset(0)) return found;
  std::optional<Offset> from;
  Offset until;
  wire::BatchIterator iterator(batches);
  while (const auto batch = iterator.next()) {
    if (!from && batch->transactional()) from = Offset(batch->base_offset());
    until = Offset(batch->next_offset());
  }
  if (!from) return found;
  if (*from < transactions.forgotten_until) return std::nullopt;
  transactions.each_aborted(*from, until, [&](const AbortedTransaction& each) { found.push_back(each); });
  std::ranges::sort(found, {}, &AbortedTransaction::first);
  return found;
}

bool PartitionReader::is_aborted(wire::BatchView batch) const {
  if (!batch.transactional()) return false;
  const Offset base(batch.base_offset());
  bool aborted = false;
  partition_->memory().transactions.each_aborted(base, base.next(), [&](const AbortedTransaction& each) {
    aborted = aborted || each.producer == batch.producer_id();
  });
  return aborted;
}

std::int64_t PartitionReader::blocking_producer() const {
  const std::vector<OpenTransaction>& open = partition_->memory().transactions.open;
  return open.empty() ? -1 : open.front().owner.producer;
}

}  // namespace esc::replica
