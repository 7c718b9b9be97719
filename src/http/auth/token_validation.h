// Validates the token of an HTTP client. Threading: the server's thread.
#pragma once

#include <functional>
#include <string_view>

#include "../names.h"
#include "esc/oauth/issuers.h"

namespace esc::http {

// A request waits this long, and polls this often, while an issuer's thread reads keys or endpoints.
inline constexpr Nanos kIssuerWait = 10 * kSecond;
inline constexpr Nanos kIssuerPoll = 250 * kMillisecond;

using TokenCheck = std::function<Result<auth::Token>()>;

// Repeats `check` while the key of the token `text` is unknown. The status of a failure is 401 if the token
// is invalid, and 503 if the node cannot get the issuer's keys.
[[nodiscard]] Task<Outcome<auth::Token>> validate_token(Kafka& nodes, oauth::Issuer& issuer,
                                                        std::string_view text, const TokenCheck& check);

[[nodiscard]] std::unexpected<ApiError> issuer_unavailable();

}  // namespace esc::http
