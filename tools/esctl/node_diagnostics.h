// Collects one node's files for a debug bundle. All requests go to that node and change nothing, so they also
// work through an admin socket, and most of them work without a quorum.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client.h"
#include "esc/wire/api/node_status.h"

namespace esc::esctl {

struct NodeDiagnostics {
  std::int32_t id = 0;
  std::string address{};
  std::optional<Reply<wire::NodeStatusResponse>> status{};
  std::int64_t status_ms = 0;                  // the local time at which the status arrived
  std::map<std::string, std::string> files{};  // the contents, by name
  // The names of the absent or incomplete files, by reason. The name "*" stands for all files.
  std::map<std::string, std::vector<std::string>> missing{};
};

// Returns by the deadline. Several threads may call this function at once.
[[nodiscard]] NodeDiagnostics collect_diagnostics(std::int32_t id, const std::string& address,
                                                  Deadline deadline);

}  // namespace esc::esctl
