#include "duplex_exchange.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <utility>

#include "esc/async/busy.h"

namespace esc::http {

namespace {

constexpr Nanos kEndComesWithin = 50 * kMillisecond;  // wait for the body's end after its first object
constexpr Nanos kWordsTakenWithin = 30 * kSecond;

}  // namespace

DuplexExchange::DuplexExchange(Kafka& kafka, ops::HttpExchange& exchange)
    : kafka_(kafka), exchange_(exchange), heard_(kafka.context()), said_(kafka.context()) {
  reading_.run(read());
}

Task<void> DuplexExchange::read() {
  while (!objects_.broken() && !rejects_) {
    while (objects_.any() && objects_.size() > kObjectBytesMax) co_await kafka_.pause(async::kOthersPause);
    const auto part =
        co_await async::ended<std::optional<std::string>>([&](auto done) { exchange_.receive(done); });
    if (!part) break;
    objects_.add(*part);
    rejects_ = !objects_.any() && objects_.size() > kObjectBytesMax;
    if (objects_.any()) heard_.ring();
  }
  rejects_ = rejects_ || objects_.broken();
  heard_all_ = true;
  heard_.ring();
}

Task<Outcome<std::string>> DuplexExchange::hear() {
  while (!objects_.any() && !heard_all_) co_await heard_.wait(kWordsTakenWithin);
  if (objects_.any()) co_return objects_.take();
  if (objects_.size() > kObjectBytesMax) {
    (void)objects_.take_rest();
    co_return reject(413, fmt::format("the JSON of a record must not exceed {} bytes", kObjectBytesMax));
  }
  co_return objects_.take_rest();
}

Task<bool> DuplexExchange::is_over() {
  const auto end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(kEndComesWithin);
  while (!heard_all_ && !objects_.any() && std::chrono::steady_clock::now() < end)
    co_await heard_.wait(kEndComesWithin);
  co_return heard_all_&& objects_.size() == 0 && !rejects_;
}

Task<void> DuplexExchange::begin() {
  ops::HttpResponse head{.content_type = "application/json", .body = {}};
  head.fields = {{"X-Accel-Buffering", "no"}};
  gone_ = !co_await async::ended<bool>([&](auto done) { exchange_.begin(std::move(head), done); });
}

Task<void> DuplexExchange::write() {
  const async::Busy busy(writing_);
  while (!responses_.empty() && !gone_) {
    std::string text = std::exchange(responses_, {});
    gone_ = !co_await async::ended<bool>([&](auto done) { exchange_.send(std::move(text), done); });
    said_.ring();
  }
}

Task<bool> DuplexExchange::say(std::string answers) {
  responses_ += answers;
  if (!writing_) writing_now_.run(write());
  while (responses_.size() > kResponseBytesMax && !gone_) co_await said_.wait(kWordsTakenWithin);
  co_return !gone_;
}

Task<void> DuplexExchange::discard() {
  (void)co_await async::ended<bool>([&](auto done) { exchange_.confirm(done); });
  said_.ring();
}

// Drains the input, because closing a socket with unread data makes the kernel discard the last response.
Task<void> DuplexExchange::end() {
  while (writing_ && !gone_) co_await said_.wait(kWordsTakenWithin);
  if (heard_all_ && !rejects_) co_return;
  if (heard_all_ && !gone_) {
    writing_now_.run(discard());
    co_await said_.wait(ops::HttpLimits().request_timeout);
  }
  exchange_.close();
}

}  // namespace esc::http
