// The monitoring endpoints of a node: /metrics, /livez and /readyz.
//
// Threading: any housekeeping thread may generate a response, without any lock that could block the
// threads that serve Kafka clients. The registry and everything that `state` refers to must outlive the
// server.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/obs/metrics.h"
#include "esc/ops/http_server.h"

namespace esc::ops {

inline constexpr std::string_view kMetricsPath = "/metrics";

// The readiness of the node, as reported to load balancers.
enum class NodeState : std::uint8_t {
  starting,   // recovering from disk; clients cannot connect yet
  no_leader,  // accepts connections, but knows no leader that could serve them
  ready,      // serves clients
  stopping,   // transferring leadership and finishing requests before shutdown
};
[[nodiscard]] std::string_view to_string(NodeState state);

struct NodeInfo {
  std::string version;
  std::string commit;
  std::string cluster_id{};
  std::string node{};  // the node id
  std::string data_directory{};
  std::string log_directory{};
  // Appends metrics that are not in the registry, because their series come and go. It is optional.
  std::function<void(std::string&)> write_more_metrics{};
};

// Returns these pages:
//   /metrics  The metrics of the registry, the process and the node, in Prometheus text format 0.0.4.
//   /livez    Always 200. A supervisor should restart a process that does not respond.
//   /readyz   200 if the node is ready, and 503 otherwise. The JSON field `trouble` lists the problems of
//             a ready node.
[[nodiscard]] std::vector<HttpPage> node_pages(obs::Registry& registry, const NodeInfo& info,
                                               std::function<NodeState()> state);

// Appends the standard Prometheus process metrics (process_*). Omits those that /proc does not provide.
void write_process_metrics(std::string& out);

}  // namespace esc::ops
