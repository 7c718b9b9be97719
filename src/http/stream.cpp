#include "stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "auth/guard.h"

namespace esc::http {

namespace {

constexpr Nanos kCreditLook = 1 * kSecond;
constexpr std::chrono::seconds kLoginLook{1};

std::string event_text(const Message& message) {
  std::string text;
  if (!message.id.empty()) text += "id: " + message.id + "\n";
  if (!message.event.empty()) text += fmt::format("event: {}\n", message.event);
  return text + "data: " + message.data + "\n\n";
}

std::string socket_text(const Message& message) {
  return fmt::format(R"({{"event":"{}","id":{},"data":{}}})",
                     message.event.empty() ? std::string_view("message") : message.event,
                     message.id.empty() ? std::string("null") : json::text_of(Json(message.id)),
                     message.data);
}

}  // namespace

Outcome<HttpStreamSlot> HttpStreamSlot::take(Services& services) {
  if (services.shared_services.streams >= Services::kStreamsMax) {
    services.options.usage->reject(obs::HttpUsage::Limit::streams, services.subject);
    return reject(
        503, 50301,
        fmt::format(
            "this node has reached its limit of {} streams: close unused streams, or use another node",
            Services::kStreamsMax));
  }
  return HttpStreamSlot(services);
}

Task<bool> Stream::open() {
  socket_ =
      equals_ignoring_case(exchange_.request().field("Upgrade"), "websocket");  // Apache writes "WebSocket"
  if (socket_) {
    gone_ = !co_await async::ended<bool>([&](auto done) { exchange_.open_socket(done); });
    if (!gone_) reading_.run(take_credits());
  } else {
    gone_ = !co_await async::ended<bool>([&](auto done) {
      exchange_.begin(
          {.content_type = "text/event-stream", .body = {}, .fields = {{"X-Accel-Buffering", "no"}}}, done);
    });
  }
  co_return !gone_;
}

// Reads flow control messages. {"credits": 100} allows the node to send 100 more messages.
Task<void> Stream::take_credits() {
  while (true) {
    const auto message =
        co_await async::ended<std::optional<std::string>>([&](auto done) { exchange_.receive(done); });
    if (!message) break;
    const auto json = json::JsonView::parse(*message);
    const std::int64_t more = json ? json->integer("credits").value_or(0) : 0;
    credits_ =
        std::clamp<std::int64_t>(credits_ + std::clamp<std::int64_t>(more, 0, kCreditsMax), 0, kCreditsMax);
    credited_.ring();
  }
  gone_ = true;
  credited_.ring();
}

Task<bool> Stream::is_allowed() {
  const auto now = std::chrono::steady_clock::now();
  if (now < looked_ + kLoginLook) co_return !gone();
  looked_ = now;
  const bool known = co_await call_.services.shared_services.http_authenticator.knows(call_.visitor);
  gone_ = gone_ || !known;
  co_return !gone();
}

Task<bool> Stream::put(std::string text) {
  const bool sent = co_await async::ended<bool>([&](auto done) { exchange_.send(std::move(text), done); });
  gone_ = gone_ || !sent;
  co_return !gone();
}

Task<bool> Stream::send(const std::vector<Message>& messages) {
  bool allowed = co_await is_allowed();
  if (!allowed) co_return false;
  if (!socket_) {
    std::string text;
    for (const Message& message : messages) text += event_text(message);
    co_return co_await put(std::move(text));
  }
  for (const Message& message : messages) {
    while (credits_ == 0 && !gone()) co_await credited_.wait(kCreditLook);
    allowed = co_await is_allowed();
    if (!allowed) co_return false;
    --credits_;
    const bool sent = co_await put(socket_text(message));
    if (!sent) co_return false;
  }
  co_return true;
}

Task<bool> Stream::keep_alive() {
  const bool allowed = co_await is_allowed();
  if (!allowed) co_return false;
  if (socket_) co_return true;  // a WebSocket has its own pings
  co_return co_await put(":\n\n");
}

}  // namespace esc::http
