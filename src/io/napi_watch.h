// Detects whether the kernel has a network card queue (NAPI) to busy-poll for this loop.
//
// io_uring polls the queues on which the loop's sockets received data in the last minute, but does not report
// whether any exist. Without a queue, a wait sleeps immediately, which a spinning core must avoid. This class
// therefore periodically reads the queue id of a socket that has just received data. Loopback sockets have
// none.
#pragma once

#include <sys/socket.h>

#include "esc/base/units.h"

namespace esc::io {

class NapiWatch {
 public:
  [[nodiscard]] bool wants_look(Nanos now) const { return now >= next_look_; }
  void look(int socket, Nanos now) {
    next_look_ = now + kLookEvery;
    unsigned queue = 0;
    socklen_t bytes = sizeof queue;
    if (::getsockopt(socket, SOL_SOCKET, SO_INCOMING_NAPI_ID, &queue, &bytes) == 0 && queue != 0)
      seen_until_ = now + kSeenFor;
  }
  [[nodiscard]] bool seen(Nanos now) const { return now < seen_until_; }

 private:
  static constexpr Nanos kLookEvery = 100 * kMillisecond;
  static constexpr Nanos kSeenFor = 30 * kSecond;
  Nanos next_look_ = 0;
  Nanos seen_until_ = 0;
};

}  // namespace esc::io
