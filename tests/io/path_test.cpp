// Listening at a path: Unix sockets.
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "loop_fixture.h"
#include "peer.h"

namespace esc::io::test {
namespace {

struct PathSocket : ::testing::Test {
  // One client sends, and hears the answer.
  void expect_service(const std::string& path) {
    Peer client(path);
    ASSERT_TRUE(client.connected());
    ASSERT_TRUE(run_until(*loop, [&] { return !acceptor.sockets.empty(); }));
    Recorder server(*loop);
    server.id = loop->adopt(acceptor.sockets.back(), server).value();
    EXPECT_EQ(loop->peer_address(server.id), "admin.sock");
    ASSERT_TRUE(client.write("ask"));
    ASSERT_TRUE(run_until(*loop, [&] { return server.received == "ask"; }));
    std::string answer = "answer";
    const iovec piece{answer.data(), answer.size()};
    loop->send(server.id, {&piece, 1});
    ASSERT_TRUE(run_until(*loop, [&] { return server.sent == 1; }));
    EXPECT_EQ(client.read_available(), answer);
    client.close();
    ASSERT_TRUE(run_until(*loop, [&] { return server.closed == 1; }));
    EXPECT_EQ(server.reason, Errc::closed);
  }

  TemporaryDirectory directory;
  Acceptor acceptor;
  std::unique_ptr<KernelLoop> loop = make_loop();
};

TEST_F(PathSocket, serves_whoever_may_open_it_and_that_is_this_user) {
  const std::string path = directory / "admin.sock";
  const mode_t before = ::umask(0);
  const auto opened = loop->listen(path, 0, ListenerId(3), acceptor);
  ::umask(before);
  ASSERT_TRUE(opened) << opened.error().message;
  struct stat file{};
  ASSERT_EQ(::stat(path.c_str(), &file), 0);
  EXPECT_TRUE(S_ISSOCK(file.st_mode));
  EXPECT_EQ(file.st_mode & 07777U, 0600U);
  expect_service(path);
  EXPECT_EQ(acceptor.sockets.back().listener, ListenerId(3));
}

TEST_F(PathSocket, may_lie_deeper_than_an_address_is_long) {
  const std::string deep = directory / (std::string(100, 'a') + "/" + std::string(100, 'b'));
  std::filesystem::create_directories(deep);
  const auto opened = loop->listen(deep + "/admin.sock", 0, {}, acceptor);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_TRUE(std::filesystem::is_socket(deep + "/admin.sock"));
  expect_service(deep + "/admin.sock");
}

TEST_F(PathSocket, takes_the_place_of_one_that_an_ended_process_has_left) {
  const std::string path = directory / "admin.sock";
  {
    Acceptor other;
    ASSERT_TRUE(make_loop()->listen(path, 0, {}, other));
  }
  ASSERT_TRUE(std::filesystem::is_socket(path));
  ASSERT_TRUE(loop->listen(path, 0, {}, acceptor));
  expect_service(path);
}

TEST_F(PathSocket, leaves_other_files_alone_and_names_the_path_that_failed) {
  const std::string path = directory / "admin.sock";
  std::ofstream(path) << "notes";
  const auto taken = loop->listen(path, 0, {}, acceptor);
  ASSERT_FALSE(taken);
  EXPECT_NE(taken.error().message.find(path), std::string::npos) << taken.error().message;
  EXPECT_EQ(std::filesystem::file_size(path), 5u);
  EXPECT_FALSE(loop->listen(directory / "none/admin.sock", 0, {}, acceptor));
}

}  // namespace
}  // namespace esc::io::test
