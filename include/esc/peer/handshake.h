// The handshake with which two nodes authenticate each other on a new connection. The dialer is the node that
// connects, and the acceptor is the other node. They exchange three messages:
//   Hello      (dialer)    both node ids, the supported versions and a nonce
//   Challenge  (acceptor)  the chosen version, a nonce and a proof, or a rejection
//   Confirm    (dialer)    the dialer's proof, or a rejection
//
// A proof shows that the sender knows the cluster secret. It is an HMAC-SHA256 over a role label, the Hello
// and the Challenge, so it is valid for only one link, direction and pair of nonces. Later messages are not
// signed. Only TLS (`peer.tls`) or a trusted network protects them from tampering. docs/formats/peer.md
// specifies the format.
//
// An incarnation identifies one copy of a replica's data and changes when that data is recreated.
//
// The functions do no I/O. Decoders return nullopt for a wrong magic number or checksum, nonzero reserved
// bytes or an unknown code.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"

namespace esc::peer {

inline constexpr std::size_t kHelloBytes = 64;
inline constexpr std::size_t kChallengeBytes = 96;
inline constexpr std::size_t kConfirmBytes = 48;
inline constexpr std::size_t kNonceBytes = 24;
inline constexpr std::size_t kProofBytes = 32;

using Nonce = std::array<std::byte, kNonceBytes>;
using Proof = std::array<std::byte, kProofBytes>;

// The reason for rejecting a connection. These values are part of the wire protocol.
enum class Rejection : std::uint16_t {
  none = 0,
  version = 1,       // no common protocol version
  cluster = 2,       // the nodes belong to different clusters
  secret = 3,        // the proof is invalid
  unknown_node = 4,  // the dialer is not among the acceptor's peers
  wrong_node = 5,    // the dialer expected a different node at this address
  wrong_group = 6,   // the acceptor does not have this Raft group
  direction = 7,     // only the node with the lower id may dial
  busy = 8,          // too many handshakes at once, or shutting down
  removed = 9,       // the dialer was removed from the cluster
  // The remaining values are never sent.
  // The nodes were bootstrapped with different numbers of Raft groups. Each node detects this itself from the
  // other's About.
  group_count = 10,
  // Another process with the dialer's node id is already connected. On the wire, this reason is encoded as
  // `direction` with a flag (see Challenge::incarnation).
  twin = 11,
};
// Return the cause of a rejection and its fix, as string literals for the server log.
[[nodiscard]] std::string_view cause(Rejection rejection);
[[nodiscard]] std::string_view fix(Rejection rejection);

// Settings that a node reports to its peer during the handshake.
struct About {
  std::uint16_t groups = 0;  // number of Raft groups at cluster bootstrap, or 0 if not reported
  // True if the sender is already a cluster member. `groups` is then the cluster's actual number, and not
  // just the setting of a node that has yet to join.
  bool settled = false;
  std::uint16_t payload_blocks_max = 0;  // payload limit in 4 KiB blocks, or 0 if not reported
  bool operator==(const About&) const = default;
};

struct Hello {
  std::uint16_t version_min = 0;
  std::uint16_t version_max = 0;
  NodeId from{};
  NodeId to{};
  RaftGroupId group{};
  std::uint64_t cluster_id = 0;
  std::uint64_t incarnation = 0;  // incarnation of the dialer's replica
  Nonce nonce{};
  bool operator==(const Hello&) const = default;
};

struct Challenge {
  Rejection rejection = Rejection::none;
  std::uint16_t version = 0;      // the chosen version, or 0 in a rejection
  std::uint16_t version_min = 0;  // the range of versions that the acceptor supports
  std::uint16_t version_max = 0;
  std::uint64_t cluster_id = 0;  // the acceptor's cluster id
  // The incarnation of the acceptor's replica. A rejection reuses this field as a flag, because
  // Rejection::twin is sent as Rejection::direction. The flag is 1 if the real reason is `twin`, and 0
  // otherwise.
  std::uint64_t incarnation = 0;
  Nonce nonce{};
  Proof proof{};
  About about{};
  bool operator==(const Challenge&) const = default;
};

struct Confirm {
  Rejection rejection = Rejection::none;
  Proof proof{};
  About about{};
  bool operator==(const Confirm&) const = default;
};

void encode(const Hello& hello, std::span<std::byte, kHelloBytes> into);
void encode(const Challenge& challenge, std::span<std::byte, kChallengeBytes> into);
void encode(const Confirm& confirm, std::span<std::byte, kConfirmBytes> into);
[[nodiscard]] std::optional<Hello> decode_hello(std::span<const std::byte, kHelloBytes> bytes);
[[nodiscard]] std::optional<Challenge> decode_challenge(std::span<const std::byte, kChallengeBytes> bytes);
[[nodiscard]] std::optional<Confirm> decode_confirm(std::span<const std::byte, kConfirmBytes> bytes);

// The protocol versions of one side. `min` is the cluster's feature level as far as that side knows it.
struct Versions {
  std::uint16_t min = 0;
  std::uint16_t max = 0;
};
// Returns the highest version that both sides support, or 0 if they must not connect. Different releases
// connect only if one side knows that the cluster has kFeatureLevelMin. A leader would otherwise raise the
// level during a rolling upgrade, and thereby prevent the rollback.
[[nodiscard]] std::uint16_t common_version(Versions peer, Versions own);

enum class Role : std::uint8_t { dialler, acceptor };
// Computes the proof for `role`. It does not cover `challenge.proof` or `challenge.about`.
[[nodiscard]] Proof prove(ByteView secret, Role role, const Hello& hello, const Challenge& challenge);
// Compares two proofs in constant time.
[[nodiscard]] bool equal(const Proof& a, const Proof& b);
// Returns a nonce that is unpredictable without the secret. Different `seeds` yield different nonces.
[[nodiscard]] Nonce make_nonce(ByteView secret, std::span<const std::uint64_t> seeds);

}  // namespace esc::peer
