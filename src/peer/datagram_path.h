// The datagram path of one peer link. It sends small messages over UDP with the link's TCP connection as the
// fallback, and delivers every message exactly once and in order.
//
// Both sides number the link's messages. One send over UDP is a path message, identified by the number of its
// first message. The sender retains it until it is acknowledged and never retransmits over UDP. It resends
// all unacknowledged path messages over TCP when the oldest is overdue or when another send has to use TCP. A
// mark on TCP announces the next message number, so that the receiver can skip duplicates.
//   closed -- a full-size probe is echoed --> open -- an acknowledgment is overdue --> closed
//
// The echo must also show that TCP is delivering. While TCP is stalled, the node drops incoming path messages
// too, because a link that fails in only one direction doubles the time to elect a new leader.
//
// The caller supplies the time and calls advance() by deadline(). tests/peer/datagram_model_test.cpp is the
// executable specification. The object takes 256 KiB, but touches only as much as the messages need.
#pragma once

#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>

#include "datagram_frame.h"
#include "esc/base/fixed_vector.h"
#include "esc/base/units.h"
#include "esc/peer/datagram_setup.h"

namespace esc::peer {

class DatagramPath {
 public:
  static constexpr std::size_t kMessagesOpenMax = 8;
  static constexpr Nanos kAcknowledgeAfter = 200 * kMicrosecond;  // unless another frame is sent first
  // bounds of the acknowledgment timeout, which is twice the probe's round-trip time
  static constexpr Nanos kTimeoutMin = 500 * kMicrosecond;
  static constexpr Nanos kTimeoutMax = 5 * kMillisecond;
  static constexpr Nanos kProbeEveryMin = kMillisecond;  // doubles until a path message is acknowledged
  static constexpr Nanos kProbeEveryMax = 100 * kMillisecond;
  // How long only TCP is used after a large send. A path message would wait for that send at the receiver and
  // time out.
  static constexpr Nanos kRestBehindLarge = kMillisecond;
  static constexpr Nanos kTcpStuckAfter = 20 * kMillisecond;

  // The path must be constructed before the link's first message, because it counts all messages.
  DatagramPath(const DatagramSetup& setup, const DatagramOffer& own);
  ~DatagramPath();
  DatagramPath(const DatagramPath&) = delete;
  DatagramPath& operator=(const DatagramPath&) = delete;
  // Accepts the peer's offer. Returns false if it is a second offer or its encryption does not match.
  [[nodiscard]] bool accept_offer(const DatagramOffer& theirs, Nanos now);

  // --- sending; only while TCP has no send in flight ---

  // Tries to send the messages over UDP. If it returns true, their memory may be reused. Otherwise, the
  // caller must send them over TCP, after the data from resend_by_tcp().
  [[nodiscard]] bool send(std::span<const struct iovec> pieces, std::uint32_t messages, Nanos now);
  // Data that the caller must send over TCP, with the mark first.
  struct TcpResend {
    std::optional<std::uint64_t> mark;
    FixedVector<struct iovec, kMessagesOpenMax> path_messages;  // unchanged until the next send()
  };
  // Returns the unacknowledged data to resend. `messages` is the number of new messages that will follow it
  // on TCP.
  [[nodiscard]] TcpResend resend_by_tcp(std::uint32_t messages);

  // --- receiving ---

  void take(ByteSpan datagram, Nanos now);
  // Returns the next messages that can be delivered in order, or an empty view. The bytes are valid until the
  // next take(). After each take() and each TCP message, call it until it returns an empty view, and call
  // delivered() once per message.
  [[nodiscard]] ByteView next_message(Nanos now);
  void delivered();

  void take_mark(std::uint64_t number) { tcp_received_ = number; }
  enum class Arrival : std::uint8_t { now, over, not_yet };  // in order, a duplicate, or after a gap
  // Classifies the next message on TCP. A result of `now` also counts the message as delivered.
  [[nodiscard]] Arrival arrives_by_tcp(std::size_t bytes);

  // --- time ---

  [[nodiscard]] Nanos deadline() const;
  // Sends any due probe or acknowledgment. Returns true if a path message has timed out, in which case the
  // caller must call resend_by_tcp().
  [[nodiscard]] bool advance(Nanos now);

  [[nodiscard]] bool open() const { return open_; }
  // Returns how long the closed path has gone without an echo, or 0 if it is open or the peer has sent no
  // offer.
  [[nodiscard]] Nanos silence(Nanos now) const {
    return open_ || !out_ ? 0 : now - std::max(closed_at_, echo_at_);
  }
  [[nodiscard]] const io::DatagramAddress& other_end() const { return to_; }

 private:
  static constexpr Nanos kNever = std::numeric_limits<Nanos>::max();
  using Memory = std::array<std::byte, kPathMessageBytesMax>;
  struct Open {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    Nanos sent_at = 0;
    ByteSpan bytes;
  };
  // A received path message that is incomplete or out of order.
  struct Held {
    std::uint64_t first = 0;
    std::uint32_t bytes = 0;    // 0 if the slot is free
    std::uint32_t missing = 0;  // one bit per missing frame
  };

  void emit(Frame frame);
  void take_acknowledgement(std::uint64_t acknowledged);
  [[nodiscard]] bool take_part(const Frame& frame);
  [[nodiscard]] Held* place_for(const Frame& frame, std::uint32_t frames);
  void take_echo(const Frame& echo, Nanos now);
  void set_open(bool open);
  [[nodiscard]] Nanos late_at() const;
  [[nodiscard]] ByteSpan memory_of(const Held& held);

  const DatagramSetup setup_;
  const bool encrypts_;
  FrameSeal in_;
  std::optional<FrameSeal> out_;  // empty until the peer's offer arrives
  io::DatagramAddress to_;
  std::uint32_t part_bytes_;  // body size of every part except the last

  bool open_ = false;
  Nanos closed_at_ = 0;
  Nanos echo_at_ = 0;
  std::uint64_t sent_at_probe_ = 0;  // sent_ at the last probe, or when the path closed
  std::uint64_t overdue_ = 0;        // previous sent_at_probe_; an echo must acknowledge this many
  bool tcp_stuck_ = false;
  Nanos probe_at_ = kNever;
  Nanos probe_every_ = kProbeEveryMin;
  Nanos time_limit_ = kTimeoutMin;
  Nanos rests_until_ = 0;
  std::uint64_t sent_ = 0;           // messages sent over UDP or TCP
  std::uint64_t tcp_sent_ = 0;       // the number that the other side expects next on TCP
  std::uint64_t path_messages_ = 0;  // total sent; selects the next open_memory_ slot
  FixedVector<Open, kMessagesOpenMax> open_messages_;

  std::uint64_t delivered_ = 0;
  std::uint64_t tcp_received_ = 0;
  ByteView in_place_;  // a complete path message inside the last datagram
  std::array<Held, kMessagesOpenMax> held_{};
  std::uint32_t owed_ = 0;  // path messages delivered but not yet acknowledged
  Nanos acknowledge_at_ = kNever;

  std::array<Memory, kMessagesOpenMax> open_memory_;
  std::array<Memory, kMessagesOpenMax> held_memory_;
};

}  // namespace esc::peer
