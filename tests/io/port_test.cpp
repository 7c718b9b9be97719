// Ports for datagrams in a loop, and what those that bypass the kernel write around them. AF_XDP and DPDK
// need a network namespace: tests/e2e/suites/lanes.py has them.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "esc/io/ethernet.h"
#include "esc/io/ports.h"
#include "loop_fixture.h"

namespace esc::io::test {
namespace {

constexpr std::uint32_t kLoopback = 0x7f000001;
constexpr DatagramAddress kHere{.link = {2, 0, 0, 0, 0, 1}, .ip = 0xc0a80001, .port = 9400};
constexpr DatagramAddress kThere{.link = {2, 0, 0, 0, 0, 2}, .ip = 0xc0a800c7, .port = 9401};

struct Heard : DatagramHandler {
  void on_datagram(ByteSpan bytes) override { texts.emplace_back(as_text(bytes.subspan(8))); }
  std::vector<std::string> texts;
};

void say(Port& from, const Port& to, std::uint64_t token, std::string_view text) {
  const ByteSpan memory = from.next();
  store_le(memory.data(), token);
  std::ranges::copy(as_bytes(text), memory.begin() + 8);
  from.send(to.address(), static_cast<std::uint32_t>(8 + text.size()));
}

std::vector<std::byte> bytes_of(std::initializer_list<int> numbers) {
  std::vector<std::byte> bytes;
  for (const int number : numbers) bytes.push_back(static_cast<std::byte>(number));
  return bytes;
}

TEST(UdpPort, datagrams_wake_the_loop_and_find_their_handlers) {
  const std::optional<Card> card = card_of(kLoopback);
  ASSERT_TRUE(card);
  EXPECT_FALSE(card->is_ethernet);
  auto ports = open_udp_ports({.card = *card, .ip = kLoopback, .count = 2});
  ASSERT_TRUE(ports);
  Port& here = *(*ports)[0];
  Port& there = *(*ports)[1];
  const auto loop = make_loop({.port = &here});
  Heard first;
  Heard second;
  here.listen(1, first);
  here.listen(2, second);
  std::vector<std::string> many;
  for (int i = 0; i < 100; ++i) say(there, here, 1, many.emplace_back(std::to_string(i)));
  say(there, here, 3, "for nobody");
  there.flush();
  say(here, here, 2, std::string(here.room() - 8, 'x'));  // leaves with the poll
  ASSERT_TRUE(run_until(*loop, [&] { return !second.texts.empty(); }));
  EXPECT_EQ(first.texts, many);
  EXPECT_EQ(second.texts[0].size(), here.room() - 8);
}

TEST(UdpPort, loopback_is_no_card_to_poll) {
  auto ports = open_udp_ports({.card = *card_of(kLoopback), .ip = kLoopback});
  Port& port = *ports->front();
  const auto loop = make_loop({.poll_cards = kMillisecond, .port = &port});
  Heard heard;
  port.listen(1, heard);
  say(port, port, 1, "x");
  ASSERT_TRUE(run_until(*loop, [&] { return !heard.texts.empty(); }));
  EXPECT_FALSE(loop->polls_card()) << "a core that is to spin would sleep";
}

TEST(Ethernet, an_envelope_is_opened_by_whom_it_is_for) {
  std::vector<std::byte> packet(kEnvelopeBytes + 87, std::byte{'x'});
  write_envelope(kHere, kThere, packet);
  // With this checksum it is the usual example of an IPv4 header.
  EXPECT_EQ(
      std::vector(packet.begin() + 14, packet.begin() + 34),
      bytes_of({0x45, 0, 0, 0x73, 0, 0, 0x40, 0, 0x40, 0x11, 0xb8, 0x61, 192, 168, 0, 1, 192, 168, 0, 199}));
  EXPECT_EQ(as_text(open_envelope(kThere, packet)), std::string(87, 'x'));
  EXPECT_TRUE(open_envelope(kHere, packet).empty());
  EXPECT_TRUE(open_envelope({.ip = kThere.ip, .port = 9400}, packet).empty());
  EXPECT_TRUE(open_envelope(kThere, ByteSpan(packet).first(packet.size() - 1)).empty());
  packet.resize(packet.size() + 10);
  EXPECT_EQ(open_envelope(kThere, packet).size(), 87u) << "without the padding";
  packet[20] = std::byte{0x20};
  EXPECT_TRUE(open_envelope(kThere, packet).empty()) << "a fragment";
}

TEST(Ethernet, arp_is_answered_for_the_own_address) {
  std::vector<std::byte> packet =
      bytes_of({255, 255, 255, 255, 255, 255, 2, 0,   0,   0, 0,   2, 8, 6, 0, 1, 8, 0,   6,   4, 0,
                1,   2,   0,   0,   0,   0,   2, 192, 168, 0, 199, 0, 0, 0, 0, 0, 0, 192, 168, 0, 1});
  EXPECT_FALSE(respond_to_arp(kThere, packet));
  ASSERT_TRUE(respond_to_arp(kHere, packet));
  EXPECT_EQ(packet, bytes_of({2, 0, 0, 0, 0, 2, 2, 0,   0,   0, 0, 1, 8, 6, 0, 1, 8, 0,   6,   4, 0,
                              2, 2, 0, 0, 0, 0, 1, 192, 168, 0, 1, 2, 0, 0, 0, 0, 2, 192, 168, 0, 199}));
  EXPECT_FALSE(respond_to_arp(kThere, packet)) << "an answer is not answered";
}

}  // namespace
}  // namespace esc::io::test
