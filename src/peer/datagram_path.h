// The lane of one link: small sends overtake its TCP connection as datagrams, and every message still arrives
// once and in order.
//
// Both sides count the messages of a link. A send that goes by the lane is a parcel, named by the number of
// its first message, and stays open until it is acknowledged. Nothing is repeated by datagram: open parcels
// are poured into TCP when the oldest is late, or when a send cannot take the lane. A mark on TCP says at
// which number it goes on, and the receiver skips what it has had.
//
//   closed -- the echo of a probe of full size --> open -- a parcel is late --> closed
//
// The echo must also show that TCP delivers. While it does not, the lane takes no parcels either: a link that
// is dead in one direction only keeps Raft from its next leader for twice as long.
//
// Pure: it is told the time, and says when it wants to be asked again. tests/peer/datagram_model_test.cpp is
// its specification. Memory: 256 KiB, touched as far as parcels are long.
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
  static constexpr Nanos kAcknowledgeAfter = 200 * kMicrosecond;  // unless an answer takes it along
  static constexpr Nanos kTimeoutMin = 500 * kMicrosecond;        // else twice the round trip of the probe
  static constexpr Nanos kTimeoutMax = 5 * kMillisecond;
  static constexpr Nanos kProbeEveryMin = kMillisecond;  // doubles until a parcel is acknowledged
  static constexpr Nanos kProbeEveryMax = 100 * kMillisecond;
  // A parcel behind a large send would wait for it at the other side, and be late.
  static constexpr Nanos kRestBehindLarge = kMillisecond;
  static constexpr Nanos kTcpStuckAfter = 20 * kMillisecond;

  // From the link's first message on.
  DatagramPath(const DatagramSetup& setup, const DatagramOffer& own);
  ~DatagramPath();
  DatagramPath(const DatagramPath&) = delete;
  DatagramPath& operator=(const DatagramPath&) = delete;
  // The other side has a lane, too. False: it has said so before, or only one of the two encrypts.
  [[nodiscard]] bool meet(const DatagramOffer& theirs, Nanos now);

  // --- sending; only while TCP has no send in flight ---

  // True: the messages are on their way, and their memory is free. False: they go by TCP, behind
  // resend_by_tcp().
  [[nodiscard]] bool send(std::span<const struct iovec> pieces, std::uint32_t messages, Nanos now);
  // To be sent by TCP, in this order.
  struct TcpResend {
    std::optional<std::uint64_t> mark;
    FixedVector<struct iovec, kMessagesOpenMax> path_messages;  // unchanged until the next send()
  };
  // So many messages will follow it.
  [[nodiscard]] TcpResend resend_by_tcp(std::uint32_t messages);

  // --- receiving ---

  void take(ByteSpan datagram, Nanos now);
  // The messages whose turn it is, valid until the next take(); or nothing. To be asked until there is
  // nothing after each take() and each message by TCP, and each of them is to be told with delivered().
  [[nodiscard]] ByteView next_message(Nanos now);
  void delivered();

  void take_mark(std::uint64_t number) { tcp_received_ = number; }
  enum class Arrival : std::uint8_t { now, over, not_yet };  // not_yet: TCP has left something out
  // Of the next message by TCP. When it is `now` it counts as delivered.
  [[nodiscard]] Arrival arrives_by_tcp(std::size_t bytes);

  // --- time ---

  [[nodiscard]] Nanos deadline() const;
  // Probes and acknowledges. True: a parcel is late, and resend_by_tcp() is due.
  [[nodiscard]] bool advance(Nanos now);

  [[nodiscard]] bool open() const { return open_; }
  // For how long no probe has come back.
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
  // A parcel that is not whole, or has overtaken another message.
  struct Held {
    std::uint64_t first = 0;
    std::uint32_t bytes = 0;    // 0: none
    std::uint32_t missing = 0;  // a bit for each frame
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
  std::optional<FrameSeal> out_;  // none: the other side has not offered a lane
  io::DatagramAddress to_;
  std::uint32_t part_bytes_;  // of every frame of a parcel but its last

  bool open_ = false;
  Nanos closed_at_ = 0;
  Nanos echo_at_ = 0;
  std::uint64_t sent_at_probe_ = 0;  // the last one, or when the lane was closed
  std::uint64_t overdue_ = 0;        // the same of the probe before: an echo is to acknowledge them
  bool tcp_stuck_ = false;
  Nanos probe_at_ = kNever;
  Nanos probe_every_ = kProbeEveryMin;
  Nanos time_limit_ = kTimeoutMin;
  Nanos rests_until_ = 0;
  std::uint64_t sent_ = 0;           // messages, by either way
  std::uint64_t tcp_sent_ = 0;       // the number that the other side expects next on TCP
  std::uint64_t path_messages_ = 0;  // ever sent: they take their memory in turn
  FixedVector<Open, kMessagesOpenMax> open_messages_;

  std::uint64_t delivered_ = 0;
  std::uint64_t tcp_received_ = 0;
  ByteView in_place_;  // a whole parcel in the last datagram
  std::array<Held, kMessagesOpenMax> held_{};
  std::uint32_t owed_ = 0;  // parcels that are delivered and not acknowledged
  Nanos acknowledge_at_ = kNever;

  std::array<Memory, kMessagesOpenMax> open_memory_;
  std::array<Memory, kMessagesOpenMax> held_memory_;
};

}  // namespace esc::peer
