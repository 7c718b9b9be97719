// An asynchronous Kafka client connection on an event loop. Requests are pipelined, and each has a timeout.
//
// Threading: the loop's thread. Lifetime: call close(), and run the loop until destructible() returns true
// before destroying the link.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/assert.h"
#include "esc/client/inbox.h"
#include "esc/client/request_tracker.h"
#include "esc/io/loop.h"

namespace esc::client {

class Link final : public io::ConnectionHandler {
 public:
  static constexpr std::size_t kRequestBytesMax = 64 * 1024;
  // Receives the response body without its header, or null after a disconnect or a timeout.
  using ResponseHandler = std::function<void(const ByteView* body)>;

  // `host` is an IP address. `client_id` must outlive the link.
  Link(io::Loop& loop, const std::string& host, std::uint16_t port, std::string_view client_id);

  // Sends a request. Its encoded size must not exceed kRequestBytesMax.
  template <class Request>
  void call(const Request& request, std::int16_t version, Nanos timeout, ResponseHandler handler) {
    if (dead_) return handler(nullptr);
    const ByteView bytes = request_tracker_.ask(ByteSpan(request_.get(), kRequestBytesMax), request, version);
    ESC_ASSERT(!bytes.empty());
    calls_.push_back({loop_.now() + timeout, std::move(handler)});
    out_.emplace_back(bytes.begin(), bytes.end());
    send_next();
  }
  // Returns true if the connection is closed or could not be established. The link cannot be reused.
  [[nodiscard]] bool dead() const { return dead_; }
  [[nodiscard]] bool destructible() const { return closed_; }
  // Returns a description of the server's protocol violation, or null if there was none.
  [[nodiscard]] const char* nonsense() const { return nonsense_; }
  [[nodiscard]] std::size_t waiting() const { return calls_.size(); }
  void close();
  // Closes the connection and fails all pending requests if the oldest request has timed out.
  void check_timeouts();
  [[nodiscard]] Nanos next_deadline() const { return calls_.empty() ? INT64_MAX : calls_.front().deadline; }

  // io::ConnectionHandler
  void on_received(ByteView bytes, io::ReceiveLoan loan) override;
  void on_sent() override;
  void on_closed(Errc reason) override;
  void on_connected() override;

 private:
  struct Call {
    Nanos deadline = 0;
    ResponseHandler handler;
  };
  void send_next();

  io::Loop& loop_;
  io::ConnectionId id_;
  bool connected_ = false;
  bool sending_ = false;
  bool dead_ = false;
  bool closed_ = false;
  const char* nonsense_ = nullptr;
  RequestTracker request_tracker_;
  Inbox inbox_;
  std::deque<std::vector<std::byte>> out_;
  std::deque<Call> calls_;
  // The buffer for encoding a request. It is left uninitialized, because there are many connections and most
  // requests are short.
  std::unique_ptr<std::byte[]> request_ = std::make_unique_for_overwrite<std::byte[]>(kRequestBytesMax);
};

}  // namespace esc::client
