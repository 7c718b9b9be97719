#include "esc/ops/timer.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

namespace esc::ops {

struct Timer::Impl {
  explicit Impl(boost::asio::io_context& context) : timer(context) {}
  boost::asio::steady_timer timer;
};

Timer::Timer(boost::asio::io_context& context) : impl_(std::make_unique<Impl>(context)) {}
Timer::~Timer() = default;

void Timer::wait(Nanos time, Done done) {
  impl_->timer.expires_after(std::chrono::nanoseconds(time));
  impl_->timer.async_wait([done = std::move(done)](const boost::system::error_code& error) { done(!error); });
}

void Timer::cancel() {
  impl_->timer.cancel();
}

}  // namespace esc::ops
