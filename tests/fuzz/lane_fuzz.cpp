// Fuzzes the datagram path with arbitrary packets, offers and frames, interleaved with sends, marks and clock
// advances. No access may be out of bounds, and no message that is delivered or resent by TCP may exceed the
// size limit of the datagram path.
//
// The input is one byte of flags (1 enables keys, 2 selects small datagrams), followed by steps of 16 bytes.
// Frames get valid checksums, because the fuzzer would otherwise never reach the code after that check.
#include <array>
#include <cstdlib>
#include <memory>
#include <vector>

#include "../../src/peer/datagram_path.h"
#include "esc/base/crc32c.h"
#include "esc/io/ethernet.h"
#include "esc/obs/metrics.h"

namespace esc::peer {
namespace {

constexpr std::size_t kStepBytes = 16;
constexpr io::DatagramAddress kOwn{.link = {2, 0, 0, 0, 0, 1}, .ip = 0x0a000001, .port = 9400};
std::array<std::byte, 2 * kPathMessageBytesMax> filler{};

void require(bool condition) {
  if (!condition) std::abort();
}

struct Nowhere final : io::Datagrams {
  explicit Nowhere(std::uint32_t bytes) : memory(bytes) {}
  io::DatagramAddress address() const override { return kOwn; }
  std::uint32_t room() const override { return static_cast<std::uint32_t>(memory.size()); }
  ByteSpan next() override { return memory; }
  void send(const io::DatagramAddress&, std::uint32_t bytes) override { require(bytes <= memory.size()); }
  std::vector<std::byte> memory;
};

void read_as_packet_and_offer(ByteView input) {
  std::vector<std::byte> packet(input.begin(), input.end());
  if (!io::respond_to_arp(kOwn, packet)) (void)crc32c(io::open_envelope(kOwn, packet));
  const ByteView block = input.first(std::min(input.size(), DatagramOffer::kBytes));
  if (const auto offer = decode_offer(block)) {
    std::array<std::byte, DatagramOffer::kBytes> again{};
    encode(*offer, again);
    require(std::ranges::equal(again, block));
  }
}

void take_step(DatagramPath& datagram_path, FrameSeal& other_side, const std::byte* step, Nanos now) {
  const auto byte = [&](std::size_t at) { return load_le<std::uint8_t>(step + at); };
  const std::size_t bytes = load_le<std::uint16_t>(step + 6);
  const auto check = [](const DatagramPath::TcpResend& resent) {
    for (const iovec& path_message : resent.path_messages)
      require(path_message.iov_len <= kPathMessageBytesMax);
  };
  if (byte(0) % 8 == 0) {
    const iovec piece{filler.data(), 1 + bytes % filler.size()};
    if (!datagram_path.send({&piece, 1}, 1, now)) check(datagram_path.resend_by_tcp(1));
  } else if (byte(0) % 8 == 1) {
    datagram_path.take_mark(byte(1));
  } else if (byte(0) % 8 == 2) {
    (void)datagram_path.arrives_by_tcp(bytes);
  } else {
    const Frame frame{.kind = static_cast<FrameKind>(byte(0) % 8 - 2),
                      .acknowledged = byte(1),
                      .number = load_le<std::uint64_t>(step + 8),
                      .index = byte(2),
                      .path_message_bytes = load_le<std::uint16_t>(step + 4),
                      .body = ByteView(filler).first(bytes % (kPathMessageBytesMax + 100))};
    std::vector<std::byte> datagram(kFrameHeadBytes + frame.body.size() + kFrameTailBytes);
    datagram_path.take(ByteSpan(datagram).first(other_side.write(frame, datagram)), now);
    for (ByteView path_message; !(path_message = datagram_path.next_message(now)).empty();
         datagram_path.delivered())
      require(path_message.size() <= kPathMessageBytesMax &&
              crc32c(path_message) == crc32c(ByteView(filler).first(path_message.size())));
  }
  if (datagram_path.advance(now)) check(datagram_path.resend_by_tcp(0));
  require(datagram_path.deadline() > now);
}

void run(ByteView input) {
  static obs::Registry registry;
  static DatagramMetrics metrics(registry.scope({}));
  read_as_packet_and_offer(input);
  if (input.empty()) return;
  const auto flags = std::to_integer<unsigned>(input[0]);
  DatagramOffer offer{.token = 1, .address = kOwn, .room = 1472, .key = std::nullopt};
  if ((flags & 1) != 0) offer.key = DatagramKey{std::byte{1}};
  if ((flags & 2) != 0) offer.room = kDatagramRoomMin;
  Nowhere port(offer.room);
  const auto datagram_path =
      std::make_unique<DatagramPath>(DatagramSetup{.port = &port, .metrics = &metrics}, offer);
  FrameSeal other_side(offer, FrameSeal::Use::write);
  Nanos now = 0;
  require(datagram_path->accept_offer(offer, now));
  for (input = input.subspan(1); input.size() >= kStepBytes; input = input.subspan(kStepBytes)) {
    now += std::to_integer<Nanos>(input[3]) * 10 * kMicrosecond;
    take_step(*datagram_path, other_side, input.data(), now);
  }
}

}  // namespace
}  // namespace esc::peer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  esc::peer::run({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
