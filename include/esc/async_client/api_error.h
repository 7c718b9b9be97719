// What a request is refused with: an HTTP status, and the error code and message that Confluent's REST APIs
// have in the body for it.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "esc/wire/error_code.h"

namespace esc::async_client {

struct ApiError {
  unsigned status = 500;
  int code = 0;  // the status with two digits more, or the status
  std::string message;
  bool passes = false;  // by itself, while the cluster elects or starts
};

// The code of what may have been done or not.
inline constexpr int kUnknownOutcome = 50003;

template <class T>
using Outcome = std::expected<T, ApiError>;

[[nodiscard]] std::unexpected<ApiError> reject(unsigned status, int code, std::string message);
// 422 of the older API, 400 of the newer one; the code is the status.
[[nodiscard]] std::unexpected<ApiError> reject(unsigned status, std::string message);

// Of an answer of a broker; `what` was wanted ("topic orders"), `detail` may be empty.
[[nodiscard]] ApiError error_of(wire::ErrorCode code, std::string_view what, std::string_view detail = {});

// Nobody knows whether it was done; `why` is the last that was heard.
[[nodiscard]] ApiError unknown(const ApiError& why);

// Of what was refused for certain: with 50302 where asking again may help.
[[nodiscard]] ApiError rejected(ApiError failure);

// What was asked for may have been done in spite of this answer (docs/guarantees.md, Writing).
[[nodiscard]] bool may_be_done(wire::ErrorCode code);

}  // namespace esc::async_client
