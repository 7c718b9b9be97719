// Whether a user may see what this node has measured of the whole cluster.
#pragma once

#include "../call.h"
#include "../names.h"

namespace esc::http {

// The right to describe the cluster. While no broker can tell, what one has said last counts: a cluster in
// trouble has to be watched, too.
[[nodiscard]] Task<bool> may_watch(Call& call);
// The same for who has asked for nothing else: the broker notes a refusal.
[[nodiscard]] Task<Outcome<void>> need_to_watch(Call& call);
// With the line that gives the right.
[[nodiscard]] std::unexpected<ApiError> monitoring_denied();

}  // namespace esc::http
