// The result types of functions that can fail.
//
// Hot paths return `std::expected<T, Errc>`, whose error takes one byte and needs no allocation. Cold paths
// (startup, configuration, recovery, tools) return `Result<T>`. Its `Error` has a message for the operator
// that gives the cause and the fix.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace esc {

// The error codes that all modules share. Add a code only if a caller must handle it differently from the
// others.
enum class Errc : std::uint8_t {
  ok = 0,
  invalid_argument,  // the operator or client made an invalid request
  not_found,         // file, topic, partition or offset does not exist
  already_exists,    //
  out_of_range,      // an offset or size outside the valid range
  no_space,          // ENOSPC, EDQUOT: retriable once space returns
  io_error,          // EIO and every other failed read, write or sync: never retried
  corruption,        // data that should be intact fails validation
  torn,              // an unfinished write at the tail of a log: expected after a crash
  unsupported,       // unsupported version or feature
  too_large,         // exceeds a named limit
  busy,              // back-pressure: a bounded queue or pool is full, try again later
  closed,            // the connection or component is shut down
  not_leader,        // this replica cannot accept the proposal
  timeout,           //
  stale_epoch,       // the producer was fenced by a newer epoch
  out_of_order,      // a producer's sequence has a gap
  producers_full,    // every entry of the producer table is in use
  event_ids_full,    // a deduplication window has reached dedup.window.bytes
};

[[nodiscard]] std::string_view to_string(Errc code);

// Converts a positive errno value. ENOSPC and EDQUOT become no_space, ENOENT becomes not_found, and EEXIST
// becomes already_exists. Unknown values become io_error.
[[nodiscard]] Errc errc_from_errno(int errno_value);

struct Error {
  Errc code = Errc::ok;
  std::string message;
};

// Returns an Error that combines `what`, the failed action, with the current errno.
[[nodiscard]] Error system_error(const std::string& what);

template <class T>
using Result = std::expected<T, Error>;
using Status = std::expected<void, Error>;

[[nodiscard]] inline std::unexpected<Error> fail(Errc code, std::string message) {
  return std::unexpected<Error>(Error{code, std::move(message)});
}

}  // namespace esc
