// Writes audit entries for admin requests, which change the cluster metadata.
//
// Threading: the core that received the requests.
#pragma once

#include <span>

#include "esc/broker/core_context.h"
#include "esc/catalog/admin_requests.h"

namespace esc::broker {

// Writes one audit entry for each admin request, including its outcome. A request that changes ACLs gets one
// entry per ACL instead. Entries never contain passwords or stored credentials.
void audit_admin_requests(CoreContext& context, const ClientIdentity& client,
                          std::span<const catalog::CatalogRequest> admin_requests);

}  // namespace esc::broker
