// The system calls that open a listening socket, and what happens when one fails.
#include "esc/io/listen.h"

#include <netdb.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct ListenCalls : CallsTest {
  static constexpr int kType = SOCK_STREAM | SOCK_CLOEXEC;
  ListenCalls() { seam.resolve("node.test", {"127.0.0.1", "127.0.0.2"}); }

  // The sockets are closed again, and the seam does not see that.
  static Result<std::vector<ListeningSocket>> listen(const std::string& host, std::uint16_t port = 0) {
    auto sockets = open_listening_sockets(host, port, 77);
    for (const ListeningSocket& socket : sockets.value_or(std::vector<ListeningSocket>()))
      ::close_range(static_cast<unsigned>(socket.fd), static_cast<unsigned>(socket.fd), 0);
    return sockets;
  }
};

TEST_F(ListenCalls, a_listening_socket_is_blocking_and_reuses_its_address) {
  seam.fail("setsockopt", ENOPROTOOPT);
  EXPECT_NE(listen("127.0.0.1").value().at(0).port, 0);
  EXPECT_EQ(seam.take(), calls({{"socket", AF_INET, kType},
                                {"setsockopt", "socket", SOL_SOCKET, SO_REUSEADDR, 1},
                                {"bind", "socket", "127.0.0.1:0"},
                                {"listen", "socket", 77},
                                {"getsockname", "socket"}}));
}

TEST_F(ListenCalls, each_error_is_reported_with_the_address_and_is_not_retried) {
  const auto expect_reported = [&](const char* name, Errors errors) {
    SCOPED_TRACE(name);
    for (const int error : errors) {
      seam.forget();
      seam.fail(name, error);
      expect_failure(listen("127.0.0.1"), expected_code(error), error, "127.0.0.1:0");
      EXPECT_EQ(seam.count("socket"), 1);
    }
  };
  expect_reported("socket", kSocketErrors);
  expect_reported("bind", {EACCES, EADDRNOTAVAIL, EINVAL, EPERM});
  expect_reported("listen", {EOPNOTSUPP, EACCES});
  expect_reported("getsockname", {ENOBUFS, EACCES});
  EXPECT_EQ(seam.slept(), 0);
  seam.fail("bind", EACCES);
  expect_failure(listen("127.0.0.1", 80), Errc::io_error, EACCES, "CAP_NET_BIND_SERVICE");
  seam.answer("getaddrinfo", EAI_AGAIN);
  EXPECT_EQ(listen("node.test").error().code, Errc::invalid_argument);
}

TEST_F(ListenCalls, a_port_in_use_is_retried_without_binding_twice) {
  seam.fail("bind", EADDRINUSE, {.times = 2});
  seam.fail("listen", EADDRINUSE, {.times = 2});
  EXPECT_TRUE(listen("127.0.0.1"));
  EXPECT_EQ(seam.count("bind"), 3);
  EXPECT_EQ(seam.count("listen"), 3);
}

TEST_F(ListenCalls, a_port_that_stays_in_use_is_given_up_after_one_second) {
  seam.fail("bind", EADDRINUSE, {.times = kAlways});
  expect_failure(listen("127.0.0.1", 9092), Errc::already_exists, EADDRINUSE, "127.0.0.1:9092");
  EXPECT_EQ(seam.slept(), kSecond);
}

TEST_F(ListenCalls, only_an_address_that_the_machine_lacks_may_be_left_out) {
  for (const int skip : {0, 1}) {
    seam.fail("bind", EADDRNOTAVAIL, {.skip = skip});
    EXPECT_EQ(listen("node.test").value().size(), 1u);
    seam.fail("socket", EAFNOSUPPORT, {.skip = skip});
    EXPECT_EQ(listen("node.test").value().size(), 1u);
    seam.fail("socket", EMFILE, {.skip = skip});
    expect_failure(listen("node.test"), Errc::io_error, EMFILE, "node.test");
  }
  seam.fail("bind", EADDRNOTAVAIL, {.times = 2});
  expect_failure(listen("node.test"), Errc::io_error, EADDRNOTAVAIL, "no such address");
}

TEST_F(ListenCalls, another_free_port_is_chosen_if_the_first_is_taken_at_the_second_address) {
  seam.fail("bind", EADDRINUSE, {.containing = "127.0.0.2", .times = 501});  // every 2 ms for a second
  const auto sockets = listen("node.test").value();
  ASSERT_EQ(sockets.size(), 2u);
  EXPECT_EQ(sockets[0].port, sockets[1].port);
  EXPECT_EQ(seam.count("socket"), 4);
}

TEST_F(ListenCalls, a_caller_that_wants_one_socket_gets_the_first_and_the_others_are_closed) {
  const ListeningSocket first = open_listening_socket("node.test", 0, 77).value();
  EXPECT_EQ(seam.count("close"), 1);
  EXPECT_TRUE(Peer(first.port).connected());
  ::close(first.fd);
}

TEST_F(ListenCalls, a_unix_socket_is_private_before_it_gets_its_name) {
  const std::string open_socket = calls({{"socket", AF_UNIX, kType}, {"fchmod", "socket", 0600}});
  EXPECT_TRUE(listen(path));
  EXPECT_TRUE(seam.take().starts_with(calls({{"lstat", path}}) + open_socket));
  EXPECT_TRUE(listen(path));
  EXPECT_TRUE(seam.take().starts_with(calls({{"lstat", path}, {"unlink", path}}) + open_socket));
}

TEST_F(ListenCalls, each_error_of_a_unix_socket_is_reported_with_its_path) {
  const std::string deep = directory + "/" + std::string(120, 'd');
  std::filesystem::create_directory(deep);
  const auto expect_reported = [&](const char* name, Errors errors) {
    SCOPED_TRACE(name);
    for (const int error : errors) {
      seam.fail(name, error);
      expect_failure(listen(deep + "/socket"), expected_code(error), error, deep + "/socket");
    }
  };
  expect_reported("socket", kSocketErrors);
  expect_reported("fchmod", {EPERM, ENOMEM, EINVAL});
  expect_reported("open", kOpenErrors);
  EXPECT_EQ(seam.count("bind"), 0);
  expect_reported("bind", {EACCES, ELOOP, ENAMETOOLONG, ENOENT, ENOMEM, ENOTDIR, EROFS, ENOSPC});
  expect_reported("listen", {EOPNOTSUPP});
  for (const char* name : {"lstat", "unlink"}) {  // the old socket stays
    seam.fail(name, EACCES);
    expect_failure(listen(deep + "/socket"), Errc::io_error, EADDRINUSE, deep + "/socket");
  }
}

}  // namespace
}  // namespace esc::io::test
