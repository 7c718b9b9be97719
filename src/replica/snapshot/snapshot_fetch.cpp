#include "snapshot_fetch.h"

#include <algorithm>
#include <iterator>

#include "../applier.h"
#include "../log/checkpointer.h"
#include "../log/state_format.h"
#include "../members/peers.h"
#include "../members/repair.h"
#include "../partitions/compactor.h"
#include "../raft_group_state.h"
#include "../split/splitter.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

constexpr Nanos kResponseTimeoutMin = 500 * kMillisecond;
constexpr Nanos kTryAgainAfter = 5 * kMillisecond;
constexpr Nanos kNoCheckpointYet = 200 * kMillisecond;
constexpr std::string_view kCaughtUp = "this replica has caught up with the leader's checkpoint";

// Returns the leader's segment that contains `offset`. Its times are unknown if there is none.
store::PartitionState::Segment segment_at(const store::PartitionState& state, Offset offset) {
  const auto behind =
      std::ranges::upper_bound(state.segments, offset, {}, &store::PartitionState::Segment::base_offset);
  return behind == state.segments.begin() ? store::PartitionState::Segment{offset} : *std::prev(behind);
}

Offset first_offset(const store::PartitionState& state) {
  return state.segments.empty() ? state.next_offset : state.segments.front().base_offset;
}

// Sets the partition's offsets to match its files.
void adopt_offsets(Partition& partition, Offset log_start) {
  partition.set_next_offset(partition.log().next_offset());
  partition.set_high_watermark(partition.log().next_offset());
  partition.set_log_start(log_start);
}

}  // namespace

SnapshotFetch::SnapshotFetch(RaftGroupState& group, const SnapshotNeighbours& neighbours,
                             FetchThrottle& throttle, const raft::SnapshotRequest& request)
    : group_(group),
      neighbours_(neighbours),
      throttle_(throttle),
      wanted_(request),
      timeout_(kResponseTimeoutMin),
      ids_(group, checkpoint_),
      started_(group.context.now) {}

Nanos SnapshotFetch::duration() const {
  return group_.context.now - started_;
}

store::PartitionLog& SnapshotFetch::log_of(const CheckpointPartition& record) const {
  return group_.partitions.find(record.identity.id)->log();
}

// Sends one request at a time. After a timeout, the request is resent to the current leader.
template <class Request>
std::uint32_t SnapshotFetch::request(std::uint16_t kind, const Request& message) {
  const Nanos now = group_.context.now;
  if (!throttle_.admit(now)) return 0;
  throttle_.delay_until(now + kTryAgainAfter);  // in case there is no link to a leader
  const std::vector<std::byte> payload = encode(message);
  if (!neighbours_.peers->queue_service(group_.log.core().leader(), {kind, tag_ + 1}, payload)) return 1;
  ++tag_;
  waiting_ = true;
  asked_at_ = now;
  asked_in_ = group_.log.core().term();
  return 1;
}

// A late response is not used, because the leader may have served the repeated request from other files. It
// shows that the timeout is too short for the leader's disk or the network. A missing response does not show
// that, because a busy leader drops requests.
bool SnapshotFetch::is_in_time(std::uint64_t tag) {
  if (waiting_ && tag == tag_) return true;
  if (tag > timeout_raised_at_tag_ && tag <= tag_) {
    timeout_ *= 2;
    timeout_raised_at_tag_ = tag_;
  }
  return false;
}

void SnapshotFetch::count_response(std::size_t bytes) {
  const Nanos elapsed = group_.context.now - asked_at_;
  timeout_ = std::max({kResponseTimeoutMin, 2 * elapsed, timeout_ / 2});
  waiting_ = false;
  bytes_fetched_ += bytes;
  throttle_.on_response(bytes);
}

std::uint32_t SnapshotFetch::do_work(Nanos now) {
  if (waiting_ && now - asked_at_ > timeout_) {
    waiting_ = false;
    state_.clear();  // a new leader cannot continue the checkpoint of the previous one
  }
  if (waiting_ || !quiet()) return 0;
  switch (phase_) {
    case Phase::state:
      if (wanted_.index > group_.commit)
        return request(kSnapshotStateRequest, SnapshotStateRequest{state_.size()});
      give_up(kCaughtUp);  // a new leader has sent the missing entries
      return 1;
    case Phase::draining:
      if (!group_.segments.idle() || !neighbours_.checkpointer.idle() || group_.log.resetting() ||
          neighbours_.repair->reading() || !files_are_idle() || neighbours_.splitter.precedes(checkpoint_))
        return 0;
      checkpoint_.through <= group_.commit ? give_up(kCaughtUp) : begin_records();
      return 1;
    case Phase::records: return fetch_records();
    case Phase::saving:
      if (!neighbours_.checkpointer.idle()) return 0;
      phase_ = Phase::records;
      saved_at_ = now;
      return 1;
    case Phase::ids: return fetch_ids();
    case Phase::checkpoint:
    case Phase::ended: return 0;
  }
  ESC_UNREACHABLE("phase");
}

Nanos SnapshotFetch::next_deadline() const {
  if (waiting_) return asked_at_ + timeout_ + 1;
  const bool paced = phase_ == Phase::state || phase_ == Phase::records || phase_ == Phase::ids;
  return paced && quiet() ? throttle_.next_request() : kNever;
}

void SnapshotFetch::on_state(ByteView payload, std::uint64_t tag) {
  const auto message = decode_state(payload);
  if (!is_in_time(tag) || phase_ != Phase::state || !message || message->offset != state_.size()) return;
  count_response(message->part.size());
  if (message->total_bytes == 0) return throttle_.delay_until(group_.context.now + kNoCheckpointYet);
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
  checkpoint_term_ = asked_in_;
  checkpoint_.drop_child_partitions();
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

// A partition that ends before the leader's first offset restarts at that offset.
void SnapshotFetch::begin_records() {
  phase_ = Phase::records;
  saved_at_ = group_.context.now;
  bytes_saved_ = bytes_fetched_;
  group_.copied_members = checkpoint_.configuration;
  neighbours_.checkpointer.state().forget_changes();
  group_.tail_cache.dissolve_all(group_.partitions.list());
  match_partitions();
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    store::PartitionLog& log = log_of(record);
    const Offset first = first_offset(record.state);
    const Offset next = log.next_offset();
    // Refetch the whole partition if it ends within the leader's compacted range, where tombstones for local
    // records may be gone, or if it may contain aborted records that the leader no longer lists.
    const Offset cleaned = std::max(log.compacted_until(), record.state.log_start_offset);
    if (next < first) log.skip_to(first);
    if (next <= first) {
      from_its_beginning_.insert(record.identity.id);
    } else if (next < record.state.compacted_until || cleaned < aborted_forgotten_until(record.memory)) {
      outdated_.insert(record.identity.id);
    }
  }
}

// Creates and deletes partitions to match the checkpoint. An earlier fetch from another leader may have
// created a partition that is newer than this checkpoint. That one stays, because the Raft log creates it.
void SnapshotFetch::match_partitions() {
  std::set<PartitionId> gone;
  for (const Partition* partition : group_.partitions.list()) {
    if (partition->id() <= checkpoint_.partition_max || partition->memory().through > checkpoint_.through)
      gone.insert(partition->id());
  }
  for (const CheckpointPartition& record : checkpoint_.partitions) gone.erase(record.identity.id);
  for (const PartitionId id : gone) neighbours_.applier.delete_partition(id, checkpoint_.through);
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    if (group_.partitions.find(record.identity.id) == nullptr)
      neighbours_.applier.create_partition(record.identity);
  }
}

std::uint32_t SnapshotFetch::fetch_records() {
  const bool within_batch = batch_bytes_ > 0;
  if (!within_batch && records_used_ < records_.size()) {
    append_some();
    return 1;
  }
  if (!next_partition()) {
    phase_ = Phase::ids;
    return 1;
  }
  if (!within_batch && save_progress()) return 1;
  const CheckpointPartition& record = checkpoint_.partitions[cursor_];
  if (outdated_.contains(record.identity.id)) {
    if (!log_of(record).idle()) return 0;
    start_over(record);
    return 1;
  }
  const auto have = static_cast<std::uint32_t>(within_batch ? records_.size() : 0);
  return request(kSnapshotRecordsRequest,
                 SnapshotRecordsRequest{record.identity.id, log_of(record).next_offset(), have});
}

void SnapshotFetch::start_over(const CheckpointPartition& record) {
  const PartitionId id = record.identity.id;
  outdated_.erase(id);
  from_its_beginning_.insert(id);
  old_ends_[id] = log_of(record).next_offset();
  log_of(record).start_over(first_offset(record.state));
  neighbours_.checkpointer.segments_rewritten();
}

// Starts a checkpoint if one is due. Its files must reach its Raft index, so a partition that has started
// over must first pass its old end. The term must be durable, or a restarted replica would count as new.
bool SnapshotFetch::save_progress() {
  const RaftGroupContext& context = group_.context;
  if (bytes_saved_ == bytes_fetched_ || context.now - saved_at_ < context.options.checkpoint_interval ||
      checkpoint_.level < kFeatureLevelMin || group_.log.core().durable_hard_state().term == Term(0))
    return false;
  const auto passed = [&](const auto& old) {
    return group_.partitions.find(old.first)->log().next_offset() >= old.second;
  };
  if (!std::ranges::all_of(old_ends_, passed)) return false;
  old_ends_.clear();
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    log_of(record).keep_new();
    adopt_compaction(record);
  }
  neighbours_.applier.adopt_level(checkpoint_.level, checkpoint_.upgraded_ms);
  saved_at_ = context.now;
  if (!neighbours_.checkpointer.save_progress()) return false;
  bytes_saved_ = bytes_fetched_;
  phase_ = Phase::saving;
  return true;
}

// Copies the leader's compaction offsets, which this node needs when it serves a snapshot itself.
void SnapshotFetch::adopt_compaction(const CheckpointPartition& record) const {
  if (!from_its_beginning_.contains(record.identity.id)) return;
  log_of(record).set_compacted(record.state.compacted_until, record.state.tombstones_until);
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
    if (log_of(record).next_offset() < record.state.next_offset || outdated_.contains(record.identity.id))
      return true;
  }
  return false;
}

void SnapshotFetch::on_records(ByteView payload, std::uint64_t tag) {
  if (!is_in_time(tag) || phase_ != Phase::records) return;
  const auto message = decode_records(payload);
  const CheckpointPartition& record = checkpoint_.partitions[cursor_];
  if (!message || message->partition != record.identity.id || message->offset != log_of(record).next_offset())
    return;
  count_response(message->records.size());
  if (message->code != Errc::ok)
    return give_up("the leader no longer has the records that its checkpoint refers to");
  // Nodes compact independently, so another leader may still have records that the checkpoint has forgotten.
  if (asked_in_ != checkpoint_term_ && message->offset < record.state.compacted_until)
    return give_up("the leader has changed during the copy of a compacted partition");
  if (batch_bytes_ == 0) records_.clear();
  records_.insert(records_.end(), message->records.begin(), message->records.end());
  records_used_ = 0;
  const bool more = records_.size() < message->batch_bytes && !message->records.empty();
  batch_bytes_ = more ? message->batch_bytes : 0;
}

// Appends the next batches. They were validated when produced, so check only framing, checksum and offsets.
void SnapshotFetch::append_some() {
  const CheckpointPartition& record = checkpoint_.partitions[cursor_];
  store::PartitionLog& log = log_of(record);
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
    const store::PartitionState::Segment original = segment_at(record.state, next);
    batches_.push_back({.bytes = batch->bytes(),
                        .base_offset = next,
                        .last_offset = Offset(batch->last_offset()),
                        .max_timestamp = batch->max_timestamp(),
                        .appended_ms = original.appended_ms,
                        .written_ms = original.written_ms});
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
  if (code == Errc::no_space) return give_up(kLocalDiskIsFull);
  group_.context.fail("writing segments of a snapshot in " + group_.context.options.data_directory +
                      " failed (" + std::string(to_string(code)) + "); check the device, then restart");
}

std::uint32_t SnapshotFetch::fetch_ids() {
  if (const auto next = ids_.advance()) return request(kSnapshotIdsRequest, *next);
  if (!ids_.failure().empty()) {
    give_up(ids_.failure());
  } else if (ids_.done()) {
    install();
  }
  return 1;
}

void SnapshotFetch::on_ids(ByteView payload, std::uint64_t tag) {
  if (!is_in_time(tag) || phase_ != Phase::ids) return;
  const auto message = decode_ids(payload);
  if (message && ids_.take(*message)) count_response(message->entries.size());
}

// Adopts the checkpoint's state once all records and event ids are in the files.
void SnapshotFetch::install() {
  phase_ = Phase::checkpoint;
  neighbours_.checkpointer.state().forget_changes();
  neighbours_.applier.adopt_level(checkpoint_.level, checkpoint_.upgraded_ms);
  group_.catalog.adopt_fence(checkpoint_.catalog_fence);
  if (Status status = group_.context.state_machines.load(checkpoint_.sections); !status)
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
  ids_.install();
  const std::vector<ForgottenIds> after = group_.derived_state.ids().live();
  for (const ForgottenIds& ids : before) {
    if (std::find(after.begin(), after.end(), ids) == after.end()) neighbours_.checkpointer.forget(ids);
  }
  group_.derived_state.producers().raise_ids_given(checkpoint_.producer_ids);
  group_.partitions.highest_id().raise_to(checkpoint_.partition_max);
  neighbours_.splitter.install(checkpoint_);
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
