// Loads the ACLs that apply to the user and the client address of an HTTP request.
#pragma once

#include <memory>

#include "../names.h"
#include "esc/monitor/permissions.h"

namespace esc::http {

class Services;

// Reads the caller's permissions from this node's broker. While the broker does not respond, the function
// returns the permissions that it last read, so that operators can still monitor the node. Never returns
// null.
[[nodiscard]] Task<std::shared_ptr<const monitor::Permissions>> permissions_of(Services& services);

}  // namespace esc::http
