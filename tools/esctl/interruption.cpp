#include "interruption.h"

#include <signal.h>

#include <atomic>
#include <chrono>
#include <cstdio>

namespace esc::esctl {

namespace {

// timeout(1) signals both its child and its process group, which must count as one signal.
constexpr auto kSameSignalWithin = std::chrono::milliseconds(300);

std::atomic<int> deferred_signal = 0;
std::atomic<std::chrono::steady_clock::duration> deferred_at;

void raise_with_default_action(int signal) {
  ::signal(signal, SIG_DFL);
  ::raise(signal);
}

void on_interruption(int signal) {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  if (deferred_signal == 0) {
    deferred_at = now;
    deferred_signal = signal;
  } else if (now - deferred_at.load() > kSameSignalWithin) {
    raise_with_default_action(signal);
  }
}

}  // namespace

void defer_interruption() {
  struct sigaction action{};
  action.sa_handler = on_interruption;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before{};
    ::sigaction(signal, nullptr, &before);
    const bool under_nohup = signal == SIGHUP && before.sa_handler == SIG_IGN;
    if (!under_nohup) ::sigaction(signal, &action, nullptr);
  }
}

bool interrupted() {
  return deferred_signal != 0;
}

void exit_if_interrupted() {
  if (!interrupted()) return;
  std::fflush(stdout);
  raise_with_default_action(deferred_signal);
}

}  // namespace esc::esctl
