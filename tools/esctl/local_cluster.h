// Manages the directory, configuration files and processes of a local development cluster.
//   DIR/cluster       the LocalClusterSettings; also marks the directory as created by esctl
//   DIR/secret        the cluster secret
//   DIR/node-N/       escd.toml, data/, escd.log, escd.pid
//
// Threading: one thread per node at a time. Different threads may manage different nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "ports.h"
#include "process.h"

namespace esc::esctl {

struct LocalClusterSettings {
  std::uint32_t nodes = 3;
  std::uint32_t added = 0;          // the last of the nodes, which joined the running cluster
  std::uint16_t kafka_port = 9092;  // node 1's port; the other nodes use the following ports
  std::string profile = "laptop";
  std::vector<std::string> sets;  // KEY=VALUE for escd --set
};

class LocalCluster {
 public:
  static constexpr std::uint32_t kNodesMax = 9;

  // Fails with Errc::not_found if the directory contains no cluster.
  [[nodiscard]] static Result<LocalCluster> open(const std::string& directory);
  // Creates the directory or rewrites its configuration. All nodes must be stopped, unless the only change
  // is an added node.
  [[nodiscard]] static Result<LocalCluster> configure(const std::string& directory,
                                                      const LocalClusterSettings& settings);
  // Returns $XDG_STATE_HOME/esc-dev, or ~/.local/state/esc-dev if the variable is unset.
  [[nodiscard]] static Result<std::string> default_directory();

  [[nodiscard]] const std::string& directory() const { return directory_; }
  [[nodiscard]] const LocalClusterSettings& settings() const { return settings_; }
  [[nodiscard]] std::uint32_t nodes() const { return settings_.nodes; }  // numbered from 1
  // Returns the number of Raft groups in the configuration files. The running cluster may have another.
  [[nodiscard]] std::uint32_t default_raft_groups() const { return scales_out() ? 3 : first_nodes(); }
  // Returns true if the configuration files have a replication factor.
  [[nodiscard]] bool scales_out() const { return first_nodes() > 5; }
  [[nodiscard]] std::uint16_t kafka_port(std::uint32_t node) const;
  [[nodiscard]] std::uint16_t peer_port(std::uint32_t node) const;
  // Returns the HTTP port. With the default Kafka port 9092, node 1 uses 9644.
  [[nodiscard]] std::uint16_t admin_port(std::uint32_t node) const;
  // Returns the URL of /metrics, or nullopt if the settings override the HTTP listener.
  [[nodiscard]] std::optional<std::string> metrics_url(std::uint32_t node) const;
  [[nodiscard]] std::optional<std::string> console_url(std::uint32_t node) const;
  [[nodiscard]] std::string kafka_address(std::uint32_t node) const;
  [[nodiscard]] std::vector<std::string> kafka_addresses() const;
  // Returns each node's admin socket, which works with any security settings. For a node without an
  // accessible socket, returns its Kafka address.
  [[nodiscard]] std::vector<std::string> admin_addresses() const;
  [[nodiscard]] std::string log_path(std::uint32_t node) const { return node_path(node, "escd.log"); }
  [[nodiscard]] std::string data_path(std::uint32_t node) const { return node_path(node, "data"); }

  // Returns the node's process, or nullopt if it is not running.
  [[nodiscard]] std::optional<ProcessIdentity> process(std::uint32_t node) const;
  [[nodiscard]] std::uint32_t running() const;
  // Reserves the ports of all nodes. Errc::already_exists if another esctl is starting nodes on one of them.
  [[nodiscard]] Result<std::vector<PortReservation>> reserve_ports() const;
  // Fails with Errc::already_exists if another process uses one of the node's ports.
  [[nodiscard]] Status check_ports(std::uint32_t node) const;
  // Starts the node without waiting until it is ready.
  [[nodiscard]] Status start(std::uint32_t node) const;
  // Sends SIGTERM to all nodes, and SIGKILL to those still running after `time_limit`. Returns how many
  // needed SIGKILL.
  [[nodiscard]] std::uint32_t stop_all(std::chrono::milliseconds time_limit) const;
  // Fails with Errc::closed if a started node has exited. The message includes the end of its server log.
  [[nodiscard]] Status check_running() const;
  // Deletes the directory with all data. All nodes must be stopped.
  [[nodiscard]] Status remove() const;

 private:
  [[nodiscard]] std::uint32_t first_nodes() const { return settings_.nodes - settings_.added; }
  [[nodiscard]] Status check_event_ports(std::uint32_t node) const;
  [[nodiscard]] Status check_admin_port(std::uint32_t node) const;
  LocalCluster(std::string directory, LocalClusterSettings settings)
      : directory_(std::move(directory)), settings_(std::move(settings)) {}
  [[nodiscard]] std::string node_path(std::uint32_t node, const char* name) const;
  // Builds the error for a node that has exited unexpectedly.
  [[nodiscard]] std::unexpected<Error> ended(std::uint32_t node) const;
  [[nodiscard]] Status write_files() const;
  [[nodiscard]] std::string node_config(std::uint32_t node) const;

  std::string directory_;
  LocalClusterSettings settings_;
};

}  // namespace esc::esctl
