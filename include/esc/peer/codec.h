// Encodes and decodes the messages that nodes exchange after the handshake. A message is a fixed-size header
// followed by an opaque payload. docs/formats/peer.md specifies the format.
//
// The header holds all fields of a Raft message, or the kind and tag of a service message. The header and the
// payload have separate CRCs. Integers are little-endian. The decoder checks that reserved bytes are zero, so
// that a later version can use them.
//
// The functions do no I/O and do not allocate. Input is untrusted, so malformed bytes yield an error and
// never fail an assertion.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string_view>
#include <variant>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/raft/messages.h"

namespace esc::peer {

inline constexpr std::uint8_t kMessageLayout = 1;
inline constexpr std::uint32_t kHeaderBytes = 192;          // three cache lines
inline constexpr std::uint32_t kMessageMagic = 0x4d435345;  // "ESCM"

// The Raft group in the handshake of a node link (node_links.h).
inline constexpr RaftGroupId kNodeLink{UINT32_MAX};

// These values are part of the wire protocol. Never reuse one.
enum class MessageType : std::uint8_t {
  append_entries = 1,
  append_reply = 2,
  heartbeat = 3,
  heartbeat_reply = 4,
  vote_request = 5,
  vote_reply = 6,
  timeout_now = 7,
  install_snapshot = 8,
  snapshot_failed = 9,
  service = 32,
};

// A non-Raft message from a higher layer, such as snapshot data or a forwarded request. `kind` identifies the
// message type, and the sender chooses `tag`. The codec interprets neither.
struct Service {
  std::uint16_t kind = 0;
  std::uint64_t tag = 0;
  RaftGroupId group{};  // the addressed Raft group; a sender needs to set it only for a node link
  bool operator==(const Service&) const = default;
};

// The sender, receiver and Raft group of a message. On a node link, only the Raft group varies.
struct Route {
  NodeId from{};
  NodeId to{};
  RaftGroupId group{};
  bool operator==(const Route&) const = default;
};

struct PayloadInfo {
  std::uint32_t bytes = 0;
  std::uint32_t crc = 0;  // CRC-32C of the payload, or 0 if it is empty
};

struct Header {
  Route route;
  PayloadInfo payload;
  std::variant<raft::Message, Service> message;  // a raft::Message gets `from` and `to` from `route`
};

using HeaderSpan = std::span<std::byte, kHeaderBytes>;
using HeaderView = std::span<const std::byte, kHeaderBytes>;

// Encodes a header. The sender and receiver come from `route`, not from the raft::Message. Asserts that only
// service messages and non-empty AppendEntries have a payload.
void encode(const Route& route, const raft::Message& message, PayloadInfo payload, HeaderSpan into);
void encode(const Route& route, const Service& service, PayloadInfo payload, HeaderSpan into);

// Decodes a header. The error is a string literal that describes the defect.
[[nodiscard]] std::expected<Header, std::string_view> decode(HeaderView bytes,
                                                             std::uint32_t payload_bytes_max);

}  // namespace esc::peer
