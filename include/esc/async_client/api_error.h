// The error type of HTTP requests. `status` is the HTTP status. `code` and `message` go into the response
// body, which has the format of Confluent's REST APIs.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "esc/wire/error_code.h"

namespace esc::async_client {

struct ApiError {
  unsigned status = 500;
  int code = 0;  // the HTTP status, often with two more digits, such as 40403
  std::string message;
  bool passes = false;  // true if the error is transient, for example during an election
};

// The error code of a request that may or may not have been applied.
inline constexpr int kUnknownOutcome = 50003;

template <class T>
using Outcome = std::expected<T, ApiError>;

[[nodiscard]] std::unexpected<ApiError> reject(unsigned status, int code, std::string message);
// Returns an error whose code equals the HTTP status. For an invalid request body, pass 422 in REST v2 and
// 400 in REST v3.
[[nodiscard]] std::unexpected<ApiError> reject(unsigned status, std::string message);

// Converts a Kafka error. `what` names the resource, such as "topic orders". `detail` may be empty.
[[nodiscard]] ApiError error_of(wire::ErrorCode code, std::string_view what, std::string_view detail = {});

// Returns a kUnknownOutcome error. `why` is the error of the last attempt.
[[nodiscard]] ApiError unknown(const ApiError& why);

// Replaces kUnknownOutcome with the retriable code 50302, for a request that was certainly not applied.
[[nodiscard]] ApiError rejected(ApiError failure);

// Returns true if a request may have been applied despite this error (docs/guarantees.md, Writes).
[[nodiscard]] bool may_be_done(wire::ErrorCode code);

}  // namespace esc::async_client
