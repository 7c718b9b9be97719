#include "esc/ops/event_thread.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <thread>
#include <utility>

namespace esc::ops {

struct EventThread::Impl {
  boost::asio::io_context context{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> keeps_running{
      context.get_executor()};
  std::thread thread{[this] { context.run(); }};
};

EventThread::EventThread() : impl_(std::make_unique<Impl>()) {}

EventThread::~EventThread() {
  stop();
}

boost::asio::io_context& EventThread::context() {
  return impl_->context;
}

void EventThread::post(std::function<void()> work) {
  boost::asio::post(impl_->context, std::move(work));
}

void EventThread::stop() {
  impl_->context.stop();
  if (impl_->thread.joinable()) impl_->thread.join();
}

}  // namespace esc::ops
