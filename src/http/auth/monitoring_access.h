// Authorizes access to the cluster-wide measurements of this node.
#pragma once

#include "../call.h"
#include "../names.h"

namespace esc::http {

// Returns true if the caller has the Describe permission on the cluster. While no broker responds, the
// previous result applies, so that operators can still monitor a failing cluster.
[[nodiscard]] Task<bool> may_watch(Call& call);
// Like may_watch(), for a request that cannot be served without the permission. The broker records a denial.
[[nodiscard]] Task<Outcome<void>> require_monitoring_access(Call& call);
// Returns the error for a denied request. Its message explains how to grant the permission.
[[nodiscard]] std::unexpected<ApiError> monitoring_denied();

}  // namespace esc::http
