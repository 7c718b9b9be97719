#include "threads.h"

#include <sched.h>

namespace esc::io {

std::optional<pthread_t> start_thread(void* (*routine)(void*), void* argument,
                                      std::span<const std::uint32_t> cpus, ThreadEnd end) {
  pthread_attr_t attributes;
  if (::pthread_attr_init(&attributes) != 0) return std::nullopt;
  if (end == ThreadEnd::detached) (void)::pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  if (!cpus.empty()) {
    cpu_set_t set;
    CPU_ZERO(&set);
    for (const std::uint32_t cpu : cpus) CPU_SET(cpu, &set);
    (void)::pthread_attr_setaffinity_np(&attributes, sizeof set, &set);
  }
  pthread_t thread{};
  const bool started = ::pthread_create(&thread, &attributes, routine, argument) == 0;
  (void)::pthread_attr_destroy(&attributes);
  return started ? std::optional(thread) : std::nullopt;
}

}  // namespace esc::io
