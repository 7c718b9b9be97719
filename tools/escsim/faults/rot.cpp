// Bits that flip in a host's files while it is off, and what is demanded of the node afterwards.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "esc/replica/raft_group_directory.h"
#include "esc/wal/dump.h"
#include "esc/wire/record_batch.h"
#include "world/host.h"

namespace esc::escsim {
namespace {

constexpr std::uint64_t kLeaderEpochAt = 12;  // in a record batch
constexpr std::uint64_t kFileBytesMax = 16 * kMiB;

struct CoveredFrames final : wal::DumpVisitor {
  struct Frame {
    std::uint64_t lsn = 0;
    std::string path;
    std::uint64_t position = 0;
    std::uint64_t bytes = 0;  // without padding
  };
  void on_segment(const wal::DumpedSegment&) override {}
  // A segment whose header is torn was being recycled: what it holds has left the log.
  void on_frame(const wal::DumpedFrame& frame) override {
    if (frame.state != wal::FrameState::ok || frame.segment->state != logfmt::HeaderState::valid) return;
    frames.push_back({frame.header.lsn, frame.segment->path, frame.position,
                      logfmt::kFrameHeaderBytes + frame.header.payload_bytes});
    durable = std::max(durable, frame.header.durable_lsn);
  }
  void on_entry(const wal::DumpedFrame&, const logfmt::EntryView&) override {}
  void on_malformed_entry(const wal::DumpedFrame&, std::size_t) override {}

  std::vector<Frame> frames;
  std::uint64_t durable = 0;
};

}  // namespace

// What no later frame covers is an unfinished write, as far as anybody can tell.
bool Host::flip_in_log(const std::string& directory) {
  sim::SimFiles files(files_);
  CoveredFrames found;
  if (!wal::scan_directory(files, directory, found)) return false;
  std::erase_if(found.frames, [&](const auto& frame) { return frame.lsn > found.durable; });
  if (found.frames.empty()) return false;
  const auto& frame = found.frames[prng_.below(found.frames.size())];
  if (world_.scenario.blocks_lost && prng_.chance(1, 2)) {
    const auto& other = found.frames[prng_.below(found.frames.size())];
    return lose_block(frame.path, frame.position, other.lsn == frame.lsn ? nullptr : &other.path,
                      other.position);
  }
  const std::uint64_t at = frame.position + prng_.below(frame.bytes);
  files_.corrupt(frame.path, at, static_cast<std::uint8_t>(1u << prng_.below(8)));
  world_.trace.event(name_, "a bit flips in frame {} of {}, byte {}", frame.lsn, frame.path, at);
  return true;
}

// A write of the past has never reached this block, or the one for another block has come here.
bool Host::lose_block(const std::string& path, std::uint64_t at, const std::string* other,
                      std::uint64_t other_at) {
  sim::SimFiles files(files_);
  const auto bytes = io::read_whole_file(files, path, kFileBytesMax);
  const auto theirs = other == nullptr ? bytes : io::read_whole_file(files, *other, kFileBytesMax);
  if (!bytes || !theirs) return false;
  const std::size_t end = std::min<std::size_t>(bytes->size(), at + kBlockBytes);
  for (std::size_t i = at; i < end; ++i) {
    const std::size_t from = other_at + (i - at);
    const std::byte now = other != nullptr && from < theirs->size() ? (*theirs)[from] : std::byte{0};
    if (const std::byte mask = (*bytes)[i] ^ now; mask != std::byte{0})
      files_.corrupt(path, i, static_cast<std::uint8_t>(mask));
  }
  world_.trace.event(name_, "the block at byte {} of {} {}", at, path,
                     other == nullptr ? "was never written" : "holds a misdirected write");
  return true;
}

bool Host::flip_in_file(const std::string& path) {
  sim::SimFiles files(files_);
  const auto bytes = io::read_whole_file(files, path, kFileBytesMax);
  if (!bytes || bytes->empty()) return false;
  const std::uint64_t at = prng_.below(bytes->size());
  files_.corrupt(path, at, static_cast<std::uint8_t>(1u << prng_.below(8)));
  world_.trace.event(name_, "a bit flips in {}, byte {}", path, at);
  return true;
}

// Returns the sealed segments of all partitions in this directory.
std::vector<std::string> Host::sealed_segments(const std::string& directory) const {
  std::vector<io::DirectoryEntry> partitions;
  std::vector<std::string> sealed;
  if (files_.list(directory, partitions) != 0) return sealed;
  for (const io::DirectoryEntry& partition : partitions) {
    const std::string parent = directory + "/" + partition.name;
    std::vector<io::DirectoryEntry> entries;
    if (!partition.is_directory || files_.list(parent, entries) != 0) continue;
    std::erase_if(entries,
                  [](const auto& entry) { return !entry.name.ends_with(".log") || entry.bytes == 0; });
    for (std::size_t i = 0; i + 1 < entries.size(); ++i) sealed.push_back(parent + "/" + entries[i].name);
  }
  return sealed;
}

bool Host::flip_in_segment(RaftGroupId id, const std::string& directory) {
  const std::vector<std::string> sealed = sealed_segments(directory);
  if (sealed.empty()) return false;
  const std::string& path = sealed[prng_.below(sealed.size())];
  sim::SimFiles files(files_);
  const auto bytes = io::read_whole_file(files, path, kFileBytesMax);
  if (!bytes || bytes->empty()) return false;
  std::uint64_t at = prng_.below(bytes->size());
  const auto mask = static_cast<std::uint8_t>(1u << prng_.below(8));
  // No checksum vouches for a batch's leader epoch.
  std::uint64_t start = 0;
  wire::BatchIterator batches(*bytes);
  for (auto batch = batches.next(); batch && start + batch->bytes().size() <= at; batch = batches.next())
    start += batch->bytes().size();
  if (at - start >= kLeaderEpochAt && at - start < kLeaderEpochAt + 4) at += 4;
  files_.corrupt(path, at, mask);
  latent_ = Latent{id, incarnation(id), path, at, mask, (*bytes)[at] ^ std::byte{mask}, false};
  world_.trace.event(name_, "a bit flips in {}, byte {}", path, at);
  return true;
}

void Host::spoil() {
  if (starting_ || rotten()) return;
  const RaftGroupId id(static_cast<std::uint32_t>(prng_.below(world_.scenario.groups)));
  const std::string directory = directory_of(number_) + "/" + replica::group_directory(id);
  const std::vector<std::string> sealed = sealed_segments(directory + "/partitions");
  const bool log = prng_.chance(1, 4);
  if (!log && sealed.empty()) return;
  const std::string path = log ? directory + "/wal" : sealed[prng_.below(sealed.size())];
  latent_ = Latent{.group = id, .incarnation = incarnation(id), .path = path, .unreadable = true};
  arm_unreadable();
  world_.trace.event(name_, "{} cannot be read", path);
}

// Two kinds of errors that mean the same tell whether this process has met it.
void Host::arm_unreadable() {
  files_.clear_faults();
  files_.inject({.kind = io::DiskOp::Kind::read, .path_part = latent_->path, .os_error = EIO, .count = 1});
  files_.inject({.kind = io::DiskOp::Kind::read, .path_part = latent_->path, .os_error = ENODATA});
  latent_->armed = true;
  latent_->met = false;
}

// Ends the read errors. A node that has hit one may still quarantine its replica once the quorum allows it.
void Host::calm_unreadable() {
  files_.clear_faults();
  world_.trace.event(name_, "{} can be read again", latent_->path);
  excused_[latent_->group] = latent_->incarnation;
  latent_.reset();
}

// Fails the run if the node hit a read error some time ago and has not reported it.
void Host::evaluate_unreadable() {
  const bool met = files_.fault_for(io::DiskOp::Kind::read, latent_->path) == ENODATA;
  if (!met) return calm_unreadable();
  if (paused_ || !std::exchange(latent_->met, true)) return;
  world_.model.fail(fmt::format("{}: the node ignored a read error in {}", name_, latent_->path));
}

// WAL replay may have rewritten the bytes, or retention may have removed them.
void Host::calm() {
  if (!latent_) return;
  // A start that fails for it is tried again when it can be read.
  if (latent_->unreadable && !running()) {
    latent_->armed = false;
    return files_.clear_faults();
  }
  if (!running() || starting_) return;
  const replica::RaftGroup* const owner = group(latent_->group);
  if (owner == nullptr || owner->incarnation() != latent_->incarnation || owner->stats().damage_found > 0)
    return;
  if (latent_->unreadable) return evaluate_unreadable();
  sim::SimFiles files(files_);
  const auto bytes = io::read_whole_file(files, latent_->path, kFileBytesMax);
  if (bytes && latent_->at < bytes->size() && (*bytes)[latent_->at] == latent_->flipped)
    files_.corrupt(latent_->path, latent_->at, latent_->mask);
  world_.trace.event(name_, "the flipped bit in {} is restored", latent_->path);
  latent_.reset();
}

// Corrupts a replica. Its next incarnation is not bound by its earlier votes and acknowledgments.
void Host::rot() {
  ESC_ASSERT(!running());
  const RaftGroupId id(static_cast<std::uint32_t>(prng_.below(world_.scenario.groups)));
  const std::string directory = directory_of(number_) + "/" + replica::group_directory(id);
  const std::uint64_t kind = prng_.below(9);
  if (kind >= 6 && flip_in_segment(id, directory + "/partitions")) return;
  const bool flipped = kind == 0   ? flip_in_file(directory + "/checkpoint")
                       : kind == 1 ? flip_in_file(directory + "/incarnation")
                                   : flip_in_log(directory + "/wal");
  if (!flipped) return;
  rotten_[id] = incarnation(id);
  observer_.forget_incarnation(id);
}

// A damaged group has put its data aside; no other has.
void Host::check_repair(const replica::RaftGroup& group) {
  const auto rotten = rotten_.find(group.id());
  const raft::Incarnation known = incarnation(group.id());
  if (latent_ && latent_->group == group.id() && latent_->incarnation != group.incarnation()) {
    world_.trace.event(name_, "Raft group {} has quarantined its data after a read found damage",
                       group.id().value());
    observer_.forget_promise(group.id());
    if (latent_->unreadable) files_.clear_faults();
    latent_.reset();
    return;
  }
  const auto excused = excused_.find(group.id());
  if (excused != excused_.end() && excused->second != group.incarnation()) {
    observer_.forget_promise(group.id());
    excused_.erase(excused);
    old_.erase(group.id());
    rotten_.erase(group.id());  // a later bit flip was quarantined with the rest
    return;
  }
  if (rotten == rotten_.end()) {
    if (known != raft::Incarnation(0) && known != group.incarnation())
      world_.model.fail(fmt::format("{}: Raft group {} has another incarnation, although nothing was damaged",
                                    name_, group.id().value()));
    return;
  }
  if (rotten->second == group.incarnation()) {
    world_.model.fail(
        fmt::format("{}: Raft group {} continues with damaged data", name_, group.id().value()));
  }
  world_.trace.event(name_, "Raft group {} has quarantined its data", group.id().value());
  observer_.forget_promise(group.id());
  rotten_.erase(rotten);
}

}  // namespace esc::escsim
