#include "web_socket.h"

#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/websocket.hpp>
#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

namespace esc::ops {
namespace {

namespace asio = boost::asio;
namespace websocket = boost::beast::websocket;

constexpr std::size_t kMessageBytesMax = 16 * 1024;     // limit for incoming messages
constexpr auto kSilenceMax = std::chrono::seconds(30);  // live clients respond to pings within this time

class BeastSocket final : public WebSocket {
 public:
  BeastSocket(ClientStream stream, const Request& request, std::shared_ptr<void> owner,
              HttpExchange::Sent opened)
      : stream_(std::move(stream)) {
    boost::beast::get_lowest_layer(stream_).expires_never();  // the WebSocket has its own timeouts
    auto timeout = websocket::stream_base::timeout::suggested(boost::beast::role_type::server);
    timeout.idle_timeout = kSilenceMax;
    stream_.set_option(timeout);
    stream_.read_message_max(kMessageBytesMax);
    stream_.async_accept(request, [owner = std::move(owner),
                                   opened = std::move(opened)](const StreamError& error) { opened(!error); });
  }

  void send(std::string message, std::shared_ptr<void> owner, HttpExchange::Sent sent) override {
    out_ = std::move(message);
    sending_ = true;
    stream_.text(true);
    stream_.async_write(asio::buffer(out_), [this, owner = std::move(owner), sent = std::move(sent)](
                                                const StreamError& error, std::size_t) {
      sending_ = false;
      sent(!error);
    });
  }

  void receive(std::shared_ptr<void> owner, HttpExchange::Received received) override {
    stream_.async_read(in_, [this, owner = std::move(owner), received = std::move(received)](
                                const StreamError& error, std::size_t) {
      if (error) return received(std::nullopt);
      std::string message = boost::beast::buffers_to_string(in_.data());
      in_.consume(in_.size());
      received(std::move(message));
    });
  }

  void close(std::shared_ptr<void> owner) override {
    if (sending_ || std::exchange(closing_, true)) return boost::beast::get_lowest_layer(stream_).close();
    stream_.async_close(websocket::close_code::normal, [owner = std::move(owner)](const StreamError&) {});
  }

 private:
  websocket::stream<ClientStream, false> stream_;  // without the code for compression
  boost::beast::flat_buffer in_;
  std::string out_;
  bool sending_ = false;
  bool closing_ = false;
};

}  // namespace

std::unique_ptr<WebSocket> WebSocket::open(ClientStream stream, const Request& request,
                                           std::shared_ptr<void> owner, HttpExchange::Sent opened) {
  return std::make_unique<BeastSocket>(std::move(stream), request, std::move(owner), std::move(opened));
}

}  // namespace esc::ops
