// Polls a list of waiting calls, typically once per event loop iteration.
#pragma once

#include <cstdint>

#include "esc/base/intrusive_list.h"
#include "esc/broker/call.h"

namespace esc::broker {

// Unlinks each call and passes it to `finished`. Calls for which it returns false go back into the list in
// their original order. Returns the number of finished calls.
template <class T, class F>
std::uint32_t poll_waiting_calls(IntrusiveList<T>& waiting, F&& finished) {
  std::uint32_t count = 0;
  IntrusiveList<T> still;
  while (!waiting.empty()) {
    T& call = waiting.pop_front();
    if (finished(call)) {
      ++count;
    } else {
      still.push_back(call);
    }
  }
  while (!still.empty()) waiting.push_back(still.pop_front());
  return count;
}

// Replies to each waiting call for which `finished` returns true.
template <class T, class F>
std::uint32_t reply_to_finished(Router& router, IntrusiveList<T>& waiting, F&& finished) {
  return poll_waiting_calls(waiting, [&](T& call) {
    if (!finished(call)) return false;
    router.reply(call);
    return true;
  });
}

}  // namespace esc::broker
