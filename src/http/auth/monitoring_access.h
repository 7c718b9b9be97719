// Authorizes access to the monitoring data that this node collects about the whole cluster.
#pragma once

#include "../call.h"
#include "../names.h"

namespace esc::http {

// Returns true if the caller has the Describe permission on the cluster. While no broker responds, the
// previous result applies, so that operators can still monitor a failing cluster.
[[nodiscard]] Task<bool> may_watch(Call& call);
// Checks the same permission as may_watch(), but returns an error if the caller lacks it. The broker then
// records the denial. Use this function for requests that cannot be served without the permission.
[[nodiscard]] Task<Outcome<void>> require_monitoring_access(Call& call);
// Returns the cluster state. Fails if the caller may not see it, or if it lists no nodes.
[[nodiscard]] Task<Outcome<Json>> require_state(Call& call);
// Returns the error for a denied request. Its message explains how to grant the permission.
[[nodiscard]] std::unexpected<ApiError> monitoring_denied();

}  // namespace esc::http
