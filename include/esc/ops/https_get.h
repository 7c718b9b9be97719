// Requests a JSON document by its HTTPS URL, and verifies the server's certificate.
//
// Threading: https_get() blocks its caller. Looking up the server's name takes as long as the
// system lets it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/ops/http_client.h"

namespace esc::ops {

// https://HOST[:PORT]/PATH
[[nodiscard]] bool is_https_url(std::string_view url);

// The arguments of HttpClient::send().
struct HttpsCall {
  HttpClientOptions options;
  HttpRequest request;
};
// Prepares a GET request, for callers that have an event loop.
[[nodiscard]] Result<HttpsCall> https_call(const std::string& url, std::size_t bytes_max, Nanos timeout,
                                           const HttpsRoute& route);

// Refused: no answer within `timeout`, another status than 200 (redirections are not followed), or more than
// `bytes_max` bytes.
[[nodiscard]] Result<std::string> https_get(const std::string& url, std::size_t bytes_max, Nanos timeout,
                                            const HttpsRoute& route = {});

}  // namespace esc::ops
