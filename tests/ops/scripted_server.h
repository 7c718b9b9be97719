// A server on loopback that takes one connection and sends a fixed response, with or without TLS.
#pragma once

#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "client/server.h"
#include "esc/tls/credentials.h"

namespace esc::ops::test {

class ScriptedServer {
 public:
  enum class End : std::uint8_t { no_connection, fin, reset };
  struct Seen {
    std::string request{};
    End end = End::no_connection;  // how the client ended the connection
  };
  struct Script {
    std::string response{};
    bool half_close = false;  // the server ends its direction after the response
    const tls::Credentials* credentials = nullptr;
  };

  explicit ScriptedServer(Script script) : script_(std::move(script)) {
    (void)std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes with write(2)
    port_.listen();
    thread_ = std::thread([this] { serve(); });
  }
  ~ScriptedServer() { (void)finish(); }
  ScriptedServer(const ScriptedServer&) = delete;
  ScriptedServer& operator=(const ScriptedServer&) = delete;

  [[nodiscard]] const std::string& address() const { return port_.address(); }
  // Waits until the client has ended its connection, if it has made one.
  Seen finish() {
    ::shutdown(port_.fd(), SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
    return seen_;
  }

 private:
  void serve() {
    fd_ = ::accept4(port_.fd(), nullptr, nullptr, SOCK_CLOEXEC);
    if (fd_ < 0) return;
    if (script_.credentials != nullptr) {
      session_ = SSL_new(script_.credentials->context());
      SSL_set_fd(session_, fd_);
    }
    if ((session_ == nullptr || SSL_accept(session_) == 1) && read_request()) write_response();
    if (script_.half_close) ::shutdown(fd_, SHUT_WR);
    std::array<char, 1024> discarded{};
    ssize_t bytes = 1;
    while (bytes > 0) bytes = ::recv(fd_, discarded.data(), discarded.size(), 0);
    seen_.end = bytes == 0 ? End::fin : End::reset;
    SSL_free(session_);
    ::close(fd_);
  }

  bool read_request() {
    std::string& text = seen_.request;
    while (!text.contains("\r\n\r\n"))
      if (!read_more()) return false;
    const std::size_t head = text.find("\r\n\r\n") + 4;
    const std::size_t length = text.find("Content-Length: ");
    const std::size_t total = head + (length < head ? std::stoul(text.substr(length + 16, 12)) : 0);
    while (text.size() < total)
      if (!read_more()) return false;
    return true;
  }

  bool read_more() {
    std::array<char, 16384> buffer{};
    const ssize_t bytes = session_ != nullptr ? SSL_read(session_, buffer.data(), int{buffer.size()})
                                              : ::recv(fd_, buffer.data(), buffer.size(), 0);
    if (bytes > 0) seen_.request.append(buffer.data(), static_cast<std::size_t>(bytes));
    return bytes > 0;
  }

  void write_response() {
    for (std::string_view rest = script_.response; !rest.empty();) {
      const ssize_t bytes = session_ != nullptr
                                ? SSL_write(session_, rest.data(), static_cast<int>(rest.size()))
                                : ::send(fd_, rest.data(), rest.size(), MSG_NOSIGNAL);
      if (bytes <= 0) return;
      rest.remove_prefix(static_cast<std::size_t>(bytes));
    }
  }

  const Script script_;
  client::test::Port port_;
  int fd_ = -1;
  SSL* session_ = nullptr;
  Seen seen_;
  std::thread thread_;
};

inline std::string ok_response(const std::string& body) {
  return "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

}  // namespace esc::ops::test
