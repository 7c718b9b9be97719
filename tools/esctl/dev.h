// The commands `dev up`, `dev add-node`, `dev down` and `dev status`, which manage a local development
// cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "commands.h"
#include "local_cluster.h"
#include "outcome.h"

namespace esc::esctl {

struct DevOptions {
  std::string directory;  // defaults to LocalCluster::default_directory()
  // The options of `dev up`. An unset option keeps the value that is stored in the directory.
  std::optional<std::uint32_t> nodes;
  std::optional<std::uint16_t> kafka_port;
  std::optional<std::string> profile;
  std::vector<std::string> sets;
  // The option of `dev down`.
  bool remove_data = false;
};

[[nodiscard]] Result<ExitCode> dev_up(const Options& options, const DevOptions& dev);
[[nodiscard]] Status dev_add_node(const Options& options, const DevOptions& dev);
[[nodiscard]] Result<ExitCode> dev_down(const Options& options, const DevOptions& dev);
// Returns the exit code for a healthy, degraded or unhealthy cluster (see ExitCode).
[[nodiscard]] Result<ExitCode> dev_status(const Options& options, const DevOptions& dev);

// Opens the cluster in `directory`, or in the default directory if the argument is empty.
[[nodiscard]] Result<LocalCluster> open_local_cluster(const std::string& directory);
// Waits until every Raft group commits a test record, and returns the number of Raft groups. Fails with
// Errc::closed if a node exits.
[[nodiscard]] Result<std::size_t> wait_until_ready(const LocalCluster& cluster, Deadline deadline);
// Returns true if the Kafka listener of a ready cluster requires TLS or authentication.
[[nodiscard]] bool rejects_plain_clients(const LocalCluster& cluster, Deadline deadline);

}  // namespace esc::esctl
