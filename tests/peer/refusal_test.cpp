// Links that must not come up, and bytes that must not be believed.
#include <gtest/gtest.h>

#include <limits>
#include <sstream>
#include "esc/base/crc32c.h"

#include "world.h"

namespace esc::peer::test {
namespace {

struct Rejected : testing::Test {
  // Both sides say why, and neither link comes up.
  void expect_refused(const LinkOptions& low_options, const LinkOptions& high_options,
                      const std::string& cause, const std::string& fix, Nanos quick_retries_for = 0) {
    Node& low = world.add(low_options);
    Node& high = world.add(high_options);
    World::introduce(low, high);
    ASSERT_TRUE(world.run_until([&] {
      return low.links->stats().handshake_failures > 0 && high.links->stats().handshake_failures > 0;
    }));
    if (quick_retries_for > 0) world.run_for(quick_retries_for);
    const std::uint64_t quick_dials = quick_retries_for > 0 ? low.links->stats().dials : 0;
    EXPECT_LE(quick_dials, 8u);
    world.run_for(600 * kMillisecond);
    EXPECT_TRUE(low.handler.events.empty());
    EXPECT_TRUE(high.handler.events.empty());
    for (const std::string who : {"node1", "node2"})
      EXPECT_EQ(lines_with({who, "peer_refused", cause, fix}), 1u) << who << ": " << world.log();
    EXPECT_LE(low.links->stats().dials - quick_dials, 4u) << "an operator must act: no hurry";
  }
  std::size_t lines_with(const std::vector<std::string>& words) {
    std::size_t count = 0;
    std::istringstream lines(world.log());
    for (std::string line; std::getline(lines, line);) {
      if (std::ranges::all_of(words,
                              [&](const std::string& word) { return line.find(word) != std::string::npos; }))
        ++count;
    }
    return count;
  }
  World world;
};

// Told at the second time: the acceptor may have two, and does not know which one its peer knows.
TEST_F(Rejected, a_wrong_secret) {
  LinkOptions other = World::options(2);
  other.secret = "sesamf";
  Node& low = world.add(1);
  Node& high = world.add(other);
  World::introduce(low, high);
  const auto told = [&](const std::string& who) {
    return lines_with({who, "peer_refused", "different cluster secrets", "cluster.secret"});
  };
  ASSERT_TRUE(world.run_until([&] { return told("node1") == 1 && told("node2") == 1; })) << world.log();
  EXPECT_TRUE(low.handler.events.empty() && high.handler.events.empty());
  EXPECT_GE(low.links->stats().dials, 2u);
}

// In a rolling change, all nodes first accept both secrets and then drop the old one. Either side may
// connect.
TEST_F(Rejected, nobody_while_the_secret_is_changed) {
  struct Secrets {
    std::string secret;
    std::string previous;
  };
  const Secrets old{"old", ""};
  const Secrets both{"new", "old"};
  const Secrets changed{"new", ""};
  for (const auto& [first, second] : {std::pair(both, old), std::pair(old, both), std::pair(both, both),
                                      std::pair(both, changed), std::pair(changed, both)}) {
    World pair;
    LinkOptions low = World::options(1);
    LinkOptions high = World::options(2);
    low.secret = first.secret;
    low.previous_secret = first.previous;
    high.secret = second.secret;
    high.previous_secret = second.previous;
    EXPECT_TRUE(pair.connect(pair.add(low), pair.add(high))) << pair.log();
    EXPECT_EQ(pair.log().find("peer_refused"), std::string::npos) << pair.log();
  }
}

TEST_F(Rejected, a_wrong_cluster) {
  LinkOptions other = World::options(2);
  other.cluster_id = 0xc2;
  expect_refused(World::options(1), other, "different clusters", "cluster.id");
}

TEST_F(Rejected, no_common_version) {
  LinkOptions other = World::options(2);
  other.version_min = 2;
  other.version_max = 3;
  expect_refused(World::options(1), other, "too old for the cluster's feature level", "newer release");
  EXPECT_EQ(lines_with({"node1", "supports protocol versions 2 to 3"}), 1u);
  EXPECT_EQ(lines_with({"node2", "supports protocol versions 1 to 1"}), 1u);
}

TEST_F(Rejected, a_wrong_group) {
  LinkOptions other = World::options(2);
  other.group = RaftGroupId(4);
  // The peer may be about to open the child of a split, so the first retries are quick.
  expect_refused(World::options(1), other, "has not opened this Raft group", "esctl cluster raft-groups",
                 600 * kMillisecond);
}

LinkOptions with_groups(std::uint32_t self, std::uint16_t groups, bool settled) {
  LinkOptions options = World::options(self);
  options.groups = groups;
  options.settled = [settled] { return settled; };
  return options;
}

TEST_F(Rejected, another_number_of_groups) {
  expect_refused(with_groups(1, 3, false), with_groups(2, 4, false),
                 "different initial numbers of Raft groups", "remove raft_groups");
  EXPECT_EQ(lines_with({"node1", "peer's cluster was bootstrapped with 4, this node's cluster with 3"}), 1u);
  EXPECT_EQ(lines_with({"node2", "peer's cluster was bootstrapped with 3, this node's cluster with 4"}), 1u);
}

// Whichever of the two dials. Only who cannot adapt complains.
TEST_F(Rejected, who_is_new_hears_how_many_groups_the_cluster_has) {
  for (const auto& [new_one_dials, adapts] :
       {std::pair(false, true), std::pair(true, true), std::pair(false, false), std::pair(true, false)}) {
    World both;
    Node& low = both.add(with_groups(1, new_one_dials ? 3 : 4, !new_one_dials));
    Node& high = both.add(with_groups(2, new_one_dials ? 4 : 3, new_one_dials));
    World::introduce(low, high);
    Node& fresh = new_one_dials ? low : high;
    const Node& member = new_one_dials ? high : low;
    fresh.handler.takes_group_count = adapts;
    ASSERT_TRUE(both.run_until([&] { return fresh.handler.other_group_count == 4; }));
    both.run_for(100 * kMillisecond);
    EXPECT_EQ(member.handler.other_group_count, 0);
    EXPECT_EQ(both.log().find("peer_refused") == std::string::npos, adapts) << both.log();
    EXPECT_TRUE(low.handler.events.empty() && high.handler.events.empty());
  }
}

TEST_F(Rejected, nobody_for_a_number_of_groups_that_a_release_does_not_say) {
  Node& low = world.add(with_groups(1, 3, true));
  Node& high = world.add(2);  // speaks version 1
  EXPECT_TRUE(world.connect(low, high));
}

TEST_F(Rejected, another_node_at_the_address) {
  Node& low = world.add(1);
  Node& high = world.add(3);
  low.links->set_peer({.node = NodeId(2), .host = "127.0.0.1", .port = high.port});
  ASSERT_TRUE(world.run_until([&] { return low.links->stats().handshake_failures > 0; }));
  EXPECT_EQ(lines_with({"node3", "another node was expected", "the peer expected node 2"}), 1u);
  EXPECT_EQ(lines_with({"node1", "another node was expected", "peer addresses"}), 1u);
}

TEST_F(Rejected, a_stranger_and_a_higher_node) {
  Node& high = world.add(2);
  RawDialler unrecognized(world, high);
  ASSERT_TRUE(unrecognized.say_hello());
  const auto answer = unrecognized.hear_challenge();
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->rejection, Rejection::unknown_node);
  EXPECT_EQ(answer->proof, Proof{}) << "nothing for guessing the secret from";
  RawDialler higher(world, high);
  higher.hello.from = NodeId(7);
  ASSERT_TRUE(higher.say_hello());
  const auto second = higher.hear_challenge();
  ASSERT_TRUE(second);
  EXPECT_EQ(second->rejection, Rejection::direction);
  EXPECT_EQ(lines_with({" ERROR "}), 0u) << "it may be on its way into the cluster: " << world.log();
}

TEST_F(Rejected, a_node_with_the_same_id_is_an_error_that_names_it) {
  Node& low = world.add(1);
  RawDialler twin(world, low);
  twin.hello.from = NodeId(1);
  twin.hello.to = NodeId(1);
  ASSERT_TRUE(twin.say_hello());
  ASSERT_TRUE(twin.hear_challenge());
  EXPECT_EQ(lines_with({" ERROR ", "give every node a unique node.id"}), 1u) << world.log();
}

TEST_F(Rejected, a_removed_node_that_dials_hears_so) {
  Node& low = world.add(1);
  Node& high = world.add(2);
  low.links->set_peer({.node = NodeId(2), .host = "127.0.0.1", .port = high.port});
  high.links->set_removed({NodeId(1)});
  ASSERT_TRUE(world.run_until([&] { return low.links->stats().handshake_failures > 0; }));
  EXPECT_EQ(lines_with({"node1", "peer_refused", "was removed from the cluster", "esctl node add"}), 1u)
      << world.log();
  EXPECT_TRUE(low.handler.events.empty());
}

TEST_F(Rejected, a_removed_node_that_nobody_dials_asks_and_hears_so) {
  LinkOptions options = World::options(2);
  options.ask_after = 50 * kMillisecond;
  Node& low = world.add(1);
  Node& high = world.add(options);
  high.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = low.port});
  low.links->set_removed({NodeId(2)});
  ASSERT_TRUE(world.run_until([&] { return high.links->stats().handshake_failures > 0; }));
  EXPECT_EQ(lines_with({"node2", "peer_refused", "was removed from the cluster"}), 1u) << world.log();
}

// The lower node would dial, but gave up for a while.
TEST_F(Rejected, a_node_that_asks_without_having_been_removed_is_dialled_and_nobody_complains) {
  LinkOptions slow = World::options(1);
  slow.retry_min = slow.retry_max = 20 * kSecond;
  LinkOptions asking = World::options(2);
  asking.ask_after = 50 * kMillisecond;
  Node& low = world.add(slow);
  Node& high = world.add(asking);
  ASSERT_TRUE(world.connect(low, high));
  low.links->close(NodeId(2), "a test");
  EXPECT_TRUE(world.run_until([&] { return high.handler.count("up 1") == 2; }));
  EXPECT_EQ(lines_with({"peer_refused"}), 0u) << world.log();
}

// Something was sent on the link, and it lives.
TEST_F(Rejected, a_node_that_asks_although_it_is_linked_is_a_second_one_with_its_id) {
  LinkOptions options = World::options(1);
  options.silence_timeout_ms = 20;
  Node& low = world.add(options);
  Node& high = world.add(2);
  ASSERT_TRUE(world.connect(low, high));
  ASSERT_TRUE(world.run_until([&] {
    RawDialler asking(world, low);
    asking.hello.from = NodeId(2);
    if (!asking.say_hello()) return false;
    const auto answer = asking.hear_challenge();
    return answer && answer->rejection == Rejection::direction &&
           lines_with({"two_nodes_with_one_id", "peer=2"}) == 1;
  })) << world.log();
  EXPECT_EQ(low.handler.events, std::vector<std::string>{"up 2"});
  EXPECT_GE(low.handler.doubts, 2u);
  EXPECT_EQ(low.links->stats().dials, 1u);
  EXPECT_EQ(lines_with({"peer_refused"}), 0u) << world.log();
}

// Nobody has told node 1 yet.
TEST_F(Rejected, nobody_who_has_moved_and_dials_itself) {
  LinkOptions moved = World::options(2);
  moved.ask_after = 50 * kMillisecond;
  moved.ask_every = 50 * kMillisecond;
  Node& low = world.add(1);
  Node& high = world.add(moved);
  low.links->set_peer({.node = NodeId(2), .host = "127.0.0.1", .port = 1});
  high.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = low.port});
  ASSERT_TRUE(world.run_until([&] {
    return low.links->can_send(NodeId(2)) && high.links->can_send(NodeId(1));
  })) << world.log();
  EXPECT_EQ(lines_with({"node1", "peer_moved", "port=1 "}), 1u) << world.log();
  // The address comes later, and costs no link.
  low.links->set_peer({.node = NodeId(2), .host = "127.0.0.1", .port = high.port});
  world.run_for(50 * kMillisecond);
  EXPECT_EQ(low.handler.events, std::vector<std::string>{"up 2"});
  low.links->close(NodeId(2), "a test");
  ASSERT_TRUE(world.run_until([&] { return low.handler.count("up 2") == 2; }));
  EXPECT_EQ(lines_with({"node1", "peer_moved"}), 1u) << "it is dialled again";
}

// Another node lives at the address that the cluster remembers.
TEST_F(Rejected, nobody_who_is_where_the_configuration_says) {
  LinkOptions patient = World::options(2);
  patient.ask_after = 60 * kSecond;
  Node& low = world.add(1);
  Node& high = world.add(patient);
  Node& third = world.add(3);
  low.links->set_peer({.node = NodeId(2), .host = "127.0.0.1", .port = third.port},
                      {.node = NodeId(2), .host = "127.0.0.1", .port = high.port});
  high.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = low.port});
  ASSERT_TRUE(world.run_until([&] { return low.links->up(NodeId(2)); })) << world.log();
  EXPECT_EQ(lines_with({"peer_moved"}), 0u) << "node 1 has found it";
}

// A node with id 2 whose peer 1 is played by hand.
struct Distrust : Rejected {
  Distrust() : high(world.add(2)) {
    high.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = 1});
  }
  std::vector<std::byte> heartbeat(const RawDialler& dialler) {
    return encoded({.name = {}, .message = message(raft::Heartbeat{.round = 1})}, {}, dialler.route());
  }
  Node& high;
};

TEST_F(Distrust, garbage_on_the_peer_port_is_closed_and_logged) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(
      dialler.socket.write("GET / HTTP/1.1\r\nHost: example.org\r\nAccept: text/html, text/plain\r\n\r\n"));
  EXPECT_TRUE(dialler.closed_by_other_side());
  EXPECT_EQ(high.acceptor->stats().garbage, 1u);
  EXPECT_EQ(lines_with({"peer_port_refused", "not an escd node"}), 1u);
}

TEST_F(Distrust, whoever_says_more_than_hello_is_closed) {
  RawDialler dialler(world, high);
  std::array<std::byte, kHelloBytes> hello;
  encode(dialler.hello, hello);
  ASSERT_TRUE(dialler.socket.write(std::string(as_text(hello)) + "x"));
  EXPECT_TRUE(dialler.closed_by_other_side());
  EXPECT_TRUE(high.hellos.empty());
}

TEST_F(Distrust, silence_on_the_peer_port_ends_after_the_time_limit) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(world.run_until([&] { return high.acceptor->stats().accepted == 1; }));
  const Nanos before = world.loop->now();
  ASSERT_TRUE(world.run_until([&] { return dialler.socket.closed_by_other_side(); }));
  EXPECT_GE(world.loop->now() - before, Acceptor::kHelloTimeout - 50 * kMillisecond);
  EXPECT_EQ(high.acceptor->stats().timeouts, 1u);
}

TEST_F(Distrust, too_many_silent_sockets_are_closed_at_once) {
  std::vector<std::unique_ptr<RawDialler>> diallers;
  for (std::size_t i = 0; i < Acceptor::kPendingMax; ++i)
    diallers.push_back(std::make_unique<RawDialler>(world, high));
  ASSERT_TRUE(world.run_until([&] { return high.acceptor->stats().accepted == Acceptor::kPendingMax; }));
  RawDialler late(world, high);
  EXPECT_TRUE(late.closed_by_other_side());
  EXPECT_EQ(high.acceptor->stats().overflows, 1u);
  diallers.clear();
  ASSERT_TRUE(
      world.run_until([&] { return high.acceptor->next_deadline() == std::numeric_limits<Nanos>::max(); }));
  RawDialler welcome(world, high);
  EXPECT_TRUE(welcome.connect());
}

TEST_F(Distrust, a_hello_in_two_halves_is_a_hello) {
  RawDialler dialler(world, high);
  std::array<std::byte, kHelloBytes> hello;
  encode(dialler.hello, hello);
  ASSERT_TRUE(dialler.write(ByteView(hello).first(20)));
  world.run_for(20 * kMillisecond);
  ASSERT_TRUE(dialler.write(ByteView(hello).subspan(20)));
  const auto challenge = dialler.hear_challenge();
  ASSERT_TRUE(challenge);
  EXPECT_EQ(challenge->rejection, Rejection::none);
}

TEST_F(Distrust, nothing_is_believed_before_the_confirmation) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.say_hello());
  ASSERT_TRUE(dialler.hear_challenge());
  ASSERT_TRUE(dialler.write(heartbeat(dialler)));
  EXPECT_TRUE(dialler.closed_by_other_side());
  EXPECT_TRUE(high.handler.received.empty());
  EXPECT_TRUE(high.handler.events.empty());
}

TEST_F(Distrust, a_wrong_or_replayed_proof_is_refused) {
  RawDialler guesser(world, high);
  ASSERT_TRUE(guesser.say_hello());
  const auto challenge = guesser.hear_challenge();
  ASSERT_TRUE(challenge);
  ASSERT_TRUE(guesser.write(guesser.confirmation(*challenge, "guess")));
  EXPECT_TRUE(guesser.closed_by_other_side());
  EXPECT_EQ(lines_with({"different cluster secrets"}), 1u);

  RawDialler honest(world, high);
  ASSERT_TRUE(honest.say_hello());
  const auto second = honest.hear_challenge();
  ASSERT_TRUE(second);
  const auto recorded = honest.confirmation(*second);
  ASSERT_TRUE(honest.write(recorded));
  ASSERT_TRUE(world.run_until([&] { return high.links->up(NodeId(1)); }));
  RawDialler replayer(world, high);
  replayer.hello = honest.hello;
  ASSERT_TRUE(replayer.say_hello());
  ASSERT_TRUE(replayer.hear_challenge());
  ASSERT_TRUE(replayer.write(recorded));
  EXPECT_TRUE(replayer.closed_by_other_side());
  EXPECT_EQ(high.handler.events, std::vector<std::string>{"up 1"});
}

TEST_F(Distrust, a_handshake_that_stops_ends_after_its_time_limit) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.say_hello());
  ASSERT_TRUE(dialler.hear_challenge());
  ASSERT_TRUE(world.run_until([&] { return dialler.socket.closed_by_other_side(); }));
  EXPECT_EQ(lines_with({"peer_handshake_failed", "did not respond in time"}), 1u);
}

TEST_F(Distrust, messages_may_follow_the_confirmation_in_the_same_breath) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.say_hello());
  const auto challenge = dialler.hear_challenge();
  ASSERT_TRUE(challenge);
  std::vector<std::byte> bytes = dialler.confirmation(*challenge);
  const auto beat = heartbeat(dialler);
  bytes.insert(bytes.end(), beat.begin(), beat.end());
  ASSERT_TRUE(dialler.write(bytes));
  ASSERT_TRUE(world.run_until([&] { return high.handler.received.size() == 1; }));
}

TEST_F(Distrust, messages_in_pieces_of_any_size_arrive) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.connect());
  const std::string payload(1000, 'p');
  std::string stream;
  for (int i = 0; i < 4; ++i) {
    const PayloadInfo info{.bytes = 1000, .crc = crc32c(as_bytes(payload))};
    stream += as_text(encoded({.name = {}, .message = Service{.tag = 7}}, info, dialler.route()));
    stream += payload;
  }
  for (const std::size_t step : {1u, 7u, 191u, 192u, 193u, 1191u, 1192u, 1193u, 2500u}) {
    high.handler.received.clear();
    for (std::size_t at = 0; at < stream.size(); at += step) {
      ASSERT_TRUE(dialler.socket.write(stream.substr(at, step)));
      world.turn();
    }
    ASSERT_TRUE(world.run_until([&] { return high.handler.received.size() == 4; })) << step;
    for (const Received& got : high.handler.received) EXPECT_TRUE(got.payload == payload);
  }
  EXPECT_EQ(high.handler.events, std::vector<std::string>{"up 1"});
}

TEST_F(Distrust, a_link_that_talks_nonsense_is_closed_with_the_reason) {
  const auto expect_closed = [](const std::function<std::vector<std::byte>(const RawDialler&)>& bytes,
                                const std::string& reason) {
    World fresh;
    Node& node = fresh.add(2);
    node.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = 1});
    RawDialler dialler(fresh, node);
    ASSERT_TRUE(dialler.connect());
    ASSERT_TRUE(dialler.write(bytes(dialler)));
    EXPECT_TRUE(dialler.closed_by_other_side()) << reason;
    EXPECT_EQ(node.handler.events, (std::vector<std::string>{"up 1", "down 1"}));
    EXPECT_EQ(node.handler.last_reason, Errc::corruption);
    EXPECT_TRUE(node.handler.received.empty());
    EXPECT_NE(fresh.log().find(reason), std::string::npos) << fresh.log();
    EXPECT_EQ(node.links->stats().protocol_errors, 1u);
  };
  const Sample beat{.name = {}, .message = message(raft::Heartbeat{})};
  expect_closed([](const RawDialler&) { return std::vector<std::byte>(400, std::byte{0x55}); },
                "wrong magic number");
  expect_closed(
      [&](const RawDialler& d) {
        Route route = d.route();
        route.from = NodeId(9);
        return encoded(beat, {}, route);
      },
      "wrong sender, receiver or Raft group");
  expect_closed(
      [&](const RawDialler& d) {
        Route route = d.route();
        route.group = RaftGroupId(9);
        return encoded(beat, {}, route);
      },
      "wrong sender, receiver or Raft group");
  expect_closed(
      [](const RawDialler& d) {
        auto bytes = encoded({.name = {}, .message = Service{}}, {.bytes = 3, .crc = 1}, d.route());
        bytes.resize(bytes.size() + 3);
        return bytes;
      },
      "payload checksum mismatch");
  expect_closed(
      [](const RawDialler& d) {
        return encoded({.name = {}, .message = Service{}}, {.bytes = 64 << 20, .crc = 1}, d.route());
      },
      "the payload exceeds the size limit");
}

TEST_F(Distrust, a_payload_is_assembled_in_the_handlers_memory_until_that_is_returned) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.connect());
  std::vector<std::byte>& lent = high.handler.lent;
  for (const bool returned : {false, true}) {
    lent.assign(6, std::byte{'-'});
    high.handler.received.clear();
    ASSERT_TRUE(dialler.write(encoded({.name = {}, .message = message(entries())},
                                      {.bytes = 6, .crc = crc32c(as_bytes("abcdef"))}, dialler.route())));
    ASSERT_TRUE(dialler.write(as_bytes("abc")));
    ASSERT_TRUE(world.run_until([&] { return as_text(lent) == "abc---"; }));
    if (returned) {
      high.links->return_payload_memory();
      std::ranges::fill(lent, std::byte{'x'});
    }
    ASSERT_TRUE(dialler.write(as_bytes("def")));
    ASSERT_TRUE(world.run_until([&] { return !high.handler.received.empty(); }));
    EXPECT_EQ(high.handler.received[0].payload, "abcdef");
    EXPECT_EQ(as_text(lent), returned ? "xxxxxx" : "abcdef");
  }
}

TEST_F(Distrust, a_reset_takes_the_link_down_at_once) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.connect());
  dialler.socket.reset();
  ASSERT_TRUE(world.run_until([&] { return !high.links->up(NodeId(1)); }));
  EXPECT_EQ(high.handler.last_reason, Errc::io_error);
}

TEST_F(Distrust, half_a_message_and_an_end_is_an_end) {
  RawDialler dialler(world, high);
  ASSERT_TRUE(dialler.connect());
  ASSERT_TRUE(dialler.write(ByteView(heartbeat(dialler)).first(100)));
  world.run_for(10 * kMillisecond);
  dialler.socket.close();
  ASSERT_TRUE(world.run_until([&] { return high.handler.events.size() == 2; }));
  EXPECT_TRUE(high.handler.received.empty());
  // The half is forgotten: the next link starts at a boundary.
  RawDialler next(world, high);
  ASSERT_TRUE(next.connect());
  ASSERT_TRUE(next.write(heartbeat(next)));
  ASSERT_TRUE(world.run_until([&] { return high.handler.received.size() == 1; }));
}

TEST_F(Distrust, a_newer_connection_waits_for_the_end_of_the_older_one) {
  LinkOptions options = World::options(4);
  options.silence_timeout_ms = 60'000;  // also the timeout of the second connection
  Node& node = world.add(options);
  node.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = 1});
  RawDialler first(world, node);
  ASSERT_TRUE(first.connect());
  RawDialler second(world, node);
  ASSERT_TRUE(second.handshake());
  ASSERT_TRUE(second.write(heartbeat(second)));
  ASSERT_TRUE(first.write(heartbeat(first)));
  ASSERT_TRUE(world.run_until([&] { return node.handler.received.size() == 1; }));
  world.run_for(20 * kMillisecond);
  EXPECT_EQ(node.handler.received.size(), 1u) << "the first one has the link";
  EXPECT_GE(node.handler.doubts, 1u);
  first.socket.close();
  ASSERT_TRUE(world.run_until([&] { return node.handler.received.size() == 2; }));
  EXPECT_EQ(node.handler.events, (std::vector<std::string>{"up 1", "down 1", "up 1"}));
}

// A cloned machine.
TEST_F(Distrust, of_two_nodes_with_one_id_the_first_keeps_its_link_and_a_log_names_the_other) {
  LinkOptions options = World::options(4);
  options.silence_timeout_ms = 20;
  Node& node = world.add(options);
  node.links->set_peer({.node = NodeId(1), .host = "127.0.0.1", .port = 1});
  RawDialler first(world, node);
  ASSERT_TRUE(first.connect());
  RawDialler second(world, node);
  ASSERT_TRUE(second.handshake());
  EXPECT_TRUE(second.closed_by_other_side());
  EXPECT_EQ(lines_with({" ERROR ", "two_nodes_with_one_id", "peer=1", "from=127.0.0.1:"}), 1u) << world.log();
  RawDialler again(world, node);
  ASSERT_TRUE(again.say_hello());
  const auto answer = again.hear_challenge();
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->rejection, Rejection::direction) << "as release 0.1.0 knows it";
  EXPECT_EQ(node.handler.events, std::vector<std::string>{"up 1"});
}

TEST_F(Distrust, what_the_newer_connection_says_waits_until_the_older_ones_memory_is_free) {
  RawDialler first(world, high);
  ASSERT_TRUE(first.connect());
  std::string big(1 << 20, 'b');
  const std::vector<struct iovec> pieces(8, piece_of(big));
  std::vector<Outgoing> outgoing;
  for (const struct iovec& piece : pieces) outgoing.push_back({.message = Service{}, .payload = {&piece, 1}});
  high.links->send(NodeId(1), outgoing);  // the first never reads: it stays in flight
  world.run_for(20 * kMillisecond);
  ASSERT_FALSE(high.links->can_send(NodeId(1)));
  RawDialler second(world, high);
  ASSERT_TRUE(second.say_hello());
  const auto challenge = second.hear_challenge();
  ASSERT_TRUE(challenge);
  std::vector<std::byte> bytes = second.confirmation(*challenge);
  for (int i = 0; i < 3; ++i) {
    const auto beat = heartbeat(second);
    bytes.insert(bytes.end(), beat.begin(), beat.end());
  }
  high.handler.then = [&](const Received&) { high.handler.events.emplace_back("message"); };
  ASSERT_TRUE(second.write(bytes));
  first.socket.close();
  ASSERT_TRUE(world.run_until([&] { return high.handler.received.size() == 3; }));
  EXPECT_EQ(high.handler.events,
            (std::vector<std::string>{"up 1", "down 1", "up 1", "message", "message", "message"}));
  EXPECT_EQ(high.handler.sent, 0u);
  EXPECT_TRUE(high.links->can_send(NodeId(1)));
  ASSERT_TRUE(second.write(heartbeat(second)));
  ASSERT_TRUE(world.run_until([&] { return high.handler.received.size() == 4; })) << "receiving goes on";
  EXPECT_EQ(world.loop->receive_buffers_lent(), 0u);
}

}  // namespace
}  // namespace esc::peer::test
