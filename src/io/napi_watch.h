// Whether the kernel has a network card to poll for this loop (NAPI).
//
// It polls the queues by which the loop's sockets have received in the last minute, and does not tell whether
// there are any. Without one a wait sleeps at once, which a core that is to spin must not do. So now and then
// a socket that has just received is asked for its queue; loopback has none.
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
