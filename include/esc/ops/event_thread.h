// A thread that runs an Asio event loop, for code that does not include Asio.
#pragma once

#include <functional>
#include <memory>

namespace boost::asio {
class io_context;
}

namespace esc::ops {

class EventThread {
 public:
  EventThread();
  // Stops the thread, and discards the callbacks that have not run.
  ~EventThread();
  EventThread(const EventThread&) = delete;
  EventThread& operator=(const EventThread&) = delete;

  [[nodiscard]] boost::asio::io_context& context();
  // Runs `work` on the thread. Any thread may call this function.
  void post(std::function<void()> work);
  // Waits for the current callback to return. No callback runs afterward.
  void stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace esc::ops
