// The wire format of the datagram path, which sends small peer messages over UDP. Each node announces its
// port in an offer over TCP. Each datagram holds one frame. A path message is the data of one send, split
// into parts of one frame each. docs/formats/datagrams.md specifies the format.
//
// The code does no I/O and treats its input as untrusted.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include "esc/base/bytes.h"
#include "esc/io/datagrams.h"

struct evp_cipher_ctx_st;

namespace esc::peer {

// Service messages that the link uses internally on TCP. They are not numbered and do not reach the handler.
inline constexpr std::uint16_t kServiceDatagramOffer = 11;
inline constexpr std::uint16_t kServiceDatagramMark = 12;  // the tag is the number of the next message on TCP
// RFC 8446, section 5.5 allows one AES-GCM key for 2^24.5 records of 16 KiB.
inline constexpr std::uint64_t kFramesPerDatagramKey = std::uint64_t{1} << 23;

inline constexpr std::uint32_t kPathMessageBytesMax = 16 * 1024;
inline constexpr std::uint32_t kFrameHeadBytes = 36;
inline constexpr std::uint32_t kFrameTailBytes = 16;    // space for the checksum or authentication tag
inline constexpr std::uint32_t kDatagramRoomMin = 576;  // limits a path message to 32 frames
inline constexpr std::uint32_t kDatagramRoomMax = kFrameHeadBytes + kPathMessageBytesMax + kFrameTailBytes;

using DatagramKey = std::array<std::byte, 16>;

// The parameters that a peer needs to send datagrams to the offering node.
struct DatagramOffer {
  static constexpr std::size_t kBytes = 40;
  std::uint64_t token = 0;
  io::DatagramAddress address;
  std::uint16_t room = 0;
  // The frames to the offering node are encrypted with keys that derive from this one. Only TLS links have
  // it.
  std::optional<DatagramKey> key;
  bool operator==(const DatagramOffer&) const = default;
};
void encode(const DatagramOffer& offer, std::span<std::byte, DatagramOffer::kBytes> into);
[[nodiscard]] std::optional<DatagramOffer> decode_offer(ByteView bytes);
// Generates a key with the system's random number generator, so that it cannot be derived from the cluster
// secret. Returns nullopt if the generator fails.
[[nodiscard]] std::optional<DatagramKey> make_datagram_key();

enum class FrameKind : std::uint8_t { part = 1, acknowledgement = 2, probe = 3, echo = 4 };

struct Frame {
  FrameKind kind = FrameKind::acknowledgement;
  std::uint64_t acknowledged = 0;  // number of messages that the frame's sender has received and delivered
  // In a part, the number of the first peer message in its path message. In a probe or echo, the probe's send
  // time.
  std::uint64_t number = 0;
  std::uint8_t index = 0;  // position of a part in its path message
  std::uint16_t path_message_bytes = 0;
  ByteView body{};
};

// Encodes or decodes the frames of one direction. It uses AES-128-GCM if the offer has a key, and a checksum
// otherwise.
class FrameSeal {
 public:
  enum class Use : std::uint8_t { write, read };
  FrameSeal(const DatagramOffer& end, Use use, std::uint64_t last_serial = 0);

  // Encodes a frame and returns its size. `into` must hold kFrameHeadBytes, the body and kFrameTailBytes.
  [[nodiscard]] std::uint32_t write(const Frame& frame, ByteSpan into);
  // Decodes a frame and decrypts its body in place. Returns nullopt if it is corrupt, forged or of an unknown
  // kind.
  [[nodiscard]] std::optional<Frame> read(ByteSpan datagram);

 private:
  struct Free {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  // Encrypts or decrypts a frame. `datagram` excludes the authentication tag, which follows it in memory.
  [[nodiscard]] bool crypt(ByteSpan datagram, ByteView body);
  [[nodiscard]] bool select_key(std::uint64_t serial);

  std::uint64_t token_;
  std::uint64_t serial_;                    // serial of the last frame written; used as the nonce
  std::optional<DatagramKey> base_key_;     // set if frames are encrypted
  std::optional<std::uint64_t> key_epoch_;  // identifies the derived key that the cipher has
  std::unique_ptr<evp_cipher_ctx_st, Free> cipher_;
};

}  // namespace esc::peer
