// So many do something at a time. The others wait, and have their turns in the order in which they came.
//
//   Turns::Place place(turns);
//   const bool has_come = co_await place.comes(kSecond);   until the place is given up
//
// Threading: the server's thread.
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

    // False: the time is up.
    [[nodiscard]] Task<bool> comes(Nanos within);

   private:
    [[nodiscard]] bool has_come() const;

    Semaphore& turns_;
    Alarm alarm_;
  };

 private:
  boost::asio::io_context& context_;
  const std::size_t at_once_;
  std::deque<Place*> places_;  // the first ones have their turns
};

}  // namespace esc::async
