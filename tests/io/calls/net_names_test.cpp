// How a connection to a host name goes through the addresses of the name.
#include "fixtures.h"

namespace esc::io::test {
namespace {

struct NetNamesCalls : NetCallsTest {
  NetNamesCalls() { seam.advance_clock(0); }

  void connect(const std::vector<std::string>& addresses) {
    seam.resolve("node.test", addresses);
    events.id = loop->connect("node.test", port, events).value();
  }
  void expect_connected() {
    EXPECT_TRUE(poll_until([&] { return events.connected + events.closed > 0; }) && events.closed == 0);
  }

  Recorder events{*loop};
  const std::string second = "127.0.0.2:" + std::to_string(port);
};

TEST_F(NetNamesCalls, each_address_gets_a_new_socket_and_the_next_connection_starts_with_the_good_one) {
  seam.fail("CONNECT", ECONNREFUSED);
  connect({"127.0.0.2", "127.0.0.1"});
  expect_connected();
  EXPECT_EQ(seam.take({"socket", "CONNECT", "close"}), calls({{"socket", AF_INET, SOCK_STREAM | SOCK_CLOEXEC},
                                                              {"CONNECT", "socket", second},
                                                              {"close", "socket"},
                                                              {"socket", AF_INET, SOCK_STREAM | SOCK_CLOEXEC},
                                                              {"CONNECT", "socket", address}}));
  close(events);
  Recorder again(*loop);
  again.id = loop->connect("node.test", port, again).value();
  ASSERT_TRUE(poll_until([&] { return again.connected == 1; }));
  EXPECT_EQ(seam.take({"CONNECT"}), calls({{"CONNECT", "socket", address}}));
  close(again);
}

TEST_F(NetNamesCalls, the_error_of_the_last_address_is_reported) {
  seam.fail("CONNECT", ETIMEDOUT);
  seam.fail("CONNECT", ENETUNREACH);
  connect({"127.0.0.2", "127.0.0.1"});
  expect_closed(events, Errc::timeout);
  EXPECT_EQ(seam.count("CONNECT"), 2);
  EXPECT_EQ(seam.count("close"), 2);
}

TEST_F(NetNamesCalls, an_address_family_that_the_kernel_lacks_is_skipped) {
  seam.fail("socket", EAFNOSUPPORT);
  connect({"::1", "127.0.0.1"});
  expect_connected();
  EXPECT_EQ(seam.take({"CONNECT", "close"}), calls({{"CONNECT", "socket", address}}));
  close(events);
}

TEST_F(NetNamesCalls, a_loop_that_ends_before_the_name_is_resolved_closes_no_socket) {
  EXPECT_TRUE(make_loop(small_loop())->connect("node.test", port, events));
  EXPECT_EQ(seam.take({"shutdown", "close"}), calls({{"close", "anon_inode:[eventfd]"}}));
}

TEST_F(NetNamesCalls, the_connection_is_closed_if_no_address_gets_a_socket) {
  seam.fail("socket", EMFILE, {.times = 2});
  connect({"127.0.0.2", "127.0.0.1"});
  expect_closed(events, Errc::busy);
  EXPECT_EQ(seam.count("close"), 0);
}

}  // namespace
}  // namespace esc::io::test
