#include "datagram_path.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "esc/obs/metrics.h"

namespace esc::peer {
namespace {

constexpr std::array<std::byte, kPathMessageBytesMax> kProbeBody{};

constexpr std::uint32_t part_bytes_of(std::uint32_t room) {
  return room - kFrameHeadBytes - kFrameTailBytes;
}
static_assert(32 * part_bytes_of(kDatagramRoomMin) >= kPathMessageBytesMax, "a bit for each frame");

}  // namespace

DatagramPath::DatagramPath(const DatagramSetup& setup, const DatagramOffer& own)
    : setup_(setup),
      encrypts_(own.key.has_value()),
      in_(own, FrameSeal::Use::read),
      part_bytes_(part_bytes_of(own.room)) {}

DatagramPath::~DatagramPath() {
  set_open(false);
}

bool DatagramPath::accept_offer(const DatagramOffer& theirs, Nanos now) {
  if (out_ || theirs.key.has_value() != encrypts_) return false;
  out_.emplace(theirs, FrameSeal::Use::write);
  to_ = theirs.address;
  part_bytes_ = std::min(part_bytes_, part_bytes_of(theirs.room));
  closed_at_ = probe_at_ = now;
  return true;
}

// --- sending ---

bool DatagramPath::send(std::span<const struct iovec> pieces, std::uint32_t messages, Nanos now) {
  if (!open_) return false;
  std::size_t bytes = 0;
  for (const struct iovec& piece : pieces) bytes += piece.iov_len;
  if (bytes > kPathMessageBytesMax) rests_until_ = now + kRestBehindLarge;
  if (now < rests_until_ || open_messages_.full()) return false;

  const ByteSpan path_message = ByteSpan(open_memory_[path_messages_++ % kMessagesOpenMax]).first(bytes);
  std::byte* end = path_message.data();
  for (const struct iovec& piece : pieces)
    end = std::copy_n(static_cast<const std::byte*>(piece.iov_base), piece.iov_len, end);
  open_messages_.push_back({.first = sent_, .end = sent_ + messages, .sent_at = now, .bytes = path_message});
  for (std::size_t at = 0; at < bytes; at += part_bytes_) {
    emit({.kind = FrameKind::part,
          .number = sent_,
          .index = static_cast<std::uint8_t>(at / part_bytes_),
          .path_message_bytes = static_cast<std::uint16_t>(bytes),
          .body = path_message.subspan(at, std::min<std::size_t>(part_bytes_, bytes - at))});
  }
  sent_ += messages;
  return true;
}

DatagramPath::TcpResend DatagramPath::resend_by_tcp(std::uint32_t messages) {
  if (setup_.injected_bug == InjectedBug::not_resent && messages > 0) open_messages_.clear();
  TcpResend resent;
  const std::uint64_t first = open_messages_.empty() ? sent_ : open_messages_[0].first;
  if (first != tcp_sent_ && setup_.injected_bug != InjectedBug::mark_forgotten) resent.mark = first;
  for (const Open& path_message : open_messages_)
    resent.path_messages.push_back({path_message.bytes.data(), path_message.bytes.size()});
  (open_ ? setup_.metrics->resent_followed : setup_.metrics->resent_late).add(open_messages_.size());
  open_messages_.clear();
  sent_ += messages;
  tcp_sent_ = sent_;
  return resent;
}

// Sends a frame. Every frame carries the current acknowledgment.
void DatagramPath::emit(Frame frame) {
  owed_ = 0;
  acknowledge_at_ = kNever;
  frame.acknowledged = delivered_;
  if (setup_.injected_bug == InjectedBug::held_acknowledged) {
    for (const Held& held : held_)
      frame.acknowledged = std::max(frame.acknowledged, held.bytes == 0 ? 0 : held.first + 1);
  }
  const ByteSpan memory = setup_.port->next();
  if (!memory.empty()) setup_.port->send(to_, out_->write(frame, memory));
}

// --- receiving ---

void DatagramPath::take(ByteSpan datagram, Nanos now) {
  in_place_ = {};
  if (!out_) return;  // the datagram arrived before the peer's offer
  const std::optional<Frame> frame = in_.read(datagram);
  if (!frame || frame->acknowledged > sent_ || (frame->kind == FrameKind::part && !take_part(*frame)))
    return setup_.metrics->rejected.add();
  take_acknowledgement(frame->acknowledged);
  if (frame->kind == FrameKind::probe) emit({.kind = FrameKind::echo, .number = frame->number});
  if (frame->kind == FrameKind::echo) take_echo(*frame, now);
}

void DatagramPath::take_acknowledgement(std::uint64_t acknowledged) {
  while (!open_messages_.empty() && open_messages_[0].end <= acknowledged) {
    open_messages_.erase_at(0);
    probe_every_ = kProbeEveryMin;
  }
}

// Stores one part of a path message. Returns false if its index or size is invalid.
bool DatagramPath::take_part(const Frame& frame) {
  const std::uint32_t at = frame.index * part_bytes_;
  if (frame.path_message_bytes > kPathMessageBytesMax || at >= frame.path_message_bytes ||
      frame.body.size() != std::min(part_bytes_, frame.path_message_bytes - at))
    return false;
  if (frame.number < delivered_ || tcp_stuck_) return true;
  const std::uint32_t frames = (frame.path_message_bytes + part_bytes_ - 1) / part_bytes_;
  if (frames == 1 && frame.number == delivered_) {
    in_place_ = frame.body;
    return true;
  }
  Held* const held = place_for(frame, frames);
  if (held == nullptr) return true;
  if (held->bytes != frame.path_message_bytes) return false;
  std::ranges::copy(frame.body, memory_of(*held).begin() + at);
  held->missing &=
      setup_.injected_bug == InjectedBug::frames_counted ? held->missing - 1 : ~(1u << frame.index);
  return true;
}

// Returns the frame's reassembly slot, or null if all are in use. The sender's TCP fallback covers that case.
DatagramPath::Held* DatagramPath::place_for(const Frame& frame, std::uint32_t frames) {
  Held* free = nullptr;
  for (Held& held : held_) {
    if (held.bytes != 0 && held.first == frame.number) return &held;
    if (free == nullptr && (held.bytes == 0 || held.first < delivered_)) free = &held;
  }
  if (free != nullptr)
    *free = {.first = frame.number, .bytes = frame.path_message_bytes, .missing = ~0u >> (32 - frames)};
  return free;
}

ByteSpan DatagramPath::memory_of(const Held& held) {
  return ByteSpan(held_memory_[static_cast<std::size_t>(&held - held_.data())]).first(held.bytes);
}

ByteView DatagramPath::next_message(Nanos now) {
  ByteView path_message = std::exchange(in_place_, {});
  if (path_message.empty()) {
    const auto whole = std::ranges::find_if(held_, [this](const Held& held) {
      return held.bytes != 0 && held.first == delivered_ && held.missing == 0;
    });
    if (whole == held_.end()) return {};
    path_message = memory_of(*whole);
    *whole = {};
  }
  const bool urgent = ++owed_ >= kMessagesOpenMax / 2;
  acknowledge_at_ = std::min(acknowledge_at_, urgent ? now : now + kAcknowledgeAfter);
  return path_message;
}

void DatagramPath::delivered() {
  ++delivered_;
  setup_.metrics->small_by_datagram.add();
}

DatagramPath::Arrival DatagramPath::arrives_by_tcp(std::size_t bytes) {
  const std::uint64_t number = tcp_received_++;
  if (number != delivered_) return number < delivered_ ? Arrival::over : Arrival::not_yet;
  ++delivered_;
  if (out_ && bytes <= kPathMessageBytesMax) setup_.metrics->small_by_tcp.add();
  return Arrival::now;
}

// --- time ---

Nanos DatagramPath::deadline() const {
  return std::min({probe_at_, acknowledge_at_, late_at()});
}

Nanos DatagramPath::late_at() const {
  if (open_messages_.empty() || setup_.injected_bug == InjectedBug::never_late) return kNever;
  return open_messages_[0].sent_at + time_limit_;
}

bool DatagramPath::advance(Nanos now) {
  if (now >= probe_at_) {
    probe_every_ = std::min(2 * probe_every_, kProbeEveryMax);
    probe_at_ = now + probe_every_;
    overdue_ = std::exchange(sent_at_probe_, sent_);
    emit({.kind = FrameKind::probe,
          .number = static_cast<std::uint64_t>(now),
          .body = ByteView(kProbeBody).first(part_bytes_)});
  }
  if (now >= acknowledge_at_) emit({.kind = FrameKind::acknowledgement});
  if (now < late_at()) return false;
  set_open(false);
  closed_at_ = now;
  sent_at_probe_ = sent_;
  probe_at_ = now + probe_every_;
  return true;
}

void DatagramPath::take_echo(const Frame& echo, Nanos now) {
  const auto probed_at = static_cast<Nanos>(echo.number);
  if (open_ || probed_at < closed_at_ || probed_at > now) return;
  echo_at_ = now;
  const bool behind = echo.acknowledged < overdue_;
  tcp_stuck_ = behind && probed_at - closed_at_ >= kTcpStuckAfter;
  if (behind) return;
  set_open(true);
  probe_at_ = kNever;
  time_limit_ = std::clamp(2 * (now - probed_at) + kAcknowledgeAfter, kTimeoutMin, kTimeoutMax);
}

void DatagramPath::set_open(bool open) {
  if (std::exchange(open_, open) != open) setup_.metrics->open.add(open ? 1 : -1);
}

DatagramMetrics::DatagramMetrics(obs::Scope& scope)
    : small_by_datagram(scope.counter("esc_lane_small_messages_total",
                                      "Messages of up to 16 KiB from peers with a datagram path, by the "
                                      "transport that delivered them first.",
                                      {{"way", "lane"}})),
      small_by_tcp(scope.counter("esc_lane_small_messages_total", "", {{"way", "tcp"}})),
      resent_late(scope.counter("esc_lane_poured_total",
                                "Messages resent by TCP after they were sent on the datagram path.",
                                {{"cause", "late"}})),
      resent_followed(scope.counter("esc_lane_poured_total", "", {{"cause", "followed"}})),
      rejected(scope.counter("esc_lane_refused_total", "Datagrams rejected as damaged or forged.")),
      broken(scope.counter("esc_lane_broken_links_total",
                           "Peer connections with a datagram path that were closed after a protocol error.")),
      open(scope.gauge("esc_lane_open_links",
                       "Peer connections that currently send small messages on the datagram path.")) {}

}  // namespace esc::peer
