// Starts the helper threads of an event loop.
#pragma once

#include <pthread.h>

#include <cstdint>
#include <optional>
#include <span>

namespace esc::io {

enum class ThreadEnd : std::uint8_t { detached, joined };

// The thread runs on `cpus`, or inherits the caller's affinity if the list is empty. Returns nothing if the
// thread cannot start.
[[nodiscard]] std::optional<pthread_t> start_thread(void* (*routine)(void*), void* argument,
                                                    std::span<const std::uint32_t> cpus, ThreadEnd end);

}  // namespace esc::io
