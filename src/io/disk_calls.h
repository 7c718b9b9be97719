// Executes the requests of DiskEngine with blocking system calls. Results have io_uring's form, in which an
// error is a negative errno.
#pragma once

#include <liburing.h>

#include <cerrno>
#include <cstdint>
#include <optional>

namespace esc::io {

// Converts the return value of a system call, which may have set errno.
[[nodiscard]] inline std::int32_t result_of(ssize_t returned) {
  return returned < 0 ? -errno : static_cast<std::int32_t>(returned);
}

// Any thread may call this function.
[[nodiscard]] std::int32_t run_disk_request(const io_uring_sqe& request);

// Serves a read without O_DIRECT from the page cache. Returns nothing if the read would have to wait.
[[nodiscard]] std::optional<std::int32_t> read_cached(const io_uring_sqe& request);

}  // namespace esc::io
