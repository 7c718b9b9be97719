// The part of ReplicatedLog that passes inputs to raft::Core and executes its effects.
#include <algorithm>
#include <cstring>

#include "checkpoint_format.h"
#include "esc/wire/record_batch.h"
#include "replicated_log.h"

namespace esc::replica {

void ReplicatedLog::start(const raft::Restored& restored) {
  core_ = std::make_unique<raft::Core>(raft::Config{.node = context_.options.node,
                                                    .seed = context_.options.seed,
                                                    .timeouts = context_.options.timeouts,
                                                    .injected_bug = context_.options.injected_bug},
                                       restored);
}

void ReplicatedLog::found(const raft::Configuration& members) {
  ESC_ASSERT(core_->term() == Term(0) && core_->last_index() == Index(0));
  raft::Restored restored;
  restored.configuration = members;
  start(restored);
  owner_.on_configuration({Index(0), members});
}

// If the message buffer fills up, another tick with the same time produces the remaining messages.
void ReplicatedLog::tick(Nanos now) {
  do {
    core_->tick(now, effects_);
    handle_effects();
  } while (core_has_more_ && !context_.failed);
}

void ReplicatedLog::receive(const raft::Message& message, ByteView payload) {
  tick(context_.env.clock.now());
  core_->message(message, effects_);
  const auto* const reply = std::get_if<raft::AppendReply>(&message.payload);
  timing_.follower = message.from;
  timing_.follower_write = reply == nullptr ? 0 : Nanos{reply->write_us} * kMicrosecond;
  handle_effects(payload);
  timing_.follower = NodeId(0);
}

void ReplicatedLog::peer_connected(NodeId peer) {
  tick(context_.env.clock.now());
  core_->peer_connected(peer, effects_);
  handle_effects();
}

void ReplicatedLog::peer_unreachable(NodeId peer) {
  tick(context_.env.clock.now());
  core_->peer_unreachable(peer, effects_);
  handle_effects();
}

void ReplicatedLog::report_progress() {
  core_->report_progress(effects_);
  handle_effects();
}

std::expected<Index, Errc> ReplicatedLog::change_members(const raft::ConfigurationChange& change) {
  // Propose the open frame first, because its entries already have indexes.
  if (!seal() || !has_room_to_lead()) return std::unexpected(Errc::busy);
  const auto index = core_->propose_configuration(change, effects_);
  if (index) handle_effects();
  return index;
}

bool ReplicatedLog::transfer_leadership(NodeId to) {
  if (!core_->transfer_leadership(to, effects_)) return false;
  handle_effects();
  return true;
}

std::expected<void, Errc> ReplicatedLog::read_index(std::uint64_t request) {
  auto asked = core_->read_index(request, effects_);
  if (asked) handle_effects();
  return asked;
}

bool ReplicatedLog::learn_commit(Index index, Term term) {
  if (!core_->learn_commit(index, term, effects_)) return false;
  handle_effects();
  return true;
}

void ReplicatedLog::snapshot_ended(const raft::SnapshotDone& done) {
  core_->snapshot_done(done, effects_);
  handle_effects();
}

// Executes the effects of raft::Core. Callbacks may re-enter it, so the needed fields are copied first.
// Copying all of Effects would cost more than the Raft step itself.
void ReplicatedLog::handle_effects(ByteView received) {
  for (const raft::Message& message : effects_.messages) owner_.send(message);
  const auto hard_state = effects_.hard_state;
  const auto mark = effects_.mark;
  const auto leadership = effects_.leadership;
  const auto commit = effects_.commit;
  const auto snapshot_request = effects_.snapshot_request;
  const auto transfer = effects_.transfer;
  const NodeId regressed = effects_.regressed_peer;
  const auto contradiction = effects_.contradiction;
  core_has_more_ = effects_.more;
  FixedVector<raft::LogWrite, 4> writes;
  for (const raft::LogWrite& write : effects_.log_writes) {
    // A proposal is already in its frame, see seal().
    if (write.kind != raft::EntryKind::proposal) writes.push_back(write);
  }
  const auto configuration = effects_.configuration;
  // Waiters issues one read at a time, so there is no need to copy the array.
  ESC_ASSERT(effects_.reads.size() <= 1);
  const std::optional<raft::ReadResult> read =
      effects_.reads.empty() ? std::nullopt : std::optional(effects_.reads[0]);
  effects_.clear();

  if (leadership) timing_.clear();
  // Waiters must receive not_leader before another leader's entries commit.
  if (leadership) owner_.on_leadership(*leadership);
  if (hard_state) save_hard_state({*hard_state, *mark});
  if (configuration) owner_.on_configuration(*configuration);
  for (const raft::LogWrite& entries : writes) write(entries, *mark, received);
  if (commit && !context_.failed) owner_.on_commit(*commit);
  if (transfer) owner_.on_transfer_ended(transfer->outcome == raft::TransferOutcome::done);
  if (regressed != NodeId(0)) owner_.on_peer_regressed(regressed);
  if (contradiction) owner_.on_contradiction(*contradiction);
  if (snapshot_request) owner_.on_snapshot_wanted(*snapshot_request);
  if (read) owner_.on_read_response(*read);
}

void ReplicatedLog::write(const raft::LogWrite& write, const raft::WriteMark& mark, ByteView received) {
  switch (write.kind) {
    case raft::EntryKind::proposal: return;
    case raft::EntryKind::noop: return write_own(write, mark, logfmt::EntryKind::noop, {});
    case raft::EntryKind::configuration: {
      std::vector<std::byte> body;
      ByteWriter writer(body);
      encode_configuration(core_->configuration(), writer);
      return write_own(write, mark, logfmt::EntryKind::configuration, body);
    }
    case raft::EntryKind::received: return write_received(write, mark, received);
    case raft::EntryKind::reset: return reset(write, mark);
  }
  ESC_UNREACHABLE("unknown kind of WAL write");
}

// Writes an entry created by raft::Core (a no-op or a configuration) in a new frame.
void ReplicatedLog::write_own(const raft::LogWrite& write, const raft::WriteMark& mark,
                              logfmt::EntryKind kind, ByteView body) {
  ESC_ASSERT(write.first == write.last);
  if (ring_.has_open()) {  // entries of the previous leader
    ESC_ASSERT(ring_.open_frame().proposed);
    ring_.seal();
  }
  reclaim(2 * std::uint64_t{ring_.frame_bytes_max()});
  const auto bytes = static_cast<std::uint32_t>(body.size());
  FrameRing::Allocation allocation = ring_.allocate(bytes, 0);
  // The ring may be full of uncommitted entries.
  if (allocation.entry == nullptr) allocation = ring_.allocate_on_heap(bytes);
  ESC_ASSERT_MSG(allocation.entry != nullptr, "no space for the first entry of a term");
  std::copy(body.begin(), body.end(), allocation.entry + logfmt::kEntryHeaderBytes);
  fill(allocation, kind, PartitionId(0), bytes, write.first);
  Frame& frame = ring_.open_frame();
  ring_.seal();
  frame.opened = context_.env.clock.now();
  frame.proposed = true;
  frame.mark = mark;
  frame.term = write.term;
  frame.first_index = frame.last_index = write.first;
}

// Appends entries from the leader. Peers has already validated them and checked for space.
void ReplicatedLog::write_received(const raft::LogWrite& write, const raft::WriteMark& mark,
                                   ByteView received) {
  if (write.truncate_from != Index(0)) {
    ring_.truncate(write.truncate_from);
    wal_->discard_from(write.truncate_from);
  }
  if (ring_.has_open() && ring_.open_frame().term != write.term) ring_.seal();
  Index appended = write.first.prev();
  logfmt::EntryReader reader(received);
  while (const auto entry = reader.next()) {
    const Index index(entry->header.index);
    if (index < write.first) continue;
    if (index > write.last) break;
    ESC_ASSERT(index == appended.next());
    copy_entry(*entry, write.term, mark, received.size() - entry->position);
    appended = index;
  }
  ESC_ASSERT(appended == write.last);
}

// Copies a received or replayed entry into the ring, or into a heap-allocated frame if it does not fit there.
// `bytes_left` is the size of this entry and of those that the caller copies next.
void ReplicatedLog::copy_entry(const logfmt::EntryView& entry, Term term, const raft::WriteMark& mark,
                               std::uint64_t bytes_left) {
  if (!ring_.open_has_room(entry.header.size)) ring_.seal();
  const bool opens = !ring_.has_open();
  FrameRing::Allocation allocation;
  if (ring_.fits(entry.header.size)) allocation = ring_.allocate(entry.header.size, 0);
  if (allocation.entry == nullptr) allocation = ring_.allocate_on_heap(entry.header.size, bytes_left);
  ESC_ASSERT_MSG(allocation.entry != nullptr, "space for the entry was not reserved");
  if (opens) note_opened();
  std::memcpy(allocation.entry, &entry.header, sizeof entry.header);
  // An entry in the memory from memory_for() is in place, or moves down if duplicates preceded it.
  const ByteSpan body(allocation.entry + logfmt::kEntryHeaderBytes, entry.header.size);
  const bool cut =
      context_.is_injected(InjectedBug::received_batch_cut) && entry.header.kind == logfmt::EntryKind::batch;
  if (body.data() != entry.body.data())
    std::memmove(body.data(), entry.body.data(), body.size() - (cut ? 2 : 0));
  logfmt::zero_entry_padding(allocation.entry, entry.header.size);
  const Index index(entry.header.index);
  ring_.set_index(allocation.serial, index);
  EntryRecord& record = ring_.entry(allocation.serial);
  record.body = allocation.entry + logfmt::kEntryHeaderBytes;
  record.body_bytes = entry.header.size;
  record.kind = entry.header.kind;
  if ((entry.header.flags & logfmt::kEntryHasIds) != 0) {
    if (const auto batch = wire::BatchView::parse(body)) {
      record.body_bytes = static_cast<std::uint32_t>(batch->size());
      record.ids_bytes = entry.header.size - record.body_bytes;
    }
  }
  record.partition_id = PartitionId(entry.header.partition);
  ++open_events_;
  Frame& frame = ring_.open_frame();
  frame.proposed = true;
  frame.term = term;
  if (frame.entries == 1) frame.first_index = index;
  frame.last_index = index;
  // Keep the mark current, because the frame may be sealed before the remaining entries are copied.
  frame.mark = {mark.hard_state, index, term, mark.epoch};
}

// Discards the ring's unapplied entries and the whole WAL after a snapshot.
void ReplicatedLog::reset(const raft::LogWrite& write, const raft::WriteMark& mark) {
  const Index from = owner_.applied_through().next();
  ring_.truncate(from);
  wal_->discard_from(from);
  // Entries after the snapshot must start a new frame.
  if (ring_.has_open()) ring_.seal();
  reset_mark_ = mark;
  // The reset overtakes a queued hard state, so it must not report that state as durable.
  if (hard_state_waiting_) reset_mark_.hard_state = {};
  resetting_ = true;
  wal_->reset(write.last, write.term, &ReplicatedLog::on_reset_saved, this);
}

void ReplicatedLog::on_reset_saved(void* context, Errc code) {
  auto& log = *static_cast<ReplicatedLog*>(context);
  if (log.context_.failed) return;
  if (code != Errc::ok) return log.fail_write("resetting the write-ahead log", code);
  log.resetting_ = false;
  if (log.core_ == nullptr) return;  // still recovering
  log.core_->persisted(log.reset_mark_, log.effects_);
  log.handle_effects();
}

// --- recovery ---

void ReplicatedLog::replay(const logfmt::EntryView& entry, Term term, std::uint64_t bytes_left) {
  copy_entry(entry, term, {}, bytes_left);
}

// Marks the frame as durable without writing it, because it came from the WAL.
void ReplicatedLog::end_replayed_frame() {
  if (!ring_.has_open()) return;
  ring_.seal();
  Frame* frame = ring_.next_queued();
  ring_.mark_writing(*frame);
  frame->state = FrameState::durable;
}

void ReplicatedLog::begin_behind(Index index, Term term) {
  wal_->discard_from(index.next());
  resetting_ = true;
  wal_->reset(index, term, &ReplicatedLog::on_reset_saved, this);
}

}  // namespace esc::replica
