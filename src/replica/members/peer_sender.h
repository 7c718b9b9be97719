// Queues and sends the messages for one peer, with at most one vectored send in flight.
//
// Recent entries are sent directly from memory (FrameRing). Their frames are pinned, which means that the
// ring does not reclaim them during the send. Older entries are first read from the WAL. Messages without
// entries have priority, so heartbeats and votes never wait for such a read. An entry that exceeds the
// maximum message size is sent in parts, one per send. A full queue drops messages, and Raft retries them.
//
// Threading: the Raft group's CPU core. Memory: fixed, except for service messages and the WAL read buffer.
// That buffer is allocated when the peer first lags, and grows temporarily for an oversized entry.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "../log/frame_timing.h"
#include "esc/base/fixed_vector.h"
#include "esc/peer/links.h"
#include "esc/peer/service_queue.h"
#include "esc/replica/frame_ring.h"
#include "esc/wal/log.h"
#include "payload_parts.h"

namespace esc::replica {

class PeerSender {
 public:
  // `message_bytes_max` limits the total size of the entries in one message.
  PeerSender(NodeId peer, std::uint32_t message_bytes_max)
      : peer_(peer),
        message_bytes_max_(message_bytes_max),
        own_services_(3 * std::size_t{message_bytes_max}),
        broker_services_(4 * std::max<std::size_t>(message_bytes_max, kMiB)) {}
  PeerSender(const PeerSender&) = delete;
  PeerSender& operator=(const PeerSender&) = delete;

  [[nodiscard]] NodeId peer() const { return peer_; }
  void queue(const raft::Message& message);
  // Queues a copy of a service (non-Raft) message. Returns false if the payload is too large or there is no
  // room. The replica and the broker have separate queues, so that neither displaces the other's messages.
  [[nodiscard]] bool queue_service(peer::Service service, ByteView payload);
  // Drops the queued entries after leadership is lost.
  void forget_entries() {
    appends_.clear();
    long_ = {};
    sent_times_.clear();
  }
  void link_up(std::uint32_t message_bytes_max) { message_bytes_max_ = message_bytes_max; }
  void link_down();
  void sent();
  // Returns true if a queued message, or the reuse of a buffer, depends on sent().
  [[nodiscard]] bool awaits_sent() const { return has_queued() || catch_up_ == CatchUp::sending; }
  // Returns true if flush() and take_read_error() have nothing to do until another message is queued.
  [[nodiscard]] bool idle() const {
    return !has_queued() && catch_up_ != CatchUp::reading && read_error_.empty();
  }

  // Starts the next send when the link is free. Returns the amount of work done.
  std::uint32_t flush(peer::Links& links, const FrameRing& ring, wal::Log& wal, Nanos now);

  // Returns the number of the oldest pinned frame, or UINT64_MAX if there is none.
  [[nodiscard]] std::uint64_t pinned_frame() const {
    return std::min(in_flight_ ? pinned_frame_ : UINT64_MAX, long_.frame);
  }
  [[nodiscard]] Nanos sent_at() const { return sent_at_; }
  [[nodiscard]] const IndexTimes& sent_times() const { return sent_times_; }
  // Returns and clears the error of the last WAL read. The string is empty if there was none.
  [[nodiscard]] std::string take_read_error() { return std::exchange(read_error_, {}); }
  // Returns true if the last read error was a checksum failure.
  [[nodiscard]] bool read_damage() const { return read_damage_; }

 private:
  // A bounded FIFO queue.
  template <std::size_t Capacity>
  class Queue {
   public:
    [[nodiscard]] bool empty() const { return head_ == tail_; }
    [[nodiscard]] bool full() const { return tail_ - head_ == Capacity; }
    [[nodiscard]] raft::Message& front() { return items_[head_ % Capacity]; }
    void pop() { ++head_; }
    void push(const raft::Message& message) { items_[tail_++ % Capacity] = message; }
    void clear() { head_ = tail_; }

   private:
    std::size_t head_ = 0;
    std::size_t tail_ = 0;
    std::array<raft::Message, Capacity> items_;
  };
  // A message whose entries are being sent in parts.
  struct Long {
    raft::Message message;
    ByteView entries;
    std::size_t sent = 0;
    std::uint64_t frame = UINT64_MAX;  // the pinned frame, or UINT64_MAX if the entries are in memory_
  };
  enum class CatchUp : std::uint8_t { idle, reading, ready, sending };
  static constexpr std::size_t kMessagesMax = 48;  // per send
  static constexpr std::size_t kPiecesMax = 512;

  [[nodiscard]] bool has_queued() const {
    return !control_.empty() || !appends_.empty() || !long_.entries.empty() || !statuses_.empty() ||
           !own_services_.empty() || !broker_services_.empty();
  }
  [[nodiscard]] std::array<peer::ServiceQueue*, 3> service_queues() {
    return {&statuses_, &own_services_, &broker_services_};
  }
  [[nodiscard]] bool add_append(const FrameRing& ring, wal::Log& wal);
  [[nodiscard]] raft::Message take_entries(std::uint32_t count, std::uint64_t bytes);
  void add_part();
  void add(const raft::Message& message, std::size_t first_piece);
  void read_wal(wal::Log& wal, Index first, Index last);
  static void on_read(wal::EntryRead& read, Errc code);

  NodeId peer_;
  std::uint32_t message_bytes_max_;
  Queue<32> control_;
  Queue<128> appends_;
  Index queued_until_;  // the last entry of the newest message in `appends_`
  FixedVector<peer::Outgoing, kMessagesMax> outgoing_;
  FixedVector<struct iovec, kPiecesMax> pieces_;
  std::uint64_t bytes_ = 0;  // size of the send being assembled
  bool in_flight_ = false;
  std::uint64_t pinned_frame_ = UINT64_MAX;
  Nanos sent_at_ = 0;
  IndexTimes sent_times_;

  Long long_;
  std::array<std::byte, PartHeader::kBytes> part_header_{};

  peer::ServiceQueue statuses_{16 * kKiB};  // kMemberStatus
  peer::ServiceQueue own_services_;
  peer::ServiceQueue broker_services_;

  CatchUp catch_up_ = CatchUp::idle;
  wal::EntryRead read_;
  std::uint32_t long_read_bytes_ = 0;  // buffer size for the next read, if above the default
  std::string read_error_;
  bool read_damage_ = false;
  std::vector<std::byte> memory_;  // WAL read buffer, with slack for alignment
};

}  // namespace esc::replica
