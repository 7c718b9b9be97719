// One connection of a link: dialled or accepted, handshake, then messages.
//
//   dialled:   connecting -> hello_sent -> ready -> up
//   accepted:                challenge_sent -> ready -> up
//
// `ready` is authenticated, but its own last send, or the connection it replaces, is not over yet; bytes
// that arrive meanwhile are held. `rejecting`: a refusal is on its way, the other side closes.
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

// Put back when there is a link.
inline constexpr obs::LogLimiter kOncePerOutage{.burst = 1, .interval = std::numeric_limits<Nanos>::max()};

struct Links::Peer {
  PeerAddress address;
  PeerAddress other;            // where it is looked for when it is not there; without a port: nowhere
  bool elsewhere = false;       // it is the other one's turn
  bool astray = false;          // the last dial led to nobody, or to another node: it may dial itself
  Channel* active = nullptr;    // up, or was until it closes
  Channel* next = nullptr;      // ready
  Channel* dialling = nullptr;  // connecting or hello_sent
  Nanos retry_at = 0;           // of the node that does not dial: to ask
  std::uint32_t attempts = 0;   // dialled in vain since the last link that lasted
  Nanos up_since = 0;
  std::uint16_t version_max = 0;  // as of its last link
  bool removed = false;
  Nanos doubted_since = 0;          // the link lives, although somebody else says to be this peer
  Nanos claimed_at = 0;             // when that was said last
  bool knows_new_secret = false;    // of two that hold here
  std::uint32_t wrong_secrets = 0;  // in a row
  bool zero_copy_said = false;      // that it is of no use here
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
  ~Channel() override { end_datagram(); }
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  [[nodiscard]] Errc dial(Peer& peer);
  // `peer` may be null with a refusal.
  [[nodiscard]] Errc accept(Peer* peer, const Hello& hello, io::AcceptedSocket socket, Rejection rejection);
  void close(Errc reason);
  void go_up();
  // Ready; the connection in whose place it shall come has not ended.
  void wait_until(Nanos deadline) { deadline_ = deadline; }
  void send(std::span<const Outgoing> messages);

  [[nodiscard]] bool free() const { return state_ == State::free; }
  [[nodiscard]] bool up() const { return state_ == State::up; }
  [[nodiscard]] bool sending() const { return sending_; }
  [[nodiscard]] bool ready() const { return state_ == State::ready && !sending_; }
  // Of the handshake.
  [[nodiscard]] Nanos deadline() const;
  void expire();

  [[nodiscard]] Peer* peer() const { return peer_; }
  [[nodiscard]] bool connecting() const { return state_ == State::connecting; }
  [[nodiscard]] bool dialled() const { return dialled_; }
  [[nodiscard]] bool rejected() const { return rejected_; }
  // Nobody was there, or somebody else.
  [[nodiscard]] bool led_astray() const {
    return !rejected_ || challenge_.rejection == Rejection::wrong_node ||
           challenge_.rejection == Rejection::cluster;
  }
  [[nodiscard]] std::uint16_t version_max() const {
    return dialled_ ? challenge_.version_max : hello_.version_max;
  }
  [[nodiscard]] bool encrypted() const { return links_.env_.transport.is_encrypted(connection_); }
  // What the other side has said.
  [[nodiscard]] About about() const { return peer_about_; }
  // Of the other side's data, authenticated.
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
  void on_closed(Errc reason) override;
  void on_zero_copy_ended(bool copied) override;

  void consume(ByteView bytes, io::ReceiveLoan loan);
  [[nodiscard]] ByteView take_handshake(ByteView bytes);
  void handle_challenge();
  void handle_confirm();
  void reject(Rejection rejection);
  // The one that the other side knows, as far as is known.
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

  // channel_datagrams.cpp
  void begin_datagram();
  void end_datagram();
  void send_beside_datagram_path(std::span<const struct iovec> pieces, std::uint32_t messages);
  void resend_by_tcp(std::span<const struct iovec> pieces, std::uint32_t messages);
  void on_own_sent();
  void on_datagram(ByteSpan bytes) override;
  void take_path_messages();
  // Of a message by TCP: it is the lane's own, or has come by it before.
  [[nodiscard]] bool is_for_datagram(const Header& header, ByteView payload);
  void watch_datagram();
  void on_datagram_timer();
  void log_datagram_path_state();

  Links& links_;
  Peer* peer_ = nullptr;  // null: being refused
  io::ConnectionId connection_;
  State state_ = State::free;
  bool sending_ = false;
  bool rejected_ = false;
  bool dialled_ = false;
  Errc close_reason_ = Errc::ok;  // set by close()
  Nanos deadline_ = 0;

  ByteView secret_;  // of the acceptor's proof
  Hello hello_;
  Challenge challenge_;
  About peer_about_;
  std::size_t handshake_have_ = 0;
  std::array<std::byte, kChallengeBytes> handshake_in_{};
  std::array<std::byte, kChallengeBytes> handshake_out_{};
  std::vector<Held> held_;

  std::array<std::byte, kMessagesPerSend * kHeaderBytes> headers_{};
  std::unique_ptr<std::byte[]> assembly_;  // kHeaderBytes + payload_bytes_max
  std::size_t assembled_ = 0;

  std::unique_ptr<DatagramPath> datagram_path_;  // of a link that is up, where this node has a port
  io::Timer datagram_timer_;
  DatagramPathState datagram_reported_ = DatagramPathState::none;
  bool sent_by_datagram_ = false;  // on_sent is due
  // TCP carries an offer or late parcels. The handler does not know, and its send waits.
  bool own_send_ = false;
  std::vector<struct iovec> waiting_;
  std::uint32_t waiting_messages_ = 0;
  std::vector<struct iovec> resent_;
  std::array<std::byte, kHeaderBytes + DatagramOffer::kBytes> own_words_{};  // the offer, or a mark
};

}  // namespace esc::peer
