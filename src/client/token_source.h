// Supplies the OAUTHBEARER token for all connections of a program. A file: URL is read for each
// authentication. A token from an endpoint is cached for half of its lifetime, and until it expires while the
// endpoint fails. Threading: any thread.
#pragma once

#include <mutex>
#include <utility>

#include "esc/client/socket.h"
#include "properties.h"
#include "token_endpoint.h"

namespace esc::client {

class TokenSource {
 public:
  TokenSource(TokenEndpoint endpoint, Properties extensions)
      : endpoint_(std::move(endpoint)), extensions_(std::move(extensions)) {}

  // Returns the client's first SASL message (RFC 7628, section 3.1).
  [[nodiscard]] Result<std::string> initial_response(Deadline deadline, const std::stop_token& stop);
  // Schedules a refresh no later than `time`, because a SASL session may expire before the token does.
  // Does not wait for a request of another thread.
  void refresh_by(Deadline time);
  [[nodiscard]] const TokenEndpoint& endpoint() const { return endpoint_; }

 private:
  [[nodiscard]] Result<std::string> cached_token(Deadline deadline, const std::stop_token& stop);

  const TokenEndpoint endpoint_;
  const Properties extensions_;
  std::mutex request_mutex_;  // allows one request at a time; locked before mutex_
  std::mutex mutex_;          // guards the members below, and is not held during a request
  std::string token_;
  Deadline refresh_at_{};
  Deadline usable_until_{};
};

}  // namespace esc::client
