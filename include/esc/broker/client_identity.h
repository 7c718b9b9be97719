// The identity of the client on a connection. It is used for authorization and appears in the server log and
// in client listings.
#pragma once

#include <string>
#include <vector>

#include "esc/auth/authorizer.h"

namespace esc::broker {

struct ClientIdentity {
  std::string principal = "User:ANONYMOUS";  // in Kafka's notation; anonymous until authenticated
  std::string address;                       // IP address and port; empty if unknown
  std::string host{};                        // the IP address alone, as ACLs spell it
  bool administrator = false;                // administrators are exempt from ACLs
  std::vector<std::string> groups{};         // the client's user groups, as "Group:NAME"

  [[nodiscard]] auth::Principals principals() const { return {principal, groups}; }
};

}  // namespace esc::broker
