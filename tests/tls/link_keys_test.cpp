// Nodes of one cluster find a common key, and nobody else has it.
#include "esc/tls/link_keys.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "../../src/tls/session.h"
#include "certificate.h"
#include "client.h"

namespace esc::tls::test {
namespace {

// Both ends of a connection, with nothing between them.
struct BothEnds {
  BothEnds(ssl_ctx_st* dialler, ssl_ctx_st* acceptor)
      : client(dialler, Session::Role::client), server(acceptor) {
    ByteView nothing;
    client.advance_handshake(nothing);
    for (int round = 0; round < 3; ++round) exchange();
  }
  void exchange() {
    at_server += carry(client, server);
    at_client += carry(server, client);
  }
  static std::string carry(Session& from, Session& to) {
    const std::vector<std::byte> bytes = std::exchange(from.output(), {});
    ByteView part(bytes);
    if (to.state() == Session::State::shakes_hands) to.advance_handshake(part);
    if (part.empty() || to.state() != Session::State::open) return {};
    std::string plain(to.room_for(part), '\0');
    plain.resize(to.receive(part, std::as_writable_bytes(std::span(plain))));
    return plain;
  }
  [[nodiscard]] bool are_open() const {
    return client.state() == Session::State::open && server.state() == Session::State::open;
  }

  Session client;
  Session server;
  std::string at_client;
  std::string at_server;
};

TEST(LinkKeys, who_knows_the_secret_is_understood) {
  LinkKeys one("sesame", "");
  LinkKeys other("sesame", "");
  BothEnds ends(one.context(), other.context());
  ASSERT_TRUE(ends.are_open());
  ends.client.send(as_bytes("question"));
  ends.server.send(as_bytes("answer"));
  ends.exchange();
  EXPECT_EQ(ends.at_server, "question");
  EXPECT_EQ(ends.at_client, "answer");
}

TEST(LinkKeys, a_node_without_the_preferred_group_connects_with_p256) {
  LinkKeys usual("sesame", "");
  LinkKeys restricted("sesame", "");
  ASSERT_TRUE(set_link_groups(restricted.context(), "unavailable"));
  EXPECT_TRUE(BothEnds(usual.context(), restricted.context()).are_open());
  EXPECT_TRUE(BothEnds(restricted.context(), usual.context()).are_open());
}

TEST(LinkKeys, who_knows_another_secret_is_refused) {
  LinkKeys one("sesame", "");
  LinkKeys other("open up", "");
  const BothEnds ends(one.context(), other.context());
  EXPECT_EQ(ends.server.state(), Session::State::failed);
  EXPECT_EQ(ends.client.state(), Session::State::failed);
}

TEST(LinkKeys, the_secret_of_before_holds_as_long_as_it_is_named) {
  LinkKeys before("old", "");
  LinkKeys between("new", "old");
  LinkKeys after("new", "");
  EXPECT_TRUE(BothEnds(before.context(), between.context()).are_open());
  EXPECT_TRUE(BothEnds(between.context(true), before.context()).are_open());
  EXPECT_TRUE(BothEnds(between.context(), after.context()).are_open());
  EXPECT_FALSE(BothEnds(before.context(), after.context()).are_open());
}

TEST(LinkKeys, a_server_that_shows_a_certificate_instead_is_not_believed) {
  LinkKeys keys("sesame", "");
  const BothEnds ends(keys.context(), credentials().context());
  EXPECT_EQ(ends.client.state(), Session::State::failed);
}

TEST(LinkKeys, a_key_is_changed_in_the_middle_of_a_link) {
  LinkKeys keys("sesame", "");
  BothEnds ends(keys.context(), keys.context());
  ASSERT_TRUE(ends.are_open());
  ends.client.send(as_bytes("one "));
  EXPECT_EQ(ends.client.sends_by_key(), 1u);
  EXPECT_TRUE(ends.client.change_key());
  EXPECT_EQ(ends.client.sends_by_key(), 0u);
  ends.client.send(as_bytes("two "));
  ends.exchange();
  ends.server.send(as_bytes("three"));
  ends.client.send(as_bytes("four"));
  ends.exchange();
  EXPECT_EQ(ends.at_server, "one two four");
  EXPECT_EQ(ends.at_client, "three");
}

}  // namespace
}  // namespace esc::tls::test
