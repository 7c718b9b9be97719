// A first-in, first-out semaphore for coroutines. Constructing a Place joins the queue, and destroying it
// releases the permit or leaves the queue.
//
//   Semaphore::Place place(semaphore);
//   const bool acquired = co_await place.comes(kSecond);
//
// Threading: the HTTP server's thread.
#pragma once

#include <cstddef>
#include <deque>

#include "esc/async/alarm.h"
#include "esc/async/task.h"
#include "esc/base/units.h"

namespace esc::async {

class Semaphore {
 public:
  Semaphore(boost::asio::io_context& context, std::size_t at_once) : context_(context), at_once_(at_once) {}
  Semaphore(const Semaphore&) = delete;
  Semaphore& operator=(const Semaphore&) = delete;

  class Place {
   public:
    explicit Place(Semaphore& turns);
    ~Place();
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    // Waits for a permit. Returns false if the timeout expires first.
    [[nodiscard]] Task<bool> comes(Nanos within);

   private:
    [[nodiscard]] bool has_come() const;

    Semaphore& turns_;
    Alarm alarm_;
  };

 private:
  boost::asio::io_context& context_;
  const std::size_t at_once_;
  std::deque<Place*> places_;  // the first at_once_ entries hold the permits
};

}  // namespace esc::async
