// Limits the number of saved timelines without changing the number of slow requests for any cause.
#pragma once

#include <vector>

#include "esc/flight/report.h"

namespace esc::flight {

// Keeps the slowest request of each second and of each cause. Until `wanted` requests are kept, it adds the
// slowest one of each list of topics, and then the next slowest ones. The weight of a removed request goes to
// a kept request with the same cause and topics. One random sample for each cause stands for the remaining
// requests, so the expected count of each topic stays correct.
void thin(std::vector<RecordedRequest>& requests, std::size_t wanted);

}  // namespace esc::flight
