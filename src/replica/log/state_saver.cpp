#include "state_saver.h"

#include <algorithm>

#include "../raft_group_state.h"
#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::replica {
namespace {

// The cost of comparing a partition with its saved record (mostly cache misses), expressed in bytes written.
constexpr std::uint64_t kPartitionCost = 256;
constexpr std::uint64_t kSegmentCost = 4;
constexpr std::ptrdiff_t kAbortedPerRecord = 256;

}  // namespace

StateSaver::StateSaver(RaftGroupState& group, std::vector<ForgottenIds>& forgotten)
    : group_(group),
      forgotten_(forgotten),
      file_(group.context.env.disk, group.context.options.data_directory) {}

Status StateSaver::recovered(const SavedState& state) {
  durable_ = {.generation = state.generation, .file_bytes = state.file_bytes};
  newest_generation_ = state.generation;
  io::Files& files = group_.context.env.files;
  const std::string& directory = group_.context.options.data_directory;
  const auto entries = files.list(directory);
  if (!entries) return std::unexpected(entries.error());
  const std::string named = state.file_bytes > 0 ? state_file_path(directory, state.generation) : "";
  for (const io::DirectoryEntry& entry : *entries) {
    const std::string path = directory + "/" + entry.name;
    if (entry.is_directory || !entry.name.starts_with(kStateFilePrefix) || path == named) continue;
    if (Status status = files.remove(path); !status) return status;
  }
  return {};
}

StateSaver::SavedPartition& StateSaver::saved(PartitionId id) {
  if (saved_.size() <= id.value()) saved_.resize(std::size_t{id.value()} + 1);
  return saved_[id.value()];
}

void StateSaver::begin(Checkpoint& checkpoint, std::span<Partition* const> partitions, bool disk_full) {
  RaftGroupContext& context = group_.context;
  const std::uint64_t bytes = durable_.file_bytes + records_.bytes().size();
  without_file_ = disk_full && bytes < kCheckpointBytesMax / 2;
  everything_ = !tracks_changes_ || without_file_ || bytes > 2 * bytes_after_rewrite_;
  checkpoint_ = &checkpoint;
  partitions_ = partitions;
  ++round_;
  cursor_ = 0;
  done_ = false;
  error_ = Errc::ok;
  tracks_changes_ = !without_file_;
  checkpoint.state = everything_ ? SavedState{.generation = ++newest_generation_} : durable_;
  checkpoint.state.through = group_.commit;
  if (everything_) records_.bytes().clear();
  for (const PartitionId id : std::exchange(deleted_, {})) {
    if (!everything_) records_.erase(StateTable::partitions, state_key(id));
    saved(id) = {.record = {}, .segments = {}, .position = saved(id).position};
  }
  context.before_memory_changes = [this](Partition& partition) { save_partition(partition); };
  ProducerTable& producers = group_.derived_state.producers().table();
  checkpoint.state.oldest_producer = producers.oldest_serial();
  if (!context.is_injected(InjectedBug::producers_not_in_checkpoint))
    producers.begin_saving(records_, everything_);
  context.state_machines.begin_saving(records_, everything_);
}

// A checkpoint in progress still includes the partition. The next one erases it.
void StateSaver::before_deleting(Partition& partition) {
  group_.context.memory_changes(partition);
  deleted_.push_back(partition.id());
}

// The iteration continues after an error, so that the owners of the state need no cancellation logic.
std::uint32_t StateSaver::do_work() {
  if (!file_.idle()) return 0;
  if (const Errc code = file_.take_error();
      code != Errc::ok && (error_ == Errc::ok || code != Errc::no_space))
    error_ = code;
  if (done_) {
    if (!file_.is_open()) return 0;
    file_.close();
    return 1;
  }
  records_.set_budget(group_.context.options.checkpoint_step_bytes);
  done_ = save_some();
  flush();
  if (done_) {
    group_.context.before_memory_changes = nullptr;
    checkpoint_->state.tail = records_.bytes();
  }
  return 1;
}

// A small amount of records stays in the checkpoint file, which saves a sync for small or idle Raft groups.
void StateSaver::flush() {
  std::vector<std::byte>& bytes = records_.bytes();
  if (error_ != Errc::ok) bytes.clear();
  if (without_file_ || bytes.size() <= group_.context.options.checkpoint_step_bytes / 4) return;
  SavedState& state = checkpoint_->state;
  state.file_crc = crc32c(bytes, state.file_crc);
  const std::uint64_t offset = std::exchange(state.file_bytes, state.file_bytes + bytes.size());
  file_.append(state.generation, offset, bytes);
}

bool StateSaver::save_some() {
  for (; cursor_ < partitions_.size(); ++cursor_) {
    if (records_.budget_used()) return false;
    Partition& partition = *partitions_[cursor_];
    records_.charge(kPartitionCost);
    if (!partition.deleted()) save_partition(partition);
    if (saved(partition.id()).round == round_ && !save_aborted(partition)) return false;
  }
  return group_.derived_state.producers().table().save_some() && group_.context.state_machines.save_some();
}

void StateSaver::save_partition(Partition& partition) {
  SavedPartition& before = saved(partition.id());
  // A partition that was created after the checkpoint began is not part of it.
  if (before.round == round_ || before.position >= partitions_.size() ||
      partitions_[before.position] != &partition)
    return;
  if (everything_) before = {.record = {}, .segments = {}, .position = before.position};
  before.round = round_;
  CheckpointPartition& record = checkpoint_->partitions[before.position];
  group_.derived_state.save(partition, record, forgotten_);
  before.aborted_until = partition.memory().transactions.known_until;
  save_segments(record, before);
  encoded_.clear();
  encode_partition_value(record, encoded_);
  if (encoded_ == before.record) return;
  before.record = encoded_;
  records_.put(StateTable::partitions, state_key(partition.id()),
               [&](std::vector<std::byte>& out) { ByteWriter(out).bytes(encoded_); });
}

void StateSaver::save_segments(const CheckpointPartition& record, SavedPartition& before) {
  const PartitionId id = record.identity.id;
  records_.charge(kSegmentCost * before.segments.size());
  auto old = before.segments.begin();
  const auto erase_below = [&](Offset base) {
    for (; old != before.segments.end() && old->base_offset < base; ++old)
      records_.erase(StateTable::segments, state_key(id, old->base_offset.value()));
  };
  for (const store::PartitionState::Segment& segment : record.state.segments) {
    erase_below(segment.base_offset);
    const bool known = old != before.segments.end() && old->base_offset == segment.base_offset;
    if (known && *old++ == segment) continue;
    records_.put(
        StateTable::segments, state_key(id, segment.base_offset.value()),
        [&](std::vector<std::byte>& out) { encode_segment_value(segment, group_.context.level, out); });
  }
  erase_below(Offset(INT64_MAX));
  before.segments = record.state.segments;
}

// Aborted transactions never change, and only a checkpoint drops them. They need no copy.
bool StateSaver::save_aborted(const Partition& partition) {
  if (group_.context.is_injected(InjectedBug::transactions_not_in_checkpoint) ||
      group_.context.is_injected(InjectedBug::producers_not_in_checkpoint))
    return true;
  SavedPartition& before = saved(partition.id());
  const auto& aborted = partition.memory().transactions.aborted;
  auto at = std::ranges::lower_bound(aborted, before.aborted_from, {}, &AbortedTransaction::marker);
  const auto end = std::ranges::lower_bound(aborted, before.aborted_until, {}, &AbortedTransaction::marker);
  while (at < end) {
    if (records_.budget_used()) return false;
    const auto stop = at + std::min(end - at, kAbortedPerRecord);
    records_.put(StateTable::aborted, state_key(partition.id(), at->marker.value()),
                 [&](std::vector<std::byte>& out) {
                   ByteWriter writer(out);
                   for (; at != stop; ++at) write_fields(writer, *at);
                 });
    before.aborted_from = std::prev(stop)->marker.next();
  }
  return true;
}

void StateSaver::end(Outcome outcome) {
  SavedState state = std::move(std::exchange(checkpoint_, nullptr)->state);
  if (without_file_) records_.bytes() = std::vector<std::byte>();
  if (outcome != Outcome::written) {
    tracks_changes_ = false;
    if (outcome == Outcome::not_written && everything_ && state.file_bytes > 0)
      file_.remove(state.generation);
    return;
  }
  if (everything_) {
    bytes_after_rewrite_ = state.file_bytes + state.tail.size();
    if (durable_.file_bytes > 0) file_.remove(durable_.generation);
  }
  durable_ = {.generation = state.generation, .file_bytes = state.file_bytes, .file_crc = state.file_crc};
}

}  // namespace esc::replica
