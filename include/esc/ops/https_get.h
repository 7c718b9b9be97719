// Fetches a JSON document over HTTPS, and verifies the server's certificate.
//
// Threading: https_get() blocks its caller. Only the system resolver's timeouts limit the name lookup.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/ops/http_client.h"

namespace esc::ops {

// Returns true if `url` has the form https://HOST[:PORT]/PATH.
[[nodiscard]] bool is_https_url(std::string_view url);

// The arguments of HttpClient::send().
struct HttpsCall {
  HttpClientOptions options;
  HttpRequest request;
};
// Prepares a GET request, for callers that have an event loop.
[[nodiscard]] Result<HttpsCall> https_call(const std::string& url, std::size_t bytes_max, Nanos timeout,
                                           const HttpsRoute& route);

// Returns the response body. Fails on a timeout, on a status other than 200, or if the body exceeds
// `bytes_max`. Redirects are not followed.
[[nodiscard]] Result<std::string> https_get(const std::string& url, std::size_t bytes_max, Nanos timeout,
                                            const HttpsRoute& route = {});

}  // namespace esc::ops
