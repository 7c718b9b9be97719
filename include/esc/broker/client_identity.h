// Who is behind a connection: what rights are checked against, and what logs and listings name.
#pragma once

#include <string>
#include <vector>

#include "esc/auth/authorizer.h"

namespace esc::broker {

struct ClientIdentity {
  std::string principal = "User:ANONYMOUS";  // as Kafka writes it: nobody has logged in
  std::string address;                       // numeric, with its port; empty: not known
  std::string host{};                        // the same as rules name it, without the port
  bool administrator = false;                // may do everything
  std::vector<std::string> groups{};         // Group:NAME

  [[nodiscard]] auth::Principals principals() const { return {principal, groups}; }
};

}  // namespace esc::broker
