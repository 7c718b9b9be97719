// The bytes of a lane: the offer that opens it, and the frames that are its datagrams. Byte by byte in
// docs/formats/datagrams.md.
//
// Pure. What is read comes from the network and is never trusted.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include "esc/base/bytes.h"
#include "esc/io/datagrams.h"

struct evp_cipher_ctx_st;

namespace esc::peer {

// Service messages on TCP that belong to the link itself. They are not counted, and no handler sees them.
inline constexpr std::uint16_t kServiceDatagramOffer = 11;
inline constexpr std::uint16_t kServiceDatagramMark = 12;  // the tag is the number of the next message on TCP
inline constexpr std::uint16_t kVersionWithDatagram = 3;
inline constexpr std::uint16_t kVersionWithDatagramKeyRotation = 4;
// RFC 8446, section 5.5 allows one AES-GCM key for 2^24.5 records of 16 KiB.
inline constexpr std::uint64_t kFramesPerDatagramKey = std::uint64_t{1} << 23;

inline constexpr std::uint32_t kPathMessageBytesMax = 16 * 1024;
inline constexpr std::uint32_t kFrameHeadBytes = 36;
inline constexpr std::uint32_t kFrameTailBytes = 16;    // room for the checksum or the cipher's tag
inline constexpr std::uint32_t kDatagramRoomMin = 576;  // so that a parcel has 32 frames at most
inline constexpr std::uint32_t kDatagramRoomMax = kFrameHeadBytes + kPathMessageBytesMax + kFrameTailBytes;

using DatagramKey = std::array<std::byte, 16>;

// How to reach one end of a lane.
struct DatagramOffer {
  static constexpr std::size_t kBytes = 40;
  std::uint64_t token = 0;
  io::DatagramAddress address;
  std::uint16_t room = 0;
  std::optional<DatagramKey> key;  // of the frames to this end, where the link is encrypted
  bool rotates_key = false;        // frames use keys that are derived from `key`
  bool operator==(const DatagramOffer&) const = default;
};
void encode(const DatagramOffer& offer, std::span<std::byte, DatagramOffer::kBytes> into);
[[nodiscard]] std::optional<DatagramOffer> decode_offer(ByteView bytes);
// From the system's random numbers, so that the cluster's secret does not lead to it. None: there are none.
[[nodiscard]] std::optional<DatagramKey> make_datagram_key();

enum class FrameKind : std::uint8_t { part = 1, acknowledgement = 2, probe = 3, echo = 4 };

struct Frame {
  FrameKind kind = FrameKind::acknowledgement;
  std::uint64_t acknowledged = 0;  // so many messages of the other direction have been delivered
  std::uint64_t number = 0;        // part: of its parcel's first message. Probe and echo: when the probe left
  std::uint8_t index = 0;          // of a part in its parcel
  std::uint16_t path_message_bytes = 0;
  ByteView body{};
};

// The frames to one end: checksummed, or encrypted and authenticated with AES-128-GCM when it has a key.
class FrameSeal {
 public:
  enum class Use : std::uint8_t { write, read };
  FrameSeal(const DatagramOffer& end, Use use, std::uint64_t last_serial = 0);

  // Returns the size of the datagram. `into` has room for head, body and tail.
  [[nodiscard]] std::uint32_t write(const Frame& frame, ByteSpan into);
  // The body stays in the datagram, where it is decrypted. None: damaged, forged or of an unknown kind.
  [[nodiscard]] std::optional<Frame> read(ByteSpan datagram);

 private:
  struct Free {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  // `datagram` without its tag, which follows it.
  [[nodiscard]] bool crypt(ByteSpan datagram, ByteView body);
  [[nodiscard]] bool select_key(std::uint64_t serial);

  std::uint64_t token_;
  std::uint64_t serial_;                    // of the last frame written: the cipher's nonce
  std::optional<DatagramKey> base_key_;     // set if the key rotates
  std::optional<std::uint64_t> key_epoch_;  // identifies the derived key that the cipher has
  std::unique_ptr<evp_cipher_ctx_st, Free> cipher_;
};

}  // namespace esc::peer
