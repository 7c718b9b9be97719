#include "peer_sender.h"

#include <algorithm>

#include "../log/entries_crc.h"
#include "../snapshot/snapshot_messages.h"
#include "esc/base/assert.h"

namespace esc::replica {
namespace {

constexpr std::uint64_t kSendBytesMax = 1 * kMiB;  // per vectored send; the last frame may exceed it
// The same for each queue of service messages. A longer send would delay the next entries and heartbeats.
constexpr std::size_t kServiceBytesMax = 64 * kKiB;

// Returns the leading entries that fit in `bytes_max`, but at least one, and updates `count` to match.
ByteView first_entries(ByteView entries, std::uint64_t bytes_max, std::uint32_t& count) {
  if (entries.size() <= bytes_max) return entries;
  logfmt::EntryReader reader(entries);
  std::size_t bytes = 0;
  for (count = 0; reader.next() && (count == 0 || reader.position() <= bytes_max); ++count)
    bytes = reader.position();
  return entries.first(bytes);
}

}  // namespace

void PeerSender::queue(const raft::Message& message) {
  const auto* append = std::get_if<raft::AppendEntries>(&message.payload);
  if (append != nullptr && append->count > 0) {
    // raft::Core resends slow messages. Ignore a resend of the entry that is being sent in parts.
    const bool on_its_way =
        !long_.entries.empty() &&
        std::get<raft::AppendEntries>(long_.message.payload).prev_index == append->prev_index;
    if (on_its_way) return;
    // A resend replaces the queue. Otherwise resends could arrive faster than the WAL is read for them.
    if (append->prev_index < queued_until_) appends_.clear();
    queued_until_ = append->prev_index + append->count;
    if (!appends_.full()) appends_.push(message);
    return;
  }
  if (!control_.full()) control_.push(message);
}

bool PeerSender::queue_service(peer::Service service, ByteView payload) {
  if (payload.size() > message_bytes_max_) return false;
  if (service.kind >= kFirstKindAbove) return broker_services_.push(service, payload);
  return (service.kind == kMemberStatus ? statuses_ : own_services_).push(service, payload);
}

void PeerSender::link_down() {
  control_.clear();
  forget_entries();
  for (peer::ServiceQueue* const queue : service_queues()) queue->clear();
  in_flight_ = false;
  if (catch_up_ == CatchUp::ready || catch_up_ == CatchUp::sending) catch_up_ = CatchUp::idle;
}

void PeerSender::sent() {
  in_flight_ = false;
  if (catch_up_ == CatchUp::sending) catch_up_ = CatchUp::idle;
  for (peer::ServiceQueue* const queue : service_queues()) queue->sent();
}

std::uint32_t PeerSender::flush(peer::Links& links, const FrameRing& ring, wal::Log& wal, Nanos now) {
  if (in_flight_ || !has_queued() || !links.can_send(peer_)) return 0;
  outgoing_.clear();
  pieces_.clear();
  bytes_ = 0;
  pinned_frame_ = UINT64_MAX;
  sent_at_ = now;
  // Send the member status first, because the peer ignores Raft messages until it has that.
  statuses_.take_into(outgoing_, pieces_, kServiceBytesMax);
  for (; !control_.empty() && !outgoing_.full(); control_.pop()) add(control_.front(), pieces_.size());
  while (!appends_.empty() && long_.entries.empty() && !outgoing_.full() && !pieces_.full() &&
         bytes_ < kSendBytesMax) {
    if (!add_append(ring, wal)) break;
  }
  if (!long_.entries.empty() && outgoing_.room() >= 2 && pieces_.room() >= 2) add_part();
  own_services_.take_into(outgoing_, pieces_, kServiceBytesMax);
  broker_services_.take_into(outgoing_, pieces_, kServiceBytesMax);
  if (outgoing_.empty()) return 0;
  in_flight_ = true;
  links.send(peer_, std::span<const peer::Outgoing>(outgoing_.begin(), outgoing_.size()));
  return static_cast<std::uint32_t>(outgoing_.size());
}

void PeerSender::add(const raft::Message& message, std::size_t first_piece) {
  peer::Outgoing outgoing;
  outgoing.message = message;
  outgoing.payload =
      std::span<const struct iovec>(pieces_.begin() + first_piece, pieces_.size() - first_piece);
  outgoing_.push_back(outgoing);
}

// Adds the available entries of the oldest queued AppendEntries to the send. Any remainder stays at the front
// of the queue. Returns false if nothing more can be added.
bool PeerSender::add_append(const FrameRing& ring, wal::Log& wal) {
  raft::Message& message = appends_.front();
  auto& append = std::get<raft::AppendEntries>(message.payload);
  const Index first = append.prev_index.next();
  const Index last = append.prev_index + append.count;
  const std::size_t first_piece = pieces_.size();
  std::uint32_t count = 0;
  std::uint64_t bytes = 0;
  std::optional<std::uint32_t> crc;
  bool more = true;
  const auto send_long = [&](ByteView entries, std::uint64_t frame) {
    long_ = {.message = take_entries(count, entries.size()), .entries = entries, .frame = frame};
    return false;
  };
  if (ring.holds(first)) {
    while (count < append.count && !pieces_.full() && bytes_ + bytes < kSendBytesMax) {
      const FrameRing::Slice slice = ring.slice(first + count, last, message_bytes_max_);
      if (count == 0 && slice.bytes > message_bytes_max_) {
        count = slice.entries;
        return send_long({slice.data, slice.bytes}, slice.frame);
      }
      if (bytes + slice.bytes > message_bytes_max_) break;
      pieces_.push_back({const_cast<std::byte*>(slice.data), slice.bytes});
      pinned_frame_ = std::min(pinned_frame_, slice.frame);
      crc = combine_crcs(crc.value_or(0), ring.crc_of(slice), slice.bytes);
      count += slice.entries;
      bytes += slice.bytes;
    }
  } else if (catch_up_ == CatchUp::ready && read_.first == first && read_.term == append.entries_term) {
    count = static_cast<std::uint32_t>(std::min(read_.last, last) - append.prev_index);
    const ByteView entries = first_entries(read_.entries, message_bytes_max_, count);
    if (entries.size() > message_bytes_max_) return send_long(entries, UINT64_MAX);
    pieces_.push_back({const_cast<std::byte*>(entries.data()), entries.size()});
    bytes = entries.size();
    catch_up_ = CatchUp::sending;
    more = false;  // the buffer is in use until this is sent
  } else {
    if (catch_up_ == CatchUp::ready) catch_up_ = CatchUp::idle;  // not wanted any more
    if (catch_up_ == CatchUp::idle) {
      if (wal.has(first)) {
        read_wal(wal, first, last);
      } else {
        appends_.pop();  // raft::Core will detect that the peer needs a snapshot
      }
    }
    return false;
  }
  bytes_ += bytes;
  add(take_entries(count, bytes), first_piece);
  outgoing_.back().payload_crc = crc;
  return more;
}

// Splits the first `count` entries off the oldest queued AppendEntries and returns them as a message.
raft::Message PeerSender::take_entries(std::uint32_t count, std::uint64_t bytes) {
  auto& append = std::get<raft::AppendEntries>(appends_.front().payload);
  raft::Message part = appends_.front();
  auto& part_append = std::get<raft::AppendEntries>(part.payload);
  part_append.count = count;
  part_append.bytes = bytes;
  sent_times_.reach(append.prev_index + count, sent_at_, append.commit);
  if (count == append.count) {
    appends_.pop();
  } else {
    append.prev_index = append.prev_index + count;
    append.prev_term = append.entries_term;
    append.count -= count;
  }
  return part;
}

void PeerSender::add_part() {
  const std::size_t bytes = std::min(
      {kPayloadPartBytes, message_bytes_max_ - PartHeader::kBytes, long_.entries.size() - long_.sent});
  const Index first = std::get<raft::AppendEntries>(long_.message.payload).prev_index.next();
  encode({.first = first,
          .total = static_cast<std::uint32_t>(long_.entries.size()),
          .offset = static_cast<std::uint32_t>(long_.sent)},
         part_header_);
  const std::size_t first_piece = pieces_.size();
  pieces_.push_back({part_header_.data(), part_header_.size()});
  pieces_.push_back({const_cast<std::byte*>(long_.entries.data() + long_.sent), bytes});
  peer::Outgoing outgoing;
  outgoing.message = peer::Service{kPayloadPart, 0};
  outgoing.payload =
      std::span<const struct iovec>(pieces_.begin() + first_piece, pieces_.size() - first_piece);
  outgoing_.push_back(outgoing);
  pinned_frame_ = std::min(pinned_frame_, long_.frame);
  long_.sent += bytes;
  if (long_.sent < long_.entries.size()) return;
  add(long_.message, pieces_.size());
  if (long_.frame == UINT64_MAX) catch_up_ = CatchUp::sending;
  long_ = {};
}

void PeerSender::read_wal(wal::Log& wal, Index first, Index last) {
  const std::uint32_t bytes = std::max(message_bytes_max_, std::exchange(long_read_bytes_, 0));
  if (memory_.size() != std::size_t{bytes} + kBlockBytes)
    memory_ = std::vector<std::byte>(std::size_t{bytes} + kBlockBytes);
  const std::size_t address = reinterpret_cast<std::uintptr_t>(memory_.data());
  const std::size_t shift = align_up(std::uint64_t{address}, kBlockBytes) - address;
  catch_up_ = CatchUp::reading;
  read_ = {};
  read_.first = first;
  read_.last_max = last;
  read_.buffer = ByteSpan(memory_).subspan(shift, bytes);
  read_.context = this;
  read_.done = &PeerSender::on_read;
  wal.read(read_);
}

// After a failed read, heartbeats reveal that the peer has not advanced, and raft::Core resends.
void PeerSender::on_read(wal::EntryRead& read, Errc code) {
  auto& self = *static_cast<PeerSender*>(read.context);
  self.catch_up_ = code == Errc::ok ? CatchUp::ready : CatchUp::idle;
  if (code == Errc::too_large) {
    self.long_read_bytes_ = read.frame_bytes;
    return;
  }
  self.read_error_ = code == Errc::ok ? std::string() : read.detail;
  self.read_damage_ = code == Errc::corruption;
  if (code != Errc::ok) self.appends_.clear();
}

}  // namespace esc::replica
