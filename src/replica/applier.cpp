#include "applier.h"

#include <algorithm>

#include "commands.h"
#include "esc/base/fields.h"
#include "esc/wire/record_batch.h"
#include "raft_group_parts.h"

namespace esc::replica {

void Applier::advance(Index index) {
  ESC_ASSERT(index >= parts_.commit);
  if (parts_.snapshots.holds_state() || parts_.context.splitting) {
    held_commit_ = std::max(held_commit_, index);
    return;
  }
  parts_.commit = index;
  ++parts_.context.stats.commits;
  parts_.log.set_commit(index);
  // Superseded entries may be reclaimed before any later entry commits.
  next_serial_ = std::max(next_serial_, parts_.ring.entry_front());
  while (next_serial_ < parts_.ring.entry_back()) {
    const EntryRecord& record = parts_.ring.entry(next_serial_);
    if (!record.superseded && record.index > index) break;
    // An installed snapshot may already include the split.
    if (record.kind == logfmt::EntryKind::split && !record.superseded &&
        record.index > parts_.context.lineage.split_index) {
      held_commit_ = std::max(held_commit_, index);
      parts_.commit = record.index.prev();
      parts_.splitter.begin();
      return report_applied(parts_.commit);
    }
    const std::uint64_t serial = next_serial_++;
    if (!record.superseded) apply_change(serial);
    if (parts_.context.failed) return;
  }
  report_applied(index);
}

// Batches count as applied once they are readable from the ring or the files.
void Applier::report_applied(Index index) {
  parts_.log.applied(index);
  parts_.leadership.committed(index);
  parts_.waiters.committed(index);
}

void Applier::apply_deferred() {
  if (const Index held = std::exchange(held_commit_, Index(0)); held > parts_.commit) advance(held);
}

void Applier::pass_split() {
  parts_.ring.settle(next_serial_++);
  parts_.log.applied(++parts_.commit);
}

void Applier::apply_change(std::uint64_t serial) {
  const EntryRecord& record = parts_.ring.entry(serial);
  const ByteView body(record.body, record.body_bytes);
  const PartitionId partition = record.partition_id;
  switch (record.kind) {
    case logfmt::EntryKind::batch: commit_batch(serial); return;  // settled when it is in the segment file
    case logfmt::EntryKind::configuration:                        // in force since it was appended
    case logfmt::EntryKind::split:                                // see advance()
    case logfmt::EntryKind::none: break;
    case logfmt::EntryKind::noop:
      if (record.index == Index(1))
        begun_at_ = std::max(kFeatureLevelFirst, FeatureLevel(header_of(record).level_max));
      break;
    case logfmt::EntryKind::level:
      adopt_level(decode_fields<FeatureLevel>(body).value_or(kFeatureLevelFirst),
                  header_of(record).timestamp_ms);
      break;
    case logfmt::EntryKind::catalog_fence:
      parts_.catalog.adopt_fence(decode_fields<Fence>(body).value_or(Fence(0)));
      break;
    case logfmt::EntryKind::partition_config: set_rolling(partition, body); break;
    case logfmt::EntryKind::sequence: parts_.derived_state.remember_sequence(record); break;
    case logfmt::EntryKind::mirror_mark: parts_.derived_state.remember_mark(record); break;
    case logfmt::EntryKind::producer_ids: {
      const auto block = decode_fields<ProducerIdBlock>(body);
      ESC_ASSERT_MSG(block.has_value(), "a committed producer_ids entry cannot be decoded");
      parts_.derived_state.producers().commit(record.index, *block);
      break;
    }
    case logfmt::EntryKind::partition_create: create_partition(record.index, partition, body); break;
    case logfmt::EntryKind::partition_delete: delete_partition(partition, parts_.commit); break;
    case logfmt::EntryKind::metadata:
    case logfmt::EntryKind::coordinator:
    case logfmt::EntryKind::transactional_id:
      if (parts_.context.state_machines.apply(record.kind, record.index, header_of(record).timestamp_ms,
                                              body))
        break;
      return parts_.context.fail("entry " + std::to_string(record.index.value()) + " of Raft group " +
                                 std::to_string(parts_.context.options.id.value()) +
                                 " is a command that this release (" ESC_VERSION
                                 ") does not support; start the newer release that wrote it");
    case logfmt::EntryKind::branch: commit_branch(record); break;
    case logfmt::EntryKind::log_start:
      move_log_start(partition, body);
      parts_.checkpointer.records_deleted(record.index);
      break;
  }
  parts_.ring.settle(serial);
}

void Applier::commit_batch(std::uint64_t serial) {
  EntryRecord& record = parts_.ring.entry(serial);
  if (record.settled) return;  // the partition was deleted
  const Partition* const before =
      record.partition != nullptr ? record.partition : parts_.partitions.find(record.partition_id);
  const Offset stable = before != nullptr ? before->last_stable_offset() : Offset(0);
  Status status = parts_.derived_state.remember_batch(record);
  if (status && record.partition == nullptr) status = take_offsets(serial);
  if (!status) return parts_.context.fail(status.error().message);
  Partition* const partition = record.partition;
  if (partition == nullptr) return;
  partition->set_high_watermark(record.last_offset.next());
  parts_.segments.add(partition->backlog(), serial, parts_.context.now);
  if (stable == record.base_offset && partition->memory().transactions.open.empty())
    return partition->notify(record.body_bytes, Errc::ok);
  partition->notify(record.body_bytes, Errc::ok, Readers::of_uncommitted);
  parts_.derived_state.branches().notify_stable(*partition, stable);
}

void Applier::commit_branch(const EntryRecord& record) {
  const auto entry = decode_fields<BranchEntry>(ByteView(record.body, record.body_bytes));
  ESC_ASSERT_MSG(entry.has_value(), "a committed transaction branch entry cannot be decoded");
  parts_.derived_state.branches().remember(record.index, header_of(record).timestamp_ms, *entry);
  parts_.participant.committed(*entry);
}

// Adds a batch to its partition at commit, when the partition is known to exist. The leader does this at
// append.
Status Applier::take_offsets(std::uint64_t serial) {
  const EntryRecord& record = parts_.ring.entry(serial);
  Partition* const partition = parts_.partitions.find(record.partition_id);
  const auto batch = wire::BatchView::parse(ByteView(record.body, record.body_bytes));
  if (partition == nullptr || (batch && Offset(batch->last_offset()) < partition->next_offset())) {
    parts_.ring.settle(serial);  // deleted since, or in the files already
    return {};
  }
  if (batch && Offset(batch->base_offset()) == partition->next_offset()) {
    parts_.tail_cache.add(*partition, serial);
    return {};
  }
  const RaftGroupOptions& options = parts_.context.options;
  return fail(Errc::corruption,
              "entry " + std::to_string(record.index.value()) + " of Raft group " +
                  std::to_string(options.id.value()) + " for " + partition->identity().topic + "-" +
                  std::to_string(partition->identity().index) + " should start at offset " +
                  std::to_string(partition->next_offset().value()) + " but " +
                  (batch ? "starts at " + std::to_string(batch->base_offset()) : "is not a record batch") +
                  ". The segment files do not match the WAL; restore the directory " +
                  options.data_directory + " or resynchronize this node from its peers");
}

void Applier::adopt_level(FeatureLevel level, WallMs at_ms) {
  RaftGroupContext& context = parts_.context;
  if (level <= context.level) return;
  if (context.level == kFeatureLevelFirst) parts_.upgraded_ms = at_ms;
  context.level = level;
  if (parts_.peers != nullptr) parts_.peers->set_version_min(level);
  context.logger.info("group_level", {{"group", context.options.id}, {"level", level}});
}

void Applier::create_partition(Index index, PartitionId id, ByteView body) {
  const auto identity = decode_identity(id, body);
  ESC_ASSERT_MSG(identity.has_value(), "a committed partition_create entry cannot be decoded");
  if (!parts_.partitions.highest_id().raise(id, index)) return;
  // A checkpoint may include partitions created after its index.
  if (parts_.partitions.find(id) == nullptr) create_partition(*identity);
}

void Applier::create_partition(const PartitionIdentity& identity) {
  RaftGroupContext& context = parts_.context;
  if (!context.recovering)
    return context.listener.on_partition(context.options.id, parts_.partitions.create(identity));
  const auto partition = parts_.partitions.open(identity, {});
  if (!partition) return context.fail(partition.error().message);
  context.listener.on_partition(context.options.id, **partition);
}

void Applier::delete_partition(PartitionId id, std::optional<Index> at) {
  Partition* const partition = parts_.partitions.find(id);
  if (partition == nullptr) return;
  parts_.checkpointer.state().before_deleting(*partition);
  partition->mark_deleted();
  parts_.derived_state.producers().forget(id);
  parts_.segments.drop(partition->backlog());
  // Uncommitted batches no longer need to be written.
  parts_.tail_cache.dissolve(*partition, [this](std::uint64_t serial) {
    if (serial >= next_serial_) parts_.ring.settle(serial);
  });
  partition->notify(0, Errc::not_found);
  parts_.context.listener.on_partition(parts_.context.options.id, *partition);
  parts_.partitions.remove(id, at);
}

void Applier::move_log_start(PartitionId id, ByteView body) {
  Partition* const partition = parts_.partitions.find(id);
  const auto start = decode_fields<Offset>(body);
  if (partition == nullptr || !start) return;
  parts_.expiry.log_start_committed(id);
  // If all records are deleted, every member rolls at this offset, so the last segment can be removed too.
  // The members that applied an entry of feature level 1 did not roll.
  if (*start == partition->high_watermark() && parts_.context.level > kFeatureLevelFirst)
    partition->log().begin_segment(*start);
  partition->set_log_start(*start);
}

// Uses the high watermark because, unlike the end of the files, it is the same on every member at this entry.
void Applier::set_rolling(PartitionId id, ByteView body) {
  Partition* const partition = parts_.partitions.find(id);
  const auto rules = decode_rolling(body);
  if (partition != nullptr && rules) partition->set_rolling(partition->high_watermark(), *rules);
}

}  // namespace esc::replica
