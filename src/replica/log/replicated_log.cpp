// The part of ReplicatedLog that builds frames, writes them to the WAL and manages ring space.
#include "replicated_log.h"

#include <algorithm>
#include <string>

#include "entries_crc.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

// The number of frames that batches must leave free for commands.
constexpr std::uint64_t kReservedFrames = 1;

// Returns true if the entries may use the ring's reserve, because they are needed to commit or delete the
// data that fills it.
bool frees_room(ByteView payload) {
  logfmt::EntryReader reader(payload);
  while (const auto entry = reader.next()) {
    switch (entry->header.kind) {
      case logfmt::EntryKind::noop:  // a new leader's first entry
      case logfmt::EntryKind::configuration:
      case logfmt::EntryKind::partition_delete:
      case logfmt::EntryKind::catalog_fence:
      case logfmt::EntryKind::log_start: break;
      default: return false;
    }
  }
  return true;
}

// Computes the CRC of a sealed frame once, for the WAL and all peers.
void set_payload_crc(Frame& frame) {
  if (!frame.payload_crc)
    frame.payload_crc = entries_crc({frame.frame + logfmt::kFrameHeaderBytes, frame.payload_bytes});
}

}  // namespace

// --- appending on the leader ---

std::expected<Index, Errc> ReplicatedLog::append(logfmt::EntryKind kind, PartitionId partition,
                                                 ByteView body) {
  const auto bytes = static_cast<std::uint32_t>(body.size());
  auto allocation = allocate(bytes, For::commands);
  if (!allocation) return std::unexpected(allocation.error());
  std::copy(body.begin(), body.end(), allocation->entry + logfmt::kEntryHeaderBytes);  // may be empty
  return finish(*allocation, kind, partition, bytes);
}

bool ReplicatedLog::takes(std::uint64_t body_bytes) const {
  return logfmt::entry_bytes(body_bytes) <= logfmt::kPayloadBytesMax;
}

std::expected<FrameRing::Allocation, Errc> ReplicatedLog::allocate(std::uint32_t body_bytes, For whom) {
  if (!takes(body_bytes)) return std::unexpected(Errc::too_large);
  if (!ring_.fits(body_bytes)) return allocate_on_heap(body_bytes);
  if (!ring_.open_has_room(body_bytes) && !seal()) return std::unexpected(Errc::busy);
  const std::uint64_t reserve = whom == For::producers ? kReservedFrames * ring_.frame_bytes_max() : 0;
  // Evict cached frames, so that a new frame can grow to full size while the disk is busy.
  if (!ring_.has_open() || ring_.crowded()) reclaim(reserve + 2 * std::uint64_t{ring_.frame_bytes_max()});
  const bool opens = !ring_.has_open();
  const FrameRing::Allocation allocation = ring_.allocate(body_bytes, reserve);
  if (allocation.entry == nullptr) {
    ++context_.stats.busy_rejections;
    return std::unexpected(Errc::busy);
  }
  if (opens) note_opened();
  return allocation;
}

std::expected<FrameRing::Allocation, Errc> ReplicatedLog::allocate_on_heap(std::uint32_t body_bytes) {
  const bool has_room = has_room_apart(logfmt::entry_bytes(body_bytes));
  if (!has_room || !seal()) {
    ++context_.stats.busy_rejections;
    return std::unexpected(Errc::busy);
  }
  const FrameRing::Allocation allocation = ring_.allocate_on_heap(body_bytes);
  if (allocation.entry == nullptr) return std::unexpected(Errc::busy);
  note_opened();
  return allocation;
}

void ReplicatedLog::note_opened() {
  open_since_ = context_.now;
  open_events_ = 0;
  ring_.open_frame().opened = context_.env.clock.now();
}

void ReplicatedLog::note_time(IndexTimes& times, const Frame& frame, Nanos time) {
  if (core_->is_leader() && frame.term == core_->term())
    times.reach(frame.last_index, time, core_->commit_index());
}

Index ReplicatedLog::finish(const FrameRing::Allocation& allocation, logfmt::EntryKind kind,
                            PartitionId partition, std::uint32_t body_bytes) {
  return fill(allocation, kind, partition, body_bytes, core_->last_index() + ring_.open_frame().entries);
}

// Writes the header, padding and EntryRecord of an entry whose body is in place.
Index ReplicatedLog::fill(const FrameRing::Allocation& allocation, logfmt::EntryKind kind,
                          PartitionId partition, std::uint32_t body_bytes, Index index) {
  logfmt::EntryHeader header;
  header.size = body_bytes;
  header.kind = kind;
  header.partition = partition.value();
  header.index = index.value();
  header.timestamp_ms = context_.time();
  if (context_.clock.is_in_doubt(context_.now)) header.flags = logfmt::kEntryTimeInDoubt;
  if (kind == logfmt::EntryKind::noop) header.level_max = context_.options.level_max.value();
  logfmt::store_entry_header(allocation.entry, header);
  logfmt::zero_entry_padding(allocation.entry, body_bytes);
  ring_.set_index(allocation.serial, index);
  EntryRecord& record = ring_.entry(allocation.serial);
  record.body = allocation.entry + logfmt::kEntryHeaderBytes;
  record.body_bytes = body_bytes;
  record.kind = kind;
  record.partition_id = partition;
  return index;
}

bool ReplicatedLog::seal() {
  if (!ring_.has_open()) return true;
  Frame& frame = ring_.open_frame();
  if (frame.proposed) {  // raft::Core already has these entries
    ring_.seal();
    return true;
  }
  ESC_ASSERT(effects_.has_room());
  const auto first = core_->propose({.count = frame.entries, .bytes = frame.payload_bytes}, effects_);
  // The ring is smaller than the limits of raft::Core, so only a leadership transfer causes a rejection.
  if (!first) {
    ESC_ASSERT(first.error() == Errc::busy);
    return false;
  }
  ring_.seal();
  frame.proposed = true;
  frame.term = core_->term();
  frame.first_index = *first;
  frame.last_index = *first + (frame.entries - 1);
  ESC_ASSERT(ring_.entry(frame.first_serial).index == frame.first_index);
  ESC_ASSERT(effects_.mark.has_value());
  frame.mark = *effects_.mark;
  note_time(timing_.opened, frame, frame.opened);
  note_time(timing_.sealed, frame, context_.env.clock.exact());
  set_payload_crc(frame);
  handle_effects();
  return true;
}

void ReplicatedLog::drop_open() {
  if (ring_.has_open() && !ring_.open_frame().proposed)
    ring_.truncate(ring_.entry(ring_.open_frame().first_serial).index);
}

// --- WAL writes ---

std::uint32_t ReplicatedLog::do_disk_work(Nanos now) {
  wal_->set_replicated(core_->configuration().voters.size() >= 3);
  // During shutdown, prepare a WAL segment only if writes are waiting for it.
  const bool needed = !context_.shutting_down || writing();
  // An idle WAL takes a waiting frame first. The frame makes a separate watermark write unnecessary.
  std::uint32_t work = 0;
  if (core_->is_leader() && ring_.has_open() && wal_->in_flight() == 0) {
    tick(now);
    work = submit(now);
  }
  if (needed) work += wal_->do_work(now);
  if (wal_->failed()) {  // fatal, because no write can be acknowledged without a new segment
    context_.fail("preparing a segment of the write-ahead log in " + context_.options.wal.directory +
                  " failed; " + std::string(wal::remedy(wal_->failure())));
  }
  return work;
}

std::uint32_t ReplicatedLog::submit(Nanos now) {
  std::uint32_t work = 0;
  for (;;) {
    Frame* frame = ring_.next_queued();
    if (frame == nullptr) {
      if (!ring_.has_open() || !open_frame_is_due(now) || !wal_->can_write(kBlockBytes)) return work;
      if (!seal()) return work;
      continue;
    }
    // A frame's mark implies that its hard state is durable, so frames must wait for a queued hard state.
    if (hard_state_waiting_) return work;
    if (!wal_->can_write(logfmt::frame_bytes(frame->payload_bytes))) return work;
    ring_.mark_writing(*frame);
    // Skip a frame that a snapshot has made obsolete.
    if (frame->last_index <= reset_mark_.index) frame->state = FrameState::durable;
    if (frame->state == FrameState::durable) continue;
    frame->done = &ReplicatedLog::on_frame_written;
    frame->context = this;
    set_payload_crc(*frame);
    note_time(timing_.submitted, *frame, now);
    wal_->write(*frame);
    if (context_.is_injected(InjectedBug::frame_durable_when_submitted)) {
      core_->persisted(frame->mark, effects_);
      handle_effects();
    }
    ++context_.stats.frames_written;
    bytes_written_ += frame->frame_bytes;
    ++work;
  }
}

bool ReplicatedLog::open_frame_is_due(Nanos now) const {
  // Write immediately if the disk is idle. A concurrent write waits for a size or time threshold.
  if (wal_->in_flight() == 0) return true;
  return open_events_ >= context_.options.batch_events_max ||
         now - open_since_ >= context_.options.batch_delay;
}

Nanos ReplicatedLog::next_deadline() const {
  const Nanos now = context_.now;
  const Nanos core_deadline = std::max(core_->next_deadline(), now + kMillisecond);
  // If writes are blocked, a completion wakes the event loop. A deadline in the past would make it spin and
  // delay those writes in the kernel. An overdue open frame is waiting for a leadership transfer to end.
  if (!ring_.has_open() || ring_.has_queued() || !wal_->can_write(kBlockBytes)) return core_deadline;
  const Nanos due = open_since_ + context_.options.batch_delay;
  return std::min(core_deadline, due < now ? now + kMillisecond : due);
}

// Fault injection: counts frames down to the one that fails.
bool ReplicatedLog::fault_is_due() {
  std::uint64_t& left = context_.options.fail_frame_after;
  if (left == 0) return false;
  --left;
  return left == 0;
}

void ReplicatedLog::on_frame_written(wal::FrameWrite& write, Errc code) {
  auto& log = *static_cast<ReplicatedLog*>(write.context);
  auto& frame = static_cast<Frame&>(write);
  if (code == Errc::ok && log.fault_is_due()) code = Errc::io_error;
  if (log.context_.failed) return;
  if (code != Errc::ok) {
    log.context_.fail("writing the write-ahead log in " + log.context_.options.wal.directory + " failed (" +
                      std::string(to_string(code)) + "), so this node acknowledges no more writes; " +
                      std::string(wal::remedy(code)));
    return;
  }
  frame.state = FrameState::durable;
  const Nanos now = log.context_.env.clock.now();
  log.note_time(log.timing_.durable, frame, now);
  log.timing_.last_write = now - frame.opened;
  log.core_->persisted(frame.mark, log.effects_);
  log.handle_effects();
}

void ReplicatedLog::save_hard_state(const PendingHardState& pending) {
  if (hard_state_saving_) {
    hard_state_waiting_ = pending;
    return;
  }
  if (context_.is_injected(InjectedBug::hard_state_not_written)) {
    core_->persisted(pending.mark, effects_);
    return handle_effects();
  }
  hard_state_saving_ = pending;
  wal_->save_hard_state({pending.state.term, pending.state.vote}, &ReplicatedLog::on_hard_state_saved, this);
}

void ReplicatedLog::on_hard_state_saved(void* context, Errc code) {
  auto& log = *static_cast<ReplicatedLog*>(context);
  if (log.context_.failed) return;
  if (code != Errc::ok) return log.fail_write("saving term and vote", code);
  // Report only term and vote as durable. Earlier entries may still be unwritten, and their frames have their
  // own marks.
  raft::WriteMark mark = log.hard_state_saving_->mark;
  mark.index = Index(0);
  log.hard_state_saving_.reset();
  log.core_->persisted(mark, log.effects_);
  log.handle_effects();
  if (log.hard_state_waiting_ && !log.hard_state_saving_) {
    const PendingHardState next = *log.hard_state_waiting_;
    log.hard_state_waiting_.reset();
    log.save_hard_state(next);
  }
}

void ReplicatedLog::fail_write(std::string_view doing, Errc code) const {
  context_.fail(std::string(doing) + " in " + context_.options.wal.directory + " failed (" +
                std::string(to_string(code)) + "); " + std::string(wal::remedy(code)));
}

void ReplicatedLog::release_through(Index index) {
  wal_->release_through(index);
  core_->compacted(index);
}

// --- ring space ---

// Entries of earlier terms commit only together with a new leader's no-op. If they fill the ring, all entries
// up to that no-op must use the reserve or the heap. The ring that first held them may be many times larger
// than this one, and is the only limit.
bool ReplicatedLog::room_for(ByteView entries, std::uint32_t count, Term term, Term leader_term) {
  if (fits_in_ring(entries, count, term)) return true;
  // A message may have more entries than a small ring has descriptors.
  const bool is_empty = ring_.available().oldest_needed == nullptr && owner_.pinned_frame() == UINT64_MAX;
  return (is_empty || (core_->log().last_term() < leader_term && waits_for_commit())) &&
         reserve_descriptors(count);
}

// All entries must fit, because raft::Core accepts a message as a whole.
bool ReplicatedLog::fits_in_ring(ByteView entries, std::uint32_t count, Term term) {
  if (count == 1 && entries.size() + logfmt::kFrameHeaderBytes > ring_.frame_bytes_max())
    return has_room_apart(entries.size()) && ring_.entries_free() > kEntriesSpare &&
           ring_.frames_free() > kFramesSpare;
  const std::uint64_t bytes = entries.size() + 2 * std::uint64_t{ring_.frame_bytes_max()};
  const auto spacious = [&] {
    return has_bytes_for(entries.size()) && ring_.entries_free() >= count + kEntriesSpare;
  };
  reclaim(bytes, count + kEntriesSpare, kFramesSpare);
  const bool own_frame = ring_.has_open() && ring_.open_frame().term != term;
  return frees_room(entries) ? ring_.can_take(entries.size(), count, own_frame) : spacious();
}

// The payload needs a new frame, because the open one may be written before the last byte arrives. A small
// payload joins the open frame instead, since a copy costs less than another WAL write.
std::byte* ReplicatedLog::memory_for(std::uint32_t payload_bytes) {
  const std::uint64_t frame = ring_.frame_bytes_max();
  if (ring_.has_open() && payload_bytes < frame / 4) return nullptr;
  ESC_ASSERT(!core_->is_leader());
  ring_.seal();
  reclaim(payload_bytes + 2 * frame);
  return ring_.next_payload(payload_bytes);
}

raft::Window ReplicatedLog::window() {
  const std::uint64_t frame = ring_.frame_bytes_max();
  // The window excludes the reserve, a frame that the end of the buffer may waste, and an eighth for padding.
  const auto offered = [frame](std::uint64_t bytes) {
    return (bytes - std::min(bytes, std::max((kReservedFrames + 1) * frame, kBytesSpare))) / 8 * 7;
  };
  const FrameRing::Available available = ring_.available();
  raft::Window result{
      .bytes = offered(available.bytes - std::min(available.bytes, ring_.apart_bytes())),
      .entries = static_cast<std::uint32_t>(available.entries - std::min(available.entries, kEntriesSpare))};
  if (available.oldest_needed == nullptr) return result;
  const bool is_short = result.bytes < std::min(frame, offered(ring_.capacity()) / 4 * 3) ||
                        result.entries < ring_.entry_capacity() / 8 || ring_.apart_bytes() > 0;
  // Entries of earlier terms commit only together with the leader's no-op, which must not wait for them.
  result.freeing = is_short && (!waits_for_commit() || core_->log().last_term() == core_->term());
  return result;
}

// Returns true if the oldest frame that is still needed has an uncommitted entry.
bool ReplicatedLog::waits_for_commit() {
  const Frame* const oldest = ring_.available().oldest_needed;
  return oldest != nullptr && oldest->last_index > core_->commit_index();
}

// Adds descriptors if fewer than `count` are free and the WAL does not refer to any.
bool ReplicatedLog::reserve_descriptors(std::uint32_t count) {
  if (wal_->in_flight() == 0) ring_.reserve_descriptors(count);
  return std::min(ring_.entries_free(), ring_.frames_free()) >= count;
}

// Returns true if `bytes` fit regardless of how the entries are split into frames.
bool ReplicatedLog::has_bytes_for(std::uint64_t bytes) const {
  return ring_.bytes_usable_for(bytes) >= bytes + kReservedFrames * ring_.frame_bytes_max() &&
         ring_.frames_free() >= kFramesSpare;
}

// Only descriptors are needed, because the no-op can use a heap-allocated frame. An isolated leader fills its
// ring with uncommitted entries and may then be the only electable node, so it gets more descriptors.
bool ReplicatedLog::has_room_to_lead() {
  const auto can_take = [this] { return ring_.entries_free() > 0 && ring_.frames_free() > 0; };
  if (!can_take()) reclaim(2 * kBlockBytes, 1, 1);
  return can_take() || (!core_->is_leader() && waits_for_commit() && reserve_descriptors(1));
}

// A heap-allocated frame uses no ring bytes, but needs a frame descriptor and an entry descriptor.
bool ReplicatedLog::has_room_apart(std::uint64_t entry_bytes) {
  reclaim_apart();
  if (ring_.entries_free() <= kEntriesSpare || ring_.frames_free() <= kFramesSpare)
    reclaim(0, kEntriesSpare + 1, kFramesSpare + 1);
  return ring_.apart_bytes() == 0 ||
         ring_.apart_bytes() + entry_bytes <= std::max(ring_.capacity(), 2 * (entry_bytes + kBlockBytes));
}

void ReplicatedLog::reclaim(std::uint64_t bytes_wanted, std::uint64_t entries_wanted,
                            std::uint64_t frames_wanted) {
  const std::uint64_t limit = owner_.pinned_frame();
  while (ring_.bytes_free() < bytes_wanted || ring_.entries_free() < entries_wanted ||
         ring_.frames_free() < frames_wanted || ring_.crowded()) {
    if (!reclaim_oldest(limit)) return;
  }
}

void ReplicatedLog::reclaim_apart() {
  const std::uint64_t limit = ring_.apart_bytes() > 0 ? owner_.pinned_frame() : 0;
  while (ring_.apart_bytes() > 0 && reclaim_oldest(limit)) {
  }
}

bool ReplicatedLog::reclaim_oldest(std::uint64_t limit) {
  return ring_.reclaim_one(limit, [this](EntryRecord& record) { tail_cache_.leave_ring(record); });
}

}  // namespace esc::replica
