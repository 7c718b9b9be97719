// Requests an access token with OAuth's client credentials grant (RFC 6749, section 4.4). Blocks its caller.
#pragma once

#include <chrono>
#include <stop_token>
#include <string>

#include "esc/client/access.h"

namespace esc::client {

struct TokenEndpoint {
  std::string url{};
  std::string client_id{};
  std::string client_secret{};
  std::string scope{};
  bool encodes_credentials = false;  // Java's sasl.oauthbearer.header.urlencode
  StoreSource trust_store{};
  std::string trust_store_password{};
};

struct AccessToken {
  std::string value{};
  std::chrono::milliseconds lifetime{};
};

// No error message contains the secret or the token. A stop request ends the call within a second.
[[nodiscard]] Result<AccessToken> request_token(const TokenEndpoint& endpoint,
                                                std::chrono::milliseconds timeout,
                                                const std::stop_token& stop);

}  // namespace esc::client
