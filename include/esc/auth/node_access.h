// The internal user with which a node's HTTP services authenticate to brokers. Every node derives its name
// and password from the cluster secret, so it is not stored with the other users.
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
// A client with this id may begin SCRAM on any listener. If the listener does not offer that mechanism, only
// a node can complete it.
inline constexpr std::string_view kNodeClientId = "escd-http";
// The reserved user name under which an HTTP service acts for an unauthenticated client.
inline constexpr std::string_view kNobody = "ANONYMOUS";

// Derives the name and password, which is as slow as derive(). `secret` must not be empty, so a standalone
// node passes a random one.
[[nodiscard]] NodeAccess node_access(std::string_view secret);

}  // namespace esc::auth
