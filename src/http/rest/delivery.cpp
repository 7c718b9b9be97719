#include "delivery.h"

#include <utility>

namespace esc::http {

namespace {

constexpr Nanos kReadWithin = 30 * kSecond;
constexpr Nanos kEndWithin = 1 * kSecond;  // wait for the close after the client's next request has arrived

}  // namespace

void Delivery::decide(bool taken) {
  if (taken_) return;
  taken_ = taken;
  known_.ring();
  over_.ring();
}

Task<void> Delivery::send(ops::HttpResponse answer) {
  // A buffering proxy would accept the whole response even if its client had disconnected.
  answer.fields.push_back({"X-Accel-Buffering", "no"});
  const bool written =
      co_await async::ended<bool>([&](auto done) { exchange_.deliver(std::move(answer), done); });
  if (!written) decide(false);
}

Task<void> Delivery::watch() {
  if (taken_) co_return;
  Tasks waiting;
  waiting.run(confirm());
  co_await over_.wait(kReadWithin);
  decide(exchange_.arrived());
  exchange_.close();
}

Task<void> Delivery::confirm() {
  decide(co_await async::ended<bool>([&](auto done) { exchange_.confirm(done); }));
}

Task<bool> Delivery::taken() {
  if (!taken_) co_await known_.wait(kEndWithin);
  if (!taken_) decide(exchange_.arrived());
  co_return *taken_;
}

}  // namespace esc::http
