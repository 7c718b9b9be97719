#include "channel.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <string>

#include "esc/base/assert.h"
#include "esc/base/crc32c.h"
#include "esc/obs/metrics.h"

namespace esc::peer {

// A rejecting Challenge has this incarnation if the acceptor is connected to another node with the dialer's
// id.
constexpr std::uint64_t kTwinMark = 1;

// --- opening and closing ---

Errc Links::Channel::dial(Peer& peer) {
  ESC_ASSERT(free());
  const LinkOptions& options = links_.options_;
  const PeerAddress& target = peer.target();
  const auto connection =
      links_.env_.transport.connect(target.host, target.port, *this, options.silence_timeout_ms);
  if (!connection) return connection.error();
  connection_ = *connection;
  peer_ = &peer;
  rejected_ = false;
  dialled_ = true;
  state_ = State::connecting;
  deadline_ = now() + options.connect_timeout;
  hello_ = Hello{.version_min = links_.version_min_,
                 .version_max = options.version_max,
                 .from = options.self,
                 .to = peer.address.node,
                 .group = options.group,
                 .cluster_id = options.cluster_id,
                 .incarnation = options.incarnation,
                 .nonce = links_.fresh_nonce()};
  return Errc::ok;
}

void Links::Channel::on_connected() {
  if (state_ != State::connecting) return;
  state_ = State::hello_sent;
  deadline_ = now() + links_.options_.handshake_timeout;
  encode(hello_, std::span(handshake_out_).first<kHelloBytes>());
  send_block(kHelloBytes);
}

Errc Links::Channel::accept(Peer* peer, const Hello& hello, io::AcceptedSocket socket, Rejection rejection) {
  ESC_ASSERT(free());
  ESC_ASSERT(peer != nullptr || rejection != Rejection::none);
  const LinkOptions& options = links_.options_;
  // The protocol has no value for `twin`, so it is sent as `direction`.
  const Rejection said = rejection == Rejection::twin ? Rejection::direction : rejection;
  const auto connection = links_.env_.transport.adopt(socket, *this, options.silence_timeout_ms);
  if (!connection) return connection.error();
  connection_ = *connection;
  peer_ = peer;
  rejected_ = false;
  dialled_ = false;
  hello_ = hello;
  deadline_ = now() + options.handshake_timeout;
  challenge_ = Challenge{.rejection = said,
                         .version_min = links_.version_min_,
                         .version_max = options.version_max,
                         .cluster_id = options.cluster_id};
  // The mark lets a dialer with the higher id distinguish the two cases.
  if (rejection == Rejection::twin) challenge_.incarnation = kTwinMark;
  if (rejection == Rejection::none) {
    challenge_.version = links_.version_with({hello.version_min, hello.version_max});
    challenge_.incarnation = options.incarnation;
    challenge_.nonce = links_.fresh_nonce();
    secret_ = secret_for(*peer);
    challenge_.proof = prove(secret_, Role::acceptor, hello_, challenge_);
    challenge_.about = links_.about();
  }
  state_ = rejection == Rejection::none ? State::challenge_sent : State::rejecting;
  encode(challenge_, handshake_out_);
  send_block(kChallengeBytes);
  if (rejection == Rejection::twin) links_.log_twin(*peer, from());
  return Errc::ok;
}

// During a rotation, the old secret is tried first, because nodes that are not yet updated have only that
// one.
ByteView Links::Channel::secret_for(const Peer& peer) const {
  const std::string& previous = links_.options_.previous_secret;
  return previous.empty() || peer.knows_new_secret ? links_.secret() : as_bytes(previous);
}

void Links::Channel::close(Errc reason) {
  if (state_ == State::free || state_ == State::closing) return;
  state_ = State::closing;
  close_reason_ = reason;
  links_.env_.transport.close(connection_);
}

void Links::Channel::on_closed(Errc reason) {
  for (const Held& held : held_) links_.env_.transport.release(held.loan);
  held_.clear();
  end_datagram_path();
  if (close_reason_ != Errc::ok) reason = close_reason_;
  state_ = State::free;
  sending_ = false;
  handshake_have_ = 0;
  lent_ = nullptr;
  assembled_ = 0;
  close_reason_ = Errc::ok;
  links_.channel_closed(*this, reason);
}

Nanos Links::Channel::deadline() const {
  switch (state_) {
    case State::free:
    case State::up:
    case State::closing: return std::numeric_limits<Nanos>::max();
    case State::connecting:
    case State::hello_sent:
    case State::challenge_sent:
    case State::rejecting:
    case State::ready: return deadline_;
  }
  ESC_UNREACHABLE("unknown channel state");
}

void Links::Channel::expire() {
  if (state_ == State::hello_sent || state_ == State::challenge_sent) {
    return fail_handshake("the peer did not respond in time");
  }
  if (state_ == State::ready && peer_->active != nullptr) links_.log_twin(*peer_, from());
  close(Errc::timeout);
}

// --- handshake ---

void Links::Channel::send_block(std::size_t bytes) {
  ESC_ASSERT(!sending_);
  sending_ = true;
  const struct iovec piece{handshake_out_.data(), bytes};
  links_.env_.transport.send(connection_, {&piece, 1});
}

void Links::Channel::fail_handshake(std::string_view what) {
  ++links_.stats_.handshake_failures;
  links_.log_failed_handshake(peer_, peer_ != nullptr ? peer_->address.node : hello_.from, what);
  close(Errc::io_error);
}

// Consumes the handshake bytes and returns the rest.
ByteView Links::Channel::take_handshake(ByteView bytes) {
  const std::size_t wanted = state_ == State::hello_sent ? kChallengeBytes : kConfirmBytes;
  const ByteView taken = bytes.first(std::min(bytes.size(), wanted - handshake_have_));
  std::ranges::copy(taken, handshake_in_.begin() + static_cast<std::ptrdiff_t>(handshake_have_));
  handshake_have_ += taken.size();
  if (handshake_have_ == wanted) {
    if (state_ == State::hello_sent) {
      handle_challenge();
    } else {
      handle_confirm();
    }
  }
  return bytes.subspan(taken.size());
}

// Handles the Challenge on the dialing node.
void Links::Channel::handle_challenge() {
  const auto challenge = decode_challenge(handshake_in_);
  if (!challenge) return fail_handshake("the server at this address is not an escd node");
  challenge_ = *challenge;
  const LinkOptions& options = links_.options_;
  if (challenge_.rejection != Rejection::none) {
    ++links_.stats_.handshake_failures;
    rejected_ = true;
    std::string detail;
    if (challenge_.rejection == Rejection::version)
      detail = "the peer supports protocol versions " + std::to_string(challenge_.version_min) + " to " +
               std::to_string(challenge_.version_max);
    const bool asked = challenge_.rejection == Rejection::direction && !links_.dials(peer_->address.node) &&
                       challenge_.incarnation != kTwinMark;
    // A node that is allowed to dial gets `direction` only if its id is a duplicate.
    const Rejection why =
        challenge_.rejection == Rejection::direction ? Rejection::twin : challenge_.rejection;
    if (!asked) links_.log_rejection(peer_, peer_->address.node, why, true, detail);
    return close(Errc::closed);
  }
  if (sending_) return fail_handshake("the peer responded before the Hello message was sent");
  if (challenge_.version == 0 ||
      challenge_.version != links_.version_with({challenge_.version_min, challenge_.version_max}))
    return reject(Rejection::version);
  if (challenge_.cluster_id != options.cluster_id) return reject(Rejection::cluster);
  const auto proves = [this](const std::string& known) {
    return !known.empty() &&
           equal(challenge_.proof, prove(as_bytes(known), Role::acceptor, hello_, challenge_));
  };
  const ByteView secret = proves(options.secret)            ? as_bytes(options.secret)
                          : proves(options.previous_secret) ? as_bytes(options.previous_secret)
                                                            : ByteView();
  if (secret.empty()) return reject(Rejection::secret);
  peer_about_ = challenge_.about;
  encode(Confirm{.proof = prove(secret, Role::dialler, hello_, challenge_), .about = links_.about()},
         std::span(handshake_out_).first<kConfirmBytes>());
  send_block(kConfirmBytes);
  state_ = State::ready;
  links_.authenticated(*this);
}

// Rejects the Challenge. The dialer sends the reason and lets the acceptor close the connection.
void Links::Channel::reject(Rejection rejection) {
  ++links_.stats_.handshake_failures;
  rejected_ = true;
  challenge_.rejection = rejection;
  if (rejection == Rejection::secret) {
    take_wrong_secret(peer_->address.node, false);
  } else {
    links_.log_rejection(peer_, peer_->address.node, rejection, false, {});
  }
  encode(Confirm{.rejection = rejection}, std::span(handshake_out_).first<kConfirmBytes>());
  state_ = State::rejecting;
  send_block(kConfirmBytes);
}

// Switches to the other secret for the next handshake. One mismatch is normal during a rotation and is not
// logged.
void Links::Channel::take_wrong_secret(NodeId node, bool by_peer) {
  peer_->knows_new_secret = !peer_->knows_new_secret;
  if (++peer_->wrong_secrets > 1) links_.log_rejection(peer_, node, Rejection::secret, by_peer, {});
}

// Handles the Confirm on the accepting node.
void Links::Channel::handle_confirm() {
  const auto confirm = decode_confirm(std::span(handshake_in_).first<kConfirmBytes>());
  if (!confirm) return fail_handshake("the last handshake message is malformed");
  const bool proved = equal(confirm->proof, prove(secret_, Role::dialler, hello_, challenge_));
  if (confirm->rejection != Rejection::none || !proved) {
    ++links_.stats_.handshake_failures;
    const bool by_peer = confirm->rejection != Rejection::none;
    if (confirm->rejection == Rejection::secret) {
      take_wrong_secret(hello_.from, true);
    } else {
      links_.log_rejection(peer_, hello_.from, by_peer ? confirm->rejection : Rejection::secret, by_peer, {});
    }
    return close(Errc::closed);
  }
  peer_about_ = confirm->about;
  state_ = State::ready;
  links_.authenticated(*this);
}

void Links::Channel::go_up() {
  ESC_ASSERT(ready());
  state_ = State::up;
  if (assembly_ == nullptr) {
    const std::size_t bytes = kHeaderBytes + std::size_t{links_.options_.payload_bytes_max};
    assembly_ = std::make_unique_for_overwrite<std::byte[]>(bytes);
  }
  assembled_ = 0;
  // The kernel always copies on loopback.
  const std::string other_side = links_.env_.transport.peer_address(connection_);
  if (!other_side.starts_with("127.") && !other_side.starts_with("[::1]"))
    links_.env_.transport.allow_zero_copy(connection_);
  begin_datagram_path();
  links_.handler_.on_link_up(peer_->address.node);
  if (held_.empty()) return;
  // Move the buffers out first, because the handler may close this channel.
  const std::vector<Held> held = std::move(held_);
  held_.clear();
  for (const Held& each : held) consume(each.bytes, each.loan);
  if (up()) links_.env_.transport.resume_receive(connection_);
}

// --- sending ---

void Links::Channel::on_sent() {
  if (own_send_) return on_own_sent();
  sending_ = false;
  if (state_ == State::ready) return links_.try_promote(*peer_);
  if (state_ == State::up) links_.handler_.on_sent(peer_->address.node);
}

bool Links::Channel::on_sent_may_wait() {
  return up() && datagram_path_ == nullptr && links_.handler_.on_sent_may_wait(peer_->address.node);
}

void Links::Channel::on_zero_copy_ended(bool copied) {
  ++links_.stats_.zero_copy_ended;
  if (peer_ == nullptr || peer_->zero_copy_said) return;
  peer_->zero_copy_said = true;
  links_.log_.info("peer_zero_copy_off", {links_.group_field(),
                                          {"peer", peer_->address.node},
                                          {"cause", copied ? "the kernel copies data sent to this peer anyway"
                                                           : "the kernel rejects zero-copy sends"}});
}

void Links::Channel::send(std::span<const Outgoing> messages) {
  ESC_ASSERT(up() && !sending_);
  ESC_ASSERT(!messages.empty() && messages.size() <= kMessagesPerSend);
  std::vector<struct iovec>& pieces = links_.pieces_;
  pieces.clear();
  std::size_t at = 0;
  for (const Outgoing& outgoing : messages) {
    const HeaderSpan header(headers_.data() + at, kHeaderBytes);
    // Merge adjacent headers into one iovec.
    const bool joins =
        !pieces.empty() &&
        static_cast<std::byte*>(pieces.back().iov_base) + pieces.back().iov_len == header.data();
    if (joins) {
      pieces.back().iov_len += kHeaderBytes;
    } else {
      pieces.push_back({header.data(), kHeaderBytes});
    }
    PayloadInfo payload{.crc = outgoing.payload_crc.value_or(0)};
    std::uint64_t bytes = 0;
    for (const struct iovec& piece : outgoing.payload) {
      if (!outgoing.payload_crc)
        payload.crc = crc32c({static_cast<const std::byte*>(piece.iov_base), piece.iov_len}, payload.crc);
      bytes += piece.iov_len;
      pieces.push_back(piece);
    }
    ESC_ASSERT_MSG(bytes <= links_.options_.payload_bytes_max, "a payload above the link's limit");
    ESC_ASSERT_MSG(pieces.size() <= kMessagesPerSend + kPiecesPerSend, "too many pieces in a send");
    payload.bytes = static_cast<std::uint32_t>(bytes);
    std::visit([&](const auto& message) { encode(route(), message, payload, header); }, outgoing.message);
    at += kHeaderBytes;
    links_.stats_.bytes_sent += kHeaderBytes + bytes;
  }
  links_.stats_.messages_sent += messages.size();
  ++links_.stats_.sends;
  sending_ = true;
  if (datagram_path_ != nullptr)
    return send_beside_datagram_path(pieces, static_cast<std::uint32_t>(messages.size()));
  links_.env_.transport.send(connection_, pieces);
}

// --- receiving ---

void Links::Channel::on_received(ByteView bytes, io::ReceiveLoan loan) {
  links_.stats_.bytes_received += bytes.size();
  consume(bytes, loan);
}

void Links::Channel::consume(ByteView bytes, io::ReceiveLoan loan) {
  if (state_ == State::hello_sent || state_ == State::challenge_sent) bytes = take_handshake(bytes);
  if (state_ == State::ready && !bytes.empty()) {
    held_.push_back({bytes, loan});
    return links_.env_.transport.pause_receive(connection_);
  }
  if (state_ == State::up) take_messages(bytes);
  links_.env_.transport.release(loan);
}

void Links::Channel::take_messages(ByteView bytes) {
  if (assembled_ > 0) bytes = assemble(bytes);
  while (up() && bytes.size() >= kHeaderBytes) {
    const auto header = decode(bytes.first<kHeaderBytes>(), links_.options_.payload_bytes_max);
    if (!header) return protocol_error(header.error());
    const std::size_t total = kHeaderBytes + header->payload.bytes;
    if (bytes.size() < total) break;
    deliver(*header, bytes.subspan(kHeaderBytes, header->payload.bytes));
    bytes = bytes.subspan(total);
  }
  if (!up() || bytes.empty()) return;
  bytes = assemble(bytes);
  ESC_ASSERT(bytes.empty());
}

// Appends to the incomplete message and returns the unused bytes.
ByteView Links::Channel::assemble(ByteView bytes) {
  const auto take = [&](std::byte* to, std::size_t total) {
    const std::size_t count = std::min(bytes.size(), total - assembled_);
    std::memcpy(to, bytes.data(), count);
    assembled_ += count;
    bytes = bytes.subspan(count);
  };
  const bool begins = assembled_ < kHeaderBytes;
  if (begins) take(assembly_.get() + assembled_, kHeaderBytes);
  if (assembled_ < kHeaderBytes) return {};
  const auto header = decode(HeaderView(assembly_.get(), kHeaderBytes), links_.options_.payload_bytes_max);
  if (!header) {
    protocol_error(header.error());
    return {};
  }
  const auto* message = std::get_if<raft::Message>(&header->message);
  if (begins && message != nullptr && message->from == peer_->address.node && header->payload.bytes > 0)
    lent_ = links_.handler_.payload_memory(*message, header->payload.bytes);
  std::byte* const payload = lent_ != nullptr ? lent_ : assembly_.get() + kHeaderBytes;
  const std::size_t total = kHeaderBytes + header->payload.bytes;
  take(payload + (assembled_ - kHeaderBytes), total);
  if (assembled_ < total) return {};
  assembled_ = 0;
  lent_ = nullptr;
  ++links_.stats_.messages_assembled;
  deliver(*header, ByteView(payload, header->payload.bytes));
  return bytes;
}

void Links::Channel::return_payload_memory() {
  if (lent_ == nullptr) return;
  std::memcpy(assembly_.get() + kHeaderBytes, lent_, assembled_ - kHeaderBytes);
  lent_ = nullptr;
}

void Links::Channel::deliver(const Header& header, ByteView payload) {
  if (!is_sound(header, payload) || is_for_datagram_path(header, payload)) return;
  hand_over(header, payload);
  if (datagram_path_ == nullptr) return;
  take_path_messages();  // delivers datagrams that were waiting for this message
  watch_datagram_path();
}

bool Links::Channel::is_sound(const Header& header, ByteView payload) {
  const bool any_group =
      links_.options_.group == kNodeLink && std::holds_alternative<Service>(header.message);
  const Route expected{.from = peer_->address.node,
                       .to = links_.options_.self,
                       .group = any_group ? header.route.group : links_.options_.group};
  if (header.route != expected) {
    protocol_error("a message has the wrong sender, receiver or Raft group");
  } else if (crc32c(payload) != header.payload.crc) {
    protocol_error("payload checksum mismatch");
  }
  return up();
}

void Links::Channel::hand_over(const Header& header, ByteView payload) {
  ++links_.stats_.messages_received;
  if (const auto* message = std::get_if<raft::Message>(&header.message)) {
    links_.handler_.on_message(*message, payload);
  } else {
    links_.handler_.on_service(header.route.from, std::get<Service>(header.message), payload);
  }
}

void Links::Channel::protocol_error(std::string_view what) {
  ++links_.stats_.protocol_errors;
  if (datagram_path_ != nullptr) links_.options_.datagram_path.metrics->broken.add();
  links_.log_.log_limited(
      peer_->rejection_limiter, obs::LogLevel::error, "peer_protocol_error",
      {links_.group_field(),
       {"peer", peer_->address.node},
       {"cause", what},
       {"fix", "if this repeats, check the network between the nodes and the releases that they run"}});
  close(Errc::corruption);
}

}  // namespace esc::peer
