#include "esc/client/link.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "../io/loop_fixture.h"
#include "../io/peer.h"
#include "messages.h"

namespace esc::client {
namespace {

constexpr Nanos kTimeout = 5 * kSecond;

// A link and what its server does, on one loop over loopback.
class LinkTest : public ::testing::Test {
 protected:
  LinkTest() {
    port = loop->listen("127.0.0.1", 0, {}, door).value();
    link = std::make_unique<Link>(*loop, "127.0.0.1", port, "tester");
    EXPECT_TRUE(run([&] { return !door.sockets.empty(); }));
    server.id = loop->adopt(door.sockets[0], server).value();
  }
  ~LinkTest() override {
    link->close();
    loop->close(server.id);
    EXPECT_TRUE(run([&] { return link->destructible() && server.closed > 0; }));
  }
  bool run(const std::function<bool()>& condition) { return io::test::run_until(*loop, condition); }
  // Each call adds a letter to `answers`: its own when it is answered, a minus when it fails.
  void call(char letter, Nanos timeout = kTimeout) {
    link->call(wire::ApiVersionsRequest{}, 0, timeout,
               [this, letter](const ByteView* body) { answers += body == nullptr ? '-' : letter; });
  }
  void send(const std::vector<std::byte>& bytes) {
    sent = bytes;
    const struct iovec piece{sent.data(), sent.size()};
    loop->send(server.id, {&piece, 1});
  }

  std::unique_ptr<io::KernelLoop> loop = io::test::make_loop();
  io::test::Acceptor door;
  io::test::Recorder server{*loop};
  std::uint16_t port = 0;
  std::unique_ptr<Link> link;
  std::vector<std::byte> sent;
  std::string answers;
};

TEST_F(LinkTest, gives_joined_answers_to_their_calls) {
  for (const char letter : {'a', 'b', 'c'}) call(letter);
  std::vector<std::byte> both = test::versions_answer(1);
  std::ranges::copy(test::versions_answer(2), std::back_inserter(both));
  send(both);
  EXPECT_TRUE(run([&] { return answers == "ab"; })) << answers;
  EXPECT_EQ(link->waiting(), 1U);
  EXPECT_FALSE(link->dead());
}

TEST_F(LinkTest, fails_every_call_when_the_server_closes_in_the_middle_of_an_answer) {
  call('a');
  call('b');
  std::vector<std::byte> part = test::versions_answer(1);
  part.pop_back();
  send(part);
  EXPECT_TRUE(run([&] { return server.sent > 0; }));
  loop->close(server.id);
  EXPECT_TRUE(run([&] { return answers == "--"; })) << answers;
  EXPECT_TRUE(link->dead());
  EXPECT_EQ(link->nonsense(), nullptr);
  call('c');
  EXPECT_EQ(answers, "---") << "a dead link answers at once";
}

TEST_F(LinkTest, closes_when_an_answer_is_for_nobody_or_out_of_order) {
  call('a');
  call('b');
  send(test::versions_answer(2));
  EXPECT_TRUE(run([&] { return link->dead(); }));
  EXPECT_EQ(answers, "--");
  EXPECT_STREQ(link->nonsense(), "the correlation id does not match the request");
}

TEST_F(LinkTest, fails_a_call_whose_time_is_up) {
  call('a', 1);
  EXPECT_LE(link->next_deadline(), loop->now() + 1);
  io::test::run_for(*loop, kMillisecond);
  link->check_timeouts();
  EXPECT_EQ(answers, "-");
  EXPECT_TRUE(link->dead());
}

}  // namespace
}  // namespace esc::client
