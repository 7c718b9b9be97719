// How the nodes' own HTTP services log in at brokers: by a user whom every node knows from the cluster's
// secret. No catalog has it.
#pragma once

#include <string>
#include <string_view>

#include "esc/auth/credential.h"

namespace esc::auth {

struct NodeAccess {
  std::string user;  // another one for each secret, so that two may hold while the secret changes
  std::string password;
};
inline constexpr std::string_view kNodeUserPrefix = "__node-";
// A client with this id may begin SCRAM on any listener. If the listener does not offer that mechanism, only
// a node can complete it.
inline constexpr std::string_view kNodeClientId = "escd-http";
// For whom such a service acts when its own client has not logged in. No user has this name.
inline constexpr std::string_view kNobody = "ANONYMOUS";

// As slow as derive(). `secret` is not empty: a node without a cluster brings a random one.
[[nodiscard]] NodeAccess node_access(std::string_view secret);

}  // namespace esc::auth
