// The internal user as which a node's HTTP services authenticate to brokers. This user is not stored with the
// other users. Instead, every node derives the user name and the password from the cluster secret.
#pragma once

#include <string>
#include <string_view>

#include "esc/auth/credential.h"

namespace esc::auth {

struct NodeAccess {
  std::string user;  // differs for each secret, so that two secrets can be valid during a rotation
  std::string password;
};
inline constexpr std::string_view kNodeUserPrefix = "__node-";
// The Kafka client id of a node's HTTP services. A client with this id may begin SCRAM even on a listener
// that does not offer SCRAM. On such a listener, authentication succeeds only for the internal user.
inline constexpr std::string_view kNodeClientId = "escd-http";
// The reserved user name under which an HTTP service acts for an unauthenticated client.
inline constexpr std::string_view kNobody = "ANONYMOUS";

// Derives the user name and the password. This takes milliseconds, like auth::derive(). `secret` must not be
// empty. A standalone node has no cluster secret and passes a random value.
[[nodiscard]] NodeAccess node_access(std::string_view secret);

}  // namespace esc::auth
