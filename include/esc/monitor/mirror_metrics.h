// Derives the metrics of mirrors from the node's latest MirrorProgress report. Each scrape renders them
// again, so a deleted mirror or a topic that has moved to another node leaves no series behind.
#pragma once

#include <cstdint>
#include <string>

#include "esc/base/bytes.h"
#include "esc/obs/metrics.h"

namespace esc::monitor {

// The number of topics for which a node exports series. The totals of a mirror include all its topics.
inline constexpr std::int64_t kMirrorTopicSeriesMax = 1000;

// Appends the metrics in Prometheus' text format. `report` is the body of a MirrorProgress response, and
// every series gets the `common` labels.
void write_mirror_metrics(ByteView report, const obs::Labels& common, std::string& out);

}  // namespace esc::monitor
