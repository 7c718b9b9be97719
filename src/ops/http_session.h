// One connection of the HTTP server. It handles one request at a time.
#pragma once

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client_stream.h"
#include "esc/ops/http_server.h"
#include "esc/ops/http_site.h"

namespace esc::ops {

class WebSocket;

// The state that all sessions share. Only the server's thread accesses it.
struct HttpShared {
  HttpLimits limits;
  std::vector<HttpPage> pages;
  HttpSite* site = nullptr;                       // null if the server has only pages
  const tls::Credentials* credentials = nullptr;  // null without TLS
  obs::HttpUsage* usage = nullptr;
  std::uint32_t connections = 0;

  void set_connections(std::uint32_t count);
};

// A session stays alive while a pending handler or the site holds a reference to it.
class HttpSession final : public HttpExchange, public std::enable_shared_from_this<HttpSession> {
 public:
  HttpSession(HttpShared& shared, boost::asio::ip::tcp::socket socket);
  ~HttpSession() override;
  HttpSession(const HttpSession&) = delete;
  HttpSession& operator=(const HttpSession&) = delete;

  void start();

  // HttpExchange
  [[nodiscard]] const HttpRequest& request() const override { return request_; }
  void respond(HttpResponse answer) override;
  void deliver(HttpResponse answer, Sent written) override;
  void confirm(Sent taken) override;
  [[nodiscard]] bool arrived() override;
  void begin(HttpResponse head, Sent begun) override;
  void open_socket(Sent opened) override;
  void send(std::string part, Sent sent) override;
  void receive(Received received) override;
  [[nodiscard]] bool gone() const override { return gone_; }
  void close() override;

 private:
  using ErrorCode = boost::system::error_code;
  // The properties of a request that determine the form of its response.
  struct ResponseForm {
    unsigned version = 11;
    bool head = false;
    bool keep_alive = false;
  };

  void greet();
  void on_greeting(bool speaks_tls);
  void read();
  void parse_some(StreamHandler done);
  void read_header();
  void on_header(const ErrorCode& error);
  void on_request();
  void serve_page(const HttpPage& page, ResponseForm manner);
  void take_head();
  void invite(std::function<void()> then);
  void read_body();
  void read_rest_of_body();
  void serve_body();
  void receive_part(Received received);
  void on_body(const ErrorCode& error);
  [[nodiscard]] HttpResponse not_found() const;
  void reject(unsigned status, const std::string& why);
  void write(HttpResponse answer, ResponseForm manner);
  void write_response(HttpResponse answer, ResponseForm manner, StreamHandler done);
  void write_all(std::string_view first, std::string_view second, StreamHandler done);
  void post(std::function<void()> work);
  void expire_after(std::chrono::nanoseconds time) { stream_.next_layer().expires_after(time); }
  [[nodiscard]] bool left();
  void discard(Sent taken);
  void finish();
  void watch();

  HttpShared& shared_;
  ClientStream stream_;
  boost::beast::flat_buffer buffer_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  std::string peer_;
  HttpRequest request_;
  ResponseForm manner_;                // for the request that the site is handling
  std::string head_;                   // the response header that is being sent
  std::string body_;                   // the response body, or streamed part, that is being sent
  std::shared_ptr<void> held_;         // HttpResponse::held of the current response
  bool in_parts_ = false;              // the request body is streamed to the site
  Nanos part_within_ = 0;              // the timeout for the next part
  bool endless_ = false;               // the response is streamed and ends with this session
  bool gone_ = false;                  // the client disconnected during streaming
  std::unique_ptr<WebSocket> socket_;  // after open_socket()
  std::array<char, 1024> discarded_{};
};

}  // namespace esc::ops
