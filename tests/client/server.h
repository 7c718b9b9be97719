// A server of one connection, on loopback.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::client::test {

using Bytes = std::vector<std::byte>;

// A port of loopback that belongs to the test. It refuses connections until it listens.
class Port {
 public:
  Port() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(fd_, generic, size), 0);
    EXPECT_EQ(::getsockname(fd_, generic, &size), 0);
    address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  }
  ~Port() { ::close(fd_); }
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;
  void listen() const { EXPECT_EQ(::listen(fd_, 1), 0); }
  [[nodiscard]] int fd() const { return fd_; }
  [[nodiscard]] const std::string& address() const { return address_; }

 private:
  int fd_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string address_;
};

// Accepts one connection, reads a request before each of its answers, then closes. The answers
// may be anything.
class Server {
 public:
  explicit Server(std::vector<Bytes> answers) : responses_(std::move(answers)) {
    port_.listen();
    thread_ = std::thread([this] { serve(); });
  }
  ~Server() {
    ::shutdown(port_.fd(), SHUT_RDWR);
    thread_.join();
  }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  [[nodiscard]] const std::string& address() const { return port_.address(); }

 private:
  void serve() const {
    const int fd = ::accept(port_.fd(), nullptr, nullptr);
    for (const Bytes& answer : responses_) {
      std::array<std::byte, 4> prefix{};
      if (::recv(fd, prefix.data(), prefix.size(), MSG_WAITALL) != 4) break;
      Bytes request(load_be<std::uint32_t>(prefix.data()));
      (void)::recv(fd, request.data(), request.size(), MSG_WAITALL);
      // In two parts, so that the client has to put them together.
      const std::size_t half = answer.size() / 2;
      (void)::send(fd, answer.data(), half, MSG_NOSIGNAL);
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
      (void)::send(fd, answer.data() + half, answer.size() - half, MSG_NOSIGNAL);
    }
    ::close(fd);
  }

  std::vector<Bytes> responses_;
  Port port_;
  std::thread thread_;
};

}  // namespace esc::client::test
