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
constexpr std::size_t kMessageOverhead = 64;
constexpr Nanos kHoldFor = 5 * kSecond;  // how long the WAL is retained after a fetcher's last request
constexpr std::size_t kIdsBytes = 20'000 * dedup::kEntryBytes;

}  // namespace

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
              .compactions = group_.context.stats.compaction.passes};
}

// The fetcher keeps its own records if the checkpoint shows that no later tombstone was removed. Nodes
// compact independently, so compacted files may be served only if the checkpoint came from this node and no
// compaction has run since.
bool SnapshotSource::fits_checkpoint_of(NodeId fetcher, const store::PartitionLog& log) const {
  if (log.compacted_until() <= request_.offset) return true;
  const auto* const known = std::ranges::find(fetchers_, fetcher, &Fetcher::node);
  return known != fetchers_.end() && known->term == group_.log.core().term() &&
         known->compactions == group_.context.stats.compaction.passes;
}

Index SnapshotSource::holds() const {
  Index held(UINT64_MAX);
  for (const Fetcher& fetcher : fetchers_) {
    if (group_.context.now - fetcher.asked_at < kHoldFor) held = std::min(held, fetcher.index);
  }
  return held;
}

// A request that arrives while another is in progress is dropped, and its sender retries.
void SnapshotSource::on_state_request(NodeId from, std::uint64_t tag, ByteView payload) {
  const auto request = decode_state_request(payload);
  if (!request || busy()) return;
  to_ = from;
  tag_ = tag;
  state_offset_ = request->offset;
  note(from, state_offset_ == 0);
  if (state_offset_ == 0) return load_checkpoint();
  send_state();
}

void SnapshotSource::load_checkpoint() {
  checkpoint_.clear();
  if (checkpointer_.covered() == Index(0)) return send_state();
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
  } else if (group_.context.level >= kLevelOfStateRecords) {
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
  out_.clear();
  ByteWriter writer(out_);
  encode(
      SnapshotState{checkpoint_.size(), state_offset_, ByteView(checkpoint_).subspan(state_offset_, bytes)},
      writer);
  reply(kSnapshotState);
}

void SnapshotSource::on_records_request(NodeId from, std::uint64_t tag, ByteView payload) {
  const auto request = decode_records_request(payload);
  if (!request || busy()) return;
  to_ = from;
  tag_ = tag;
  request_ = *request;
  note(from, false);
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
  read_.buffer = buffer_;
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
  if (code == Errc::ok && read_.first_batch_bytes > buffer_.size() &&
      group_.partitions.find(request_.partition) != nullptr) {
    buffer_ = std::vector<std::byte>(read_.first_batch_bytes);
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
  out_.clear();
  ByteWriter writer(out_);
  encode(SnapshotRecords{request_.partition, request_.offset, code, records, batch_bytes}, writer);
  reply(kSnapshotRecords);
}

void SnapshotSource::on_ids_request(NodeId from, std::uint64_t tag, ByteView payload) {
  const auto request = decode_ids_request(payload);
  if (!request || busy()) return;
  to_ = from;
  tag_ = tag;
  ids_request_ = *request;
  note(from, false);
  ids_error_ = Errc::ok;
  phase_ = Phase::ids;
  path_ = group_.derived_state.ids().files().path(request->partition, request->generation);
  op_ = io::DiskOp{};
  op_.kind = io::DiskOp::Kind::open;
  op_.path = path_.c_str();
  op_.context = this;
  op_.done = [](io::DiskOp& op) { static_cast<SnapshotSource*>(op.context)->on_ids_step(); };
  group_.context.env.disk.submit(op_);
}

// The file may have more ids than the checkpoint counts. The fetcher ignores them.
void SnapshotSource::on_ids_step() {
  if (ids_error_ == Errc::ok) ids_error_ = op_.error;
  switch (op_.kind) {
    case io::DiskOp::Kind::open:
      if (ids_error_ != Errc::ok) break;
      file_ = op_.file;
      reserve_buffer();
      op_.kind = io::DiskOp::Kind::read;
      op_.offset = std::uint64_t{ids_request_.position} * dedup::kEntryBytes;
      op_.buffer = ByteSpan(buffer_).first(std::min(kIdsBytes, buffer_.size()) / dedup::kEntryBytes *
                                           dedup::kEntryBytes);
      return group_.context.env.disk.submit(op_);
    case io::DiskOp::Kind::read:
      ids_bytes_ = op_.transferred / dedup::kEntryBytes * dedup::kEntryBytes;
      op_.kind = io::DiskOp::Kind::close;
      op_.file = file_;
      return group_.context.env.disk.submit(op_);
    default: break;
  }
  phase_ = Phase::idle;
  const bool ok = ids_error_ == Errc::ok && ids_bytes_ > 0;
  respond_with_ids(ok ? Errc::ok : Errc::not_found, ok ? ByteView(buffer_).first(ids_bytes_) : ByteView{});
}

void SnapshotSource::respond_with_ids(Errc code, ByteView entries) {
  out_.clear();
  ByteWriter writer(out_);
  encode(SnapshotIds{ids_request_, code, entries}, writer);
  reply(kSnapshotIds);
}

void SnapshotSource::reply(std::uint16_t kind) {
  static_cast<void>(peers_->queue_service(to_, {kind, tag_}, out_));  // the fetcher retries if this is lost
}

}  // namespace esc::replica
