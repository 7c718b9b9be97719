#include "snapshot_source.h"

#include <algorithm>

#include "../log/checkpointer.h"
#include "../log/state_format.h"
#include "../members/peers.h"
#include "../raft_group_state.h"
#include "esc/base/crc32c.h"

namespace esc::replica {
namespace {

constexpr std::size_t kPartBytes = 512 * kKiB;
constexpr std::size_t kReadBytesMin = 128 * kKiB;
constexpr std::size_t kMessageOverhead = 64;
constexpr Nanos kHoldFor = 5 * kSecond;  // how long the WAL is retained after a fetcher's last request
// How long a fetcher keeps the node's slot for outgoing copies after its next request is due.
constexpr Nanos kSlotKeptFor = kSecond;
constexpr Nanos kSampleMin = 200 * kMillisecond;

}  // namespace

SnapshotSource::SnapshotSource(RaftGroupState& group, Checkpointer& checkpointer,
                               const std::unique_ptr<Peers>& peers)
    : group_(group),
      checkpointer_(checkpointer),
      peers_(peers),
      id_reader_(group.context.env.disk),
      sampled_at_(group.context.now) {}

// The fetcher repeats its request if the response is dropped.
void SnapshotSource::send(NodeId to, peer::Service service, const auto& message) {
  static_cast<void>(peers_->queue_service(to, service, encode(message)));
}

void SnapshotSource::on_limits_request(NodeId from) {
  const RaftGroupContext& context = group_.context;
  if (const Nanos elapsed = context.now - sampled_at_; elapsed >= kSampleMin) {
    const std::uint64_t appended = context.stats.bytes_appended;
    write_rate_ = (appended - std::exchange(sampled_bytes_, appended)) * 1000 /
                  static_cast<std::uint64_t>(elapsed / kMillisecond);
    sampled_at_ = context.now;
  }
  if (group_.log.core().is_leader()) send(from, {kCopyLimits, 0}, limits_for(from));
}

// Each round copies what was written during the previous one. At twice the write rate, it takes half as long.
CopyLimits SnapshotSource::limits_for(NodeId member) const {
  const std::uint64_t extra = std::max(group_.context.options.copy_bytes_per_second, write_rate_);
  return {priority_of(member), write_rate_ + extra};
}

CopyPriority SnapshotSource::priority_of(NodeId member) const {
  const raft::Core& core = group_.log.core();
  if (!core.is_leader()) return CopyPriority::routine;
  const raft::Configuration& members = core.configuration();
  const auto replicates = [&](const raft::Progress& peer) {
    return peer.node != member && members.is_voter(peer.node) && peer.in_sync(group_.context.now);
  };
  const std::size_t working = 1 + static_cast<std::size_t>(std::ranges::count_if(core.peers(), replicates));
  if (members.is_voter(member))
    return working < members.majority() ? CopyPriority::blocking : CopyPriority::voter;
  // An even number of voters remains when one of them has been replaced by a learner.
  const bool complete = working == members.voters.size() && working >= 3 && working % 2 == 1;
  return complete ? CopyPriority::routine : CopyPriority::repair;
}

// Drops the request if another is in progress or this node sends a copy to another node. The sender retries.
bool SnapshotSource::admit(NodeId from, std::uint64_t tag, bool begins) {
  if (busy()) return false;
  const CopyLimits limits = limits_for(from);
  const Nanos now = group_.context.now;
  const CopyClaim claim{.direction = CopyDirection::out,
                        .holder = from.value(),
                        .priority = limits.priority,
                        .now = now,
                        .until = now + limits.time_for(peers_->message_bytes_max(from)) + kSlotKeptFor};
  if (!group_.context.owner.claim_copy(claim)) return false;
  to_ = from;
  tag_ = tag;
  read_bytes_ = read_size(from, limits);
  note(from, begins);
  return true;
}

// A large read delays the producers on this core, and a small one cannot reach the rate on a slow network.
// The size is therefore a little less than the rate allows since the fetcher's previous request.
std::size_t SnapshotSource::read_size(NodeId from, const CopyLimits& limits) const {
  const auto* const fetcher = std::ranges::find(fetchers_, from, &Fetcher::node);
  if (fetcher == fetchers_.end() || limits.priority == CopyPriority::blocking) return SIZE_MAX;
  const double seconds = static_cast<double>(group_.context.now - fetcher->asked_at) / kSecond;
  const auto allowed = static_cast<std::size_t>(0.9 * seconds * static_cast<double>(limits.bytes_per_second));
  return std::max({kReadBytesMin, batch_bytes_, allowed});
}

// Sizes the buffer for one message.
void SnapshotSource::reserve_buffer() {
  const std::size_t bytes = peers_->message_bytes_max(to_) - kMessageOverhead;
  if (buffer_.size() != bytes) buffer_ = std::vector<std::byte>(bytes);
  long_batch_ = {};
}

void SnapshotSource::note(NodeId from, bool begins) {
  auto* fetcher = std::ranges::find(fetchers_, from, &Fetcher::node);
  if (fetcher != fetchers_.end()) fetcher->asked_at = group_.context.now;
  if (!begins) return;
  if (fetcher == fetchers_.end() && fetchers_.full()) {
    fetcher = std::ranges::min_element(fetchers_, {}, &Fetcher::asked_at);  // reuse a removed node's slot
  } else if (fetcher == fetchers_.end()) {
    fetchers_.push_back({});
    fetcher = &fetchers_.back();
  }
  *fetcher = {.node = from,
              .index = checkpointer_.covered(),
              .asked_at = group_.context.now,
              .term = group_.log.core().term(),
              .rewrites = checkpointer_.saved_rewrites()};
}

// The fetcher keeps its own records if the checkpoint shows that no later tombstone or transaction marker was
// removed. Nodes compact independently, so compacted files may be served only if the checkpoint came from
// this node and includes its last compaction.
bool SnapshotSource::fits_checkpoint_of(NodeId fetcher, const store::PartitionLog& log) const {
  if (log.compacted_until() <= request_.offset) return true;
  const auto* const known = std::ranges::find(fetchers_, fetcher, &Fetcher::node);
  return known != fetchers_.end() && known->term == group_.log.core().term() &&
         known->rewrites == checkpointer_.rewrites();
}

Index SnapshotSource::holds() const {
  Index held(UINT64_MAX);
  for (const Fetcher& fetcher : fetchers_) {
    if (group_.context.now - fetcher.asked_at < kHoldFor) held = std::min(held, fetcher.index);
  }
  return held;
}

void SnapshotSource::on_state_request(NodeId from, std::uint64_t tag, ByteView payload) {
  const auto request = decode_fields<SnapshotStateRequest>(payload);
  if (!request || !admit(from, tag, request->offset == 0)) return;
  state_offset_ = request->offset;
  if (state_offset_ == 0) return load_checkpoint();
  send_state();
}

void SnapshotSource::load_checkpoint() {
  checkpoint_.clear();
  batch_bytes_ = 0;
  // On a full disk, the next checkpoint may never come, and a waiting fetcher would keep the copy slots.
  const bool awaits_next =
      checkpointer_.saved_rewrites() < checkpointer_.rewrites() && !checkpointer_.disk_full();
  if (awaits_next) checkpointer_.hurry();
  if (awaits_next || checkpointer_.covered() == Index(0)) return send_state();  // the fetcher asks again
  state_file_.reset();
  open_file(Checkpointer::path(group_.context.options.data_directory));
}

void SnapshotSource::open_file(std::string path) {
  path_ = std::move(path);
  phase_ = Phase::opening;
  op_ = io::DiskOp{};
  op_.kind = io::DiskOp::Kind::open;
  op_.path = path_.c_str();
  op_.context = this;
  op_.done = [](io::DiskOp& op) { static_cast<SnapshotSource*>(op.context)->on_disk_done(); };
  group_.context.env.disk.submit(op_);
}

// An open file stays consistent, because the checkpoint file is replaced by renaming and the state file is
// append-only. If a newer checkpoint has removed the state file, the member retries.
void SnapshotSource::on_disk_done() {
  if (phase_ == Phase::opening) {
    if (op_.error != Errc::ok) {
      if (state_file_) check_state_file({});
      checkpoint_.clear();
      phase_ = Phase::idle;
      return;
    }
    file_ = op_.file;
    phase_ = Phase::reading;
    const std::size_t start = checkpoint_.size();
    checkpoint_.resize(start + (state_file_ ? state_file_->file_bytes : kPartBytes));
    op_.kind = io::DiskOp::Kind::read;
    op_.offset = 0;
    op_.buffer = ByteSpan(checkpoint_).subspan(start);
    return group_.context.env.disk.submit(op_);
  }
  if (phase_ == Phase::reading) {
    const std::size_t have = checkpoint_.size() - op_.buffer.size() + op_.transferred;
    if (op_.error == Errc::ok && !state_file_ && have == checkpoint_.size() && have < kCheckpointBytesMax) {
      checkpoint_.resize(checkpoint_.size() * 2);
      op_.offset = have;
      op_.buffer = ByteSpan(checkpoint_).subspan(have);
      return group_.context.env.disk.submit(op_);
    }
    checkpoint_.resize(op_.error == Errc::ok ? have : 0);
    phase_ = Phase::closing;
    op_.kind = io::DiskOp::Kind::close;
    return group_.context.env.disk.submit(op_);
  }
  phase_ = Phase::idle;
  if (state_file_) {
    check_state_file(ByteView(checkpoint_).subspan(checkpoint_size(checkpoint_)));
  } else {
    auto checkpoint = decode_checkpoint(checkpoint_, path_);
    if (checkpoint && checkpoint->state.file_bytes > 0) {
      const SavedState& state = state_file_.emplace(std::move(checkpoint->state));
      return open_file(state_file_path(group_.context.options.data_directory, state.generation));
    }
  }
  send_state();
}

// The state in memory is intact, so the next checkpoint replaces a damaged file.
void SnapshotSource::check_state_file(ByteView bytes) {
  if (state_file_ && bytes.size() == state_file_->file_bytes && crc32c(bytes) == state_file_->file_crc)
    return;
  checkpointer_.state().forget_changes();
  checkpointer_.files_changed();
}

void SnapshotSource::send_state() {
  if (state_offset_ > checkpoint_.size()) return;  // offset from a previous leader; the fetch restarts
  const std::size_t part =
      std::min<std::size_t>(kPartBytes, peers_->message_bytes_max(to_) - kMessageOverhead);
  const std::size_t bytes = std::min(part, checkpoint_.size() - state_offset_);
  send(to_, {kSnapshotState, tag_},
       SnapshotState{checkpoint_.size(), state_offset_, ByteView(checkpoint_).subspan(state_offset_, bytes)});
}

void SnapshotSource::on_records_request(NodeId from, std::uint64_t tag, ByteView payload) {
  const auto request = decode_records_request(payload);
  if (!request || !admit(from, tag, false)) return;
  request_ = *request;
  Partition* const partition = group_.partitions.find(request_.partition);
  // Serve from the start of the files, even if the log start offset is inside a segment.
  const bool held = partition != nullptr && request_.offset < partition->log().next_offset();
  if (!held || !fits_checkpoint_of(from, partition->log())) return respond_with_records(Errc::not_found, {});
  const bool goes_on = request_.position > 0 && request_.partition == long_partition_ &&
                       request_.offset == long_offset_ && !long_batch_.empty();
  if (goes_on) return respond_with_part();
  reserve_buffer();
  read_records();
}

void SnapshotSource::read_records() {
  Partition* const partition = group_.partitions.find(request_.partition);
  phase_ = Phase::records;
  read_ = {};
  read_.offset = request_.offset;
  read_.buffer = ByteSpan(buffer_).first(std::min(read_bytes_, buffer_.size()));
  read_.deleted_too = true;
  read_.background = true;
  read_.context = this;
  read_.done = [](store::ReadOp& op, Errc code) {
    static_cast<SnapshotSource*>(op.context)->on_records(code);
  };
  group_.partitions.pin();
  partition->log().read(read_);
}

void SnapshotSource::on_records(Errc code) {
  group_.partitions.unpin();
  phase_ = Phase::idle;
  if (code == Errc::corruption) {
    const Partition* const partition = group_.partitions.find(request_.partition);
    group_.context.report_damage(partition == nullptr ? "a partition that is being deleted"
                                                      : partition->log().last_error());
  }
  if (code == Errc::ok && read_.first_batch_bytes > read_.buffer.size() &&
      group_.partitions.find(request_.partition) != nullptr) {
    read_bytes_ = batch_bytes_ = read_.first_batch_bytes;
    if (buffer_.size() < read_bytes_) buffer_ = std::vector<std::byte>(read_bytes_);
    return read_records();
  }
  if (code == Errc::ok && read_.bytes.size() > peers_->message_bytes_max(to_) - kMessageOverhead) {
    long_partition_ = request_.partition;
    long_offset_ = request_.offset;
    long_batch_ = read_.bytes;
    return respond_with_part();
  }
  if (code == Errc::ok && read_.bytes.empty()) code = Errc::not_found;
  respond_with_records(code == Errc::ok ? Errc::ok : Errc::not_found,
                       code == Errc::ok ? read_.bytes : ByteView{});
}

void SnapshotSource::respond_with_part() {
  const std::size_t at = std::min<std::size_t>(request_.position, long_batch_.size());
  const std::size_t part =
      std::min<std::size_t>(kPartBytes, peers_->message_bytes_max(to_) - kMessageOverhead);
  respond_with_records(Errc::ok, long_batch_.subspan(at, std::min(part, long_batch_.size() - at)),
                       static_cast<std::uint32_t>(long_batch_.size()));
}

void SnapshotSource::respond_with_records(Errc code, ByteView records, std::uint32_t batch_bytes) {
  send(to_, {kSnapshotRecords, tag_},
       SnapshotRecords{request_.partition, request_.offset, code, records, batch_bytes});
}

// The file may have more ids than the checkpoint counts. The fetcher ignores them.
void SnapshotSource::on_ids_request(NodeId from, std::uint64_t tag, ByteView payload) {
  const auto request = decode_ids_request(payload);
  if (!request || !admit(from, tag, false)) return;
  phase_ = Phase::ids;
  reserve_buffer();
  const std::size_t count = std::min(kSnapshotIdsMax, buffer_.size() / dedup::kEntryBytes);
  id_reader_.read({.path = group_.derived_state.ids().files().path(request->partition, request->generation),
                   .position = request->position,
                   .buffer = ByteSpan(buffer_).first(count * dedup::kEntryBytes),
                   .done = [this, asked = *request](ByteView entries) { respond_with_ids(asked, entries); }});
}

void SnapshotSource::respond_with_ids(const SnapshotIdsRequest& request, ByteView entries) {
  phase_ = Phase::idle;
  send(to_, {kSnapshotIds, tag_},
       SnapshotIds{request, entries.empty() ? Errc::not_found : Errc::ok, entries});
}

}  // namespace esc::replica
