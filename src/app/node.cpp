#include "esc/app/node.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <fstream>
#include <iterator>
#include <thread>
#include <vector>

#include "esc/base/wall_clock.h"
#include "esc/dpdk/ports.h"
#include "node_parts.h"
#include "preflight.h"
#include "service_manager.h"
#include "thread_memory.h"

namespace esc::app {
namespace {

constexpr int kHousekeepingMs = 50;
constexpr int kResolveEveryMs = 1000;
constexpr Nanos kNameTimeout = 300 * kSecond;  // a usual time to live of DNS records

// Re-executes escd with the same arguments. The process id stays the same for the service manager, while the
// shards' memory and pending I/O are discarded. Returns only on failure, with the cause.
std::string restart_process() {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  std::string command{std::istreambuf_iterator<char>(file), {}};
  if (command.empty() || command.back() != '\0') return "/proc/self/cmdline cannot be read";
  std::vector<char*> arguments;
  for (std::size_t at = 0; at < command.size(); at = command.find('\0', at) + 1)
    arguments.push_back(command.data() + at);
  arguments.push_back(nullptr);
  ::execv("/proc/self/exe", arguments.data());
  return std::string("execv: ") + std::strerror(errno);
}

// Runs NodeParts as a process. It handles signals, supervises the data core threads and sets the exit code.
class Node {
 public:
  Node(const Config& config, const topo::Plan& plan) : parts_(config, plan, STDERR_FILENO) {}

  int run(const topo::Topology& topology);

 private:
  [[nodiscard]] std::vector<Finding> check_and_wait_for_names(const topo::Topology& topology);
  [[nodiscard]] bool report_findings(std::span<const Finding> findings);
  void start_cores();
  void supervise();
  void on_signal();
  void stop(std::string_view signal);
  [[nodiscard]] bool gives_up_start();
  void on_progress();
  void report_whether_serving(std::uint32_t port);
  void watch_cores();
  int finish();

  NodeParts parts_;
  obs::LogSource& log_ = parts_.log;
  shard::NodeControl& control_ = parts_.control;
  std::vector<std::thread> threads_;
  int signal_fd_ = -1;
  const bool at_terminal_ = ::isatty(STDIN_FILENO) != 0 || ::isatty(STDERR_FILENO) != 0;
  ServiceManager manager_;
};

void Node::start_cores() {
  parts_.logger.set_synchronous(false);
  for (std::uint32_t core = 0; core < parts_.node->shards().size(); ++core) {
    threads_.emplace_back([this, core] {
      const std::string name = "esc-core" + std::to_string(core);
      ::pthread_setname_np(::pthread_self(), name.c_str());
      use_own_arena();
      shard::Shard& shard = *parts_.node->shards()[core];
      parts_.recorder->watch_this_thread(shard.core(), shard.options().cpu);
      shard.run();
    });
  }
}

void Node::on_signal() {
  signalfd_siginfo info{};
  if (::read(signal_fd_, &info, sizeof info) != sizeof info) return;
  if (info.ssi_signo != SIGHUP) return stop(info.ssi_signo == SIGTERM ? "SIGTERM" : "SIGINT");
  if (at_terminal_) return stop("SIGHUP");  // the terminal was closed
  log_.info("goes_on",
            {{"signal", "SIGHUP"},
             {"cause", "the configuration file is read only at startup"},
             {"fix", "restart the node to reload the file; change dynamic settings with esctl config set"}});
}

// Returns true if shutdown was requested during recovery or before a self-restart. The process can then exit
// immediately, because it has no writes to finish.
bool Node::gives_up_start() {
  const bool starts = control_.failed.load(std::memory_order_acquire)
                          ? control_.restarts.load(std::memory_order_relaxed)
                          : !control_.all_recovered.load(std::memory_order_relaxed);
  return starts && control_.stop.load(std::memory_order_relaxed);
}

void Node::stop(std::string_view signal) {
  log_.info("stopping", {{"signal", signal}});
  manager_.notify("STOPPING=1");
  parts_.state.store(ops::NodeState::stopping, std::memory_order_relaxed);
  if (parts_.node != nullptr) return parts_.node->stop();
  control_.stop.store(true, std::memory_order_relaxed);
}

void Node::on_progress() {
  std::uint64_t count = 0;
  [[maybe_unused]] const auto drained = ::read(control_.main_wake_fd, &count, sizeof count);
  parts_.node->release_recovered();
  const std::uint32_t port = control_.listen_port.load(std::memory_order_acquire);
  if (parts_.state.load(std::memory_order_relaxed) == ops::NodeState::starting && port != 0) {
    parts_.directory->write_port(static_cast<std::uint16_t>(port));
    parts_.log_ready(port);
    manager_.notify("READY=1");
  }
  if (port != 0) report_whether_serving(port);
  parts_.report_open_addresses();
  parts_.directory->save_authorization_state(control_.authorization_enforced.load(std::memory_order_relaxed));
}

// Updates the readiness state. A node without a quorum accepts connections but cannot serve requests.
void Node::report_whether_serving(std::uint32_t port) {
  const ops::NodeState now =
      control_.serves.load(std::memory_order_relaxed) ? ops::NodeState::ready : ops::NodeState::no_leader;
  const ops::NodeState before = parts_.state.load(std::memory_order_relaxed);
  if (now == before || before == ops::NodeState::stopping) return;
  parts_.state.store(now, std::memory_order_relaxed);
  if (now == ops::NodeState::ready) {
    if (before == ops::NodeState::no_leader)
      log_.info("leader_known",
                {{"cause", "a majority of the nodes is reachable, so the node serves clients"}});
    return manager_.notify("STATUS=Serving Kafka clients on port " + std::to_string(port));
  }
  log_.warn("no_leader",
            {{"cause", "this node knows no leader of any Raft group, so it cannot serve clients"},
             {"fix",
              "run esctl cluster status to check for stopped nodes, network failures, or data loss on a "
              "majority"}});
  manager_.notify("STATUS=Not serving clients: waiting for a majority of the nodes");
}

void Node::watch_cores() {
  std::vector<std::uint64_t> turns;
  // WAL recovery is one long event loop iteration, so it is not watched.
  if (control_.all_recovered.load(std::memory_order_relaxed)) {
    for (const auto& shard : parts_.node->shards()) turns.push_back(shard->turns());
  }
  if (manager_.watch(steady_now(), turns)) return;
  log_.error(
      "core_stuck",
      {{"cause", "a data core is making no progress, so the service manager will terminate this process"},
       {"fix", "report a bug with the core dump (coredumpctl) and the server log"}});
}

void Node::supervise() {
  const auto cores = static_cast<std::uint32_t>(parts_.node->shards().size());
  while (!control_.failed.load(std::memory_order_acquire) && !gives_up_start() &&
         control_.shards_stopped.load(std::memory_order_acquire) < cores) {
    pollfd waits[] = {{signal_fd_, POLLIN, 0}, {control_.main_wake_fd, POLLIN, 0}};
    ::poll(waits, 2, kHousekeepingMs);
    parts_.logger.drain();
    if ((waits[0].revents & POLLIN) != 0) on_signal();
    if ((waits[1].revents & POLLIN) != 0) on_progress();
    watch_cores();
    if (dpdk::take_reset())
      log_.error("lane_reset", {{"cause", "the network card was reset, so replication uses TCP"},
                                {"fix", "restart the node to use the datagram path again"}});
    parts_.certificates->watch(steady_now(), wall_ms());
  }
}

int Node::finish() {
  parts_.admin.reset();  // frees the port for a restart
  if (gives_up_start()) {
    log_.info("stopped", {{"cause", "shutdown was requested during startup"}});
    parts_.logger.drain();
    ::_exit(0);
  }
  if (control_.failed.load(std::memory_order_acquire)) {
    parts_.logger.drain();
    parts_.logger.set_synchronous(true);
    if (control_.restarts.load(std::memory_order_relaxed)) {
      log_.warn("starting_anew", {{"cause", control_.failure()}});
      const Status changed = control_.prepare_restart();
      // DPDK's descriptors would keep the network card busy across exec.
      if (parts_.config.tuning.net.datagram_path == DatagramBackend::dpdk)
        ::close_range(3, ~0u, CLOSE_RANGE_CLOEXEC);
      const std::string why = changed ? restart_process() : changed.error().message;
      log_.error("cannot_start_anew", {{"cause", why}, {"fix", "start escd again"}});
    }
    log_.error("exiting", {{"cause", control_.failure()}});
    // Exit immediately, so that the shards acknowledge nothing more. The next start recovers from disk.
    ::_exit(1);
  }
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
  parts_.logger.set_synchronous(true);
  parts_.logger.drain();
  parts_.close_cores();
  log_.info("stopped", {});
  return 0;
}

// Logs the findings. Returns false if the node cannot run on this machine.
bool Node::report_findings(std::span<const Finding> findings) {
  bool possible = true;
  for (const Finding& finding : findings) {
    if (finding.grade == Grade::failure) {
      possible = false;
      if (finding.fix.empty()) {
        log_.error("cannot_start", {{"cause", finding.says}});
      } else {
        log_.error("cannot_start", {{"cause", finding.subject + ": " + finding.says}, {"fix", finding.fix}});
      }
    } else if (finding.grade == Grade::risk || finding.warns) {
      log_.warn(finding.event, {{"cause", finding.says}, {"fix", finding.fix}});
    } else if (finding.grade == Grade::advice) {
      log_.info(finding.event, {{"cause", finding.says}, {"fix", finding.fix}});
    }
  }
  return possible;
}

// A new container or virtual machine often starts before its DNS record points to it.
std::vector<Finding> Node::check_and_wait_for_names(const topo::Topology& topology) {
  const Nanos deadline = steady_now() + kNameTimeout;
  for (bool logged = false;; logged = true) {
    std::vector<Finding> findings = check_start(parts_.config, topology, parts_.plan);
    const auto late = std::ranges::find(findings, kWaitsForName, &Finding::event);
    if (late == findings.end() || std::ranges::count(findings, Grade::failure, &Finding::grade) > 1 ||
        steady_now() >= deadline || control_.stop.load(std::memory_order_relaxed))
      return findings;
    if (!logged) {
      log_.warn("waiting_for_own_name",
                {{"cause", late->says}, {"seconds", kNameTimeout / kSecond}, {"fix", late->fix}});
      manager_.notify("STATUS=Waiting for DNS: " + late->says);
    }
    if (pollfd signal{signal_fd_, POLLIN, 0}; ::poll(&signal, 1, kResolveEveryMs) > 0) on_signal();
  }
}

int Node::run(const topo::Topology& topology) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  if (struct sigaction hangup{}; ::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
    sigaddset(&signals, SIGHUP);  // not under nohup(1)
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  signal_fd_ = ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  control_.main_wake_fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

  const std::vector<Finding> findings = check_and_wait_for_names(topology);
  if (gives_up_start()) return finish();
  if (!report_findings(findings)) return 1;
  parts_.cgroup_memory_bytes = topology.memory_bytes_max.value_or(UINT64_MAX);
  if (Status status = parts_.open(); !status) {
    log_.error("cannot_start", {{"cause", status.error().message}});
    return 1;
  }
  parts_.monitor_host(topology);
  start_cores();
  supervise();
  return finish();
}

}  // namespace

int run_node(const Config& config, const topo::Topology& topology, const topo::Plan& plan) {
  return Node(config, plan).run(topology);
}

}  // namespace esc::app
