// Determines the client IP address against which the ACLs for an HTTP request are checked. This is normally
// the TCP peer's address. A node that relays a request adds the original address, signed with a key derived
// from the cluster secret. X-Forwarded-For and Forwarded are ignored, because any client can send them.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "../names.h"
#include "esc/base/units.h"
#include "esc/ops/http_site.h"

namespace esc::http {

inline constexpr std::string_view kClientField = "X-EventStreamCore-Client";

class ClientAddresses {
 public:
  static constexpr WallMs kLifeMs = 60'000;  // how long a signed address is accepted

  // With an empty key, no signature is valid.
  explicit ClientAddresses(std::string key) : key_(std::move(key)) {}

  // Returns the value of kClientField for a relayed request. `user` is empty if the client is anonymous.
  [[nodiscard]] std::string sign(std::string_view user, std::string_view host, WallMs now) const;
  // Returns the client's address in the form that ACLs use. The address comes from the kClientField header if
  // that is valid, and otherwise from the TCP connection. An invalid or expired header is an error unless the
  // client is anonymous.
  [[nodiscard]] Outcome<std::string> of(const ops::HttpRequest& request, std::string_view user,
                                        WallMs now) const;

 private:
  const std::string key_;
};

// Returns the TCP peer's address in the form that ACLs use.
[[nodiscard]] std::string peer_host(const ops::HttpRequest& request);

}  // namespace esc::http
