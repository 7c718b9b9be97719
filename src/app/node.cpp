#include "esc/app/node.h"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <random>
#include <thread>
#include <vector>

#include "certificate_files.h"
#include "config_key.h"
#include "data_directory.h"
#include "descriptors.h"
#include "esc/app/build_info.h"
#include "esc/base/wall_clock.h"
#include "esc/http/site.h"
#include "esc/io/loop_waker.h"
#include "esc/io/posix_files.h"
#include "esc/io/uring_loop.h"
#include "esc/logfmt/frame.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/ops/history.h"
#include "esc/ops/http_server.h"
#include "esc/ops/pages.h"
#include "esc/shard/shard.h"
#include "esc/shard/side_thread.h"
#include "http_access.h"
#include "issuer_keys.h"
#include "lane.h"
#include "listening.h"
#include "logins.h"
#include "own_address.h"
#include "requirements.h"
#include "service_manager.h"
#include "thread_memory.h"

namespace esc::app {
namespace {

constexpr std::uint32_t kMeshCapacity = 1024;
// The kernel's limit. No wait is longer, so that a core that spins never gets to the sleep behind the
// polling.
constexpr Nanos kCardPolling = 10 * kMillisecond;
constexpr int kHousekeepingMs = 50;
constexpr std::uint32_t kHttpConnectionsMax = 512;  // twice the streams, so that metrics find a place
constexpr std::int64_t kMessageBytesLimit = 32 * std::int64_t{kMiB};  // for a topic that says so

obs::Level to_level(LogLevel level) {
  return static_cast<obs::Level>(3 - static_cast<int>(level));
}

shard::Idle to_idle(topo::IdleStrategy strategy) {
  switch (strategy) {
    case topo::IdleStrategy::park: return shard::Idle::park;
    case topo::IdleStrategy::adaptive: return shard::Idle::adaptive;
    case topo::IdleStrategy::spin: return shard::Idle::spin;
  }
  ESC_UNREACHABLE("idle strategy");
}

// The clock of the data cores.
Nanos steady_now() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

coord::Options coordinator_options(const TuningConfig& tuning) {
  const ConsumerGroupTuning& groups = tuning.consumer_groups;
  coord::Options options;
  options.initial_rebalance_delay = Nanos{groups.initial_rebalance_delay_ms} * kMillisecond;
  options.session_timeout_ms_min = static_cast<std::int32_t>(groups.session_timeout_min_ms);
  options.session_timeout_ms_max = static_cast<std::int32_t>(groups.session_timeout_max_ms);
  options.consumer_times.heartbeat_interval_ms = static_cast<std::int32_t>(groups.heartbeat_interval_ms);
  options.consumer_times.session_timeout_ms = static_cast<std::int32_t>(groups.session_timeout_ms);
  options.group_members_max = groups.members_max;
  options.groups_max = groups.groups_max;
  options.state_bytes_max = groups.state_bytes_max;
  options.offsets_retention_ms = groups.offsets_retention_ms;
  // A command must fit a frame, whose rest is headers and padding.
  options.command_bytes_max = std::min(options.command_bytes_max, tuning.batch.frame_bytes_max / 2);
  return options;
}

txn::Options transaction_options(const TransactionTuning& tuning) {
  txn::Options options;
  options.timeout_max_ms = static_cast<std::int32_t>(tuning.timeout_max_ms);
  options.id_expiration_ms = tuning.id_expiration_ms;
  options.state_bytes_max = tuning.state_bytes_max;
  return options;
}

// Clients cannot connect to an address that only means "all".
HostPort advertised_address(const Config& config) {
  const std::string& listens = config.kafka.listen.host;
  HostPort advertised = config.kafka.advertise.value_or(config.kafka.listen);
  if (is_any_address(advertised.host)) advertised.host = is_any_address(listens) ? own_address() : listens;
  return advertised;
}

// For people: without the quotes of the file.
std::string shown_value(const Config& config, const ConfigKey& key) {
  std::string value = print_key(config, key);
  const bool quoted = value.size() >= 2 && value.front() == '"' && value.back() == '"';
  return quoted ? value.substr(1, value.size() - 2) : value;
}

std::vector<broker::FileSetting> file_settings(const Config& config) {
  std::vector<broker::FileSetting> settings;
  const Config built_in;
  for (const ConfigKey& key : config_keys()) {
    const broker::ConfigType type = key.kind == KeyKind::boolean ? broker::ConfigType::boolean
                                    : key.kind == KeyKind::count ? broker::ConfigType::int64
                                                                 : broker::ConfigType::string;
    settings.push_back({.key = key.path,
                        .value = shown_value(config, key),
                        .unless_set = shown_value(built_in, key),
                        .type = type,
                        .secret = key.secret,
                        .meaning = key.meaning});
  }
  return settings;
}

replica::GroupOptions group_options(const Config& config, const NodeIdentity& identity) {
  const TuningConfig& tuning = config.tuning;
  replica::GroupOptions group;
  group.node = config.node.id;
  // Who joins founds nothing: without voters to be it waits for a cluster's word.
  for (const ClusterNode& node : config.cluster.nodes) {
    if (!config.cluster.join) group.members.voters.push_back(node.id);
  }
  group.timeouts = {.heartbeat_interval = Nanos{tuning.raft.heartbeat_ms} * kMillisecond,
                    .election_timeout_min = Nanos{tuning.raft.election_min_ms} * kMillisecond,
                    .election_timeout_max = Nanos{tuning.raft.election_max_ms} * kMillisecond,
                    .disk_stall = Nanos{tuning.raft.disk_stall_ms} * kMillisecond};
  group.began_alone = identity.began_alone;
  group.cluster_id = identity.cluster_number;
  group.frame_bytes_max = std::min(tuning.batch.frame_bytes_max, logfmt::kPayloadBytesMax);
  group.batch_events_max = tuning.batch.events_max;
  group.batch_delay = Nanos{tuning.batch.delay_us} * kMicrosecond;
  group.checkpoint_interval = Nanos{tuning.checkpoint.interval_ms} * kMillisecond;
  group.checkpoint_bytes = tuning.checkpoint.bytes;
  group.compaction_bytes_per_second = tuning.compaction.bytes_per_second;
  group.compaction_memory_bytes = tuning.compaction.memory_bytes;
  group.retention_interval = Nanos{tuning.retention_check_interval_ms} * kMillisecond;
  group.wal.cluster_id = identity.cluster_number;
  group.wal.node = config.node.id;
  group.wal.segment_bytes = tuning.wal.segment_bytes;
  group.wal.bytes_max = tuning.wal.bytes_max;
  group.wal.spares_min = tuning.wal.spare_segments;
  group.wal.depth = tuning.wal.depth;
  return group;
}

broker::MoreListener more_listener(const ListenerConfig& config, NodeId own) {
  broker::MoreListener listener;
  for (const ListenerConfig::Told& told : config.advertise) {
    listener.addresses.push_back({.node = told.node == NodeId(0) ? own : told.node,
                                  .host = told.address.host,
                                  .port = told.address.port});
  }
  if (config.advertise.empty())
    listener.addresses.push_back({.node = own, .host = config.listen.host, .port = config.listen.port});
  return listener;
}

broker::BrokerOptions broker_options(const Config& config, const NodeIdentity& identity) {
  const TuningConfig& tuning = config.tuning;
  broker::BrokerOptions broker;
  broker.node = config.node.id;
  broker.cluster_id = identity.cluster_id;
  for (const ClusterNode& node : config.cluster.nodes) {
    broker.nodes.push_back({.node = node.id,
                            .host = node.kafka.host,
                            .port = node.kafka.port,
                            .peer_host = node.peer.host,
                            .peer_port = node.peer.port});
  }
  const HostPort advertised = advertised_address(config);
  broker.advertised_host = advertised.host;
  broker.advertised_port = advertised.port;
  broker.open_addresses = static_cast<std::uint32_t>(open_addresses(config).size());
  for (const ListenerConfig& listener : config.kafka.listeners)
    broker.more_listeners.push_back(more_listener(listener, config.node.id));
  broker.listener_rules = listener_rules(config);
  broker.audit = config.audit.log || config.audit.topic;
  broker.audit_topic = config.audit.topic;
  broker.principal_rules = config.tls.principal_rules;
  broker.auto_create_topics = config.topics.auto_create;
  broker.default_partitions = static_cast<std::int32_t>(config.topics.default_partitions);
  broker.topic_defaults = {config.topics.retention_ms, config.topics.retention_bytes,
                           static_cast<std::int64_t>(config.topics.segment_bytes),
                           static_cast<std::int64_t>(config.topics.max_message_bytes)};
  broker.topic_defaults.message_bytes_limit =
      std::max(kMessageBytesLimit, broker.topic_defaults.max_message_bytes);
  broker.groups = identity.groups;
  broker.later_groups = identity.later_groups;
  broker.request_bytes_max = tuning.limits.request_bytes_max;
  broker.connection_requests_max = tuning.limits.connection_requests_max;
  broker.connection_bytes_max = tuning.limits.connection_bytes_max;
  broker.leader_patience =
      std::max(broker.leader_patience, 2 * Nanos{tuning.raft.election_max_ms} * kMillisecond);
  broker.connection_idle = tuning.limits.connection_idle_ms * kMillisecond;
  broker.fetch_session_bytes = tuning.limits.fetch_session_bytes;
  broker.topics_max = tuning.limits.topics_max;
  broker.partitions_max = tuning.limits.partitions_max;
  broker.request_pool_bytes = tuning.memory.request_bytes;
  broker.response_pool_bytes = tuning.memory.fetch_bytes;
  broker.receive_buffers = tuning.memory.receive_buffer_count;
  broker.groups_options = coordinator_options(tuning);
  broker.transactions = transaction_options(tuning.transactions);
  broker.log_level = to_level(config.log.level);
  broker.file_settings = file_settings(config);
  return broker;
}

shard::ShardOptions shard_options(const Config& config, const NodeIdentity& identity, const topo::Plan& plan,
                                  std::uint32_t core) {
  const TuningConfig& tuning = config.tuning;
  shard::ShardOptions options;
  options.core = CoreId(core);
  options.groups = identity.groups;
  options.later_groups = identity.later_groups;
  if (plan.cores[core].pinned) options.cpu = plan.cores[core].cpu;
  options.idle = to_idle(plan.idle);
  options.idle_spin = Nanos{tuning.idle_spin_us} * kMicrosecond;
  options.frame_arena_bytes = tuning.memory.frame_arena_bytes;
  options.listen_host = listening_host(config.kafka.listen.host);
  options.listen_port = config.kafka.listen.port;
  for (const ListenerConfig& listener : config.kafka.listeners)
    options.more_listeners.push_back({.host = listening_host(listener.listen.host),
                                      .port = listener.listen.port,
                                      .tls = listener.tls,
                                      .certificates = listener.certificates});
  options.own_socket = own_socket(config);
  options.data_directory = config.data_dir;
  options.wal_directory = config.wal_dir;
  options.seed = std::random_device{}();

  options.cluster_secret = config.cluster.secret;
  options.previous_cluster_secret = config.cluster.previous_secret;
  options.peer_tls = config.peer.tls;
  for (const ClusterNode& node : config.cluster.nodes) {
    if (node.id == config.node.id) {
      options.peer_listen_host = listening_host(node.peer.host);
      options.peer_listen_port = node.peer.port;
    } else {
      options.peers.push_back({node.id, node.peer.host, node.peer.port});
    }
  }
  options.takes_group_count = config.groups == 0 && !identity.began_alone;
  options.group = group_options(config, identity);
  options.broker = broker_options(config, identity);
  return options;
}

io::LoopOptions loop_options(const Config& config, const topo::Plan& plan, std::uint32_t connections,
                             obs::Scope& metrics) {
  io::LoopOptions options;
  options.connections_max = connections;
  options.receive_buffers = config.tuning.memory.receive_buffer_count;
  options.receive_buffer_bytes = config.tuning.memory.receive_buffer_bytes;
  options.spin_yield = plan.idle != topo::IdleStrategy::park;
  if (may_poll_cards(config, plan)) options.poll_cards = options.sleep_max = kCardPolling;
  options.polls_card =
      &metrics.gauge("esc_polls_card", "1 while the core polls a network card when it spins.");
  options.worker_cpus = plan.io_worker_cpus.to_vector();
  if (!config.tuning.net.zero_copy_send) options.zero_copy_bytes_min = 0;
  options.data_directory = config.data_dir;
  options.log_directory = config.wal_dir;
  options.direct_write_times =
      &metrics.histogram("esc_log_write_seconds",
                         "A durable write of the write-ahead log, from its submission to its completion.",
                         obs::Unit::nanoseconds_as_seconds);
  options.zero_copy_sends =
      &metrics.counter("esc_zero_copy_sends_total", "Sends to other nodes handed over without a copy.");
  options.zero_copy_ended = &metrics.counter(
      "esc_zero_copy_ended_total", "Connections between nodes whose sends the kernel copies after all.");
  return options;
}

// The same program with the same arguments in this process: service managers notice nothing, and nothing is
// left of what the shards had in memory or on its way to the disk. Returns only with why it failed.
std::string start_anew() {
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

// A thread beside the data cores: named, on the CPUs that the plan leaves to such, with memory of its own.
void prepare_housekeeping_thread(const char* name, const topo::CpuSet& cpus) {
  ::pthread_setname_np(::pthread_self(), name);
  cpu_set_t set;
  CPU_ZERO(&set);
  for (const std::uint32_t cpu : cpus.to_vector()) CPU_SET(cpu, &set);
  (void)::pthread_setaffinity_np(::pthread_self(), sizeof set, &set);  // a wish: it runs anywhere
  use_own_arena();
}

class Node {
 public:
  Node(const Config& config, const topo::Plan& plan)
      : config_(config),
        plan_(plan),
        logger_(
            {.level = to_level(config.log.level),
             .format = config.log.format == LogFormat::json ? obs::LogFormat::json : obs::LogFormat::text}),
        log_(logger_.source("main")),
        secret_(secret_of_services(config)) {}

  int run(std::span<const Finding> findings);

 private:
  [[nodiscard]] bool tell_findings(std::span<const Finding> findings);
  [[nodiscard]] Status start_issuer_keys(const NodeIdentity& identity);
  [[nodiscard]] Status start_admin(const NodeIdentity& identity);
  [[nodiscard]] std::shared_ptr<ops::History> open_history();
  // Where this node takes Kafka's clients, for itself; empty: not yet.
  [[nodiscard]] std::string kafka_address() const;
  [[nodiscard]] bool needs_login() const;
  [[nodiscard]] Status start(const NodeIdentity& identity);
  void supervise(const DataDirectory& directory);
  void on_signal();
  void stop(std::string_view signal);
  [[nodiscard]] bool gives_up_start();
  void on_progress(const DataDirectory& directory);
  void tell_whether_serving(std::uint32_t port);
  void watch_cores();
  [[nodiscard]] Status take_groups(DataDirectory& directory) const;
  int finish(DataDirectory& directory);
  void tell_new_data();
  void tell_open_addresses(const NodeIdentity& identity);
  int refuse_start(const std::string& cause);

  Config config_;
  const topo::Plan& plan_;
  obs::Logger logger_;
  obs::LogSource log_;
  const std::string secret_;  // of the node's own services
  obs::Registry registry_;
  shard::NodeControl control_;
  io::PosixFiles files_;
  io::LoopWaker waker_;
  std::optional<CertificateFiles> certificate_;  // where a listener, or HTTP, has TLS
  std::optional<IssuerKeys> issuer_keys_;        // where clients log in by tokens
  io::Ports ports_;                              // of the first cores, for their lanes
  std::vector<std::unique_ptr<io::UringLoop>> loops_;
  std::unique_ptr<shard::Mesh> mesh_;
  std::vector<std::unique_ptr<shard::Shard>> shards_;
  std::unique_ptr<shard::SideThread> side_thread_;  // ends before the cores' memory does
  std::unique_ptr<shard::SideThread> handshake_thread_;
  std::unique_ptr<shard::SideThread> link_thread_;
  std::vector<std::thread> threads_;
  std::atomic<ops::NodeState> state_{ops::NodeState::starting};
  std::unique_ptr<ops::HttpServer> admin_;  // reads registry_ and state_
  int signal_fd_ = -1;
  const bool at_terminal_ = ::isatty(STDIN_FILENO) != 0 || ::isatty(STDERR_FILENO) != 0;
  ServiceManager manager_;
};

std::string Node::kafka_address() const {
  const std::uint32_t port = control_.listen_port.load(std::memory_order_acquire);
  if (port == 0) return {};
  const std::string& host = config_.kafka.listen.host;
  return to_string(HostPort{is_any_address(host) ? "127.0.0.1" : host, static_cast<std::uint16_t>(port)});
}

Status Node::start_issuer_keys(const NodeIdentity& identity) {
  obs::Gauge& read_at = registry_.scope({{"cluster", identity.cluster_id}})
                            .gauge("esc_issuer_keys_read_seconds",
                                   "When the keys of the issuer of tokens were read last, in seconds since "
                                   "1970; 0: not since the start, or there is none.");
  if (!config_.oauth.configured()) return {};
  issuer_keys_.emplace(config_, files_, log_, read_at);
  return issuer_keys_->start([this] { prepare_housekeeping_thread("esc-issuer", plan_.housekeeping_cpus); });
}

// HTTP is as closed as Kafka's first listener is.
bool Node::needs_login() const {
  return config_.kafka.login || control_.rights_hold.load(std::memory_order_relaxed);
}

// What the console shows of the last day.
std::shared_ptr<ops::History> Node::open_history() {
  auto history = ops::History::open(config_.data_dir + "/history", wall_ms());
  if (history) return std::move(*history);
  log_.warn("history_not_kept",
            {{"cause", history.error().message},
             {"fix", "let this user write the file; until the next start the console begins anew"}});
  return std::make_shared<ops::History>();
}

Status Node::start_admin(const NodeIdentity& identity) {
  if (!config_.admin.listen) return {};
  const HostPort address = *config_.admin.listen;
  ops::HttpOptions options{
      .host = address.host,
      .port = address.port,
      .credentials = config_.admin.tls ? &certificate_->credentials() : nullptr,
      .limits = {.connections_max = kHttpConnectionsMax},
      .prepare_thread = [this] { prepare_housekeeping_thread("esc-admin", plan_.housekeeping_cpus); }};
  const auto pages = ops::node_pages(registry_,
                                     {.version = ESC_VERSION,
                                      .commit = build_commit(),
                                      .cluster_id = identity.cluster_id,
                                      .node = std::to_string(config_.node.id.value()),
                                      .data_directory = config_.data_dir,
                                      .log_directory = config_.wal_dir},
                                     [this] { return state_.load(std::memory_order_relaxed); });
  const auto metrics = std::ranges::find(pages, ops::kMetricsPath, &ops::HttpPage::path);
  const auto site = http::make_site({.access = http_access(config_),
                                     .needs_login = [this] { return needs_login(); },
                                     .metrics_page = metrics->make,
                                     .node = static_cast<std::int32_t>(config_.node.id.value()),
                                     .cluster_id = identity.cluster_id,
                                     .kafka_address = [this] { return kafka_address(); },
                                     .secret = secret_,
                                     .previous_secret = config_.cluster.previous_secret,
                                     .time = [this] { return control_.time(wall_ms(), steady_now()); },
                                     .metrics = &registry_,
                                     .history = open_history(),
                                     .consumer_idle = Nanos{config_.http.consumer_idle_ms} * kMillisecond,
                                     .tls = config_.admin.tls});
  auto server = ops::HttpServer::start(options, pages, site);
  const bool taken = !server && server.error().code == Errc::already_exists && !config_.admin.listen_is_set;
  if (taken) {
    options.port = 0;
    server = ops::HttpServer::start(options, pages, site);
  }
  if (!server) {
    return fail(server.error().code, "admin.listen = \"" + to_string(address) +
                                         "\": " + server.error().message + "; \"\" switches these pages off");
  }
  admin_ = std::move(*server);
  config_.admin.listen->port = admin_->port();  // where the other nodes pass on what this one has to answer
  if (taken) {
    log_.warn("admin_port_taken", {{"wanted", to_string(address)},
                                   {"used", to_string(HostPort{address.host, admin_->port()})},
                                   {"fix", "set admin.listen to an address of this node's own"}});
  }
  return {};
}

Status Node::start(const NodeIdentity& identity) {
  const auto cores = static_cast<std::uint32_t>(plan_.cores.size());
  const std::uint64_t descriptors = raise_descriptor_limit();
  const std::uint32_t connections =
      connections_of_core(descriptors, cores, config_.tuning.limits.connections_max);
  const std::vector<replica::User> users = node_users(secret_, config_.cluster.previous_secret);
  mesh_ = std::make_unique<shard::Mesh>(cores, kMeshCapacity, waker_);
  ports_ = open_lane(config_, plan_, log_);
  for (std::uint32_t core = 0; core < cores; ++core) {
    obs::Scope& metrics = registry_.scope({{"cluster", identity.cluster_id}, {"core", std::to_string(core)}});
    io::LoopOptions of_loop = loop_options(config_, plan_, connections, metrics);
    if (core < ports_.size()) of_loop.port = ports_[core].get();
    auto loop = io::UringLoop::create(of_loop);
    if (!loop) return std::unexpected(std::move(loop.error()));
    waker_.add(**loop);
    loops_.push_back(std::move(*loop));
    const std::string name = "core" + std::to_string(core);
    shard::ShardOptions options = shard_options(config_, identity, plan_, core);
    options.group.lane.port = of_loop.port;
    options.broker.node_users = users;
    if (issuer_keys_) options.broker.tokens = &*issuer_keys_;
    if (certificate_) options.credentials = &certificate_->credentials();
    shards_.push_back(std::make_unique<shard::Shard>(options, *loops_.back(), files_, *mesh_,
                                                     logger_.source(name), metrics, control_));
  }
  const auto thread_beside = [&](const char* name) {
    return std::make_unique<shard::SideThread>(
        cores, [this, name] { prepare_housekeeping_thread(name, plan_.housekeeping_cpus); });
  };
  side_thread_ = thread_beside("esc-side");
  control_.side_thread = side_thread_.get();
  if (certificate_) {
    handshake_thread_ = thread_beside("esc-tls");
    control_.handshake_thread = handshake_thread_.get();
  }
  if (config_.cluster.nodes.size() >= 2) {  // whatever peer.tls says here: the others may encrypt
    link_thread_ = thread_beside("esc-links");
    control_.link_thread = link_thread_.get();
  }
  logger_.set_synchronous(false);
  for (std::uint32_t core = 0; core < cores; ++core) {
    threads_.emplace_back([this, core] {
      const std::string name = "esc-core" + std::to_string(core);
      ::pthread_setname_np(::pthread_self(), name.c_str());
      use_own_arena();
      shards_[core]->run();
    });
  }
  return {};
}

void Node::on_signal() {
  signalfd_siginfo info{};
  if (::read(signal_fd_, &info, sizeof info) != sizeof info) return;
  if (info.ssi_signo != SIGHUP) return stop(info.ssi_signo == SIGTERM ? "SIGTERM" : "SIGINT");
  if (at_terminal_) return stop("SIGHUP");  // the terminal was closed
  log_.info("goes_on",
            {{"signal", "SIGHUP"},
             {"cause", "the configuration is read at the start only"},
             {"fix",
              "restart the node to read the file again; kafka-configs changes some settings while it "
              "runs"}});
}

// Asked to stop while it starts. As long as the logs are read nothing is written, and what would begin anew
// has nothing to end: the process can go.
bool Node::gives_up_start() {
  const bool starts = control_.failed.load(std::memory_order_acquire)
                          ? control_.starts_anew.load(std::memory_order_relaxed)
                          : !control_.all_recovered.load(std::memory_order_relaxed);
  return starts && control_.stop.load(std::memory_order_relaxed);
}

void Node::stop(std::string_view signal) {
  log_.info("stopping", {{"signal", signal}});
  manager_.notify("STOPPING=1");
  state_.store(ops::NodeState::stopping, std::memory_order_relaxed);
  control_.stop.store(true, std::memory_order_release);  // pairs with the shards' acquire load
  for (const auto& loop : loops_) loop->wake();
}

void Node::on_progress(const DataDirectory& directory) {
  std::uint64_t count = 0;
  [[maybe_unused]] const auto drained = ::read(control_.main_wake_fd, &count, sizeof count);
  const auto cores = static_cast<std::uint32_t>(shards_.size());
  if (control_.release_recovered(cores)) {
    for (const auto& loop : loops_) loop->wake();
  }
  const std::uint32_t port = control_.listen_port.load(std::memory_order_acquire);
  if (state_.load(std::memory_order_relaxed) == ops::NodeState::starting && port != 0) {
    directory.write_port(static_cast<std::uint16_t>(port));
    const std::string admin =
        admin_ == nullptr ? "off" : to_string(HostPort{config_.admin.listen->host, admin_->port()});
    log_.info("ready", {{"kafka", config_.kafka.listen.host + ":" + std::to_string(port)},
                        {"admin", admin},
                        {"data", config_.data_dir},
                        {"profile", config_.profile},
                        {"cores", cores},
                        {"groups", directory.identity().groups},
                        {"cluster_id", directory.identity().cluster_id}});
    manager_.notify("READY=1");
  }
  if (port != 0) tell_whether_serving(port);
  directory.note_rights(control_.rights_hold.load(std::memory_order_relaxed));
}

// A node that is cut off, or whose cluster has no majority, takes clients and can do nothing for them.
void Node::tell_whether_serving(std::uint32_t port) {
  const ops::NodeState now =
      control_.serves.load(std::memory_order_relaxed) ? ops::NodeState::ready : ops::NodeState::no_leader;
  const ops::NodeState before = state_.load(std::memory_order_relaxed);
  if (now == before || before == ops::NodeState::stopping) return;
  state_.store(now, std::memory_order_relaxed);
  if (now == ops::NodeState::ready) {
    if (before == ops::NodeState::no_leader)
      log_.info("leader_known", {{"cause", "a majority of the nodes is there: clients are served"}});
    return manager_.notify("STATUS=Serving Kafka clients on port " + std::to_string(port));
  }
  log_.warn(
      "no_leader",
      {{"cause", "no group has a leader that this node knows: it serves nobody"},
       {"fix",
        "esctl cluster status says what is missing: nodes that run, the network between them, or the data "
        "of a majority"}});
  manager_.notify("STATUS=Serves nobody: waiting for a majority of the nodes");
}

void Node::watch_cores() {
  std::vector<std::uint64_t> turns;
  // Reading the logs is one long turn.
  if (control_.all_recovered.load(std::memory_order_relaxed)) {
    for (const auto& shard : shards_) turns.push_back(shard->turns());
  }
  if (manager_.watch(steady_now(), turns)) return;
  log_.error("core_stuck",
             {{"cause", "a data core does not go on: the service manager will end this process"},
              {"fix", "keep the core dump (coredumpctl) and the log, and report both"}});
}

void Node::supervise(const DataDirectory& directory) {
  const auto cores = static_cast<std::uint32_t>(shards_.size());
  while (!control_.failed.load(std::memory_order_acquire) && !gives_up_start() &&
         control_.shards_stopped.load(std::memory_order_acquire) < cores) {
    pollfd waits[] = {{signal_fd_, POLLIN, 0}, {control_.main_wake_fd, POLLIN, 0}};
    ::poll(waits, 2, kHousekeepingMs);
    logger_.drain();
    if ((waits[0].revents & POLLIN) != 0) on_signal();
    if ((waits[1].revents & POLLIN) != 0) on_progress(directory);
    watch_cores();
    if (certificate_) certificate_->watch(steady_now(), wall_ms());
  }
}

// As many as the cluster has.
Status Node::take_groups(DataDirectory& directory) const {
  const std::uint32_t groups = control_.groups_wanted.load(std::memory_order_relaxed);
  if (groups == 0) return {};
  return directory.set_groups(config_, groups, control_.later_groups_wanted.load(std::memory_order_relaxed));
}

int Node::finish(DataDirectory& directory) {
  admin_.reset();  // a new start of the process needs its port
  if (gives_up_start()) {
    log_.info("stopped", {{"cause", "asked to while it started"}});
    logger_.drain();
    ::_exit(0);
  }
  if (control_.failed.load(std::memory_order_acquire)) {
    logger_.drain();
    logger_.set_synchronous(true);
    if (control_.starts_anew.load(std::memory_order_relaxed)) {
      log_.warn("starting_anew", {{"cause", control_.failure()}});
      const Status changed = take_groups(directory);
      // DPDK's descriptors would keep its card.
      if (config_.tuning.net.lane == LanePort::dpdk) ::close_range(3, ~0u, CLOSE_RANGE_CLOEXEC);
      const std::string why = changed ? start_anew() : changed.error().message;
      log_.error("cannot_start_anew", {{"cause", why}, {"fix", "start escd again"}});
    }
    log_.error("exiting", {{"cause", control_.failure()}});
    // No orderly end: the shards must not acknowledge anything more, and recovery re-reads the disk.
    ::_exit(1);
  }
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
  logger_.set_synchronous(true);
  logger_.drain();
  // They may still work for clients that have gone, in the memory of the cores.
  for (auto* const thread : {&side_thread_, &handshake_thread_, &link_thread_}) thread->reset();
  shards_.clear();
  loops_.clear();
  // Not there where the file system has no sockets.
  static_cast<void>(files_.remove(own_socket(config_)).has_value());
  // When this fails, the next start learns it once more.
  static_cast<void>(take_groups(directory).has_value());
  log_.info("stopped", {});
  return 0;
}

// A disk that is not mounted looks like a first start. Whoever names the cluster of the data expects some.
void Node::tell_new_data() {
  const bool expected = !config_.node.cluster_id.empty();
  log_.log(expected ? obs::Level::warn : obs::Level::info, "data_new",
           {{"directory", config_.data_dir},
            {"cause", "the directory was empty: this node begins without data"},
            {"fix",
             "nothing at a first start; otherwise stop the node, and mount the disk that has its data, or "
             "correct data_dir"}});
}

void Node::tell_open_addresses(const NodeIdentity& identity) {
  const std::vector<std::string> open = open_addresses(config_);
  registry_.scope({{"cluster", identity.cluster_id}})
      .gauge("esc_open_addresses", "Addresses at which clients of other machines need no login.")
      .set(static_cast<std::int64_t>(open.size()));
  if (open.empty()) return;
  std::string all;
  for (const std::string& address : open) all += (all.empty() ? "" : ", ") + address;
  log_.warn("open_to_others",
            {{"addresses", std::string_view(all)},
             {"cause", "whoever reaches them reads, writes and deletes without a login"},
             {"fix",
              "esctl secure leads to a cluster where everybody logs in; until then let a firewall decide who "
              "comes in"}});
}

int Node::refuse_start(const std::string& cause) {
  log_.error("cannot_start", {{"cause", cause}});
  return 1;
}

// False: this machine cannot run a node.
bool Node::tell_findings(std::span<const Finding> findings) {
  bool possible = true;
  for (const Finding& finding : findings) {
    if (finding.grade == Grade::failure) {
      possible = false;
      log_.error("cannot_start", {{"cause", finding.subject + ": " + finding.says}, {"fix", finding.fix}});
    } else if (finding.grade == Grade::risk) {
      log_.warn(finding.event, {{"cause", finding.says}, {"fix", finding.fix}});
    } else if (finding.grade == Grade::advice) {
      log_.info(finding.event, {{"cause", finding.says}, {"fix", finding.fix}});
    }
  }
  return possible;
}

int Node::run(std::span<const Finding> findings) {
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

  const auto cores = static_cast<std::uint32_t>(plan_.cores.size());
  if (!tell_findings(findings)) return 1;
  if (Status status = check_own_machine(config_); !status) return refuse_start(status.error().message);
  auto directory = DataDirectory::open(config_, config_.cluster.configured() ? kClusterGroupsDefault : cores);
  if (!directory) return refuse_start(directory.error().message);
  if (directory->is_new()) tell_new_data();
  control_.rights_hold.store(directory->rights_held(), std::memory_order_relaxed);
  if (Status status = check_ports(config_); !status) return refuse_start(status.error().message);
  for (const std::string& warning : plan_.warnings) log_.warn("placement", {{"warning", warning}});
  for (const std::string& warning : config_warnings(config_))
    log_.warn("configuration", {{"warning", warning}});
  if (config_.kafka.advertise && is_any_address(config_.kafka.advertise->host))
    log_.warn("configuration", {{"warning", "kafka.advertise = \"" + to_string(*config_.kafka.advertise) +
                                                "\" is no address to connect to: clients are told \"" +
                                                to_string(advertised_address(config_)) +
                                                "\"; set the one that they should use"}});
  tell_open_addresses(directory->identity());
  obs::Gauge& certificate_end =
      registry_.scope({{"cluster", directory->identity().cluster_id}})
          .gauge("esc_certificate_end_seconds",
                 "When the certificate of listeners with TLS ends, in seconds since 1970; 0: there is none.");
  if (config_.kafka.has_tls() || config_.admin.tls) {
    certificate_.emplace(config_.tls, files_, log_, certificate_end);
    if (Status status = certificate_->read(); !status) return refuse_start(status.error().message);
  }
  if (Status status = start_issuer_keys(directory->identity()); !status)
    return refuse_start(status.error().message);
  if (Status status = start_admin(directory->identity()); !status)
    return refuse_start(status.error().message);
  if (Status status = start(directory->identity()); !status) return refuse_start(status.error().message);
  supervise(*directory);
  return finish(*directory);
}

}  // namespace

int run_node(const Config& config, const topo::Plan& plan, std::span<const Finding> findings) {
  return Node(config, plan).run(findings);
}

}  // namespace esc::app
