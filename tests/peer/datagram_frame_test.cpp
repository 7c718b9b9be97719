// Tests the wire format of the datagram path against docs/formats/datagrams.md.
#include "../../src/peer/datagram_frame.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <string>
#include <vector>

#include "esc/base/crc32c.h"
#include "hex.h"

namespace esc::peer {
namespace {

constexpr std::string_view kSecretEvent = "what a client has produced";
constexpr DatagramOffer kPlain{.token = 0x0807060504030201,
                               .address = {.link = {2, 0, 0, 0, 0, 9}, .ip = 0x0a000102, .port = 9400},
                               .room = 1472,
                               .key = std::nullopt};

DatagramOffer with_key() {
  DatagramOffer offer = kPlain;
  offer.key = make_datagram_key();
  return offer;
}

std::vector<std::byte> written(FrameSeal& seal, std::string_view body = kSecretEvent) {
  std::vector<std::byte> datagram(kDatagramRoomMin);
  datagram.resize(seal.write({.kind = FrameKind::part,
                              .acknowledged = 5,
                              .number = 7,
                              .index = 2,
                              .path_message_bytes = 0x1234,
                              .body = as_bytes(body)},
                             datagram));
  return datagram;
}

TEST(LaneFrame, an_offer_has_these_bytes) {
  std::array<std::byte, DatagramOffer::kBytes> bytes{};
  encode(kPlain, bytes);
  EXPECT_EQ(hex(bytes), "01020304050607080a000102b824c0050200000000090000" + std::string(32, '0'));
  EXPECT_EQ(decode_offer(bytes), kPlain);
  const DatagramOffer keyed = with_key();
  encode(keyed, bytes);
  EXPECT_EQ(decode_offer(bytes), keyed);
  EXPECT_EQ(bytes[22], std::byte{2});
  for (const std::byte cipher : {std::byte{1}, std::byte{3}}) {
    bytes[22] = cipher;
    EXPECT_EQ(decode_offer(bytes), std::nullopt) << "another cipher";
  }
}

TEST(LaneFrame, a_plain_frame_has_these_bytes) {
  FrameSeal seal(kPlain, FrameSeal::Use::write);
  const std::vector<std::byte> datagram = written(seal, "ab");
  ASSERT_EQ(datagram.size(), 42u);
  const ByteView sealed = ByteView(datagram).first(38);
  EXPECT_EQ(hex(sealed), "0102030405060708010000000000000005000000000000000700000000000000010234126162");
  EXPECT_EQ(load_le<std::uint32_t>(datagram.data() + 38), crc32c(sealed));
}

TEST(LaneFrame, no_changed_bit_and_no_cut_gets_through) {
  for (const DatagramOffer& offer : {kPlain, with_key()}) {
    FrameSeal out(offer, FrameSeal::Use::write);
    FrameSeal in(offer, FrameSeal::Use::read);
    const std::vector<std::byte> datagram = written(out);
    for (std::size_t bit = 0; bit < 8 * datagram.size(); ++bit) {
      std::vector<std::byte> changed = datagram;
      changed[bit / 8] ^= std::byte{1} << bit % 8;
      EXPECT_FALSE(in.read(changed)) << "bit " << bit;
      changed = datagram;
      EXPECT_FALSE(in.read(ByteSpan(changed).first(bit / 8))) << "cut at " << bit / 8;
    }
    for (const std::string_view body : {kSecretEvent, std::string_view()}) {
      std::vector<std::byte> whole = written(out, body);
      const std::optional<Frame> frame = in.read(whole);
      ASSERT_TRUE(frame);
      EXPECT_EQ(as_text(frame->body), body);
      EXPECT_EQ(frame->number, 7u);
    }
  }
}

TEST(LaneFrame, with_a_key_nobody_else_reads_or_writes) {
  const DatagramOffer offer = with_key();
  FrameSeal out(offer, FrameSeal::Use::write);
  const std::vector<std::byte> first = written(out);
  const std::vector<std::byte> second = written(out);
  EXPECT_EQ(as_text(first).find("client"), std::string_view::npos);
  EXPECT_NE(hex(ByteView(first).subspan(kFrameHeadBytes, 8)),
            hex(ByteView(second).subspan(kFrameHeadBytes, 8)));
  FrameSeal in(offer, FrameSeal::Use::read);
  for (const DatagramOffer& who_saw_the_token : {kPlain, with_key()}) {
    FrameSeal forger(who_saw_the_token, FrameSeal::Use::write);
    std::vector<std::byte> forged = written(forger);
    EXPECT_FALSE(in.read(forged));
  }
}

TEST(LaneFrame, the_key_rotates_with_the_serial_and_frames_may_come_in_any_order) {
  DatagramOffer offer = kPlain;
  offer.key = DatagramKey{};
  FrameSeal out(offer, FrameSeal::Use::write, kFramesPerDatagramKey - 2);
  const std::vector<std::byte> before = written(out);
  const std::vector<std::byte> after = written(out);
  const auto accepts = [](FrameSeal& seal, std::vector<std::byte> datagram) {
    const auto frame = seal.read(datagram);
    return frame && as_text(frame->body) == kSecretEvent;
  };
  FrameSeal in(offer, FrameSeal::Use::read);
  EXPECT_TRUE(accepts(in, after));
  EXPECT_TRUE(accepts(in, before));
  std::vector<std::byte> other_serial = after;
  other_serial[15] = std::byte{1};
  EXPECT_FALSE(accepts(in, other_serial));
  EXPECT_TRUE(accepts(in, after));

  // The key of epoch 1, from Python's hmac module, decrypts the body as AES-GCM's counter mode does.
  std::array<unsigned char, 16> key{};
  store_be(reinterpret_cast<std::byte*>(key.data()), std::uint64_t{0x4564293287052526});
  store_be(reinterpret_cast<std::byte*>(key.data()) + 8, std::uint64_t{0x1935930d25eabf7c});
  std::array<unsigned char, 16> counter{};
  std::memcpy(counter.data(), after.data() + 8, sizeof(std::uint64_t));  // the serial
  counter.back() = 2;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                               &EVP_CIPHER_CTX_free);
  std::string body(as_text(after).substr(kFrameHeadBytes, kSecretEvent.size()));
  auto* const text = reinterpret_cast<unsigned char*>(body.data());
  int count = 0;
  ASSERT_EQ(EVP_DecryptInit_ex2(cipher.get(), EVP_aes_128_ctr(), key.data(), counter.data(), nullptr), 1);
  ASSERT_EQ(EVP_DecryptUpdate(cipher.get(), text, &count, text, static_cast<int>(body.size())), 1);
  EXPECT_EQ(body, kSecretEvent);
}

}  // namespace
}  // namespace esc::peer
