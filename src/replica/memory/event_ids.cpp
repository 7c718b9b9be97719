#include "event_ids.h"

#include <algorithm>
#include <cstring>

#include "../paths.h"
#include "esc/dedup/id_block.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {

EventIds::EventIds(const RaftGroupContext& context, const PartitionSet& partitions)
    : context_(context),
      partitions_(partitions),
      deduper_(context.env.disk, event_ids_path(context.options.data_directory)) {}

std::expected<DeduplicatedBatch, Errc> EventIds::remove_duplicates(Partition& partition, ByteView batch,
                                                                   const BatchIds& ids) {
  if (ids.ids.empty()) return DeduplicatedBatch{.batch = batch};
  ESC_ASSERT(ids.ids.size() == static_cast<std::size_t>(wire::BatchView::parse(batch)->record_count()));
  PartitionIds& known = partition.memory().event_ids();
  if (context_.is_injected(InjectedBug::event_ids_evicted) &&
      known.used(context_.time(), ids.limits.window_ms) >= ids.limits.ids_max())
    known.window.clear();
  return deduper_.remove_duplicates(partition, known, partition.next_offset(), batch, ids, context_.time());
}

bool EventIds::read_copy(wire::BatchView batch, const CopiedIds& copied) {
  return copied.from >= Offset(0) && Offset(batch.last_offset()) >= copied.from && !batch.control() &&
         context_.level >= kLevelOfCopiedIds && !context_.is_injected(InjectedBug::event_ids_not_copied) &&
         deduper_.read_copy(batch, copied);
}

// The ids are pending, because clients can write after a promotion while this entry is still uncommitted.
void EventIds::write_copy(Partition& partition, EntryRecord& record, ByteView batch,
                          const dedup::Limits& limits) {
  write(record, {.batch = batch}, limits);
  const Offset base(wire::BatchView::parse(batch)->base_offset());
  const std::span<const std::uint32_t> deltas = deduper_.deltas();
  for (std::uint32_t i = 0; i < kept().size(); ++i) {
    if (!kept()[i].none())
      partition.memory().event_ids().pending.insert(kept()[i], base + (deltas.empty() ? i : deltas[i]));
  }
}

void EventIds::take_back(Partition& partition, const BatchIds& ids) {
  if (!ids.ids.empty()) deduper_.take_back(partition.memory().event_ids());
}

std::size_t EventIds::body_bytes(std::size_t batch_bytes) const {
  return dedup::body_bytes_with_ids(batch_bytes, deduper_.kept().size(), !deduper_.deltas().empty());
}

void EventIds::write(EntryRecord& record, const DeduplicatedBatch& sifted,
                     const dedup::Limits& limits) const {
  std::byte* const entry = const_cast<std::byte*>(record.body) - logfmt::kEntryHeaderBytes;
  logfmt::EntryHeader header;
  std::memcpy(&header, entry, sizeof header);
  const std::size_t batch_bytes = sifted.batch.size();
  dedup::IdBlock::write(ByteSpan(entry + logfmt::kEntryHeaderBytes, header.size), batch_bytes,
                        deduper_.kept(), limits, deduper_.deltas());
  header.flags |= logfmt::kEntryHasIds;
  header.dropped = sifted.duplicates;
  logfmt::store_entry_header(entry, header);
  record.body_bytes = static_cast<std::uint32_t>(batch_bytes);
  record.ids_bytes = header.size - record.body_bytes;
}

void EventIds::lose_leadership() {
  for (Partition* partition : partitions_.list()) {
    if (partition->memory().ids == nullptr) continue;
    partition->memory().ids->pending.clear();
    partition->memory().ids->undecided.clear();
  }
}

Status EventIds::remember(Partition& partition, const EntryRecord& record, const wire::BatchView& batch,
                          OpenTransaction* open) {
  const logfmt::EntryHeader header = header_of(record);
  if ((header.flags & logfmt::kEntryHasIds) == 0) return {};
  const auto block = dedup::IdBlock::read(ByteView(record.body, header.size), batch.size(),
                                          static_cast<std::size_t>(batch.record_count()), has_gaps(batch));
  if (!block) {
    return fail(Errc::unsupported,
                "entry " + std::to_string(record.index.value()) + " of Raft group " +
                    std::to_string(context_.options.id.value()) +
                    " has event ids that cannot be decoded; it was written by an incompatible build");
  }
  if (open != nullptr) {
    open->limits = block->limits();
    for (std::size_t i = 0; i < block->size(); ++i)
      if (!block->id(i).none())
        open->ids.push_back({block->id(i), Offset(batch.base_offset() + block->offset_delta(i))});
    return {};
  }
  PartitionIds& ids = partition.memory().event_ids();
  const bool injected_bug = context_.is_injected(InjectedBug::event_ids_by_local_clock);
  ids.window.begin(injected_bug ? context_.env.clock.wall_ms() : header.timestamp_ms, block->limits());
  for (std::size_t i = 0; i < block->size(); ++i) ids.window.prefetch_for_insert(block->id(i));
  for (std::size_t i = 0; i < block->size(); ++i) {
    const dedup::Id id = block->id(i);
    if (id.none()) continue;
    ids.window.insert(id, Offset(batch.base_offset() + block->offset_delta(i)));
    ids.pending.erase(id);
  }
  return {};
}

void EventIds::forget_deleted_partition(Partition& partition) {
  if (partition.memory().ids == nullptr) return;
  dedup::Window& window = partition.memory().ids->window;
  window.clear();
  for (const std::uint64_t generation : window.take_forgotten()) files().remove(partition.id(), generation);
}

void EventIds::collect(Partition& partition, std::vector<ForgottenIds>& forgotten) {
  if (partition.memory().ids == nullptr) return;
  dedup::Window& window = partition.memory().ids->window;
  for (auto& part : window.take_unflushed()) files().add(partition.id(), std::move(part));
  for (const std::uint64_t generation : window.take_forgotten())
    forgotten.push_back({partition.id(), generation});
}

Status EventIds::load_files() {
  io::Files& disk = context_.env.files;
  if (Status status = disk.make_directories(files().directory()); !status) return status;
  std::vector<std::string> names;
  for (Partition* partition : partitions_.list()) {
    if (partition->memory().ids == nullptr) continue;
    dedup::Window& window = partition->memory().ids->window;
    for (const dedup::Window::File& file : window.files())
      names.push_back(IdFiles::name(partition->id(), file.generation));
    if (Status status = files().load(disk, partition->id(), window); !status) return status;
  }
  return files().find_orphan_files(disk, std::move(names));
}

std::vector<ForgottenIds> EventIds::live() const {
  std::vector<ForgottenIds> live;
  for (const Partition* partition : partitions_.list()) {
    if (partition->memory().ids == nullptr) continue;
    for (const std::uint64_t generation : partition->memory().ids->window.live())
      live.push_back({partition->id(), generation});
  }
  return live;
}

EventIdStats EventIds::stats() const {
  EventIdStats stats;
  for (const Partition* partition : partitions_.list()) {
    if (partition->memory().ids == nullptr) continue;
    const dedup::Window& window = partition->memory().ids->window;
    stats.ids += window.ids();
    stats.memory_bytes += window.memory_bytes();
    stats.expired += window.expired();
  }
  stats.file_reads = files().blocks_read();
  return stats;
}

}  // namespace esc::replica
