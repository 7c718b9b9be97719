// The identity of the client on a connection. It is used for authorization and appears in the server log and
// in client listings.
#pragma once

#include <string>
#include <vector>

#include "esc/auth/authorizer.h"
#include "esc/auth/node_access.h"

namespace esc::broker {

// The principal of admin socket clients. No user can have this name (see auth::kNodeUserPrefix).
inline constexpr std::string_view kSocketPrincipal = "User:__node-socket";

struct ClientIdentity {
  std::string principal = "User:ANONYMOUS";  // in Kafka's notation; anonymous until authenticated
  std::string address;                       // IP address and port; empty if unknown
  std::string host{};                        // the IP address alone, as ACLs spell it
  bool administrator = false;                // administrators are exempt from ACLs
  std::vector<std::string> groups{};         // the client's user groups, as "Group:NAME"

  [[nodiscard]] auth::Principals principals() const { return {principal, groups}; }
  // Returns true for the nodes' own services, which authenticate as administrators.
  [[nodiscard]] bool is_node() const {
    const std::string_view user = std::string_view(principal).substr(auth::kPrincipalPrefix.size());
    return user.starts_with(auth::kNodeUserPrefix) && principal != kSocketPrincipal;
  }
};

}  // namespace esc::broker
