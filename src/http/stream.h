// A long-lived HTTP response that carries a sequence of messages. It uses Server-Sent Events, or a WebSocket
// if the client requests an upgrade.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "call.h"
#include "esc/async/alarm.h"
#include "names.h"
#include "services.h"

namespace esc::http {

// Reserves one of the node's Services::kStreamsMax stream slots for the lifetime of this object.
class HttpStreamSlot {
 public:
  [[nodiscard]] static Outcome<HttpStreamSlot> take(Services& services);
  HttpStreamSlot(HttpStreamSlot&& other) noexcept : services_(std::exchange(other.services_, nullptr)) {}
  HttpStreamSlot& operator=(HttpStreamSlot&&) = delete;
  ~HttpStreamSlot() {
    if (services_ != nullptr) --services_->shared_services.streams;
  }

 private:
  explicit HttpStreamSlot(Services& services) : services_(&services) { ++services.shared_services.streams; }
  Services* services_;
};

struct Message {
  std::string_view event{};  // the message type; empty for the default, "message"
  std::string id{};          // the position from which a browser resumes after it reconnects
  std::string data;          // JSON on one line
};

class Stream {
 public:
  // The limit on unused flow control credits. A WebSocket client grants credits, and each message uses one.
  static constexpr std::int64_t kCreditsMax = 10'000;

  Stream(Call& call, ops::HttpExchange& exchange)
      : call_(call), exchange_(exchange), credited_(call.kafka.context()) {}
  ~Stream() { exchange_.close(); }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Starts the response. Returns false if the client has disconnected.
  [[nodiscard]] Task<bool> open();
  // Sends the messages. On a WebSocket, it first waits for flow control credits from the client. Returns
  // false if the client has disconnected or its authentication is no longer valid.
  [[nodiscard]] Task<bool> send(const std::vector<Message>& messages);
  // Keeps an idle connection open. Returns false in the same cases as send().
  [[nodiscard]] Task<bool> keep_alive();
  [[nodiscard]] bool gone() const { return gone_ || exchange_.gone(); }

 private:
  Task<void> take_credits();
  // Returns true if the authentication with which the stream began is still valid.
  [[nodiscard]] Task<bool> is_allowed();
  [[nodiscard]] Task<bool> put(std::string text);

  Call& call_;
  ops::HttpExchange& exchange_;
  std::chrono::steady_clock::time_point looked_{};  // when the authentication was last checked
  bool socket_ = false;                             // true for a WebSocket, false for Server-Sent Events
  bool gone_ = false;
  std::int64_t credits_ = 0;
  async::Alarm credited_;
  Tasks reading_;
};

}  // namespace esc::http
