// TlsTransport over the simulated network: streams that are cut anywhere, nodes with other secrets and other
// settings, handshakes that take their time, and connections that move to another core.
#include "esc/tls/tls_transport.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client.h"
#include "core.h"

namespace esc::tls::test {
namespace {

constexpr std::uint16_t kPeerPort = 9192;

// What a node does with a link.
struct LinkOwner : io::TransportHandler {
  explicit LinkOwner(io::Transport& through) : transport(through) {}
  void on_connected() override {
    EXPECT_FALSE(connected);
    connected = true;
    if (!greeting.empty()) send({greeting});
  }
  void on_received(ByteView bytes, io::ReceiveLoan loan) override {
    EXPECT_FALSE(closed);
    heard += as_text(bytes);
    transport.release(loan);
    if (heard == gives_away_after) transport.detach(id);
  }
  void on_sent() override { ++sent; }
  void on_closed(Errc why) override {
    EXPECT_FALSE(closed);
    closed = why;
  }
  void on_detached(io::AcceptedSocket socket) override { detached = socket; }
  void send(const std::vector<std::string>& texts) {
    out = texts;
    std::vector<struct iovec> list;
    for (std::string& text : out) list.push_back({text.data(), text.size()});
    transport.send(id, list);
  }

  io::Transport& transport;
  io::ConnectionId id;
  std::string greeting;
  std::string gives_away_after = "nothing";
  std::vector<std::string> out;
  std::string heard;
  bool connected = false;
  int sent = 0;
  std::optional<Errc> closed;
  std::optional<io::AcceptedSocket> detached;
};

struct LinkDoor : io::AcceptHandler {
  explicit LinkDoor(io::Transport& through) : transport(through) {}
  void on_accepted(io::AcceptedSocket socket) override {
    owners.push_back(std::make_unique<LinkOwner>(transport));
    owners.back()->gives_away_after = gives_away_after;
    owners.back()->id = *transport.adopt(socket, *owners.back(), 0);
  }
  io::Transport& transport;
  std::string gives_away_after = "nothing";
  std::vector<std::unique_ptr<LinkOwner>> owners;
};

struct Machine {
  Machine(sim::SimClock& clock, sim::Network& network, sim::HostNumber number, const LinkSecurity& security)
      : core(clock, network, number),
        transport(core.loop.transport(), core.loop, {}, security, [this](Step& step) {
          steps.push_back(&step);
          if (!steps_wait) do_steps();
        }) {}
  // Those that were given away, and what follows from them at once.
  void do_steps() {
    while (!steps.empty()) {
      Step& step = *steps.front();
      steps.pop_front();
      step.run();
      step.done();
    }
  }
  Core core;
  std::deque<Step*> steps;
  bool steps_wait = false;
  TlsTransport transport;
  LinkDoor door{transport};
};

class TlsTransportTest : public ::testing::Test {
 protected:
  // One node dials the other one.
  void link(const LinkSecurity& dials, const LinkSecurity& accepts, const std::string& greeting = "") {
    near = std::make_unique<Machine>(clock, network, 1, dials);
    far = std::make_unique<Machine>(clock, network, 2, accepts);
    near->steps_wait = far->steps_wait = steps_wait;
    far->door.gives_away_after = greeting;
    if (greeting.empty()) far->door.gives_away_after = "nothing";
    ASSERT_TRUE(far->transport.listen("", kPeerPort, far->door));
    caller = std::make_unique<LinkOwner>(near->transport);
    caller->greeting = greeting;
    caller->id = *near->transport.connect(sim::address_of(2), kPeerPort, *caller, 0);
    clock.run_for(kSecond);
    ASSERT_FALSE(far->door.owners.empty());
  }
  // A second passes between each and what follows from it.
  void do_steps_of_both() {
    for (int round = 0; round < 20; ++round) {
      near->do_steps();
      far->do_steps();
      clock.run_for(kSecond);
    }
  }
  void expect_talk(LinkOwner& callee) {
    const std::vector<std::string> question{pattern(300'000), "", "short"};
    const std::vector<std::string> answer{"short", pattern(700'000), pattern(16 * 1024)};
    const int sent_before = caller->sent;
    const std::string before = callee.heard;
    caller->send(question);
    callee.send(answer);
    clock.run_for(10 * kSecond);
    EXPECT_EQ(callee.heard, before + question[0] + question[2]);
    EXPECT_EQ(caller->heard, answer[0] + answer[1] + answer[2]);
    EXPECT_EQ(caller->sent, sent_before + 1);
    EXPECT_EQ(callee.sent, 1);
    callee.send({""});
    clock.run_for(kSecond);
    EXPECT_EQ(callee.sent, 2) << "nothing is sent like anything else";
  }
  void expect_move_to_another_core(bool encrypted) {
    ASSERT_TRUE(callee().detached);
    Machine other_core(clock, network, 2, {.secret = "sesame"});
    LinkOwner next(other_core.transport);
    next.id = *other_core.transport.adopt(*callee().detached, next, 0);
    EXPECT_EQ(other_core.transport.is_encrypted(next.id), encrypted);
    expect_talk(next);
    near->transport.close(caller->id);
    clock.run_for(kSecond);
    EXPECT_TRUE(next.closed);
  }
  LinkOwner& callee() { return *far->door.owners.back(); }

  bool steps_wait = false;
  sim::SimClock clock;
  sim::Network network{clock, Prng(7), {.split_one_in = 2}};
  std::unique_ptr<Machine> near;
  std::unique_ptr<Machine> far;
  std::unique_ptr<LinkOwner> caller;
};

TEST_F(TlsTransportTest, nodes_that_require_tls_talk_encrypted) {
  const LinkSecurity security{.policy = LinkPolicy::require, .secret = "sesame"};
  link(security, security);
  ASSERT_TRUE(caller->connected);
  EXPECT_TRUE(near->transport.is_encrypted(caller->id));
  EXPECT_TRUE(far->transport.is_encrypted(callee().id));
  expect_talk(callee());
}

TEST_F(TlsTransportTest, nodes_without_tls_talk_plainly) {
  link({.secret = "sesame"}, {.secret = "sesame"});
  ASSERT_TRUE(caller->connected);
  EXPECT_FALSE(near->transport.is_encrypted(caller->id));
  caller->send({"question"});
  clock.run_for(kSecond);
  EXPECT_FALSE(far->transport.is_encrypted(callee().id));
  EXPECT_EQ(callee().heard, "question");
  callee().send({"answer"});
  clock.run_for(kSecond);
  EXPECT_EQ(caller->heard, "answer");
}

TEST_F(TlsTransportTest, a_node_that_is_off_is_reached_by_tls) {
  link({.policy = LinkPolicy::require, .secret = "sesame"}, {.secret = "sesame"});
  EXPECT_TRUE(caller->connected);
  EXPECT_TRUE(far->transport.is_encrypted(callee().id));
  expect_talk(callee());
}

TEST_F(TlsTransportTest, a_plain_node_is_not_heard_where_tls_is_required) {
  link({.secret = "sesame"}, {.policy = LinkPolicy::require, .secret = "sesame"}, "hello");
  EXPECT_TRUE(callee().closed);
  EXPECT_EQ(callee().heard, "");
  EXPECT_TRUE(caller->closed);
}

TEST_F(TlsTransportTest, a_plain_node_uses_tls_for_its_second_attempt_where_tls_is_required) {
  link({.secret = "sesame"}, {.policy = LinkPolicy::require, .secret = "sesame"}, "hello");
  EXPECT_EQ(caller->heard, "") << "the owner does not get the alert";
  LinkOwner second(near->transport);
  second.id = *near->transport.connect(sim::address_of(2), kPeerPort, second, 0);
  clock.run_for(kSecond);
  ASSERT_TRUE(second.connected);
  EXPECT_TRUE(near->transport.is_encrypted(second.id));
  second.send({"question"});
  clock.run_for(kSecond);
  EXPECT_EQ(callee().heard, "question");
  near->transport.close(second.id);
  clock.run_for(kSecond);
}

TEST_F(TlsTransportTest, a_stricter_policy_closes_a_plaintext_link) {
  link({.secret = "sesame"}, {.policy = LinkPolicy::prefer, .secret = "sesame"});
  caller->send({"question"});
  clock.run_for(kSecond);
  far->transport.set_policy(LinkPolicy::prefer);
  far->transport.set_policy(LinkPolicy::off);
  clock.run_for(kSecond);
  EXPECT_FALSE(caller->closed || callee().closed) << "neither policy was stricter";
  far->transport.set_policy(LinkPolicy::require);
  clock.run_for(kSecond);
  EXPECT_TRUE(caller->closed && callee().closed);
}

TEST_F(TlsTransportTest, a_stricter_policy_keeps_an_encrypted_link) {
  link({.policy = LinkPolicy::prefer, .secret = "sesame"}, {.secret = "sesame"});
  near->transport.set_policy(LinkPolicy::require);
  far->transport.set_policy(LinkPolicy::require);
  expect_talk(callee());
}

TEST_F(TlsTransportTest, another_secret_ends_the_link_and_nobody_speaks_plainly_for_that) {
  link({.policy = LinkPolicy::prefer, .secret = "sesame"}, {.policy = LinkPolicy::prefer, .secret = "other"});
  EXPECT_FALSE(caller->connected);
  EXPECT_TRUE(caller->closed);
  EXPECT_EQ(far->door.owners.size(), 1u);
  EXPECT_TRUE(callee().closed);
}

TEST_F(TlsTransportTest, who_dials_tries_the_secret_of_before_and_remembers_that) {
  link({.policy = LinkPolicy::require, .secret = "new", .previous_secret = "old"},
       {.policy = LinkPolicy::require, .secret = "old"});
  ASSERT_TRUE(caller->connected);
  EXPECT_EQ(far->door.owners.size(), 2u);
  expect_talk(callee());
  LinkOwner second(near->transport);
  second.id = *near->transport.connect(sim::address_of(2), kPeerPort, second, 0);
  clock.run_for(kSecond);
  EXPECT_TRUE(second.connected);
  near->transport.close(second.id);
  clock.run_for(kSecond);
  EXPECT_EQ(second.closed, Errc::closed);
}

TEST_F(TlsTransportTest, a_plain_link_moves_to_another_core) {
  link({.secret = "sesame"}, {.secret = "sesame"}, "hello");
  expect_move_to_another_core(false);
}

// The Hello comes together with the end of the handshake.
TEST_F(TlsTransportTest, an_encrypted_link_takes_its_keys_along_to_another_core) {
  link({.policy = LinkPolicy::require, .secret = "sesame"}, {.secret = "sesame"}, "hello");
  expect_move_to_another_core(true);
}

TEST_F(TlsTransportTest, a_link_waits_for_a_handshake_that_takes_its_time) {
  steps_wait = true;
  link({.policy = LinkPolicy::require, .secret = "sesame"}, {.secret = "sesame"}, "hello");
  EXPECT_FALSE(caller->connected);
  do_steps_of_both();
  EXPECT_TRUE(caller->connected);
  expect_move_to_another_core(true);
}

TEST_F(TlsTransportTest, who_hangs_up_during_a_step_is_gone_when_the_step_is_back) {
  steps_wait = true;
  const LinkSecurity security{.policy = LinkPolicy::require, .secret = "sesame"};
  link(security, security);
  near->do_steps();
  clock.run_for(kSecond);
  ASSERT_EQ(far->steps.size(), 1u);
  near->transport.close(caller->id);
  clock.run_for(kSecond);
  EXPECT_EQ(caller->closed, Errc::closed);
  EXPECT_FALSE(callee().closed) << "somebody still works on the session";
  do_steps_of_both();
  EXPECT_TRUE(callee().closed);
  EXPECT_EQ(far->core.loop.receive_buffers_lent(), 0u);
}

TEST_F(TlsTransportTest, an_owner_that_closes_during_a_step_hears_of_the_end_when_the_step_is_back) {
  steps_wait = true;
  const LinkSecurity security{.policy = LinkPolicy::prefer, .secret = "sesame"};
  link(security, security);
  ASSERT_EQ(near->steps.size(), 1u);
  near->transport.close(caller->id);
  clock.run_for(kSecond);
  EXPECT_FALSE(caller->closed);
  do_steps_of_both();
  EXPECT_EQ(caller->closed, Errc::closed);
  EXPECT_TRUE(callee().closed);
  EXPECT_EQ(far->door.owners.size(), 1u) << "nobody dials again";
}

// The other node says that it does not know the secret, and hangs up while this is being read.
TEST_F(TlsTransportTest, the_secret_of_before_is_tried_however_long_a_step_takes) {
  steps_wait = true;
  link({.policy = LinkPolicy::require, .secret = "new", .previous_secret = "old"},
       {.policy = LinkPolicy::require, .secret = "old"});
  do_steps_of_both();
  ASSERT_TRUE(caller->connected);
  EXPECT_EQ(far->door.owners.size(), 2u);
  expect_talk(callee());
}

// At the address of a node may be any other server with TLS.
TEST_F(TlsTransportTest, who_says_goodbye_instead_of_shaking_hands_is_left) {
  Machine node(clock, network, 1, {.policy = LinkPolicy::require, .secret = "sesame"});
  Core unrecognized(clock, network, 2);
  LinkDoor door(unrecognized.loop.transport());
  ASSERT_TRUE(unrecognized.loop.transport().listen("", kPeerPort, door));
  LinkOwner dialler(node.transport);
  dialler.id = *node.transport.connect(sim::address_of(2), kPeerPort, dialler, 0);
  clock.run_for(kSecond);
  ASSERT_EQ(door.owners.size(), 1u);
  door.owners.front()->send({std::string("\x15\x03\x03\0\x02\x01\0", 7)});
  clock.run_for(kSecond);
  door.owners.front()->send({"and goes on"});
  clock.run_for(kSecond);
  EXPECT_FALSE(dialler.connected);
  EXPECT_EQ(dialler.closed, Errc::closed);
}

TEST_F(TlsTransportTest, a_link_that_nobody_wants_after_it_was_given_away_is_closed) {
  link({.policy = LinkPolicy::require, .secret = "sesame"}, {.secret = "sesame"}, "hello");
  ASSERT_TRUE(callee().detached);
  LinkOwner next(far->transport);
  next.id = *far->transport.adopt(*callee().detached, next, 0);
  far->transport.close(next.id);
  clock.run_for(kSecond);
  EXPECT_EQ(next.closed, Errc::closed);
  EXPECT_EQ(caller->closed, Errc::closed);
}

TEST_F(TlsTransportTest, a_link_that_is_cut_in_the_middle_leaves_nothing_behind) {
  const LinkSecurity security{.policy = LinkPolicy::require, .secret = "sesame"};
  link(security, security);
  ASSERT_TRUE(caller->connected);
  caller->send({pattern(3'000'000)});
  callee().send({pattern(3'000'000)});
  clock.run_for(200 * kMicrosecond);
  network.reset(1, 2);
  clock.run_for(kSecond);
  EXPECT_TRUE(caller->closed);
  EXPECT_TRUE(callee().closed);
  EXPECT_EQ(caller->sent + callee().sent, 0);
  EXPECT_EQ(near->core.loop.receive_buffers_lent() + far->core.loop.receive_buffers_lent(), 0u);
  near->transport.send(caller->id, {});  // stale ids are ignored
  near->transport.close(caller->id);
  EXPECT_EQ(near->transport.peer_address(caller->id), "");
  LinkOwner again(near->transport);
  again.id = *near->transport.connect(sim::address_of(2), kPeerPort, again, 0);
  clock.run_for(kSecond);
  EXPECT_TRUE(again.connected);
  near->transport.close(again.id);
  clock.run_for(kSecond);
}

TEST_F(TlsTransportTest, who_pauses_is_left_alone) {
  const LinkSecurity security{.policy = LinkPolicy::require, .secret = "sesame"};
  link(security, security);
  ASSERT_TRUE(caller->connected);
  far->transport.pause_receive(callee().id);
  const std::string question = pattern(2'000'000);
  caller->send({question});
  clock.run_for(kSecond);
  EXPECT_EQ(callee().heard, "");
  far->transport.resume_receive(callee().id);
  clock.run_for(10 * kSecond);
  EXPECT_EQ(callee().heard, question);
}

}  // namespace
}  // namespace esc::tls::test
