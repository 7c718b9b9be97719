// The kernel lets go of the sockets of a process that was killed a moment after it has ended.
#pragma once

#include <unistd.h>

#include <cerrno>

namespace esc::io {

// Repeats a system call for up to two seconds while it fails with `busy`. Returns what it returned last.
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
