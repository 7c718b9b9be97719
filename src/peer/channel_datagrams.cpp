// Connects a channel's DatagramPath to the datagram port, the clock and the TCP connection.
#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "channel.h"
#include "esc/base/crc32c.h"
#include "esc/io/ports.h"

namespace esc::peer {
namespace {

constexpr Nanos kDatagramSilenceReported = kSecond;

std::string text_of(const io::DatagramAddress& address) {
  return io::ipv4_text(address.ip) + ':' + std::to_string(address.port);
}

}  // namespace

// --- sending ---

void Links::Channel::send_beside_datagram_path(std::span<const struct iovec> pieces, std::uint32_t messages) {
  if (own_send_) {
    waiting_.assign(pieces.begin(), pieces.end());
    waiting_messages_ = messages;
    return;
  }
  sent_by_datagram_ = datagram_path_->send(pieces, messages, links_.env_.clock.exact());
  if (!sent_by_datagram_) resend_by_tcp(pieces, messages);
  watch_datagram_path();
}

// Sends the unacknowledged path messages and then any new messages in one TCP send.
void Links::Channel::resend_by_tcp(std::span<const struct iovec> pieces, std::uint32_t messages) {
  const DatagramPath::TcpResend resent = datagram_path_->resend_by_tcp(messages);
  resent_.clear();
  if (resent.mark) {
    encode(route(), Service{.kind = kServiceDatagramMark, .tag = *resent.mark}, {},
           std::span(own_words_).first<kHeaderBytes>());
    resent_.push_back({own_words_.data(), kHeaderBytes});
  }
  resent_.insert(resent_.end(), resent.path_messages.begin(), resent.path_messages.end());
  resent_.insert(resent_.end(), pieces.begin(), pieces.end());
  own_send_ = messages == 0;
  links_.env_.transport.send(connection_, resent_);
}

void Links::Channel::on_own_sent() {
  own_send_ = false;
  if (up() && waiting_messages_ > 0) send_beside_datagram_path(waiting_, std::exchange(waiting_messages_, 0));
}

// --- receiving ---

void Links::Channel::on_datagram(ByteSpan bytes) {
  if (!up()) return;
  datagram_path_->take(bytes, links_.env_.clock.exact());
  log_datagram_path_state();
  take_path_messages();
  watch_datagram_path();
}

void Links::Channel::take_path_messages() {
  for (ByteView path_message; up();) {
    if (path_message.empty()) path_message = datagram_path_->next_message(now());
    if (path_message.empty()) return;
    if (path_message.size() < kHeaderBytes)
      return protocol_error("a message on the datagram path has a truncated header");
    const auto header = decode(path_message.first<kHeaderBytes>(), links_.options_.payload_bytes_max);
    if (!header) return protocol_error(header.error());
    const std::size_t total = kHeaderBytes + header->payload.bytes;
    if (path_message.size() < total)
      return protocol_error("a message on the datagram path has a truncated payload");
    const ByteView payload = path_message.subspan(kHeaderBytes, header->payload.bytes);
    if (!is_sound(*header, payload)) return;
    path_message = path_message.subspan(total);
    links_.stats_.bytes_received += total;
    datagram_path_->delivered();
    hand_over(*header, payload);
  }
}

// A node without a datagram path ignores the offer and receives no marks.
bool Links::Channel::is_for_datagram_path(const Header& header, ByteView payload) {
  const auto* const service = std::get_if<Service>(&header.message);
  const std::uint16_t kind = service != nullptr ? service->kind : std::uint16_t{0};
  if (datagram_path_ == nullptr) return kind == kServiceDatagramOffer;
  if (kind == kServiceDatagramMark) {
    datagram_path_->take_mark(service->tag);
  } else if (kind == kServiceDatagramOffer) {
    const auto offer = decode_offer(payload);
    if (!offer || !datagram_path_->accept_offer(*offer, links_.env_.clock.exact()))
      protocol_error("the peer's datagram path parameters are invalid");
    watch_datagram_path();
  } else {
    const DatagramPath::Arrival turn = datagram_path_->arrives_by_tcp(kHeaderBytes + payload.size());
    if (turn == DatagramPath::Arrival::not_yet) protocol_error("messages are missing before this one");
    return turn != DatagramPath::Arrival::now;
  }
  return true;
}

// --- time ---

// Arms the datagram timer. The timer also delivers on_sent, which must be called from the loop.
void Links::Channel::watch_datagram_path() {
  const Nanos deadline = sent_by_datagram_ ? now() : datagram_path_->deadline();
  if (deadline == std::numeric_limits<Nanos>::max()) return links_.env_.clock.disarm(datagram_timer_);
  if (!datagram_timer_.armed() || datagram_timer_.deadline != deadline)
    links_.env_.clock.arm(datagram_timer_, deadline);
}

void Links::Channel::on_datagram_timer() {
  if (!up()) return;
  // Use the cached time of the last port poll, so that an unread acknowledgment does not count as late.
  if (datagram_path_->advance(now())) resend_by_tcp({}, 0);
  log_datagram_path_state();
  const bool sent = std::exchange(sent_by_datagram_, false);
  watch_datagram_path();
  if (!sent) return;
  sending_ = false;
  links_.handler_.on_sent(peer_->address.node);
}

// Logs when the path first opens, and once for each outage.
void Links::Channel::log_datagram_path_state() {
  const RaftGroupId group = links_.options_.group;
  const NodeId peer = peer_->address.node;
  if (datagram_path_->open() && datagram_reported_ != DatagramPathState::open) {
    datagram_reported_ = DatagramPathState::open;
    links_.log_.info("peer_lane_open", {{"group", group},
                                        {"peer", peer},
                                        {"to", text_of(datagram_path_->other_end())},
                                        {"encrypted", encrypted()}});
  } else if (datagram_path_->silence(now()) >= kDatagramSilenceReported &&
             datagram_reported_ != DatagramPathState::silent) {
    datagram_reported_ = DatagramPathState::silent;
    links_.log_.warn("peer_lane_silent",
                     {{"group", group},
                      {"peer", peer},
                      {"to", text_of(datagram_path_->other_end())},
                      {"cause", "datagrams to or from the peer are lost, so all messages use TCP"},
                      {"fix",
                       "allow UDP between the nodes' datagram ports; xdp and dpdk need both nodes on one "
                       "switched network, and each port steered to the queue that escd --print-plan shows"}});
  }
}

// --- opening and closing ---

// The offer is the first message of the link.
void Links::Channel::begin_datagram_path() {
  const DatagramSetup& setup = links_.options_.datagram_path;
  if (setup.port == nullptr) return;
  const Nonce nonce = setup.injected_bug == InjectedBug::token_kept
                          ? Nonce{std::byte(peer_->address.node.value())}
                          : links_.fresh_nonce();
  const DatagramOffer offer{
      .token = load_le<std::uint64_t>(nonce.data()),
      .address = setup.port->address(),
      .room = static_cast<std::uint16_t>(std::min(setup.port->room(), kDatagramRoomMax)),
      .key = encrypted() ? make_datagram_key() : std::nullopt};
  if (offer.room < kDatagramRoomMin || offer.key.has_value() != encrypted()) return;
  datagram_path_ = std::make_unique<DatagramPath>(setup, offer);
  setup.port->listen(offer.token, *this);
  datagram_timer_.context = this;
  datagram_timer_.fire = [](io::Timer& timer) { static_cast<Channel*>(timer.context)->on_datagram_timer(); };
  waiting_.reserve(kMessagesPerSend + kPiecesPerSend);
  resent_.reserve(1 + DatagramPath::kMessagesOpenMax + kMessagesPerSend + kPiecesPerSend);

  const auto payload = std::span(own_words_).last<DatagramOffer::kBytes>();
  encode(offer, payload);
  encode(route(), Service{.kind = kServiceDatagramOffer},
         {.bytes = DatagramOffer::kBytes, .crc = crc32c(payload)},
         std::span(own_words_).first<kHeaderBytes>());
  own_send_ = true;
  const struct iovec piece{own_words_.data(), own_words_.size()};
  links_.env_.transport.send(connection_, {&piece, 1});
}

void Links::Channel::end_datagram_path() {
  if (datagram_path_ == nullptr) return;
  links_.options_.datagram_path.port->forget(*this);
  links_.env_.clock.disarm(datagram_timer_);
  datagram_path_.reset();
  own_send_ = sent_by_datagram_ = false;
  waiting_messages_ = 0;
  datagram_reported_ = DatagramPathState::none;
}

}  // namespace esc::peer
