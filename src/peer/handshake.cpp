#include "esc/peer/handshake.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <vector>

#include "esc/base/assert.h"
#include "esc/base/crc32c.h"
#include "esc/base/feature_level.h"

namespace esc::peer {

namespace {

constexpr std::uint32_t kHelloMagic = 0x48435345;      // "ESCH"
constexpr std::uint32_t kChallengeMagic = 0x43435345;  // "ESCC"
constexpr std::uint32_t kConfirmMagic = 0x4b435345;    // "ESCK"
constexpr std::size_t kCrcAt = 4;                      // covers the rest of the message
constexpr std::size_t kBodyAt = 8;
constexpr std::size_t kHelloNonceAt = 40;
constexpr std::size_t kChallengeNonceAt = 32;
constexpr std::size_t kChallengeProofAt = 56;
constexpr std::size_t kChallengeAboutAt = kChallengeProofAt + kProofBytes;
constexpr std::size_t kConfirmAboutAt = 10;
constexpr std::size_t kConfirmProofAt = 16;
static_assert(kHelloNonceAt + kNonceBytes == kHelloBytes);
static_assert(kChallengeNonceAt + kNonceBytes == kChallengeProofAt);
static_assert(kChallengeProofAt + kProofBytes + 8 == kChallengeBytes);
static_assert(kConfirmProofAt + kProofBytes == kConfirmBytes);

void seal(ByteSpan block, std::uint32_t magic) {
  store_le(block.data(), magic);
  store_le(block.data() + kCrcAt, crc32c(block.subspan(kBodyAt)));
}

bool sealed(ByteView block, std::uint32_t magic) {
  return load_le<std::uint32_t>(block.data()) == magic &&
         load_le<std::uint32_t>(block.data() + kCrcAt) == crc32c(block.subspan(kBodyAt));
}

bool zero(ByteView bytes) {
  return std::ranges::all_of(bytes, [](std::byte b) { return b == std::byte{0}; });
}

void store_about(const About& about, std::byte* into) {
  store_le(into, about.groups);
  into[2] = std::byte{about.settled};
  store_le(into + 4, about.payload_blocks_max);
}

// Decodes an About. `field` may end with reserved bytes, which must be zero.
std::optional<About> load_about(ByteView field) {
  if (field[2] > std::byte{1} || field[3] != std::byte{0} || !zero(field.subspan(6))) return std::nullopt;
  return About{.groups = load_le<std::uint16_t>(field.data()),
               .settled = field[2] == std::byte{1},
               .payload_blocks_max = load_le<std::uint16_t>(field.data() + 4)};
}

// Values above `removed` are invalid on the wire.
std::optional<Rejection> rejection_of(std::uint16_t value) {
  if (value > static_cast<std::uint16_t>(Rejection::removed)) return std::nullopt;
  return static_cast<Rejection>(value);
}

Proof hmac(ByteView key, ByteView message) {
  Proof result;
  unsigned int length = 0;
  const auto* done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                          reinterpret_cast<const unsigned char*>(message.data()), message.size(),
                          reinterpret_cast<unsigned char*>(result.data()), &length);
  ESC_ASSERT_MSG(done != nullptr && length == kProofBytes, "libcrypto cannot compute HMAC-SHA256");
  return result;
}

}  // namespace

std::string_view cause(Rejection rejection) {
  switch (rejection) {
    case Rejection::none: return "none";
    case Rejection::version:
      return "one of the two nodes runs a release that is too old for the cluster's feature level, or they "
             "run different releases below feature level 4";
    case Rejection::cluster: return "the nodes belong to different clusters";
    case Rejection::secret: return "the nodes have different cluster secrets";
    case Rejection::unknown_node: return "the connecting node is not a member of the cluster";
    case Rejection::wrong_node: return "another node was expected at this address";
    case Rejection::wrong_group: return "the node has not opened this Raft group";
    case Rejection::direction: return "the node with the lower id must open the connection";
    case Rejection::busy: return "the node is shutting down or has too many handshakes in progress";
    case Rejection::removed: return "the connecting node was removed from the cluster";
    case Rejection::group_count: return "the nodes have different initial numbers of Raft groups";
    case Rejection::twin: return "another node with the same id is already connected";
  }
  return "unknown";
}

std::string_view fix(Rejection rejection) {
  switch (rejection) {
    case Rejection::none: return "nothing";
    case Rejection::version:
      return "start the newer release on the older node; below feature level 4, back up the data and upgrade "
             "all nodes together; a finalized upgrade cannot be rolled back";
    case Rejection::cluster:
      return "set the same cluster.id on all nodes, or correct the peer addresses in cluster.nodes";
    case Rejection::secret:
      return "set the same cluster.secret on all nodes; use cluster.previous_secret_file to rotate it one "
             "node at a time";
    case Rejection::unknown_node:
      return "add the node with esctl node add; to bootstrap a new cluster, set the same cluster.nodes on "
             "every node";
    case Rejection::wrong_node: return "correct the peer addresses and ids in cluster.nodes";
    case Rejection::wrong_group:
      return "if this persists, run esctl cluster raft-groups to see which nodes lack added Raft groups";
    case Rejection::direction:
      return "give every node a unique node.id, and use the same ids in cluster.nodes on all nodes";
    case Rejection::busy: return "no action is needed; the node retries";
    case Rejection::removed: return "stop the removed node, or add it again with esctl node add";
    case Rejection::group_count:
      return "remove raft_groups from the new node's configuration, so that it adopts the cluster's number; "
             "to bootstrap a new cluster, set the same value on all nodes";
    case Rejection::twin:
      return "stop the node that was cloned from the other's machine or data; to use it as a separate node, "
             "give it a unique node.id and an empty data directory, and run esctl node add";
  }
  return "nothing";
}

void encode(const Hello& hello, std::span<std::byte, kHelloBytes> into) {
  std::ranges::fill(into, std::byte{0});
  store_le(into.data() + 8, hello.version_min);
  store_le(into.data() + 10, hello.version_max);
  store_le(into.data() + 12, hello.from.value());
  store_le(into.data() + 16, hello.to.value());
  store_le(into.data() + 20, hello.group.value());
  store_le(into.data() + 24, hello.cluster_id);
  store_le(into.data() + 32, hello.incarnation);
  std::ranges::copy(hello.nonce, into.begin() + kHelloNonceAt);
  seal(into, kHelloMagic);
}

std::optional<Hello> decode_hello(std::span<const std::byte, kHelloBytes> bytes) {
  if (!sealed(bytes, kHelloMagic)) return std::nullopt;
  Hello hello{.version_min = load_le<std::uint16_t>(bytes.data() + 8),
              .version_max = load_le<std::uint16_t>(bytes.data() + 10),
              .from = NodeId(load_le<std::uint32_t>(bytes.data() + 12)),
              .to = NodeId(load_le<std::uint32_t>(bytes.data() + 16)),
              .group = RaftGroupId(load_le<std::uint32_t>(bytes.data() + 20)),
              .cluster_id = load_le<std::uint64_t>(bytes.data() + 24),
              .incarnation = load_le<std::uint64_t>(bytes.data() + 32)};
  std::ranges::copy(bytes.subspan(kHelloNonceAt, kNonceBytes), hello.nonce.begin());
  if (hello.version_min > hello.version_max) return std::nullopt;
  return hello;
}

void encode(const Challenge& challenge, std::span<std::byte, kChallengeBytes> into) {
  std::ranges::fill(into, std::byte{0});
  store_le(into.data() + 8, static_cast<std::uint16_t>(challenge.rejection));
  store_le(into.data() + 10, challenge.version);
  store_le(into.data() + 12, challenge.version_min);
  store_le(into.data() + 14, challenge.version_max);
  store_le(into.data() + 16, challenge.cluster_id);
  store_le(into.data() + 24, challenge.incarnation);
  std::ranges::copy(challenge.nonce, into.begin() + kChallengeNonceAt);
  std::ranges::copy(challenge.proof, into.begin() + kChallengeProofAt);
  store_about(challenge.about, into.data() + kChallengeAboutAt);
  seal(into, kChallengeMagic);
}

std::optional<Challenge> decode_challenge(std::span<const std::byte, kChallengeBytes> bytes) {
  if (!sealed(bytes, kChallengeMagic)) return std::nullopt;
  const auto rejection = rejection_of(load_le<std::uint16_t>(bytes.data() + 8));
  if (!rejection) return std::nullopt;
  Challenge challenge{.rejection = *rejection,
                      .version = load_le<std::uint16_t>(bytes.data() + 10),
                      .version_min = load_le<std::uint16_t>(bytes.data() + 12),
                      .version_max = load_le<std::uint16_t>(bytes.data() + 14),
                      .cluster_id = load_le<std::uint64_t>(bytes.data() + 16),
                      .incarnation = load_le<std::uint64_t>(bytes.data() + 24)};
  std::ranges::copy(bytes.subspan(kChallengeNonceAt, kNonceBytes), challenge.nonce.begin());
  std::ranges::copy(bytes.subspan(kChallengeProofAt, kProofBytes), challenge.proof.begin());
  const auto about = load_about(bytes.subspan(kChallengeAboutAt));
  if (!about) return std::nullopt;
  challenge.about = *about;
  return challenge;
}

void encode(const Confirm& confirm, std::span<std::byte, kConfirmBytes> into) {
  std::ranges::fill(into, std::byte{0});
  store_le(into.data() + 8, static_cast<std::uint16_t>(confirm.rejection));
  store_about(confirm.about, into.data() + kConfirmAboutAt);
  std::ranges::copy(confirm.proof, into.begin() + kConfirmProofAt);
  seal(into, kConfirmMagic);
}

std::optional<Confirm> decode_confirm(std::span<const std::byte, kConfirmBytes> bytes) {
  if (!sealed(bytes, kConfirmMagic)) return std::nullopt;
  const auto rejection = rejection_of(load_le<std::uint16_t>(bytes.data() + 8));
  const auto about = load_about(bytes.subspan(kConfirmAboutAt, kConfirmProofAt - kConfirmAboutAt));
  if (!rejection || !about) return std::nullopt;
  Confirm confirm{.rejection = *rejection, .about = *about};
  std::ranges::copy(bytes.subspan(kConfirmProofAt, kProofBytes), confirm.proof.begin());
  return confirm;
}

std::uint16_t common_version(Versions peer, Versions own) {
  const std::uint16_t highest = std::min(peer.max, own.max);
  const std::uint16_t level = std::max(peer.min, own.min);
  const bool allowed = level >= kFeatureLevelMin.value() || peer.max == own.max;
  return allowed && highest >= level ? highest : std::uint16_t{0};
}

Proof prove(ByteView secret, Role role, const Hello& hello, const Challenge& challenge) {
  constexpr std::string_view kDiallerLabel = "escd peer dialler  ";
  constexpr std::string_view kAcceptorLabel = "escd peer acceptor ";
  static_assert(kDiallerLabel.size() == kAcceptorLabel.size());
  std::array<std::byte, kHelloBytes> hello_bytes;
  std::array<std::byte, kChallengeBytes> challenge_bytes;
  encode(hello, hello_bytes);
  encode(challenge, challenge_bytes);
  std::array<std::byte, kDiallerLabel.size() + (kHelloBytes - kBodyAt) + (kChallengeProofAt - kBodyAt)> said;
  auto end =
      std::ranges::copy(as_bytes(role == Role::dialler ? kDiallerLabel : kAcceptorLabel), said.begin()).out;
  end = std::ranges::copy(ByteView(hello_bytes).subspan(kBodyAt), end).out;
  end = std::ranges::copy(ByteView(challenge_bytes).subspan(kBodyAt, kChallengeProofAt - kBodyAt), end).out;
  ESC_ASSERT(end == said.end());
  return hmac(secret, said);
}

bool equal(const Proof& a, const Proof& b) {
  return CRYPTO_memcmp(a.data(), b.data(), kProofBytes) == 0;
}

Nonce make_nonce(ByteView secret, std::span<const std::uint64_t> seeds) {
  constexpr std::string_view kLabel = "escd peer nonce ";
  std::vector<std::byte> said(kLabel.size());
  std::ranges::copy(as_bytes(kLabel), said.begin());
  const auto bytes = std::as_bytes(seeds);
  said.insert(said.end(), bytes.begin(), bytes.end());
  const Proof digest = hmac(secret, said);
  Nonce nonce;
  std::ranges::copy(std::span(digest).first<kNonceBytes>(), nonce.begin());
  return nonce;
}

}  // namespace esc::peer
