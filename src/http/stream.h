// Answers without an end, one message after the other: Server-Sent Events, or a WebSocket when the client
// asks for one.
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

// One of the places that a node has for them.
class StreamPlace {
 public:
  [[nodiscard]] static Outcome<StreamPlace> take(Services& services);
  StreamPlace(StreamPlace&& other) noexcept : services_(std::exchange(other.services_, nullptr)) {}
  StreamPlace& operator=(StreamPlace&&) = delete;
  ~StreamPlace() {
    if (services_ != nullptr) --services_->shared_services.streams;
  }

 private:
  explicit StreamPlace(Services& services) : services_(&services) { ++services.shared_services.streams; }
  Services* services_;
};

struct Message {
  std::string_view event{};  // empty: "message"
  std::string id{};          // from where a browser goes on by itself
  std::string data;          // JSON in one line
};

class Stream {
 public:
  static constexpr std::int64_t kCreditsMax = 10'000;

  Stream(Call& call, ops::HttpExchange& exchange)
      : call_(call), exchange_(exchange), credited_(call.kafka.context()) {}
  ~Stream() { exchange_.close(); }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // False: the client has gone.
  [[nodiscard]] Task<bool> open();
  // A WebSocket waits for a credit first. False: the client has gone, or may see no more.
  [[nodiscard]] Task<bool> send(const std::vector<Message>& messages);
  // When there was nothing to send for a while.
  [[nodiscard]] Task<bool> keep_alive();
  [[nodiscard]] bool gone() const { return gone_ || exchange_.gone(); }

 private:
  Task<void> take_credits();
  // The login that it began with still counts.
  [[nodiscard]] Task<bool> is_allowed();
  [[nodiscard]] Task<bool> put(std::string text);

  Call& call_;
  ops::HttpExchange& exchange_;
  std::chrono::steady_clock::time_point looked_{};
  bool socket_ = false;
  bool gone_ = false;
  std::int64_t credits_ = 0;
  async::Alarm credited_;
  Tasks reading_;
};

}  // namespace esc::http
