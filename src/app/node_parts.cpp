#include "node_parts.h"

#include <pthread.h>
#include <sched.h>

#include <algorithm>
#include <chrono>

#include "authentication.h"
#include "capacity.h"
#include "datagram_path.h"
#include "disk_record.h"
#include "esc/app/build_info.h"
#include "esc/base/wall_clock.h"
#include "esc/host/descriptors.h"
#include "esc/http/site.h"
#include "esc/mirror/thread.h"
#include "esc/monitor/mirror_metrics.h"
#include "esc/shard/saved_layout.h"
#include "first_start.h"
#include "http_access.h"
#include "module_options.h"
#include "own_address.h"
#include "thread_memory.h"
#include "tuning_target.h"

namespace esc::app {
namespace {

constexpr std::uint32_t kMeshCapacity = 1024;
constexpr std::uint32_t kHttpConnectionsMax = 512;  // twice the stream limit, to leave room for /metrics

// Names the calling thread, pins it to the housekeeping CPUs, and gives it its own allocator arena.
void prepare_housekeeping_thread(const char* name, const topo::CpuSet& cpus) {
  ::pthread_setname_np(::pthread_self(), name);
  cpu_set_t set;
  CPU_ZERO(&set);
  for (const std::uint32_t cpu : cpus.to_vector()) CPU_SET(cpu, &set);
  (void)::pthread_setaffinity_np(::pthread_self(), sizeof set, &set);  // best effort
  use_own_arena();
}

void add_certificates(const Config& config, const ListenerCertificates& certificates,
                      shard::ShardOptions& options) {
  for (const NamedListener& listener : kafka_listeners(config)) {
    options.listener_tls.push_back({.credentials = certificates.credentials_of(listener.name),
                                    .certificates = listener.security.certificates});
  }
  for (const CertificateFiles* each : certificates.in_use())
    options.certificates.push_back(
        {.listener = each->config().listener, .credentials = &each->credentials()});
}

// The pointer is weak, because a node serves metrics for longer than its mirror thread runs.
std::function<void(std::string&)> mirror_metrics_writer(std::weak_ptr<broker::MirrorHost> mirrors,
                                                        const std::string& cluster_id) {
  return [weak = std::move(mirrors), labels = obs::Labels{{"cluster", cluster_id}}](std::string& out) {
    const auto host = weak.lock();
    const auto report = host == nullptr ? nullptr : host->progress();
    if (report != nullptr) monitor::write_mirror_metrics(*report, labels, out);
  };
}

}  // namespace

Nanos steady_now() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

NodeParts::NodeParts(const Config& configured, const topo::Plan& placement, int log_fd)
    : config(configured),
      plan(placement),
      logger(logger_options(config, log_fd, recent_log)),
      log(logger.source("main")),
      secret(secret_of_services(config)) {}

std::string NodeParts::kafka_address() const {
  const std::uint32_t port = control.listen_port.load(std::memory_order_acquire);
  if (port == 0) return {};
  return to_string(HostPort{local_host_for(config.kafka.listen.host), static_cast<std::uint16_t>(port)});
}

Status NodeParts::start_issuers(const NodeIdentity& identity) {
  issuers.emplace(config.oauth.all(), config.data_dir, files, log,
                  registry.scope({{"cluster", identity.cluster_id}}));
  return issuers->start([this] { prepare_housekeeping_thread("esc-issuer", plan.housekeeping_cpus); });
}

// HTTP requires authentication if kafka.listen does, or if ACLs are enforced.
bool NodeParts::requires_authentication() const {
  return !config.kafka.accepts_anonymous() || control.authorization_enforced.load(std::memory_order_relaxed);
}

// Opens the store for the console's 24-hour charts.
std::shared_ptr<ops::History> NodeParts::open_history() {
  auto history = ops::History::open(config.data_dir + "/history", wall_ms());
  if (history) return std::move(*history);
  log.warn(
      "history_not_kept",
      {{"cause", history.error().message},
       {"fix", "give the node's user write access to the file; until then, each restart clears the charts"}});
  return std::make_shared<ops::History>();
}

Status NodeParts::start_monitoring(const NodeIdentity& identity) {
  const auto pages =
      ops::node_pages(registry,
                      {.version = ESC_VERSION,
                       .commit = build_commit(),
                       .cluster_id = identity.cluster_id,
                       .node = std::to_string(config.node.id.value()),
                       .data_directory = config.data_dir,
                       .log_directory = config.wal_dir,
                       .write_more_metrics = mirror_metrics_writer(mirrors, identity.cluster_id)},
                      [this] { return state.load(std::memory_order_relaxed); });
  recorder.emplace(flight::RecorderOptions{.node = config.node.id,
                                           .cores = static_cast<std::uint32_t>(plan.cores.size()),
                                           .directory = config.data_dir + "/flight",
                                           .prepare_thread =
                                               [this](const char* name) {
                                                 prepare_housekeeping_thread(name, plan.housekeeping_cpus);
                                               }},
                   log, registry.scope({{"cluster", identity.cluster_id}}));
  const auto history = config.admin.listen ? open_history() : nullptr;
  if (Status status = start_admin(identity, pages, history); !status) return status;
  const bool has_console = config.admin.listen && http_access(config).read;
  inspector.emplace(NodeInspector::Sources{
      .plan = plan,
      .log = recent_log,
      .recorder = *recorder,
      .metrics_page = std::ranges::find(pages, ops::kMetricsPath, &ops::HttpPage::path)->make,
      .history = history,
      .cgroup_memory_bytes = cgroup_memory_bytes,
      .console_listen = has_console ? to_string(*config.admin.listen) : "",
      .console_tls = config.admin.tls,
      .uses_epoll = uses_epoll(config)});
  return {};
}

Status NodeParts::start_admin(const NodeIdentity& identity, const std::vector<ops::HttpPage>& pages,
                              std::shared_ptr<ops::History> history) {
  if (!config.admin.listen) return {};
  const HostPort address = *config.admin.listen;
  ops::HttpOptions options{
      .host = address.host,
      .port = address.port,
      .credentials = certificates->credentials_of(kHttpListener),
      .limits = {.connections_max = kHttpConnectionsMax},
      .prepare_thread = [this] { prepare_housekeeping_thread("esc-admin", plan.housekeeping_cpus); },
      .usage = http_usage.get()};
  const auto metrics = std::ranges::find(pages, ops::kMetricsPath, &ops::HttpPage::path);
  http::SiteOptions of_site = site_options(config, identity);
  of_site.requires_authentication = [this] { return requires_authentication(); };
  of_site.metrics_page = metrics->make;
  of_site.kafka_address = [this] { return kafka_address(); };
  of_site.secret = secret;
  if (config.oauth.configured()) of_site.issuers = &*issuers;
  of_site.time = [this] { return control.time(wall_ms(), steady_now()); };
  of_site.metrics = &registry;
  of_site.usage = http_usage;
  of_site.history = std::move(history);
  const auto site = http::make_site(std::move(of_site));
  auto server = ops::HttpServer::start(options, pages, site);
  const bool taken = !server && server.error().code == Errc::already_exists && !config.admin.listen_is_set;
  if (taken) {
    options.port = 0;
    server = ops::HttpServer::start(options, pages, site);
  }
  if (!server) {
    return fail(server.error().code, "admin.listen = \"" + to_string(address) +
                                         "\": " + server.error().message +
                                         "; to disable HTTP, set admin.listen = \"\"");
  }
  admin = std::move(*server);
  config.admin.listen->port = admin->port();  // other nodes forward HTTP requests to this port
  if (taken) {
    log.warn("admin_port_taken", {{"wanted", to_string(address)},
                                  {"used", to_string(HostPort{address.host, admin->port()})},
                                  {"fix", "set admin.listen to an unused address"}});
  }
  return {};
}

void NodeParts::start_mirrors() {
  mirror::ThreadOptions wanted = mirror_options(config);
  wanted.connector.own_address = [this] { return kafka_address(); };
  wanted.connector.secret = secret;
  wanted.prepare_thread = [this] { prepare_housekeeping_thread("esc-mirror", plan.housekeeping_cpus); };
  mirrors = mirror::start_thread(std::move(wanted), logger.source("mirror"));
}

Status NodeParts::create_cores(const NodeIdentity& identity) {
  const auto cores = static_cast<std::uint32_t>(plan.cores.size());
  const std::uint64_t descriptors = host::raise_descriptor_limit();
  const std::vector<catalog::User> users = node_users(secret, config.cluster.previous_secret);
  node = std::make_unique<shard::Node>(control, files, cores, kMeshCapacity);
  ports = open_datagram_path(config, plan, log);
  for (std::uint32_t core = 0; core < cores; ++core) {
    obs::Scope& metrics = registry.scope({{"cluster", identity.cluster_id}, {"core", std::to_string(core)}});
    io::LoopOptions of_loop = loop_options(config, plan, core, descriptors, metrics);
    if (core < ports.size()) of_loop.port = ports[core].get();
    of_loop.recorder = &recorder->core(CoreId(core));
    auto loop = io::KernelLoop::create(of_loop);
    if (!loop) return std::unexpected(std::move(loop.error()));
    loops.push_back(std::move(*loop));
    const std::string name = "core" + std::to_string(core);
    shard::ShardOptions options = shard_options(config, identity, plan, core);
    options.group.datagram_path.port = of_loop.port;
    options.group.recorder = options.broker.recorder = of_loop.recorder;
    options.broker.connections_max = of_loop.connections_max;
    if (core == 0) options.broker.http_usage = http_usage.get();
    options.broker.inspector = &*inspector;
    options.broker.mirrors = mirrors.get();
    options.broker.node_users = users;
    options.broker.enforces_without_catalog =
        directory->authorization_was_enforced() && shard::may_lack_catalog(files, config.data_dir);
    if (config.oauth.configured()) options.broker.tokens = &*issuers;
    add_certificates(config, *certificates, options);
    node->add_core(options, *loops.back(), logger.source(name), metrics);
  }
  const auto start_pool = [&](const char* name, std::uint32_t threads) {
    return std::make_unique<shard::SideThreadPool>(
        cores, threads, [this, name] { prepare_housekeeping_thread(name, plan.housekeeping_cpus); });
  };
  side_thread = start_pool("esc-side", plan.side_threads);
  control.side_thread = side_thread.get();
  file_thread = start_pool("esc-files", 1);
  control.file_thread = file_thread.get();
  control.save_group_count = [this](catalog::RaftGroupCount count) {
    return directory->set_groups(config, count.groups, count.later);
  };
  if (!certificates->in_use().empty()) {
    handshake_thread = start_pool("esc-tls", plan.side_threads);
    control.handshake_thread = handshake_thread.get();
  }
  if (config.cluster.nodes.size() >= 2) {      // other nodes may use TLS regardless of the local peer.tls
    link_thread = start_pool("esc-links", 1);  // the number of peer handshakes does not grow with the load
    control.link_thread = link_thread.get();
  }
  return {};
}

void NodeParts::report_new_data(const NodeIdentity& identity) {
  if (identity.has_replaced_disk) {
    return log.warn(
        "disk_replaced",
        {{"directory", config.data_dir},
         {"cause",
          "the node had its data on another file system, so it waits for a copy from the other nodes"},
         {"fix",
          "if no node has the data, mount their disks or restore a backup; to start a new cluster, "
          "delete the file in the field record on all nodes"},
         {"record", disk_record_path(config.data_dir)}});
  }
  log.info(
      "data_new",
      {{"directory", config.data_dir},
       {"cause", "the directory was empty, so this node starts without data"},
       {"fix",
        "this is normal at the first start; otherwise stop the node, then mount its data disk or correct "
        "data_dir"}});
}

void NodeParts::report_open_addresses() {
  const bool enforced = control.authorization_enforced.load(std::memory_order_relaxed);
  if (std::exchange(reported_enforcement_, enforced) == enforced) return;
  const std::vector<std::string> open = enforced ? std::vector<std::string>() : open_addresses(config);
  open_address_count_->set(std::ssize(open));
  if (open.empty()) return;
  std::string all;
  for (const std::string& address : open) all += (all.empty() ? "" : ", ") + address;
  log.warn("open_to_others",
           {{"addresses", std::string_view(all)},
            {"cause", "clients on these addresses can read, write and delete without authentication"},
            {"fix", "enable authentication with esctl secure; until then, restrict access with a firewall"}});
}

void NodeParts::log_warnings() {
  for (const std::string& warning : plan.warnings) log.warn("placement", {{"warning", warning}});
  for (const std::string& warning : config_warnings(config))
    log.warn("configuration", {{"warning", warning}});
  if (config.kafka.advertise && is_any_address(config.kafka.advertise->host))
    log.warn("configuration", {{"warning", "kafka.advertise = \"" + to_string(*config.kafka.advertise) +
                                               "\" is a wildcard address, so the node advertises \"" +
                                               to_string(advertised_address(config)) +
                                               "\"; set the address that clients should use"}});
}

Status NodeParts::read_certificates(const NodeIdentity& identity) {
  certificates.emplace(
      config, files, log, registry.scope({{"cluster", identity.cluster_id}}),
      std::make_shared<tls::LinkKeys>(secret, config.cluster.previous_secret, tls::KeyUse::internal_clients));
  return certificates->read();
}

Status NodeParts::open() {
  const auto cores = static_cast<std::uint32_t>(plan.cores.size());
  auto opened = DataDirectory::open(config, default_raft_groups(config, cores));
  if (!opened) return std::unexpected(std::move(opened.error()));
  const NodeIdentity& identity = directory.emplace(std::move(*opened)).identity();
  if (directory->is_new()) report_new_data(identity);
  record_disk(config, identity.cluster_id);
  control.authorization_enforced.store(config.dynamic.authorization == settings::AuthorizationMode::on ||
                                           directory->authorization_was_enforced(),
                                       std::memory_order_relaxed);
  log_warnings();
  open_address_count_ =
      &registry.scope({{"cluster", identity.cluster_id}})
           .gauge("esc_open_addresses",
                  "Number of addresses on which remote clients have access without authentication.");
  report_open_addresses();
  if (Status status = read_certificates(identity); !status) return status;
  if (Status status = start_issuers(identity); !status) return status;
  start_mirrors();
  if (Status status = start_monitoring(identity); !status) return status;
  return create_cores(identity);
}

void NodeParts::monitor_host(const topo::Topology& topology) {
  drift_monitor.emplace(tuning_target(config, topology, plan),
                        registry.scope({{"cluster", directory->identity().cluster_id}}), log,
                        [this] { prepare_housekeeping_thread("esc-host", plan.housekeeping_cpus); });
}

void NodeParts::log_ready(std::uint32_t port) const {
  const std::string http =
      admin == nullptr ? "off" : to_string(HostPort{config.admin.listen->host, admin->port()});
  log.info("ready", {{"kafka", config.kafka.listen.host + ":" + std::to_string(port)},
                     {"admin", http},
                     {"data", config.data_dir},
                     {"profile", config.profile},
                     {"cores", plan.cores.size()},
                     {"groups", directory->identity().groups},
                     {"cluster_id", directory->identity().cluster_id},
                     {"name", config.node.name.empty() ? own_host_name() : config.node.name}});
}

void NodeParts::close_cores() {
  // Stop these threads first. They may still use the shards' memory for clients that have disconnected.
  for (auto* const thread : {&side_thread, &handshake_thread, &link_thread, &file_thread}) thread->reset();
  node.reset();
  loops.clear();
  mirrors.reset();
  // The socket is missing if the file system does not support sockets.
  static_cast<void>(files.remove(own_socket(config)).has_value());
}

}  // namespace esc::app
