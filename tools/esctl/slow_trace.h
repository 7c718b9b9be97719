// Renders timelines in Chrome's Trace Event Format, which Perfetto opens.
#pragma once

#include <string>

#include "esc/client/slow_requests.h"

namespace esc::esctl {

// Each node is a process. It has one track for each kind of event, and as many tracks for requests as it
// needs to keep overlapping requests apart.
[[nodiscard]] std::string trace_json(const client::SlowRequests& slow);

}  // namespace esc::esctl
