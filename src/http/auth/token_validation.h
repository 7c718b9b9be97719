// Validates the token of an HTTP client. Threading: the server's thread.
#pragma once

#include <functional>
#include <string_view>

#include "../names.h"
#include "esc/oauth/issuers.h"

namespace esc::http {

// A background thread fetches the signing keys and endpoint URLs of a token issuer. An HTTP request that
// needs them waits for at most kIssuerWait, and checks for the result at intervals of kIssuerPoll.
inline constexpr Nanos kIssuerWait = 10 * kSecond;
inline constexpr Nanos kIssuerPoll = 250 * kMillisecond;

using TokenCheck = std::function<Result<auth::Token>()>;

// Validates the token `text` by calling `check`. If the token's signing key is unknown, waits up to
// kIssuerWait for new keys from the issuer and calls `check` again. Fails with HTTP status 401 if the token
// is invalid, and with 503 if the node cannot get the issuer's keys.
[[nodiscard]] Task<Outcome<auth::Token>> validate_token(Kafka& nodes, oauth::Issuer& issuer,
                                                        std::string_view text, const TokenCheck& check);

[[nodiscard]] std::unexpected<ApiError> issuer_unavailable();

}  // namespace esc::http
