// The options of TCP sockets, and the address of a connection's peer.
#include <linux/tcp.h>
#include <netdb.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct SocketCalls : NetCallsTest {
  static std::string options_of(int timeout_ms, int idle_seconds, int interval_seconds) {
    return calls({{"setsockopt", "socket", IPPROTO_TCP, TCP_NODELAY, 1},
                  {"setsockopt", "socket", IPPROTO_TCP, TCP_USER_TIMEOUT, timeout_ms},
                  {"setsockopt", "socket", SOL_SOCKET, SO_KEEPALIVE, 1},
                  {"setsockopt", "socket", IPPROTO_TCP, TCP_KEEPIDLE, idle_seconds},
                  {"setsockopt", "socket", IPPROTO_TCP, TCP_KEEPINTVL, interval_seconds},
                  {"setsockopt", "socket", IPPROTO_TCP, TCP_KEEPCNT, 4}});
  }
};

TEST_F(SocketCalls, an_accepted_socket_has_no_delay_and_is_probed_when_idle) {
  const auto client = accepted();
  adopt(*client);
  EXPECT_EQ(seam.take(), options_of(180'000, 60, 15));
  close(client->events);
}

TEST_F(SocketCalls, a_link_to_another_node_is_probed_every_second) {
  Recorder link(*loop);
  link.id = loop->transport().connect("127.0.0.1", port, link, 1500).value();
  EXPECT_EQ(seam.take(), calls({{"socket", AF_INET, SOCK_STREAM | SOCK_CLOEXEC}}) + options_of(1500, 1, 1));
  close(link);
}

TEST_F(SocketCalls, a_connection_works_without_its_options) {
  for (const int error : kOptionErrors) {
    const auto client = accepted();
    seam.fail("setsockopt", error, {.times = 6});
    adopt(*client);
    expect_alive(*client);
    close(client->events);
  }
}

TEST_F(SocketCalls, connect_reports_an_error_of_socket_at_once_and_takes_no_slot) {
  for (const int error : kSocketErrors) {
    Recorder events(*loop);
    seam.fail("socket", error);
    const Errc expected = error == EMFILE || error == ENFILE ? Errc::busy : expected_code(error);
    EXPECT_EQ(loop->connect("127.0.0.1", port, events).error(), expected) << std::strerror(error);
    EXPECT_EQ(loop->connections_open(), 1u);
  }
}

TEST_F(SocketCalls, the_peer_address_is_empty_if_the_kernel_has_none) {
  EXPECT_TRUE(loop->peer_address(bystander->events.id).starts_with("127.0.0.1:"));
  EXPECT_EQ(seam.take(), calls({{"getpeername", "socket"}}));
  for (const int error : {ENOTCONN, ENOBUFS, EINVAL}) {
    seam.fail("getpeername", error);
    EXPECT_EQ(loop->peer_address(bystander->events.id), "");
  }
}

TEST_F(SocketCalls, the_peer_address_of_a_unix_socket_is_the_name_of_its_file) {
  ASSERT_TRUE(loop->listen(path, 0, {}, acceptor));
  const Peer peer(path);
  ASSERT_TRUE(poll_until([&] { return !acceptor.sockets.empty(); }));
  Recorder events(*loop);
  events.id = loop->adopt(std::exchange(acceptor.sockets, {}).front(), events).value();
  EXPECT_EQ(loop->peer_address(events.id), "file");
  seam.fail("getsockname", ENOBUFS);
  EXPECT_EQ(loop->peer_address(events.id), "");
  close(events);
}

TEST_F(SocketCalls, a_name_is_resolved_for_both_families_and_only_a_definite_answer_means_not_found) {
  seam.advance_clock(0);
  for (const int error :
       {EAI_NONAME, EAI_NODATA, EAI_ADDRFAMILY, EAI_AGAIN, EAI_FAIL, EAI_MEMORY, EAI_SYSTEM}) {
    SCOPED_TRACE(::gai_strerror(error));
    const std::string host = "node" + std::to_string(error) + ".test";
    Recorder events(*loop);
    seam.answer("getaddrinfo", error);
    ASSERT_TRUE(loop->connect(host, port, events));
    const bool definite = error == EAI_NONAME || error == EAI_NODATA || error == EAI_ADDRFAMILY;
    expect_closed(events, definite ? Errc::not_found : Errc::timeout);
    EXPECT_EQ(seam.take({"getaddrinfo", "socket"}), calls({{"getaddrinfo", host, AF_UNSPEC, SOCK_STREAM}}));
  }
}

}  // namespace
}  // namespace esc::io::test
