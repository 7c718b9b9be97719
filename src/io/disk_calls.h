// Executes the requests of DiskEngine with blocking system calls. Results have io_uring's form, in which an
// error is a negative errno.
#pragma once

#include <liburing.h>

#include <cstdint>
#include <optional>

namespace esc::io {

// Any thread may call this function.
[[nodiscard]] std::int32_t run_disk_request(const io_uring_sqe& request);

// Serves a read without O_DIRECT from the page cache. Returns nothing if the read would have to wait.
[[nodiscard]] std::optional<std::int32_t> read_cached(const io_uring_sqe& request);

}  // namespace esc::io
