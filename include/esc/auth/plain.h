// Parses SASL PLAIN messages (RFC 4616). They carry the password in clear text, so PLAIN is only for
// connections that are safe from eavesdropping.
//
// Threading: no shared state.
#pragma once

#include <string>
#include <string_view>

#include "esc/base/result.h"

namespace esc::auth {

struct Plain {
  std::string acts_for{};  // the authorization identity; empty if the user acts as itself
  std::string user{};
  std::string password{};
};

// Fails with Errc::corruption if the message is malformed, is too long, or lacks the user or password. Error
// messages never contain the password.
[[nodiscard]] Result<Plain> parse_plain(std::string_view message);

}  // namespace esc::auth
