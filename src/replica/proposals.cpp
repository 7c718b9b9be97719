#include "proposals.h"

#include <algorithm>
#include <cstring>

#include "commands.h"
#include "esc/wire/record_batch.h"
#include "log/checkpointer.h"
#include "raft_group_state.h"

namespace esc::replica {

Errc Proposals::accepting() const {
  if (const Errc code = rejection(); code != Errc::ok) return code;
  if (group_.segments.disk_full()) return Errc::no_space;
  // A WAL at its size limit is only busy if a checkpoint will free space.
  if (group_.log.disk_is_short())
    return checkpointer_.makes_room(group_.context.now) ? Errc::busy : Errc::no_space;
  return Errc::ok;
}

Errc Proposals::rejection() const {
  if (group_.context.failed) return Errc::io_error;
  return group_.leading && !group_.context.shutting_down ? Errc::ok : Errc::not_leader;
}

std::expected<Appended, Errc> Proposals::append_batch(Partition& partition, ByteView batch,
                                                      const BatchIds& ids,
                                                      std::optional<WallMs> max_timestamp,
                                                      const txn::Writer* writer) {
  if (const Errc code = accepting(); code != Errc::ok) return std::unexpected(code);
  if (partition.deleted()) return std::unexpected(Errc::not_found);
  if (partition.leaving()) return std::unexpected(Errc::not_leader);
  // The local clock may be wrong. The other voters send their readings right after they connect. If two
  // clocks differ and no earlier time is known, a third one must decide.
  const RaftGroupClock& clock = group_.context.clock;
  if (partition.log_append_time() && !(clock.heard() && clock.is_known()) &&
      group_.expected_voters().size() > 1)
    return std::unexpected(Errc::not_leader);
  auto sequenced = producer_batch(partition.id(), batch);
  if (sequenced) {
    const auto repeated = respond_to_repeated(*sequenced, writer);
    if (!repeated) return std::unexpected(repeated.error());
    if (*repeated) return **repeated;
  }
  if (const Errc code = waits_for_transaction(partition, ids, writer); code != Errc::ok)
    return std::unexpected(code);
  const auto branch = writer != nullptr ? enter(*writer, *sequenced, ids) : Index(0);
  if (!branch) return std::unexpected(branch.error());
  confirm_clock(partition, batch, max_timestamp);
  const auto sifted = group_.derived_state.ids().remove_duplicates(partition, batch, ids);
  if (!sifted) return std::unexpected(sifted.error());
  RaftGroupStats& stats = group_.context.stats;
  stats.event_ids_looked_up += ids.ids.size();
  stats.event_ids_seen_before += sifted->duplicates;
  if (sifted->batch.empty()) {
    auto answer = respond_to_dropped(partition, *sifted, sequenced ? &*sequenced : nullptr);
    if (answer) answer->branch = *branch;
    return answer;
  }
  if (sifted->batch.data() != batch.data()) max_timestamp.reset();  // the rewritten header is correct
  const auto serial = write(partition, *sifted, ids, max_timestamp);
  if (!serial) {
    group_.derived_state.ids().take_back(partition, ids);
    return std::unexpected(serial.error());
  }
  const EntryRecord& record = group_.ring.entry(*serial);
  if (sequenced) {
    place(*sequenced, record);
    group_.derived_state.producers().appended(*sequenced);
  }
  if (writer != nullptr)
    group_.participant.wrote(*writer, partition,
                             ids.ids.empty() ? ids.ids : group_.derived_state.ids().kept());
  group_.log.count_events(static_cast<std::uint32_t>(record.last_offset.next() - record.base_offset));
  ++stats.batches_appended;
  stats.bytes_appended += sifted->batch.size();
  const WallMs append_time = partition.log_append_time() ? record.max_timestamp : -1;
  return Appended{record.index, record.base_offset, false, sifted->duplicates, append_time, *branch};
}

// A record whose event id is in another open transaction is a duplicate only if that transaction commits.
Errc Proposals::waits_for_transaction(const Partition& partition, const BatchIds& ids,
                                      const txn::Writer* writer) const {
  if (writer != nullptr && group_.participant.holds_up(*writer)) return Errc::timeout;
  const PartitionIds* const known = partition.memory().ids.get();
  if (known == nullptr || known->undecided.empty()) return Errc::ok;
  const Index own = writer != nullptr ? group_.participant.branch_of(*writer) : Index(0);
  const auto is_anothers = [&](dedup::Id id) {
    const auto branch = id.none() ? std::nullopt : known->undecided.find(id);
    return branch && static_cast<std::uint64_t>(branch->value()) != own.value();
  };
  return std::ranges::any_of(ids.ids, is_anothers) ? Errc::already_exists : Errc::ok;
}

// An unknown producer may normally start at any sequence number. In a transaction, that could lose or
// duplicate a batch. Reject the batch if its epoch must start at 0 or if the producer was evicted
// mid-transaction.
std::expected<Index, Errc> Proposals::enter(const txn::Writer& writer, const ProducerBatch& batch,
                                            const BatchIds& ids) {
  const bool in_the_middle = (writer.second_version && batch.batch.first_sequence != 0) ||
                             group_.participant.has_written(writer, batch.key.partition);
  if (in_the_middle && !group_.derived_state.producers().knows(batch.key))
    return std::unexpected(Errc::out_of_order);
  if (!group_.participant.admits_ids(writer, ids.ids.size())) return std::unexpected(Errc::no_space);
  return group_.participant.enter(writer);
}

// Uses the producer's timestamps as an independent check of the local clock.
void Proposals::confirm_clock(const Partition& partition, ByteView batch,
                              std::optional<WallMs> max_timestamp) {
  if (!group_.context.clock.doubts() || partition.log_append_time()) return;
  const auto view = wire::BatchView::parse(batch);
  group_.context.clock.confirm(max_timestamp.value_or(view ? view->max_timestamp() : -1), group_.context.now);
}

std::expected<std::optional<Appended>, Errc> Proposals::respond_to_repeated(const ProducerBatch& batch,
                                                                            const txn::Writer* writer) {
  const ProducerVerdict verdict = group_.derived_state.producers().evaluate(batch);
  switch (verdict.code) {
    case Errc::ok: return std::nullopt;
    case Errc::busy:
    case Errc::producers_full: return std::unexpected(verdict.code);
    case Errc::already_exists: {
      // The original is valid only while its transaction branch is open.
      const Index branch = writer != nullptr ? group_.participant.branch_of(*writer) : Index(0);
      if (writer != nullptr && (branch == Index(0) || verdict.original->index < branch))
        return std::unexpected(Errc::stale_epoch);
      ++group_.context.stats.duplicate_batches;
      const bool early = group_.context.is_injected(InjectedBug::duplicate_without_commit);
      return Appended{.index = early ? group_.commit : verdict.original->index,
                      .base_offset = verdict.original->base_offset,
                      .duplicate = true,
                      .branch = branch};
    }
    default: ++group_.context.stats.sequence_errors; return std::unexpected(verdict.code);
  }
}

// Handles a batch that contains only duplicates. An idempotent producer's sequence must still advance, or its
// next batch would be out of order.
std::expected<Appended, Errc> Proposals::respond_to_dropped(Partition& partition,
                                                            const DeduplicatedBatch& sifted,
                                                            const ProducerBatch* sequenced) {
  Appended answer{group_.commit, sifted.first_original, true, sifted.duplicates};
  const bool early = group_.context.is_injected(InjectedBug::event_id_without_commit);
  if (sifted.newest_original >= partition.high_watermark() && !early)
    answer.index = group_.tail_cache.entry_of(partition, sifted.newest_original).index;
  if (sequenced == nullptr) return answer;
  ProducerBatch advanced = *sequenced;
  advanced.batch.base_offset = sifted.first_original;
  advanced.batch.last_offset = sifted.newest_original;
  const auto index = append_command(logfmt::EntryKind::sequence, partition.id(), encode_sequence(advanced));
  if (!index) return std::unexpected(index.error());
  advanced.batch.index = *index;
  advanced.batch.time = group_.context.time();
  group_.derived_state.producers().appended(advanced);
  answer.index = *index;
  return answer;
}

std::expected<std::uint64_t, Errc> Proposals::write(Partition& partition, const DeduplicatedBatch& sifted,
                                                    const BatchIds& ids,
                                                    std::optional<WallMs> max_timestamp) {
  EventIds& event_ids = group_.derived_state.ids();
  const std::size_t batch_bytes = sifted.batch.size();
  const bool with_ids = !ids.ids.empty();
  const std::size_t body_bytes = with_ids ? event_ids.body_bytes(batch_bytes) : batch_bytes;
  if (!group_.log.takes(body_bytes)) return std::unexpected(Errc::too_large);
  const auto entry_bytes = static_cast<std::uint32_t>(body_bytes);
  auto allocation = group_.log.allocate(entry_bytes, ReplicatedLog::For::producers);
  if (!allocation) return std::unexpected(allocation.error());
  const ByteSpan body(allocation->entry + logfmt::kEntryHeaderBytes, batch_bytes);
  std::memcpy(body.data(), sifted.batch.data(), batch_bytes);
  wire::stamp_base_offset(body, partition.next_offset().value());
  wire::stamp_leader_epoch(body, static_cast<std::int32_t>(group_.log.term().value()));
  if (max_timestamp) wire::stamp_max_timestamp(body, *max_timestamp);
  if (partition.log_append_time()) wire::stamp_log_append_time(body, group_.context.present());
  group_.log.finish(*allocation, logfmt::EntryKind::batch, partition.id(), entry_bytes);
  if (with_ids) event_ids.write(group_.ring.entry(allocation->serial), sifted, ids.limits);
  group_.tail_cache.add(partition, allocation->serial);
  return allocation->serial;
}

std::expected<Index, Errc> Proposals::append_command(logfmt::EntryKind kind, PartitionId partition,
                                                     ByteView body) {
  if (const Errc code = rejection(); code != Errc::ok) return std::unexpected(code);
  if (logfmt::since(kind) > group_.context.level) return std::unexpected(Errc::unsupported);
  if (const Partition* const target = group_.partitions.find(partition);
      target != nullptr && target->leaving())
    return std::unexpected(Errc::not_leader);
  return group_.log.append(kind, partition, body);
}

std::expected<Index, Errc> Proposals::set_log_start(PartitionId id, Offset start) {
  return append_command(logfmt::EntryKind::log_start, id, encode_fields(start));
}

std::expected<std::int64_t, Errc> Proposals::take_producer_id() {
  if (const Errc code = rejection(); code != Errc::ok) return std::unexpected(code);
  Producers& producers = group_.derived_state.producers();
  if (const auto id = producers.take_id()) return *id;
  const auto block = producers.block_to_ask_for();
  if (!block) return std::unexpected(block.error());
  const auto entry = append_command(logfmt::EntryKind::producer_ids, PartitionId(0), encode_fields(*block));
  if (!entry) return std::unexpected(entry.error());
  producers.block_asked(*entry);
  return std::unexpected(Errc::busy);
}

std::expected<Index, Errc> Proposals::skip_foreign_producer_ids() {
  constexpr std::uint64_t kForeignIdsEnd = std::uint64_t{1} << 32;
  constexpr std::uint64_t kRandomIdsEnd = std::uint64_t{1} << (txn::kProducerCountBits - 1);
  if (group_.derived_state.producers().ids_given() >= kForeignIdsEnd) return group_.commit;
  const std::uint64_t first = kForeignIdsEnd + group_.context.env.prng.below(kRandomIdsEnd - kForeignIdsEnd);
  return append_command(logfmt::EntryKind::producer_ids, PartitionId(0),
                        encode_fields(ProducerIdBlock{first, 0}));
}

void Proposals::raise_level(FeatureLevel level) {
  const RaftGroupContext& context = group_.context;
  ESC_ASSERT(level <= context.options.level_max);
  if (level <= std::max(context.level, level_proposed_) || context.failed || context.shutting_down) return;
  if (group_.log.append(logfmt::EntryKind::level, PartitionId(0), encode_fields(level)))
    level_proposed_ = level;
}

bool Proposals::propose_catalog_fence() {
  if (fence_proposed_at_ > group_.commit || group_.context.level < kLevelOfFences) return false;
  const std::optional<Fence> fence = group_.catalog.next_fence(group_.log.core().configuration());
  if (!fence) return false;
  const auto index = append_command(logfmt::EntryKind::catalog_fence, PartitionId(0), encode_fields(*fence));
  if (index) fence_proposed_at_ = *index;
  return index.has_value();
}

}  // namespace esc::replica
