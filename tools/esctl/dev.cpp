#include "dev.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "canary.h"
#include "context_store.h"
#include "json.h"
#include "node_status.h"
#include "table.h"

namespace esc::esctl {

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

Result<std::string> directory_of(const DevOptions& dev) {
  if (!dev.directory.empty()) return dev.directory;
  return LocalCluster::default_directory();
}

// The settings asked for, on top of those the directory has.
Result<LocalCluster> prepare(const std::string& directory, const DevOptions& dev) {
  const auto existing = LocalCluster::open(directory);
  if (!existing && existing.error().code != Errc::not_found) return existing;
  LocalClusterSettings wanted = existing ? existing->settings() : LocalClusterSettings{};
  if (existing && dev.nodes && *dev.nodes != existing->nodes()) {
    return fail(Errc::already_exists,
                fmt::format("{} contains a cluster of {} nodes, not {}. Specify another directory with "
                            "--dir, or remove this cluster with esctl dev down --remove-data",
                            directory, existing->nodes(), *dev.nodes));
  }
  wanted.nodes = dev.nodes.value_or(wanted.nodes);
  wanted.kafka_port = dev.kafka_port.value_or(wanted.kafka_port);
  wanted.profile = dev.profile.value_or(wanted.profile);
  if (!dev.sets.empty()) wanted.sets = dev.sets;
  if (existing && existing->running() > 0) {
    const LocalClusterSettings& now = existing->settings();
    if (wanted.kafka_port == now.kafka_port && wanted.profile == now.profile && wanted.sets == now.sets)
      return existing;
    return fail(Errc::busy,
                fmt::format("the cluster in {} is running with different settings. Run esctl dev down first",
                            directory));
  }
  return LocalCluster::configure(directory, wanted);
}

using Nodes = std::vector<std::uint32_t>;

// Every free port is checked before the first node starts. Adds those that were started.
Status start_missing(const LocalCluster& cluster, Nodes& started) {
  for (std::uint32_t node = 1; node <= cluster.nodes(); ++node) {
    if (cluster.process(node)) continue;
    if (const auto free = cluster.check_ports(node); !free) return free;
  }
  for (std::uint32_t node = 1; node <= cluster.nodes(); ++node) {
    if (cluster.process(node)) continue;
    if (const auto status = cluster.start(node); !status) return status;
    started.push_back(node);
  }
  return {};
}

Json nodes_json(const LocalCluster& cluster) {
  Json nodes = Json::array();
  for (std::uint32_t node = 1; node <= cluster.nodes(); ++node) {
    const auto process = cluster.process(node);
    Json json = Json::object();
    json.set("id", node)
        .set("running", process.has_value())
        .set("pid", process ? Json(process->pid) : Json());
    json.set("kafka", cluster.kafka_address(node)).set("data", cluster.data_path(node));
    const auto metrics = cluster.metrics_url(node);
    json.set("metrics", metrics ? Json(*metrics) : Json());
    const auto console = cluster.console_url(node);
    json.set("console", console ? Json(*console) : Json());
    nodes.push(json.set("log", cluster.log_path(node)));
  }
  return nodes;
}

std::string nodes_text(const LocalCluster& cluster) {
  using enum Table::Align;
  Table table(
      {{"NODE", right}, {"STATE", left}, {"PID", right}, {"KAFKA", left}, {"METRICS", left}, {"LOG", left}});
  for (std::uint32_t node = 1; node <= cluster.nodes(); ++node) {
    const auto process = cluster.process(node);
    table.add({std::to_string(node), process ? "running" : "stopped",
               process ? std::to_string(process->pid) : "", cluster.kafka_address(node),
               cluster.metrics_url(node).value_or(""), cluster.log_path(node)});
  }
  const auto console = cluster.console_url(1);
  return table.text() + (console ? fmt::format("\nWeb console: {}\n", *console) : "");
}

CanaryResult commit_in_all_raft_groups(const LocalCluster& cluster, Deadline deadline) {
  return commit_canary(cluster.admin_addresses(), cluster.default_raft_groups(), deadline,
                       RaftGroupCount::as_reported);
}

// A majority commits; the last node may still be on its way.
Status all_respond(const LocalCluster& cluster, Deadline deadline) {
  for (const std::string& address : cluster.admin_addresses()) {
    if (const auto client = connect_to(address, deadline); !client) return std::unexpected(client.error());
  }
  return {};
}

// A node that was about to end when it was found running is started as well; one that ends after its start
// here is an error.
Status start_all(const LocalCluster& cluster, Deadline deadline, Nodes& started) {
  const auto reservations = cluster.reserve_ports();
  if (!reservations) return std::unexpected(reservations.error());
  while (true) {
    if (const auto status = start_missing(cluster, started); !status) return status;
    const auto ready = wait_until_ready(cluster, deadline);
    if (ready) return {};
    const bool own_end =
        std::ranges::any_of(started, [&](std::uint32_t node) { return !cluster.process(node); });
    if (ready.error().code != Errc::closed || own_end) return std::unexpected(ready.error());
  }
}

std::string bootstrap_of(const LocalCluster& cluster) {
  return fmt::format("{}", fmt::join(cluster.kafka_addresses(), ","));
}

// Without a replication factor, a further node would only copy all partitions.
Status ensure_replication_factor(const Options& options) {
  const auto report = report_cluster(options.addresses(), options.deadline());
  if (!report) return std::unexpected(report.error());
  const wire::NodeStatusResponse* const controller = report->controller_status();
  if (controller != nullptr && controller->replication_factor != 0) return {};
  return set_settings(options, {.settings = {"default.replication.factor=3"}});
}

}  // namespace

Result<LocalCluster> open_local_cluster(const std::string& directory) {
  const auto path = directory_of({.directory = directory});
  if (!path) return std::unexpected(path.error());
  return LocalCluster::open(*path);
}

Result<std::size_t> wait_until_ready(const LocalCluster& cluster, Deadline deadline) {
  std::string failure = "no node has responded yet";
  while (Clock::now() < deadline) {
    if (const auto running = cluster.check_running(); !running) return std::unexpected(running.error());
    // Short, so that the end of a node is noticed; long enough for an election.
    const auto slice = std::min(deadline, Clock::now() + milliseconds(500));
    const auto canary = commit_in_all_raft_groups(cluster, slice);
    if (canary.all()) {
      const auto answered = all_respond(cluster, slice);
      if (answered) return canary.partitions.size();
      failure = answered.error().message;
      std::this_thread::sleep_for(milliseconds(5));
      continue;
    }
    failure = canary.first_error();
  }
  return fail(Errc::timeout,
              fmt::format("not all Raft groups committed a canary record in time ({}). The nodes are still "
                          "running. Check their server logs, or wait longer with --timeout SECONDS",
                          failure));
}

bool rejects_plain_clients(const LocalCluster& cluster, Deadline deadline) {
  auto client = connect_to(cluster.kafka_address(1), deadline);
  const auto metadata = client ? metadata_of(*client, {}) : std::unexpected(client.error());
  return !metadata && metadata.error().code != Errc::timeout;
}

Result<ExitCode> dev_up(const Options& options, const DevOptions& dev) {
  const auto began = Clock::now();
  const auto directory = directory_of(dev);
  if (!directory) return std::unexpected(directory.error());
  const auto before = LocalCluster::open(*directory);
  const auto cluster = prepare(*directory, dev);
  if (!cluster) return std::unexpected(cluster.error());
  Nodes started;
  const auto ready = start_all(*cluster, options.deadline(), started);
  if (!ready && ready.error().code == Errc::closed && started.size() == cluster->nodes()) {
    // Nothing is left of a start that failed, and the next one does not take a mistyped setting over.
    (void)cluster->stop_all(milliseconds(5000));
    (void)LocalCluster::configure(
        *directory, before ? before->settings() : LocalClusterSettings{.nodes = cluster->nodes()});
  }
  if (!ready) return std::unexpected(ready.error());
  const auto elapsed = std::chrono::duration_cast<milliseconds>(Clock::now() - began).count();
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("directory", cluster->directory()).set("bootstrap", bootstrap_of(*cluster));
    json.set("started", started.size()).set("ready_ms", elapsed).set("nodes", nodes_json(*cluster));
    fmt::print("{}\n", json.text());
    return kExitOk;
  }
  fmt::print("{} node{} started. All Raft groups accept writes ({} ms).\n\n{}\nBootstrap: {}\n",
             started.size(), started.size() == 1 ? "" : "s", elapsed, nodes_text(*cluster),
             bootstrap_of(*cluster));
  if (rejects_plain_clients(*cluster, options.deadline()))
    fmt::print(
        "Clients need TLS or authentication (see --command-config). To create the first user, run\n"
        "esctl user create NAME --administrator, and pass this path with --socket: {}\n",
        shown(cluster->admin_addresses().front()));
  const std::string named = environment_value("ESC_CONTEXT");
  const auto context = load_context(named.empty() ? current_context().value_or("") : named);
  if (context && context->bootstrap != bootstrap_of(*cluster))
    fmt::print("Other commands use context {} ({}). To reach this cluster, pass --bootstrap.\n",
               context->name, shown(context->bootstrap));
  return kExitOk;
}

Status dev_add_node(const Options& options, const DevOptions& dev) {
  const auto before = open_local_cluster(dev.directory);
  if (!before) return std::unexpected(before.error());
  if (before->nodes() == 1 || before->nodes() == LocalCluster::kNodesMax) {
    return fail(Errc::unsupported,
                "only a development cluster of two to eight nodes can grow. Create one in another "
                "directory with esctl dev up --dir DIRECTORY");
  }
  if (before->running() == 0)
    return fail(Errc::closed, "no node is running; start the cluster with esctl dev up");
  LocalClusterSettings settings = before->settings();
  const std::uint32_t node = ++settings.nodes;
  ++settings.added;
  Options local = options;
  local.bootstrap = bootstrap_of(*before);
  if (Status status = before->check_ports(node); !status) return status;
  if (Status status = ensure_replication_factor(local); !status) return status;
  const auto cluster = LocalCluster::configure(before->directory(), settings);
  if (!cluster) return std::unexpected(cluster.error());
  if (Status status = cluster->start(node); !status) return status;
  return node_add(local, {.id = static_cast<std::int32_t>(node),
                          .peer = fmt::format("127.0.0.1:{}", cluster->peer_port(node)),
                          .kafka = cluster->kafka_address(node),
                          .rack = {}});
}

Result<ExitCode> dev_down(const Options& options, const DevOptions& dev) {
  const auto cluster = open_local_cluster(dev.directory);
  if (!cluster && cluster.error().code == Errc::not_found) {
    fmt::print("{}", options.output == Output::json ? "{\n  \"stopped\": 0,\n  \"killed\": 0\n}\n"
                                                    : "Nothing to stop.\n");
    return kExitOk;
  }
  if (!cluster) return std::unexpected(cluster.error());
  const std::uint32_t running = cluster->running();
  const std::uint32_t killed = cluster->stop_all(milliseconds(options.timeout_ms()));
  if (dev.remove_data) {
    if (const auto removed = cluster->remove(); !removed) return std::unexpected(removed.error());
  }
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("directory", cluster->directory()).set("stopped", running).set("killed", killed);
    fmt::print("{}\n", json.set("data_removed", dev.remove_data).text());
    return kExitOk;
  }
  fmt::print("{} node{} stopped{}{}.\n", running, running == 1 ? "" : "s",
             killed == 0 ? "" : fmt::format(", {} of them by SIGKILL after {} s", killed, options.timeout_s),
             dev.remove_data ? fmt::format("; {} removed", cluster->directory()) : "");
  return kExitOk;
}

Result<ExitCode> dev_status(const Options& options, const DevOptions& dev) {
  const auto cluster = open_local_cluster(dev.directory);
  if (!cluster) return std::unexpected(cluster.error());
  const std::uint32_t running = cluster->running();
  const auto deadline = std::min(options.deadline(), Clock::now() + milliseconds(2000));
  Result<CanaryResult> canary = fail(Errc::closed, "no node is running; start the cluster with esctl dev up");
  if (running > 0) canary = commit_in_all_raft_groups(*cluster, deadline);
  const bool commits = canary && canary->all();
  const Status answers = commits && running == cluster->nodes() ? all_respond(*cluster, deadline) : Status();
  const bool whole = running == cluster->nodes() && answers;
  const ExitCode code = !commits ? kExitUnhealthy : whole ? kExitOk : kExitDegraded;
  const std::string failure = !commits && canary ? canary->first_error()
                              : !commits         ? canary.error().message
                              : !answers         ? answers.error().message
                                                 : "";
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("directory", cluster->directory()).set("bootstrap", bootstrap_of(*cluster));
    json.set("health", health_name(code)).set("trouble", failure.empty() ? Json() : Json(failure));
    json.set("groups", canary ? canary->partitions.size() : cluster->default_raft_groups());
    json.set("groups_committing", canary ? canary->committed() : 0);
    fmt::print("{}\n", json.set("nodes", nodes_json(*cluster)).text());
    return code;
  }
  fmt::print(
      "Cluster in {}: {}\n{} of {} nodes running. A canary record {}\n{}\n{}\nBootstrap: {}\n",
      cluster->directory(), health_name(code), running, cluster->nodes(),
      commits ? "was committed in all Raft groups" : "was not committed in all Raft groups: " + failure,
      answers ? "" : failure + "\n", nodes_text(*cluster), bootstrap_of(*cluster));
  return code;
}

}  // namespace esc::esctl
