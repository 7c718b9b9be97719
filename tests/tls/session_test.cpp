#include "../../src/tls/session.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "../../src/tls/buffers.h"
#include "certificate.h"
#include "client.h"

namespace esc::tls::test {
namespace {

// A client and the server's side of its connection, with nothing between them.
struct Talk {
  explicit Talk(int version, std::size_t cut = SIZE_MAX, std::uint64_t sends_per_key = kSendsPerKey)
      : client(version), session(credentials().context(), Session::Role::server, sends_per_key), piece(cut) {
    client.hear({});
  }

  // The client's bytes reach the server in pieces, and its answer the client.
  void exchange() {
    const std::string bytes = client.take();
    for (std::size_t at = 0; at < bytes.size(); at += std::min(piece, bytes.size() - at)) {
      ByteView part = as_bytes(std::string_view(bytes).substr(at, piece));
      if (session.state() == Session::State::shakes_hands) session.advance_handshake(part);
      if (part.empty() || session.state() != Session::State::open) continue;
      std::string plain(session.room_for(part), '\0');
      const std::size_t found = session.receive(part, std::as_writable_bytes(std::span(plain)));
      heard += plain.substr(0, found);
    }
    answer = std::exchange(session.output(), {});
    client.hear(answer);
  }
  void advance_handshake() {
    for (int round = 0; round < 4; ++round) exchange();
    ASSERT_TRUE(client.is_open());
    ASSERT_EQ(session.state(), Session::State::open);
  }

  Client client;
  Session session;
  std::size_t piece;
  std::string heard;
  std::vector<std::byte> answer;
};

std::vector<std::size_t> records_in(ByteView bytes) {
  std::vector<std::size_t> lengths;
  for (std::size_t at = 0; at < bytes.size(); at += 5 + lengths.back())
    lengths.push_back(load_be<std::uint16_t>(bytes.data() + at + 3));
  return lengths;
}

class TlsSession : public ::testing::TestWithParam<int> {};
INSTANTIATE_TEST_SUITE_P(Versions, TlsSession, ::testing::Values(TLS1_2_VERSION, TLS1_3_VERSION),
                         [](const auto& version) {
                           return version.param == TLS1_2_VERSION ? "tls12" : "tls13";
                         });

TEST_P(TlsSession, changes_its_key_where_the_version_allows_it) {
  Talk talk(GetParam(), SIZE_MAX, 3);
  talk.advance_handshake();
  for (int i = 0; i < 10; ++i) talk.session.send(as_bytes("x"));
  talk.client.say("request");
  talk.exchange();
  EXPECT_EQ(records_in(talk.answer).size(), GetParam() == TLS1_3_VERSION ? 13u : 10u)
      << "three are KeyUpdate";
  EXPECT_EQ(talk.client.heard(), "xxxxxxxxxx");
  EXPECT_EQ(talk.heard, "request");
}

TEST_P(TlsSession, prefers_aes_128_unless_the_client_lacks_it_or_prefers_chacha20) {
  const auto chosen = [](const char* tls12_ciphers, const char* tls13_suites) {
    Client client(GetParam());
    client.offer_only(tls12_ciphers, tls13_suites);
    Session session(credentials().context());
    for (int round = 0; round < 3; ++round) {
      client.hear(std::exchange(session.output(), {}));
      const std::string sent = client.take();
      ByteView bytes = as_bytes(sent);
      if (session.state() == Session::State::shakes_hands) session.advance_handshake(bytes);
    }
    return client.is_open() ? client.cipher() : NID_undef;
  };
  EXPECT_EQ(chosen("AES256:AES128", "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256"), NID_aes_128_gcm);
  EXPECT_EQ(chosen("AES256", "TLS_AES_256_GCM_SHA384"), NID_aes_256_gcm);
  EXPECT_EQ(chosen("CHACHA20:AES128", "TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256"),
            NID_chacha20_poly1305);
}

TEST(TlsBuffers, large_buffers_are_reused_after_their_release_and_never_for_small_messages) {
  Buffers buffers;
  const std::byte* const plain = buffers.plaintext({0}, 70'000).data();
  EXPECT_NE(buffers.plaintext({1}, 70'000).data(), plain);
  buffers.release({0});
  EXPECT_NE(buffers.plaintext({2}, 100).data(), plain);
  EXPECT_NE(buffers.plaintext({3}, 200'000).data(), plain);
  EXPECT_EQ(buffers.plaintext({4}, 40'000).data(), plain);

  std::vector<std::byte> output(200'000);
  buffers.recycle(output);
  buffers.reserve(output, 100);
  EXPECT_EQ(output.capacity(), 100u);
  buffers.reserve(output, 20'000);
  EXPECT_EQ(output.capacity(), 20'000u);
  std::vector<std::byte> unsent(5);
  buffers.reserve(unsent, 50'000);
  EXPECT_EQ(unsent.size(), 5u);
  buffers.reserve(output, 50'000);
  EXPECT_EQ(output.capacity(), 200'000u);
  EXPECT_TRUE(output.empty());
}

TEST_P(TlsSession, bytes_arrive_whole_however_the_stream_is_cut) {
  const std::string text = pattern(40'000);
  for (const std::size_t piece :
       {std::size_t{1}, std::size_t{3}, std::size_t{1000}, std::size_t{17'000}, SIZE_MAX}) {
    Talk talk(GetParam(), piece);
    talk.advance_handshake();
    talk.client.say(text);
    talk.session.send(as_bytes(text));
    talk.exchange();
    EXPECT_EQ(talk.heard, text) << piece;
    EXPECT_EQ(talk.client.heard(), text) << piece;
  }
}

TEST_P(TlsSession, a_request_may_come_together_with_the_end_of_the_handshake) {
  Talk talk(GetParam());
  while (!talk.client.is_open()) talk.exchange();
  talk.client.say("at once");
  talk.exchange();
  EXPECT_EQ(talk.session.state(), Session::State::open);
  EXPECT_EQ(talk.heard, "at once");
}

TEST_P(TlsSession, long_sends_leave_as_full_records) {
  Talk talk(GetParam());
  talk.advance_handshake();
  talk.session.send(as_bytes(pattern(4 * kRecordBytes)));
  talk.exchange();
  const std::vector<std::size_t> lengths = records_in(talk.answer);
  EXPECT_EQ(lengths.size(), 4u);
  EXPECT_GE(std::ranges::min(lengths), kRecordBytes);
}

TEST_P(TlsSession, each_side_tells_the_other_that_it_ends) {
  Talk talk(GetParam());
  talk.advance_handshake();
  talk.client.say("last");
  talk.client.end();
  talk.exchange();
  EXPECT_EQ(talk.heard, "last");
  EXPECT_EQ(talk.session.state(), Session::State::ended);
  talk.session.end();
  talk.exchange();
  EXPECT_TRUE(talk.client.told_end());
}

TEST_P(TlsSession, a_damaged_record_ends_the_session_with_an_alert) {
  Talk talk(GetParam());
  talk.advance_handshake();
  talk.client.say("hello");
  std::string bytes = talk.client.take();
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  std::string plain(talk.session.room_for(as_bytes(bytes)), '\0');
  EXPECT_EQ(talk.session.receive(as_bytes(bytes), std::as_writable_bytes(std::span(plain))), 0u);
  EXPECT_EQ(talk.session.state(), Session::State::failed);
  EXPECT_FALSE(talk.session.failure().text.empty());
  EXPECT_FALSE(talk.session.output().empty());
}

TEST(TlsSessions, new_keys_are_taken_and_given) {
  Talk talk(TLS1_3_VERSION);
  talk.advance_handshake();
  for (int round = 0; round < 100; ++round) {
    talk.client.ask_for_new_keys();
    talk.client.say("x");
    talk.exchange();
    talk.session.send(as_bytes("y"));
    talk.exchange();
    EXPECT_EQ(records_in(talk.answer).size(), 2u) << "the server's own keys change with its next word";
  }
  EXPECT_EQ(talk.heard, std::string(100, 'x'));
  EXPECT_EQ(talk.client.heard(), std::string(100, 'y'));
}

TEST(TlsSessions, what_is_no_handshake_fails) {
  Session session(credentials().context());
  ByteView bytes = as_bytes(std::string_view("\x16\x03\x01\x00\x05hello", 10));
  session.advance_handshake(bytes);
  EXPECT_EQ(session.state(), Session::State::failed);
}

}  // namespace
}  // namespace esc::tls::test
