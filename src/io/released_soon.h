// A retry helper for restarts. The kernel releases a killed process's sockets slightly after the process
// exits.
#pragma once

#include <unistd.h>

#include <cerrno>

namespace esc::io {

// Retries a system call for up to two seconds while it fails with the errno `busy`. Returns the last result.
template <class Call>
[[nodiscard]] int when_released(int busy, Call call) {
  constexpr int kAttempts = 200;
  constexpr useconds_t kPause = 10'000;
  for (int attempt = 1;; ++attempt) {
    const int result = call();
    if (result >= 0 || errno != busy || attempt == kAttempts) return result;
    ::usleep(kPause);
  }
}

}  // namespace esc::io
