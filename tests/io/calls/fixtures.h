// Fixtures and error lists for the tests of system calls. The lists follow the ERRORS sections of the man
// pages, without EFAULT, and with the errors that Linux file systems and TCP add.
#pragma once

#include <gtest/gtest.h>

#include <sys/utsname.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "esc/flight/core_recorder.h"
#include "io/loop_fixture.h"
#include "io/peer.h"
#include "seam.h"

namespace esc::io::test {

using Errors = std::initializer_list<int>;

// EINTR is not in the lists of the file calls: each test treats it separately.
inline constexpr Errors kOpenErrors = {EACCES, EBUSY,      EDQUOT,    EEXIST,  EFBIG,        EINVAL,
                                       EISDIR, ELOOP,      EMFILE,    ENFILE,  ENODEV,       ENOENT,
                                       ENOMEM, ENOSPC,     ENOTDIR,   ENXIO,   EPERM,        EROFS,
                                       EAGAIN, EOPNOTSUPP, EOVERFLOW, ETXTBSY, ENAMETOOLONG, EIO};
inline constexpr Errors kReadErrors = {EAGAIN, EBADF,   EINVAL, EIO,     EISDIR,
                                       ENOMEM, ENODATA, EILSEQ, EBADMSG, EUCLEAN};
inline constexpr Errors kWriteErrors = {EAGAIN, EBADF, EDQUOT, EFBIG,  EINVAL,    EIO,
                                        ENOSPC, EPERM, EROFS,  ENOMEM, EOPNOTSUPP};
inline constexpr Errors kSyncErrors = {EBADF, EDQUOT, EINVAL, EIO, ENOSPC, EROFS};
inline constexpr Errors kCloseErrors = {EBADF, EDQUOT, EIO, ENOSPC};
inline constexpr Errors kTruncateErrors = {EBADF, EFBIG, EINVAL, EIO, EPERM, EROFS, ETXTBSY, ENOSPC};
inline constexpr Errors kAllocateErrors = {EBADF,  EFBIG,      EINVAL, EIO,     ENODEV, ENOSPC,
                                           ENOSYS, EOPNOTSUPP, EPERM,  ETXTBSY, EDQUOT};
inline constexpr Errors kRenameErrors = {EACCES,  EBUSY,     EDQUOT,       EEXIST, EINVAL, EISDIR,
                                         ELOOP,   EMLINK,    ENAMETOOLONG, ENOENT, ENOMEM, ENOSPC,
                                         ENOTDIR, ENOTEMPTY, EPERM,        EROFS,  EXDEV,  EIO};
inline constexpr Errors kUnlinkErrors = {EACCES, EBUSY,  EIO,     EISDIR, ELOOP, ENAMETOOLONG,
                                         ENOENT, ENOMEM, ENOTDIR, EPERM,  EROFS};
inline constexpr Errors kMkdirErrors = {EACCES, EDQUOT, EINVAL,  ELOOP, EMLINK, ENAMETOOLONG, ENOENT,
                                        ENOMEM, ENOSPC, ENOTDIR, EPERM, EROFS,  EIO};
// ENOENT and ENOTDIR are not in this list, because they are answers rather than failures.
inline constexpr Errors kStatErrors = {EACCES, ELOOP, ENAMETOOLONG, ENOMEM, EOVERFLOW, EIO};
inline constexpr Errors kSocketErrors = {EACCES, EAFNOSUPPORT, EINVAL, EMFILE,
                                         ENFILE, ENOBUFS,      ENOMEM, EPROTONOSUPPORT};
inline constexpr Errors kOptionErrors = {EINVAL, ENOPROTOOPT, ENOTSOCK, EOPNOTSUPP};
inline constexpr Errors kMapErrors = {EAGAIN, EINVAL, ENFILE, ENOMEM, EPERM};

// The tests state the mapping themselves, so that they notice a change of errc_from_errno.
inline Errc expected_code(int error) {
  if (error == ENOSPC || error == EDQUOT) return Errc::no_space;
  if (error == ENOENT) return Errc::not_found;
  if (error == EEXIST) return Errc::already_exists;
  if (error == EINVAL) return Errc::invalid_argument;
  return error == EAGAIN ? Errc::busy : Errc::io_error;
}

// The message must contain the kernel's reason for `error`, and `part`.
inline void expect_error(const Error* actual, Errc code, int error, const std::string& part) {
  SCOPED_TRACE(std::strerror(error));
  ASSERT_NE(actual, nullptr) << "the call succeeded";
  EXPECT_EQ(to_string(actual->code), to_string(code));
  EXPECT_TRUE(actual->message.contains(std::strerror(error))) << actual->message;
  EXPECT_TRUE(actual->message.contains(part)) << actual->message << " lacks " << part;
}
template <class T>
void expect_failure(const Result<T>& result, Errc code, int error, const std::string& part) {
  expect_error(result ? nullptr : &result.error(), code, error, part);
}

// These two use streams, whose calls the seam does not see.
inline void put_file(const std::string& path, const std::string& text) {
  std::ofstream(path) << text;
}
inline std::string file_text(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

inline LoopOptions small_loop() {
  return {.submission_entries = 16,
          .completion_entries = 64,
          .connections_max = 8,
          .receive_buffers = 4,
          .receive_buffer_bytes = 8192,
          .timers_expected = 8};
}

struct CallsTest : ::testing::Test {
  void report_kernel(const char* release, int times = 1) {
    const auto report = [release](const Call& call) {
      std::strcpy(call.pointer<utsname>(0)->release, release);
      return 0;
    };
    seam.replace("uname", report, {.times = times});
  }
  Seam seam;  // The first member ends last, and so finds what the others leak.
  TemporaryDirectory temporary;
  const std::string directory = std::filesystem::canonical(temporary.path());
  const std::string path = directory + "/file";
};

struct LoopCallsTest : CallsTest {
  LoopCallsTest() { restart(small_loop()); }

  void restart(const LoopOptions& options) {
    loop.reset();
    loop = make_loop(options);
    loop->poll(0);
    seam.forget();
  }
  // Unlike run_until, this also ends while the clock stands still.
  [[nodiscard]] bool poll_until(const std::function<bool()>& condition) {
    for (int polls = 0; polls < 1000 && !condition(); ++polls) loop->poll(loop->now() + 10 * kMillisecond);
    return condition();
  }

  std::unique_ptr<KernelLoop> loop;
};

// The seam sees only its own thread. Here no thread can start, so the loop makes the disk calls itself.
struct EpollDiskCallsTest : LoopCallsTest {
  EpollDiskCallsTest() {
    LoopOptions options = small_loop();
    options.backend = Backend::epoll;
    restart(options);
    seam.fail("pthread_create", EAGAIN, {.times = kAlways});
  }
};

// A listener, and an established connection that no error of another connection may disturb.
struct NetCallsTest : LoopCallsTest {
  struct Client {
    Client(KernelLoop& loop, std::uint16_t port, int receive_buffer)
        : peer(port, receive_buffer), events(loop) {}
    Peer peer;
    Recorder events;
    int fd = -1;  // the loop's end
  };

  explicit NetCallsTest(Backend backend = Backend::io_uring) {
    LoopOptions options = small_loop();
    options.backend = backend;
    options.zero_copy_bytes_min = 1000;
    options.zero_copy_round_trip_max = 1000 * kSecond;
    options.recorder = &flight_recorder;
    restart(options);
    port = loop->listen("127.0.0.1", 0, {}, acceptor).value();
    address = "127.0.0.1:" + std::to_string(port);
    bystander = adopted();
  }
  ~NetCallsTest() override {
    expect_alive(*bystander);
    for (const AcceptedSocket socket : acceptor.sockets) ::close(static_cast<int>(socket.handle));
    loop.reset();
  }

  // The loop has accepted this connection and does not own it yet.
  std::unique_ptr<Client> accepted(int receive_buffer = 0) {
    auto client = std::make_unique<Client>(*loop, port, receive_buffer);
    EXPECT_TRUE(poll_until([&] { return !acceptor.sockets.empty(); }));
    client->fd = static_cast<int>(acceptor.sockets.at(0).handle);
    acceptor.sockets.clear();
    seam.forget();
    return client;
  }
  void adopt(Client& client) { client.events.id = loop->adopt({.handle = client.fd}, client.events).value(); }
  void adopt_link(Client& client) {
    client.events.id = loop->transport().adopt({.handle = client.fd}, client.events, 0).value();
  }
  std::unique_ptr<Client> adopted() {
    auto client = accepted();
    adopt(*client);
    loop->flush();
    seam.forget();
    return client;
  }

  // Expects that the peer receives exactly `text`, and that on_sent is called once.
  void expect_delivery(Client& client, const std::string& text) {
    const int sent_before = client.events.sent;
    std::string read;
    EXPECT_TRUE(poll_until([&] {
      return (read += client.peer.read_available()).size() >= text.size() && client.events.sent > sent_before;
    }));
    EXPECT_EQ(read, text);
    EXPECT_EQ(client.events.sent, sent_before + 1);
  }
  void send(Client& client, const std::string& text) {
    const iovec piece{const_cast<char*>(text.data()), text.size()};
    loop->send(client.events.id, {&piece, 1});
  }
  void expect_alive(Client& client) {
    static const std::string kPing = "ping";
    client.events.received.clear();
    EXPECT_TRUE(client.peer.write(kPing));
    EXPECT_TRUE(poll_until([&] { return client.events.received == kPing; }));
    send(client, kPing);
    expect_delivery(client, kPing);
    EXPECT_EQ(client.events.closed, 0);
  }
  void expect_closed(const Recorder& events, Errc reason) {
    ASSERT_TRUE(poll_until([&] { return events.closed > 0; }));
    loop->poll(0);
    EXPECT_EQ(events.closed, 1);
    EXPECT_EQ(to_string(events.reason), to_string(reason));
  }
  void close(Recorder& events) {
    loop->close(events.id);
    expect_closed(events, Errc::closed);
  }

  flight::CoreRecorder flight_recorder;
  Acceptor acceptor;
  std::uint16_t port = 0;
  std::string address;
  std::unique_ptr<Client> bystander;
};

}  // namespace esc::io::test
