// What clients have ordered of the catalog, as lines of the audit.
//
// Threading: the core where the orders came in.
#pragma once

#include <span>

#include "admin_requests.h"
#include "esc/broker/core_context.h"

namespace esc::broker {

// One line for each order, with its outcome; of rules one for each. No line has a password, or what is kept
// of one.
void audit_admin_requests(CoreContext& context, const ClientIdentity& client,
                          std::span<const CatalogRequest> admin_requests);

}  // namespace esc::broker
