#include "deduper.h"

#include <algorithm>
#include <utility>

#include "esc/dedup/id_block.h"
#include "esc/wire/event_id.h"

namespace esc::replica {
namespace {

// Lets a dedup::Window read its entries from the event id files.
class Source final : public dedup::EntrySource {
 public:
  Source(IdFiles& files, PartitionId partition) : files_(files), partition_(partition) {}
  const dedup::Entry* read(dedup::Place place) override { return files_.read(partition_, place); }

 private:
  IdFiles& files_;
  PartitionId partition_;
};

}  // namespace

std::expected<DeduplicatedBatch, Errc> Deduper::remove_duplicates(Partition& partition, PartitionIds& ids,
                                                                  Offset next, ByteView batch,
                                                                  const BatchIds& given, WallMs now) {
  if (drop_size_ < given.ids.size()) {
    drop_size_ = std::max<std::size_t>(given.ids.size(), 1024);
    drop_ = std::make_unique<bool[]>(drop_size_);
  }
  DeduplicatedBatch sifted;
  const auto known = find_committed(partition.id(), ids, given, now, sifted);
  if (!known) return std::unexpected(known.error());
  if (!*known) return std::unexpected(Errc::busy);
  const bool is_full = ids.used(now, given.limits.window_ms) >= given.limits.ids_max();
  find_pending(ids, next, given, sifted);
  if (is_full && !std::ranges::all_of(kept_, &dedup::Id::none)) {
    take_back(ids);
    return std::unexpected(Errc::event_ids_full);
  }
  if (sifted.duplicates == 0) {
    sifted.batch = batch;
  } else if (sifted.duplicates < given.ids.size()) {
    const auto rest = rewrite(batch, given.ids.size());
    if (!rest) {
      take_back(ids);
      return std::unexpected(rest.error());
    }
    sifted.batch = *rest;
  }
  return sifted;
}

// Returns false if the lookup must wait for a disk read.
std::expected<bool, Errc> Deduper::find_committed(PartitionId partition, const PartitionIds& ids,
                                                  const BatchIds& given, WallMs now,
                                                  DeduplicatedBatch& sifted) {
  for (const dedup::Id& id : given.ids) {
    ids.window.prefetch(id);
    ids.pending.prefetch(id);
  }
  Source source(files_, partition);
  bool known = true;
  for (std::size_t i = 0; i < given.ids.size(); ++i) {
    drop_[i] = false;
    if (given.ids[i].none()) continue;
    const dedup::Found found = ids.window.find(given.ids[i], now, given.limits, source);
    if (found.state == dedup::Found::State::unknown) known = false;
    if (found.state != dedup::Found::State::duplicate) continue;
    drop_[i] = true;
    ++sifted.duplicates;
    if (i == 0) sifted.first_original = found.original;
    sifted.newest_original = std::max(sifted.newest_original, found.original);
  }
  if (const Errc code = files_.take_read_error(); code != Errc::ok) {
    files_.settle();
    return std::unexpected(Errc::io_error);
  }
  if (known) files_.settle();
  return known;
}

void Deduper::find_pending(PartitionIds& ids, Offset next, const BatchIds& given, DeduplicatedBatch& sifted) {
  kept_.clear();
  deltas_.clear();
  for (std::size_t i = 0; i < given.ids.size(); ++i) {
    if (drop_[i]) continue;
    const dedup::Id id = given.ids[i];
    const Offset offset = next + static_cast<std::int64_t>(kept_.size());
    const auto held = id.none() ? std::nullopt : ids.pending.insert(id, offset);
    if (!held) {
      kept_.push_back(id);
      continue;
    }
    drop_[i] = true;
    ++sifted.duplicates;
    if (i == 0) sifted.first_original = *held;
    sifted.newest_original = std::max(sifted.newest_original, *held);
  }
}

// The source has read the records of every batch that has ids there, with the same limits.
bool Deduper::read_copy(wire::BatchView batch, const CopiedIds& copied) {
  kept_.clear();
  deltas_.clear();
  if (std::cmp_greater(batch.record_count(), dedup::kBatchRecordsMax)) return false;
  const auto plain = records_.of(batch);
  if (!plain) return false;
  wire::RecordIterator records(*plain, batch.record_count());
  while (const auto record = records.next()) {
    wire::NullableBytes id;
    if (!wire::read_event_id(*record, copied.rule, id) || record->offset_delta < 0) return false;
    const bool counts = id && Offset(batch.base_offset() + record->offset_delta) >= copied.from;
    kept_.push_back(counts ? dedup::make_id(copied.key, *id) : dedup::Id{});
    if (has_gaps(batch)) deltas_.push_back(static_cast<std::uint32_t>(record->offset_delta));
  }
  return !records.failed() && !std::ranges::all_of(kept_, &dedup::Id::none);
}

void Deduper::take_back(PartitionIds& ids) {
  for (const dedup::Id& id : kept_) ids.pending.erase(id);
}

// Rebuilds a batch without its duplicates. This is rare. The buffers grow as needed and are kept.
std::expected<ByteView, Errc> Deduper::rewrite(ByteView batch_bytes, std::size_t records) {
  const wire::BatchView batch = *wire::BatchView::parse(batch_bytes);
  const auto plain = records_.of(batch);
  if (!plain) return plain;
  if (batch.codec() != wire::Codec::none && plain_.size() < plain->size()) plain_.resize(plain->size());
  const std::size_t out_bytes =
      wire::kBatchHeaderBytes + wire::compressed_bytes_max(batch.codec(), plain->size());
  if (out_.size() < out_bytes) out_.resize(out_bytes);
  return wire::remove_records(batch, *plain, {drop_.get(), records}, {.plain = plain_, .out = out_});
}

}  // namespace esc::replica
