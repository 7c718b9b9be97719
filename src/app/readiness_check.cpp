#include "readiness_check.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>

#include "esc/base/saved_text.h"
#include "esc/ops/http_client.h"
#include "own_address.h"

namespace esc::app {

Status check_ready(const Config& config) {
  constexpr Nanos kReadyTimeout = 4 * kSecond;
  constexpr unsigned kOk = 200;
  if (!config.admin.listen || config.admin.listen->port == 0)
    return fail(Errc::invalid_argument, "the check needs HTTP on a fixed port: set admin.listen");
  HostPort address = *config.admin.listen;
  address.host = local_host_for(address.host);
  boost::asio::io_context context;
  ops::HttpClient client(context);
  Result<ops::HttpResponse> response = fail(Errc::closed, "no response");
  // The request has no credentials, and the node's certificate rarely names a loopback address.
  client.send(
      {.authority = to_string(address),
       .security = config.admin.tls ? ops::HttpSecurity::unverified_tls : ops::HttpSecurity::plaintext,
       .body_bytes_max = 64 * kKiB,
       .connect_timeout = kReadyTimeout,
       .total_timeout = kReadyTimeout},
      {.method = "GET", .target = "/readyz"}, [&](Result<ops::HttpResponse> received) {
        response = std::move(received);
        context.stop();
      });
  context.run();
  if (!response)
    return fail(Errc::closed,
                fmt::format("{} does not respond: {}", to_string(address), response.error().message));
  client.close();
  if (response->status != kOk) return fail(Errc::closed, std::string(strip_blanks(response->body)));
  return {};
}

}  // namespace esc::app
