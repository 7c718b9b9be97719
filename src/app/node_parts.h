// The components of a node, constructed from its configuration. The caller runs the shards: `node.cpp` gives
// each one a thread, and a test steps them itself.
//
// Threading: the main thread. open() starts the threads for HTTP, mirrors, the token issuers, the flight
// recorder and side calls, and the destructor ends them.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "data_directory.h"
#include "drift_monitor.h"
#include "esc/app/config.h"
#include "esc/broker/mirror_host.h"
#include "esc/flight/recorder.h"
#include "esc/io/kernel_loop.h"
#include "esc/io/ports.h"
#include "esc/io/posix_files.h"
#include "esc/oauth/issuers.h"
#include "esc/obs/http_usage.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/ops/history.h"
#include "esc/ops/http_server.h"
#include "esc/ops/pages.h"
#include "esc/shard/node.h"
#include "esc/shard/side_thread.h"
#include "esc/topo/placement.h"
#include "listener_certificates.h"
#include "node_inspector.h"

namespace esc::app {

// The monotonic clock that the data cores use.
[[nodiscard]] Nanos steady_now();

// A member may refer to the members above it, which are destroyed after it.
struct NodeParts {
  // `placement` outlives the parts. The server log goes to `log_fd`.
  NodeParts(const Config& configured, const topo::Plan& placement, int log_fd);
  NodeParts(const NodeParts&) = delete;
  NodeParts& operator=(const NodeParts&) = delete;

  // Locks the data directory and constructs every component. Fails if the node cannot start.
  [[nodiscard]] Status open();
  // Starts to report drift of the host tuning. Requires open().
  void monitor_host(const topo::Topology& topology);
  // Writes the log line `ready`. `port` is that of kafka.listen.
  void log_ready(std::uint32_t port) const;
  // Updates the warning and the metric if ACL enforcement has changed. Requires open().
  void report_open_addresses();
  // Destroys the shards and their loops. Requires that the shards have stopped.
  void close_cores();

  Config config;
  const topo::Plan& plan;
  std::uint64_t cgroup_memory_bytes = UINT64_MAX;  // set it before open()
  obs::RecentLog recent_log;
  obs::Logger logger;
  obs::LogSource log;
  const std::string secret;  // authenticates the node's HTTP services
  std::optional<DataDirectory> directory;
  obs::Registry registry;
  const std::shared_ptr<obs::HttpUsage> http_usage = std::make_shared<obs::HttpUsage>();
  shard::NodeControl control;
  io::PosixFiles files;
  std::optional<ListenerCertificates> certificates;  // set by open()
  std::optional<oauth::Issuers> issuers;             // set by open()
  std::atomic<ops::NodeState> state{ops::NodeState::starting};
  std::optional<flight::Recorder> recorder;     // set by open()
  std::optional<NodeInspector> inspector;       // set by open()
  std::shared_ptr<broker::MirrorHost> mirrors;  // set by open()
  io::Ports ports;                              // the ports of the datagram path
  std::vector<std::unique_ptr<io::KernelLoop>> loops;
  std::unique_ptr<shard::Node> node;                   // set by open()
  std::unique_ptr<shard::SideThreadPool> side_thread;  // uses the shards' memory, so it is destroyed first
  std::unique_ptr<shard::SideThreadPool> handshake_thread;
  std::unique_ptr<shard::SideThreadPool> link_thread;
  std::unique_ptr<shard::SideThreadPool> file_thread;
  std::optional<DriftMonitor> drift_monitor;
  std::unique_ptr<ops::HttpServer> admin;  // reads registry and state

 private:
  void report_new_data(const NodeIdentity& identity);
  void log_warnings();
  [[nodiscard]] Status read_certificates(const NodeIdentity& identity);
  [[nodiscard]] Status start_issuers(const NodeIdentity& identity);
  [[nodiscard]] Status start_monitoring(const NodeIdentity& identity);
  [[nodiscard]] Status start_admin(const NodeIdentity& identity, const std::vector<ops::HttpPage>& pages,
                                   std::shared_ptr<ops::History> history);
  void start_mirrors();
  [[nodiscard]] Status create_cores(const NodeIdentity& identity);
  [[nodiscard]] std::shared_ptr<ops::History> open_history();
  // Returns the address at which the node reaches its own Kafka listener. It is empty until the port is
  // bound.
  [[nodiscard]] std::string kafka_address() const;
  [[nodiscard]] bool requires_authentication() const;

  obs::Gauge* open_address_count_ = nullptr;
  std::optional<bool> reported_enforcement_;
};

}  // namespace esc::app
