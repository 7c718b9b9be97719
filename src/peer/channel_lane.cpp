// A channel's lane: what joins its state machine to the port, the clock and the TCP connection.
#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "channel.h"
#include "esc/base/crc32c.h"
#include "esc/io/ports.h"

namespace esc::peer {
namespace {

constexpr Nanos kLaneSilenceTold = kSecond;

std::string text_of(const io::DatagramAddress& address) {
  return io::ipv4_text(address.ip) + ':' + std::to_string(address.port);
}

}  // namespace

// --- sending ---

void Links::Channel::send_beside_lane(std::span<const struct iovec> pieces, std::uint32_t messages) {
  if (own_send_) {
    waiting_.assign(pieces.begin(), pieces.end());
    waiting_messages_ = messages;
    return;
  }
  sent_by_lane_ = lane_->send(pieces, messages, links_.env_.clock.exact());
  if (!sent_by_lane_) pour(pieces, messages);
  watch_lane();
}

// One send by TCP: what the lane gives up, then the handler's messages, if any.
void Links::Channel::pour(std::span<const struct iovec> pieces, std::uint32_t messages) {
  const Lane::Poured poured = lane_->pour(messages);
  poured_.clear();
  if (poured.mark) {
    encode(route(), Service{.kind = kServiceLaneMark, .tag = *poured.mark}, {},
           std::span(own_words_).first<kHeaderBytes>());
    poured_.push_back({own_words_.data(), kHeaderBytes});
  }
  poured_.insert(poured_.end(), poured.parcels.begin(), poured.parcels.end());
  poured_.insert(poured_.end(), pieces.begin(), pieces.end());
  own_send_ = messages == 0;
  links_.env_.transport.send(connection_, poured_);
}

void Links::Channel::on_own_sent() {
  own_send_ = false;
  if (up() && waiting_messages_ > 0) send_beside_lane(waiting_, std::exchange(waiting_messages_, 0));
}

// --- receiving ---

void Links::Channel::on_datagram(ByteSpan bytes) {
  if (!up()) return;
  lane_->take(bytes, links_.env_.clock.exact());
  tell_of_lane();
  take_parcels();
  watch_lane();
}

void Links::Channel::take_parcels() {
  for (ByteView parcel; up();) {
    if (parcel.empty()) parcel = lane_->next_parcel(now());
    if (parcel.empty()) return;
    if (parcel.size() < kHeaderBytes)
      return protocol_error("a message on the datagram path has a truncated header");
    const auto header = decode(parcel.first<kHeaderBytes>(), links_.options_.payload_bytes_max);
    if (!header) return protocol_error(header.error());
    const std::size_t total = kHeaderBytes + header->payload.bytes;
    if (parcel.size() < total)
      return protocol_error("a message on the datagram path has a truncated payload");
    const ByteView payload = parcel.subspan(kHeaderBytes, header->payload.bytes);
    if (!is_sound(*header, payload)) return;
    parcel = parcel.subspan(total);
    links_.stats_.bytes_received += total;
    lane_->delivered();
    hand_over(*header, payload);
  }
}

// A node without a lane overhears the offer, and is told nothing else.
bool Links::Channel::is_for_lane(const Header& header, ByteView payload) {
  const auto* const service = std::get_if<Service>(&header.message);
  const std::uint16_t kind = service != nullptr ? service->kind : std::uint16_t{0};
  if (lane_ == nullptr) return kind == kServiceLaneOffer;
  if (kind == kServiceLaneMark) {
    lane_->take_mark(service->tag);
  } else if (kind == kServiceLaneOffer) {
    const auto offer = decode_offer(payload);
    if (!offer || !lane_->meet(*offer, links_.env_.clock.exact()))
      protocol_error("the peer's datagram path parameters are invalid");
    watch_lane();
  } else {
    const Lane::Turn turn = lane_->arrives_by_tcp(kHeaderBytes + payload.size());
    if (turn == Lane::Turn::not_yet) protocol_error("messages are missing before this one");
    return turn != Lane::Turn::now;
  }
  return true;
}

// --- time ---

// on_sent comes from the loop, too.
void Links::Channel::watch_lane() {
  const Nanos deadline = sent_by_lane_ ? now() : lane_->deadline();
  if (deadline == std::numeric_limits<Nanos>::max()) return links_.env_.clock.disarm(lane_timer_);
  if (!lane_timer_.armed() || lane_timer_.deadline != deadline) links_.env_.clock.arm(lane_timer_, deadline);
}

void Links::Channel::on_lane_timer() {
  if (!up()) return;
  // By the time at which the port was last looked at: what has come since is not late.
  if (lane_->advance(now())) pour({}, 0);
  tell_of_lane();
  const bool sent = std::exchange(sent_by_lane_, false);
  watch_lane();
  if (!sent) return;
  sending_ = false;
  links_.handler_.on_sent(peer_->address.node);
}

// When it is first used, and once for each outage.
void Links::Channel::tell_of_lane() {
  const GroupId group = links_.options_.group;
  const NodeId peer = peer_->address.node;
  if (lane_->open() && lane_told_ != LaneNews::open) {
    lane_told_ = LaneNews::open;
    links_.log_.info(
        "peer_lane_open",
        {{"group", group}, {"peer", peer}, {"to", text_of(lane_->other_end())}, {"encrypted", encrypted()}});
  } else if (lane_->silence(now()) >= kLaneSilenceTold && lane_told_ != LaneNews::silent) {
    lane_told_ = LaneNews::silent;
    links_.log_.warn("peer_lane_silent",
                     {{"group", group},
                      {"peer", peer},
                      {"to", text_of(lane_->other_end())},
                      {"cause", "datagrams to or from the peer are lost, so all messages use TCP"},
                      {"fix",
                       "allow UDP between the nodes' datagram ports; xdp and dpdk need both nodes on one "
                       "switched network, and each port steered to the queue that escd --print-plan shows"}});
  }
}

// --- beginning and end ---

// The offer is the first message of the link.
void Links::Channel::begin_lane() {
  const LaneSetup& setup = links_.options_.lane;
  if (setup.port == nullptr || challenge_.version < kVersionWithLane) return;
  const Nonce nonce =
      setup.plant == Plant::token_kept ? Nonce{std::byte(peer_->address.node.value())} : links_.fresh_nonce();
  const LaneOffer offer{.token = load_le<std::uint64_t>(nonce.data()),
                        .address = setup.port->address(),
                        .room = static_cast<std::uint16_t>(std::min(setup.port->room(), kLaneRoomMax)),
                        .key = encrypted() ? make_lane_key() : std::nullopt,
                        .rotates_key = encrypted() && challenge_.version >= kVersionWithLaneKeyRotation};
  if (offer.room < kLaneRoomMin || offer.key.has_value() != encrypted()) return;
  lane_ = std::make_unique<Lane>(setup, offer);
  setup.port->listen(offer.token, *this);
  lane_timer_.context = this;
  lane_timer_.fire = [](io::Timer& timer) { static_cast<Channel*>(timer.context)->on_lane_timer(); };
  waiting_.reserve(kMessagesPerSend + kPiecesPerSend);
  poured_.reserve(1 + Lane::kParcelsOpenMax + kMessagesPerSend + kPiecesPerSend);

  const auto payload = std::span(own_words_).last<LaneOffer::kBytes>();
  encode(offer, payload);
  encode(route(), Service{.kind = kServiceLaneOffer}, {.bytes = LaneOffer::kBytes, .crc = crc32c(payload)},
         std::span(own_words_).first<kHeaderBytes>());
  own_send_ = true;
  const struct iovec piece{own_words_.data(), own_words_.size()};
  links_.env_.transport.send(connection_, {&piece, 1});
}

void Links::Channel::end_lane() {
  if (lane_ == nullptr) return;
  links_.options_.lane.port->forget(*this);
  links_.env_.clock.disarm(lane_timer_);
  lane_.reset();
  own_send_ = sent_by_lane_ = false;
  waiting_messages_ = 0;
  lane_told_ = LaneNews::none;
}

}  // namespace esc::peer
