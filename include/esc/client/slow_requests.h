// Merges the reports of the nodes' flight recorders for `esctl` and the console. This code does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "esc/client/missing_nodes.h"
#include "esc/flight/report.h"

namespace esc::client {

struct SlowRequests {
  WallMs from = 0;
  WallMs to = INT64_MAX;
  flight::Report report{};
  std::map<flight::TopicHash, std::string> topic_names{};
  std::map<std::int32_t, WallMs> recorded_since{};  // has each node that has supplied a report
  MissingNodes missing{};
  // If no node has supplied a report, this names a missing permission or an unknown topic as the reason.
  wire::ErrorCode rejection = wire::ErrorCode::none;

  [[nodiscard]] std::vector<std::string> topics_of(const flight::RecordedRequest& request) const;
};

// `nodes` has the responses to `query`.
[[nodiscard]] SlowRequests merge_slow_requests(const wire::SlowQuery& query,
                                               std::span<const NodeReport> nodes);

// Returns "produce" or "fetch".
[[nodiscard]] std::string_view api_name(flight::Api api);
// Returns one sentence that tells an operator what to do about a cause.
[[nodiscard]] std::string_view advice_for(const flight::Finding& finding);

}  // namespace esc::client
