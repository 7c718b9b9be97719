#include "datagram_frame.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cstring>

#include "esc/base/assert.h"
#include "esc/base/crc32c.h"

namespace esc::peer {
namespace {

namespace frame_at {
constexpr std::size_t kToken = 0;
constexpr std::size_t kSerial = 8;
constexpr std::size_t kAcknowledged = 16;
constexpr std::size_t kNumber = 24;
constexpr std::size_t kKind = 32;
constexpr std::size_t kIndex = 33;
constexpr std::size_t kPathMessageBytes = 34;
}  // namespace frame_at

namespace offer_at {
constexpr std::size_t kToken = 0;
constexpr std::size_t kIp = 8;
constexpr std::size_t kPort = 12;
constexpr std::size_t kRoom = 14;
constexpr std::size_t kLink = 16;
constexpr std::size_t kCipher = 22;
constexpr std::size_t kKey = 24;
}  // namespace offer_at

constexpr std::size_t kFrameChecksumBytes = 4;
constexpr std::uint16_t kCipherWithDerivedKeys = 2;
constexpr std::size_t kCipherNonceBytes = 12;

unsigned char* octets(std::byte* bytes) {
  return reinterpret_cast<unsigned char*>(bytes);
}
const unsigned char* octets(const std::byte* bytes) {
  return reinterpret_cast<const unsigned char*>(bytes);
}

}  // namespace

// --- frames ---

std::uint32_t FrameSeal::write(const Frame& frame, ByteSpan into) {
  ESC_ASSERT(into.size() >= kFrameHeadBytes + frame.body.size() + kFrameTailBytes);
  std::byte* const head = into.data();
  store_le(head + frame_at::kToken, token_);
  store_le(head + frame_at::kSerial, ++serial_);
  store_le(head + frame_at::kAcknowledged, frame.acknowledged);
  store_le(head + frame_at::kNumber, frame.number);
  store_le(head + frame_at::kKind, static_cast<std::uint8_t>(frame.kind));
  store_le(head + frame_at::kIndex, frame.index);
  store_le(head + frame_at::kPathMessageBytes, frame.path_message_bytes);
  const ByteSpan sealed = into.first(kFrameHeadBytes + frame.body.size());
  if (cipher_ != nullptr) {
    const bool encrypted = crypt(sealed, frame.body);
    ESC_ASSERT_MSG(encrypted, "AES-GCM encryption failed");
    return static_cast<std::uint32_t>(sealed.size() + kFrameTailBytes);
  }
  std::ranges::copy(frame.body, head + kFrameHeadBytes);
  store_le(head + sealed.size(), crc32c(sealed));
  return static_cast<std::uint32_t>(sealed.size() + kFrameChecksumBytes);
}

std::optional<Frame> FrameSeal::read(ByteSpan datagram) {
  const std::size_t tail = cipher_ != nullptr ? kFrameTailBytes : kFrameChecksumBytes;
  if (datagram.size() < kFrameHeadBytes + tail || datagram.size() > kDatagramRoomMax) return std::nullopt;
  const ByteSpan sealed = datagram.first(datagram.size() - tail);
  const ByteView body = sealed.subspan(kFrameHeadBytes);
  const std::byte* const head = datagram.data();
  if (load_le<std::uint64_t>(head + frame_at::kToken) != token_) return std::nullopt;
  const bool whole = cipher_ != nullptr ? crypt(sealed, body)
                                        : load_le<std::uint32_t>(head + sealed.size()) == crc32c(sealed);
  const auto kind = static_cast<FrameKind>(load_le<std::uint8_t>(head + frame_at::kKind));
  if (!whole || kind < FrameKind::part || kind > FrameKind::echo) return std::nullopt;
  return Frame{.kind = kind,
               .acknowledged = load_le<std::uint64_t>(head + frame_at::kAcknowledged),
               .number = load_le<std::uint64_t>(head + frame_at::kNumber),
               .index = load_le<std::uint8_t>(head + frame_at::kIndex),
               .path_message_bytes = load_le<std::uint16_t>(head + frame_at::kPathMessageBytes),
               .body = body};
}

// The key depends only on the serial, so lost, reordered and forged frames do not affect later ones.
bool FrameSeal::select_key(std::uint64_t serial) {
  const std::uint64_t epoch = serial / kFramesPerDatagramKey;
  if (key_epoch_ == epoch) return true;
  std::array<std::byte, sizeof epoch> label{};
  store_le(label.data(), epoch);
  std::array<unsigned char, EVP_MAX_MD_SIZE> key{};
  key_epoch_.reset();
  if (HMAC(EVP_sha256(), base_key_->data(), static_cast<int>(base_key_->size()), octets(label.data()),
           label.size(), key.data(), nullptr) == nullptr ||
      EVP_CipherInit_ex2(cipher_.get(), nullptr, key.data(), nullptr, -1, nullptr) != 1)
    return false;
  key_epoch_ = epoch;
  return true;
}

bool FrameSeal::crypt(ByteSpan datagram, ByteView body) {
  if (!select_key(load_le<std::uint64_t>(datagram.data() + frame_at::kSerial))) return false;
  EVP_CIPHER_CTX* const cipher = cipher_.get();
  const bool writes = EVP_CIPHER_CTX_is_encrypting(cipher) == 1;
  std::array<std::byte, kCipherNonceBytes> nonce{};
  std::memcpy(nonce.data(), datagram.data() + frame_at::kSerial, sizeof serial_);
  unsigned char* const out = octets(datagram.data() + kFrameHeadBytes);
  unsigned char* const tag = out + body.size();
  int count = 0;
  return EVP_CipherInit_ex2(cipher, nullptr, nullptr, octets(nonce.data()), -1, nullptr) == 1 &&
         EVP_CipherUpdate(cipher, nullptr, &count, octets(datagram.data()), kFrameHeadBytes) == 1 &&
         (body.empty() ||
          EVP_CipherUpdate(cipher, out, &count, octets(body.data()), static_cast<int>(body.size())) == 1) &&
         (writes || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, kFrameTailBytes, tag) == 1) &&
         EVP_CipherFinal_ex(cipher, tag, &count) == 1 &&
         (!writes || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, kFrameTailBytes, tag) == 1);
}

FrameSeal::FrameSeal(const DatagramOffer& end, Use use, std::uint64_t last_serial)
    : token_(end.token), serial_(last_serial) {
  if (!end.key) return;
  base_key_ = end.key;
  cipher_.reset(EVP_CIPHER_CTX_new());
  const bool ready =
      cipher_ != nullptr && EVP_CipherInit_ex2(cipher_.get(), EVP_aes_128_gcm(), octets(end.key->data()),
                                               nullptr, use == Use::write ? 1 : 0, nullptr) == 1;
  ESC_ASSERT_MSG(ready, "cannot initialize AES-128-GCM");
}

void FrameSeal::Free::operator()(evp_cipher_ctx_st* context) const {
  EVP_CIPHER_CTX_free(context);
}

// --- offers ---

void encode(const DatagramOffer& offer, std::span<std::byte, DatagramOffer::kBytes> into) {
  std::ranges::fill(into, std::byte{0});
  store_le(into.data() + offer_at::kToken, offer.token);
  store_be(into.data() + offer_at::kIp, offer.address.ip);
  store_le(into.data() + offer_at::kPort, offer.address.port);
  store_le(into.data() + offer_at::kRoom, offer.room);
  std::memcpy(into.data() + offer_at::kLink, offer.address.link.data(), offer.address.link.size());
  store_le(into.data() + offer_at::kCipher, offer.key ? kCipherWithDerivedKeys : std::uint16_t{0});
  if (offer.key) std::ranges::copy(*offer.key, into.data() + offer_at::kKey);
}

std::optional<DatagramOffer> decode_offer(ByteView bytes) {
  if (bytes.size() != DatagramOffer::kBytes) return std::nullopt;
  DatagramOffer offer;
  offer.token = load_le<std::uint64_t>(bytes.data() + offer_at::kToken);
  offer.address.ip = load_be<std::uint32_t>(bytes.data() + offer_at::kIp);
  offer.address.port = load_le<std::uint16_t>(bytes.data() + offer_at::kPort);
  offer.room = load_le<std::uint16_t>(bytes.data() + offer_at::kRoom);
  std::memcpy(offer.address.link.data(), bytes.data() + offer_at::kLink, offer.address.link.size());
  DatagramKey key{};
  std::ranges::copy(bytes.subspan(offer_at::kKey), key.begin());
  const auto cipher = load_le<std::uint16_t>(bytes.data() + offer_at::kCipher);
  if (cipher == kCipherWithDerivedKeys) offer.key = key;
  const bool known = offer.key.has_value() || (cipher == 0 && key == DatagramKey{});
  if (!known || offer.room < kDatagramRoomMin || offer.room > kDatagramRoomMax) return std::nullopt;
  return offer;
}

std::optional<DatagramKey> make_datagram_key() {
  DatagramKey key{};
  if (RAND_bytes(octets(key.data()), static_cast<int>(key.size())) != 1) return std::nullopt;
  return key;
}

}  // namespace esc::peer
