// A Channel is one TCP connection to a peer node. It performs the handshake and then carries messages. Its
// states are:
//   outgoing:  connecting -> hello_sent -> ready -> up
//   incoming:            challenge_sent -> ready -> up
//
// A `ready` channel is authenticated, but waits for its last handshake send to complete or for the previous
// connection to close. It buffers any bytes that arrive meanwhile. A `rejecting` channel has sent a rejection
// and waits for the peer to close.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "datagram_path.h"
#include "esc/io/transport.h"
#include "esc/peer/links.h"

namespace esc::peer {

// Allows one log message per outage. The limiter is reset when a link comes up.
inline constexpr obs::LogLimiter kOncePerOutage{.burst = 1, .interval = std::numeric_limits<Nanos>::max()};

struct Links::Peer {
  PeerAddress address;
  PeerAddress other;            // fallback address; unused if its port is 0
  bool elsewhere = false;       // the next attempt uses `other`
  bool astray = false;          // the last attempt did not find the peer, so the peer may dial this node
  Channel* active = nullptr;    // the established channel, until it has finished closing
  Channel* next = nullptr;      // an authenticated channel that waits to become `active`
  Channel* dialling = nullptr;  // an outgoing channel that is not authenticated yet
  Nanos retry_at = 0;           // time of the next attempt; see also LinkOptions::ask_after
  std::uint32_t attempts = 0;   // failed attempts since the last stable link
  Nanos up_since = 0;
  std::uint16_t version_max = 0;  // from the peer's last handshake
  bool removed = false;
  Nanos doubted_since = 0;          // when a second connection first claimed this peer's id
  Nanos claimed_at = 0;             // time of the latest such claim
  bool knows_new_secret = false;    // selects the secret to try during a rotation
  std::uint32_t wrong_secrets = 0;  // consecutive handshakes that failed on the secret
  bool zero_copy_said = false;      // peer_zero_copy_off has been logged
  obs::LogLimiter rejection_limiter{.burst = 1, .interval = 10 * kSecond};
  obs::LogLimiter twin_limiter{.burst = 1, .interval = 60 * kSecond};
  [[nodiscard]] const PeerAddress& target() const { return elsewhere ? other : address; }
  obs::LogLimiter outage_limiter = kOncePerOutage;
};

class Links::Channel final : public io::TransportHandler, public io::DatagramHandler {
 public:
  enum class State : std::uint8_t {
    free,
    connecting,
    hello_sent,
    challenge_sent,
    rejecting,
    ready,
    up,
    closing
  };

  explicit Channel(Links& links) : links_(links) {}
  ~Channel() override { end_datagram_path(); }
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  [[nodiscard]] Errc dial(Peer& peer);
  // Adopts the socket and sends the Challenge. `peer` may be null if the connection is rejected.
  [[nodiscard]] Errc accept(Peer* peer, const Hello& hello, io::AcceptedSocket socket, Rejection rejection);
  void close(Errc reason);
  void go_up();
  // Sets how long a `ready` channel waits for the previous connection to close.
  void wait_until(Nanos deadline) { deadline_ = deadline; }
  void send(std::span<const Outgoing> messages);
  void return_payload_memory();

  [[nodiscard]] bool free() const { return state_ == State::free; }
  [[nodiscard]] bool up() const { return state_ == State::up; }
  [[nodiscard]] bool sending() const { return sending_; }
  [[nodiscard]] bool ready() const { return state_ == State::ready && !sending_; }
  // Returns the handshake deadline.
  [[nodiscard]] Nanos deadline() const;
  void expire();

  [[nodiscard]] Peer* peer() const { return peer_; }
  [[nodiscard]] bool connecting() const { return state_ == State::connecting; }
  [[nodiscard]] bool dialled() const { return dialled_; }
  [[nodiscard]] bool rejected() const { return rejected_; }
  // Returns true if the peer has rejected the attempt because it has no replica of the Raft group.
  [[nodiscard]] bool lacked_group() const {
    return rejected_ && challenge_.rejection == Rejection::wrong_group;
  }
  // Returns true if the failed attempt reached no node, or a node other than the intended peer.
  [[nodiscard]] bool missed_peer() const {
    return !rejected_ || challenge_.rejection == Rejection::wrong_node ||
           challenge_.rejection == Rejection::cluster;
  }
  [[nodiscard]] std::uint16_t version_max() const {
    return dialled_ ? challenge_.version_max : hello_.version_max;
  }
  [[nodiscard]] bool encrypted() const { return links_.env_.transport.is_encrypted(connection_); }
  // Returns the settings that the peer reported in the handshake.
  [[nodiscard]] About about() const { return peer_about_; }
  // Returns the incarnation of the peer's replica, which the handshake has authenticated.
  [[nodiscard]] std::uint64_t incarnation() const {
    return dialled_ ? challenge_.incarnation : hello_.incarnation;
  }

 private:
  struct Held {
    ByteView bytes;
    io::ReceiveLoan loan;
  };

  enum class DatagramPathState : std::uint8_t { none, open, silent };

  void on_connected() override;
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  bool on_sent_may_wait() override;
  void on_closed(Errc reason) override;
  void on_zero_copy_ended(bool copied) override;

  void consume(ByteView bytes, io::ReceiveLoan loan);
  [[nodiscard]] ByteView take_handshake(ByteView bytes);
  void handle_challenge();
  void handle_confirm();
  void reject(Rejection rejection);
  // Returns the secret that the peer is believed to have during a rotation.
  [[nodiscard]] ByteView secret_for(const Peer& peer) const;
  void take_wrong_secret(NodeId node, bool by_peer);
  [[nodiscard]] std::string from() const { return links_.env_.transport.peer_address(connection_); }
  void fail_handshake(std::string_view what);
  void send_block(std::size_t bytes);
  [[nodiscard]] ByteView assemble(ByteView bytes);
  void take_messages(ByteView bytes);
  void deliver(const Header& header, ByteView payload);
  [[nodiscard]] bool is_sound(const Header& header, ByteView payload);
  void hand_over(const Header& header, ByteView payload);
  void protocol_error(std::string_view what);
  [[nodiscard]] Route route() const {
    return {.from = links_.options_.self, .to = peer_->address.node, .group = links_.options_.group};
  }
  [[nodiscard]] Nanos now() const { return links_.env_.clock.now(); }

  // The datagram path (small messages over UDP), implemented in channel_datagrams.cpp.
  void begin_datagram_path();
  void end_datagram_path();
  void send_beside_datagram_path(std::span<const struct iovec> pieces, std::uint32_t messages);
  void resend_by_tcp(std::span<const struct iovec> pieces, std::uint32_t messages);
  void on_own_sent();
  void on_datagram(ByteSpan bytes) override;
  void take_path_messages();
  // Returns true if a TCP message must not reach the handler, because it controls the datagram path or has
  // already arrived by datagram.
  [[nodiscard]] bool is_for_datagram_path(const Header& header, ByteView payload);
  void watch_datagram_path();
  void on_datagram_timer();
  void log_datagram_path_state();

  Links& links_;
  Peer* peer_ = nullptr;  // may be null while rejecting
  io::ConnectionId connection_;
  State state_ = State::free;
  bool sending_ = false;
  bool rejected_ = false;
  bool dialled_ = false;
  Errc close_reason_ = Errc::ok;  // set by close()
  Nanos deadline_ = 0;

  ByteView secret_;  // the secret used for the acceptor's proof
  Hello hello_;
  Challenge challenge_;
  About peer_about_;
  std::size_t handshake_have_ = 0;
  std::array<std::byte, kChallengeBytes> handshake_in_{};
  std::array<std::byte, kChallengeBytes> handshake_out_{};
  std::vector<Held> held_;

  std::array<std::byte, kMessagesPerSend * kHeaderBytes> headers_{};
  std::unique_ptr<std::byte[]> assembly_;  // reassembly buffer of kHeaderBytes + payload_bytes_max
  std::size_t assembled_ = 0;              // bytes of the incomplete message, including its header
  std::byte* lent_ = nullptr;  // the handler's memory that holds the payload in place of `assembly_`, or null

  std::unique_ptr<DatagramPath> datagram_path_;  // null unless the link is up and has a datagram port
  io::Timer datagram_timer_;
  DatagramPathState datagram_reported_ = DatagramPathState::none;
  bool sent_by_datagram_ = false;  // the last send used datagrams, and on_sent is still due
  // True while TCP sends the datagram offer or resends overdue messages. The handler is unaware of that send,
  // so its own send is queued in `waiting_`.
  bool own_send_ = false;
  std::vector<struct iovec> waiting_;
  std::uint32_t waiting_messages_ = 0;
  std::vector<struct iovec> resent_;
  std::array<std::byte, kHeaderBytes + DatagramOffer::kBytes> own_words_{};  // the encoded offer or mark
};

}  // namespace esc::peer
