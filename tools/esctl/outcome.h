// The exit codes of esctl, and the mapping from errors to them.
#pragma once

#include <string>
#include <utility>

#include "esc/base/result.h"
#include "esc/base/text.h"
#include "esc/client/remedy.h"
#include "esc/wire/error_code.h"

namespace esc::esctl {

// Scripts rely on these; they are part of the interface (esctl --help lists them).
enum ExitCode : int {
  kExitOk = 0,
  kExitFailure = 1,
  kExitUsage = 2,
  kExitNotFound = 3,
  kExitTimeout = 5,
  kExitDegraded = 10,   // all Raft groups commit, but a node is down or far behind
  kExitUnhealthy = 11,  // a Raft group cannot commit
};

[[nodiscard]] constexpr const char* health_name(ExitCode code) {
  return code == kExitOk ? "healthy" : code == kExitDegraded ? "degraded" : "unhealthy";
}

[[nodiscard]] constexpr ExitCode exit_code(Errc code) {
  switch (code) {
    case Errc::ok: return kExitOk;
    case Errc::not_found: return kExitNotFound;
    case Errc::timeout: return kExitTimeout;
    case Errc::invalid_argument:
    case Errc::already_exists:
    case Errc::out_of_range:
    case Errc::no_space:
    case Errc::io_error:
    case Errc::corruption:
    case Errc::torn:
    case Errc::unsupported:
    case Errc::too_large:
    case Errc::busy:
    case Errc::closed:
    case Errc::not_leader:
    case Errc::stale_epoch:
    case Errc::producers_full:
    case Errc::event_ids_full:
    case Errc::out_of_order: return kExitFailure;
  }
  return kExitFailure;
}

// Returns "1 topic" or "2 topics".
[[nodiscard]] inline std::string counted(std::size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

// Converts a Kafka error to a command failure. `what` is escaped here, so it may contain raw names. `detail`
// is the server's error message, if any.
[[nodiscard]] inline Error server_error(std::string what, wire::ErrorCode code, std::string_view detail) {
  Errc errc = client::passes(code) ? Errc::not_leader : Errc::invalid_argument;
  if (code == wire::ErrorCode::unknown_topic_or_partition || code == wire::ErrorCode::resource_not_found)
    errc = Errc::not_found;
  if (code == wire::ErrorCode::request_timed_out) errc = Errc::timeout;
  if (code == wire::ErrorCode::topic_already_exists || code == wire::ErrorCode::duplicate_resource)
    errc = Errc::already_exists;
  what = shown(what);
  what.append(": ").append(wire::to_string(code));
  if (!detail.empty()) what.append(": ").append(detail);
  return Error{errc, std::move(what)};
}

// Returns true if a retry may succeed. server_error() reports Kafka's retriable errors as Errc::not_leader.
[[nodiscard]] inline bool is_transient(const Error& error) {
  return error.code == Errc::not_leader || error.code == Errc::timeout || error.code == Errc::closed;
}

// Works like server_error() for a partition that the metadata lists. Its leader may still be creating it, so
// an unknown topic or topic id is transient. If the topic was deleted, the next metadata request fails.
[[nodiscard]] inline Error leader_error(std::string what, wire::ErrorCode code,
                                        std::string_view detail = "") {
  Error error = server_error(std::move(what), code, detail);
  if (code == wire::ErrorCode::unknown_topic_or_partition || code == wire::ErrorCode::unknown_topic_id)
    error.code = Errc::not_leader;
  return error;
}

// Adds `error` to `status`, for commands that continue after one of several operations fails.
inline void add_failure(Status& status, Error error) {
  if (status) {
    status = std::unexpected(std::move(error));
  } else {
    status.error().message += "\nesctl: " + error.message;
  }
}

}  // namespace esc::esctl
