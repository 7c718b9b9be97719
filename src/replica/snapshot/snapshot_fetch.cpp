#include "snapshot_fetch.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "../applier.h"
#include "../log/checkpointer.h"
#include "../log/state_format.h"
#include "../members/peers.h"
#include "../members/repair.h"
#include "../partitions/compactor.h"
#include "../raft_group_state.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

constexpr Nanos kAskAgainAfter = 500 * kMillisecond;
constexpr Nanos kTryAgainAfter = 5 * kMillisecond;
constexpr Nanos kNoCheckpointYet = 200 * kMillisecond;

// Returns the append time of the leader's segment that contains `offset`, or -1.
WallMs appended_ms_at(const store::PartitionState& state, Offset offset) {
  const auto behind =
      std::ranges::upper_bound(state.segments, offset, {}, &store::PartitionState::Segment::base_offset);
  return behind == state.segments.begin() ? -1 : std::prev(behind)->appended_ms;
}

// Sets the partition's offsets to match its files.
void adopt_offsets(Partition& partition, Offset log_start) {
  partition.set_next_offset(partition.log().next_offset());
  partition.set_high_watermark(partition.log().next_offset());
  partition.set_log_start(log_start);
}

}  // namespace

SnapshotFetch::SnapshotFetch(RaftGroupState& group, const SnapshotNeighbours& neighbours,
                             const raft::SnapshotRequest& request, Nanos not_before)
    : group_(group),
      neighbours_(neighbours),
      wanted_(request),
      not_before_(not_before),
      started_(group.context.now) {}

Nanos SnapshotFetch::duration() const {
  return group_.context.now - started_;
}

// Sends one request at a time. After a timeout, the request is resent to the current leader.
void SnapshotFetch::request(std::uint16_t kind) {
  not_before_ = group_.context.now + kTryAgainAfter;  // retry time if the request cannot be sent
  std::vector<std::byte> payload;
  ByteWriter writer(payload);
  if (kind == kSnapshotStateRequest) {
    encode(SnapshotStateRequest{state_.size()}, writer);
  } else if (kind == kSnapshotIdsRequest) {
    const IdFile& next = id_files_.back();
    encode(SnapshotIdsRequest{next.partition, next.file.generation, id_position_}, writer);
  } else {
    const CheckpointPartition& record = checkpoint_.partitions[cursor_];
    const Offset next = group_.partitions.find(record.identity.id)->log().next_offset();
    const auto have = static_cast<std::uint32_t>(batch_bytes_ > 0 ? records_.size() : 0);
    encode(SnapshotRecordsRequest{record.identity.id, next, have}, writer);
  }
  if (!neighbours_.peers->queue_service(group_.log.core().leader(), {kind, tag_ + 1}, payload)) return;
  ++tag_;
  waiting_ = true;
  asked_at_ = group_.context.now;
}

std::uint32_t SnapshotFetch::do_work(Nanos now) {
  if (waiting_ && now - asked_at_ > kAskAgainAfter) {
    waiting_ = false;
    state_.clear();  // a new leader cannot continue the checkpoint of the previous one
  }
  switch (phase_) {
    case Phase::state:
      if (waiting_ || now < not_before_) return 0;
      request(kSnapshotStateRequest);
      return 1;
    case Phase::draining:
      if (!group_.segments.idle() || !neighbours_.checkpointer.idle() || group_.log.resetting() ||
          neighbours_.repair->reading() || !files_are_idle())
        return 0;
      // The current leader may have sent the missing entries meanwhile.
      if (checkpoint_.through <= group_.commit) {
        give_up("this replica has caught up with the leader's checkpoint");
      } else {
        begin_records();
      }
      return 1;
    case Phase::records:
      if (waiting_ || appending_ || now < not_before_) return 0;
      if (batch_bytes_ > 0) {
        request(kSnapshotRecordsRequest);
      } else if (records_used_ < records_.size()) {
        append_some();
      } else if (next_partition()) {
        request(kSnapshotRecordsRequest);
      } else {
        begin_ids();
      }
      return 1;
    case Phase::ids:
      if (waiting_ || writing_ids_ || now < not_before_) return 0;
      if (id_files_.empty()) {
        finish_records();
      } else {
        request(kSnapshotIdsRequest);
      }
      return 1;
    case Phase::checkpoint:
    case Phase::ended: return 0;
  }
  ESC_UNREACHABLE("phase");
}

Nanos SnapshotFetch::next_deadline() const {
  if (waiting_) return asked_at_ + kAskAgainAfter + 1;
  const bool paced = phase_ == Phase::state || phase_ == Phase::records || phase_ == Phase::ids;
  const bool writing = appending_ || writing_ids_;
  return paced && !writing ? not_before_ : kNever;
}

void SnapshotFetch::on_state(ByteView payload, std::uint64_t tag) {
  const auto message = decode_state(payload);
  if (phase_ != Phase::state || !waiting_ || tag != tag_ || !message || message->offset != state_.size())
    return;
  waiting_ = false;
  if (message->total_bytes == 0) {
    not_before_ = group_.context.now + kNoCheckpointYet;
    return;
  }
  state_.insert(state_.end(), message->part.begin(), message->part.end());
  if (state_.size() < message->total_bytes) return;
  const std::size_t size = checkpoint_size(state_);  // the state file follows
  auto decoded =
      decode_checkpoint(ByteView(state_).first(size), "of the leader", group_.context.options.level_max);
  if (!decoded && decoded.error().code == Errc::unsupported)
    return group_.context.fail(decoded.error().message);
  // parts of different checkpoints
  if (!decoded || !expand_state(*decoded, ByteView(state_).subspan(size), "of the leader")) {
    state_.clear();
    return give_up("the leader's checkpoint cannot be decoded");
  }
  checkpoint_ = std::move(*decoded);
  state_ = std::vector<std::byte>();
  if (group_.context.is_injected(InjectedBug::compaction_not_reported)) {
    for (CheckpointPartition& record : checkpoint_.partitions) record.state.compacted_until = Offset(0);
  }
  if (checkpoint_.group != group_.context.options.id)
    return give_up("the leader's checkpoint belongs to another Raft group");
  if (checkpoint_.through < wanted_.index || checkpoint_.through <= group_.commit)
    return give_up("the leader's checkpoint is too old for this replica");
  phase_ = Phase::draining;
}

// Creates and deletes partitions to match the checkpoint. A partition that ends before the leader's first
// offset restarts at that offset.
void SnapshotFetch::begin_records() {
  phase_ = Phase::records;
  neighbours_.checkpointer.state().forget_changes();
  group_.tail_cache.dissolve_all(group_.partitions.list());
  std::vector<PartitionId> gone;
  for (const Partition* partition : group_.partitions.list()) {
    const auto named = [&](const CheckpointPartition& record) {
      return record.identity.id == partition->id();
    };
    if (std::none_of(checkpoint_.partitions.begin(), checkpoint_.partitions.end(), named))
      gone.push_back(partition->id());
  }
  for (const PartitionId id : gone) neighbours_.applier.delete_partition(id, checkpoint_.through);
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    if (group_.partitions.find(record.identity.id) == nullptr)
      neighbours_.applier.create_partition(record.identity);
    store::PartitionLog& log = group_.partitions.find(record.identity.id)->log();
    const Offset first =
        record.state.segments.empty() ? record.state.next_offset : record.state.segments.front().base_offset;
    const Offset next = log.next_offset();
    // Refetch the whole partition if it ends within the leader's compacted range, where tombstones for local
    // records may be gone, or if it may contain aborted records that the leader no longer lists.
    const Offset cleaned = std::max(log.compacted_until(), record.state.log_start_offset);
    const bool anew = next < record.state.compacted_until || cleaned < aborted_forgotten_until(record.memory);
    if (next < first) {
      log.skip_to(first);
    } else if (next > first && anew) {
      log.start_over(first);
    }
    if (next <= first || anew) from_its_beginning_.insert(record.identity.id);
  }
}

// Copies the leader's compaction offsets, which this node needs when it serves a snapshot itself.
void SnapshotFetch::adopt_compaction(const CheckpointPartition& record) const {
  if (!from_its_beginning_.contains(record.identity.id)) return;
  group_.partitions.find(record.identity.id)
      ->log()
      .set_compacted(record.state.compacted_until, record.state.tombstones_until);
}

bool SnapshotFetch::files_are_idle() const {
  return neighbours_.compactor.idle() &&
         std::ranges::all_of(group_.partitions.list(),
                             [](Partition* partition) { return partition->log().idle(); });
}

// Moves the cursor to a partition that lacks records.
bool SnapshotFetch::next_partition() {
  for (; cursor_ < checkpoint_.partitions.size(); ++cursor_) {
    const CheckpointPartition& record = checkpoint_.partitions[cursor_];
    if (group_.partitions.find(record.identity.id)->log().next_offset() < record.state.next_offset)
      return true;
  }
  return false;
}

void SnapshotFetch::on_records(ByteView payload, std::uint64_t tag) {
  if (phase_ != Phase::records || !waiting_ || tag != tag_) return;
  const auto message = decode_records(payload);
  const CheckpointPartition& record = checkpoint_.partitions[cursor_];
  if (!message || message->partition != record.identity.id ||
      message->offset != group_.partitions.find(record.identity.id)->log().next_offset())
    return;
  waiting_ = false;
  if (message->code != Errc::ok)
    return give_up("the leader no longer has the records that its checkpoint refers to");
  if (batch_bytes_ == 0) records_.clear();
  records_.insert(records_.end(), message->records.begin(), message->records.end());
  records_used_ = 0;
  const bool more = records_.size() < message->batch_bytes && !message->records.empty();
  batch_bytes_ = more ? message->batch_bytes : 0;
  bytes_fetched_ += message->records.size();
  // Throttle the fetch to leave bandwidth for clients.
  not_before_ =
      group_.context.now + static_cast<Nanos>(message->records.size() * static_cast<std::uint64_t>(kSecond) /
                                              group_.context.options.recovery_bytes_per_second);
}

// Appends the next batches. They were validated when produced, so check only framing, checksum and offsets.
void SnapshotFetch::append_some() {
  const CheckpointPartition& record = checkpoint_.partitions[cursor_];
  store::PartitionLog& log = group_.partitions.find(record.identity.id)->log();
  batches_.clear();
  Offset next = log.next_offset();
  while (records_used_ < records_.size() && batches_.size() < store::kAppendBatchesMax) {
    const ByteView rest = ByteView(records_).subspan(records_used_);
    const auto batch = wire::BatchView::parse(rest);
    if (!batch || Offset(batch->base_offset()) != next || !batch->crc_valid()) {
      records_.clear();
      return give_up("the leader sent records that are damaged or have unexpected offsets");
    }
    if (next >= record.state.next_offset) {
      records_used_ = records_.size();  // newer than the snapshot
      break;
    }
    batches_.push_back({.bytes = batch->bytes(),
                        .base_offset = next,
                        .last_offset = Offset(batch->last_offset()),
                        .max_timestamp = batch->max_timestamp(),
                        .appended_ms = appended_ms_at(record.state, next)});
    next = Offset(batch->last_offset()).next();
    records_used_ += batch->bytes().size();
  }
  if (batches_.empty()) return;
  append_ = {};
  append_.batches = batches_;
  append_.context = this;
  append_.done = [](store::AppendOp& op, Errc code) {
    static_cast<SnapshotFetch*>(op.context)->on_appended(code);
  };
  appending_ = true;
  log.append(append_);
}

void SnapshotFetch::on_appended(Errc code) {
  appending_ = false;
  if (code == Errc::ok) return;
  records_.clear();
  records_used_ = 0;
  if (code == Errc::no_space) return give_up("the local disk is full");
  group_.context.fail("writing segments of a snapshot in " + group_.context.options.data_directory +
                      " failed (" + std::string(to_string(code)) + "); check the device, then restart");
}

// Starts fetching the leader's deduplication windows and event id files, which replace the local ones.
void SnapshotFetch::begin_ids() {
  phase_ = Phase::ids;
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    const auto section = event_ids_section(record.memory);
    if (!section) continue;
    auto ids = std::make_unique<PartitionIds>();
    if (!ids->window.load(*section)) return give_up("the leader's list of event ids cannot be decoded");
    for (const dedup::Window::File& file : ids->window.files())
      id_files_.push_back({record.identity.id, file});
    windows_[record.identity.id] = std::move(ids);
  }
}

void SnapshotFetch::on_ids(ByteView payload, std::uint64_t tag) {
  if (phase_ != Phase::ids || !waiting_ || tag != tag_) return;
  const auto message = decode_ids(payload);
  const IdFile& next = id_files_.back();
  if (!message || message->asked.partition != next.partition ||
      message->asked.generation != next.file.generation || message->asked.position != id_position_)
    return;
  waiting_ = false;
  if (message->code != Errc::ok || message->entries.empty())
    return give_up("the leader no longer has the event ids that its checkpoint refers to");
  const std::size_t wanted = std::size_t{next.file.entries - id_position_} * dedup::kEntryBytes;
  const ByteView entries = message->entries.first(std::min(wanted, message->entries.size()));
  windows_.at(next.partition)->window.load_entries(next.file.generation, entries);
  IdFiles& files = group_.derived_state.ids().files();
  keep_ids(next, entries);
  id_position_ += static_cast<std::uint32_t>(entries.size() / dedup::kEntryBytes);
  bytes_fetched_ += entries.size();
  not_before_ = group_.context.now + static_cast<Nanos>(entries.size() * static_cast<std::uint64_t>(kSecond) /
                                                        group_.context.options.recovery_bytes_per_second);
  if (id_position_ == next.file.entries) {
    const bool whole = windows_.at(next.partition)->window.finish_loading(next.file.generation);
    id_files_.pop_back();
    id_position_ = 0;
    if (!whole) return give_up("the leader's event ids do not match its checkpoint");
  }
  writing_ids_ = true;
  files.write([](void* context, Errc code) { static_cast<SnapshotFetch*>(context)->on_ids_written(code); },
              this);
}

// Copies the ids, because the message buffer does not outlive the write.
void SnapshotFetch::keep_ids(const IdFile& file, ByteView entries) {
  constexpr std::size_t kChunkBytes = dedup::EntryChunk::kEntries * dedup::kEntryBytes;
  std::uint64_t file_offset = std::uint64_t{id_position_} * dedup::kEntryBytes;
  while (!entries.empty()) {
    const ByteView some = entries.first(std::min(kChunkBytes, entries.size()));
    auto chunk = std::make_shared_for_overwrite<dedup::EntryChunk>();
    std::memcpy(&(*chunk)[0], some.data(), some.size());
    const ByteView kept = chunk->bytes(0, static_cast<std::uint32_t>(some.size() / dedup::kEntryBytes));
    group_.derived_state.ids().files().add(file.partition, {.generation = file.file.generation,
                                                            .file_offset = file_offset,
                                                            .chunk = std::move(chunk),
                                                            .bytes = kept});
    file_offset += some.size();
    entries = entries.subspan(some.size());
  }
}

void SnapshotFetch::on_ids_written(Errc code) {
  writing_ids_ = false;
  if (code == Errc::ok) return;
  if (code == Errc::no_space) return give_up("the local disk is full");
  group_.context.fail("writing event ids of a snapshot in " + group_.context.options.data_directory +
                      " failed (" + std::string(to_string(code)) + "); check the device, then restart");
}

// Adopts the checkpoint's state once all records are in the files.
void SnapshotFetch::finish_records() {
  phase_ = Phase::checkpoint;
  neighbours_.applier.adopt_level(checkpoint_.level, checkpoint_.upgraded_ms);
  if (Status status = group_.context.state_machines.load(checkpoint_); !status)
    return give_up("the leader's metadata cannot be decoded");
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    Partition& partition = *group_.partitions.find(record.identity.id);
    partition.log().keep_new();
    adopt_compaction(record);
    const bool forgets = group_.context.is_injected(InjectedBug::log_start_not_reported);
    adopt_offsets(partition, forgets ? Offset(0) : record.state.log_start_offset);
    partition.set_rolling(partition.high_watermark(), record.identity.rolling());
  }
  const std::vector<ForgottenIds> before = group_.derived_state.ids().live();
  if (Status status = group_.derived_state.load(checkpoint_, "of the leader"); !status)
    return group_.context.fail(status.error().message);
  for (auto& [partition, ids] : windows_) group_.partitions.find(partition)->memory().ids = std::move(ids);
  const std::vector<ForgottenIds> after = group_.derived_state.ids().live();
  for (const ForgottenIds& ids : before) {
    if (std::find(after.begin(), after.end(), ids) == after.end()) neighbours_.checkpointer.forget(ids);
  }
  group_.derived_state.producers().raise_ids_given(checkpoint_.producer_ids);
  group_.partitions.highest_id().raise_to(checkpoint_.partition_max);
  neighbours_.checkpointer.install(checkpoint_.through, checkpoint_.through_term, checkpoint_.configuration);
}

// Abandons the fetch. The leader later requests another snapshot or sends entries. The fetched records are
// committed and remain, so the partitions' offsets must reflect them.
void SnapshotFetch::give_up(std::string_view why) {  // `why` must have static lifetime
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    Partition* const partition = holds_state() ? group_.partitions.find(record.identity.id) : nullptr;
    if (partition == nullptr) continue;
    adopt_compaction(record);
    partition->log().return_to_old();
    adopt_offsets(*partition, record.state.log_start_offset);
  }
  why_ = why;
  phase_ = Phase::ended;
}

}  // namespace esc::replica
