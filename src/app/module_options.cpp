#include "module_options.h"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "authentication.h"
#include "capacity.h"
#include "config_key.h"
#include "datagram_path.h"
#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "esc/host/descriptors.h"
#include "esc/logfmt/frame.h"
#include "esc/store/resources.h"
#include "http_access.h"
#include "listening.h"
#include "own_address.h"

namespace esc::app {
namespace {

// The kernel's maximum busy-poll time. No wait is longer, so a spinning core never goes from polling to
// sleep.
constexpr Nanos kCardPolling = 10 * kMillisecond;

shard::Idle to_idle(topo::IdleStrategy strategy) {
  switch (strategy) {
    case topo::IdleStrategy::park: return shard::Idle::park;
    case topo::IdleStrategy::adaptive: return shard::Idle::adaptive;
    case topo::IdleStrategy::spin: return shard::Idle::spin;
  }
  ESC_UNREACHABLE("idle strategy");
}

std::vector<settings::FileSetting> file_settings(const Config& config) {
  std::vector<settings::FileSetting> all;
  const Config built_in;
  for (const ConfigKey& key : config_keys())
    all.push_back({&key, unquoted_value(config, key), unquoted_value(built_in, key)});
  return all;
}

replica::RaftGroupOptions group_options(const Config& config, const NodeIdentity& identity) {
  const TuningConfig& tuning = config.tuning;
  replica::RaftGroupOptions group;
  group.node = config.node.id;
  // A node that joins has no initial voters, so it waits until the cluster adds it. A cluster that is too
  // large for one Raft group needs a replication factor, and bootstraps on its first nodes.
  const std::vector<ClusterNode>& nodes = config.cluster.nodes;
  if (!config.cluster.join && !identity.has_replaced_disk &&
      (nodes.size() <= raft::kVotersMax || config.dynamic.replication_factor != 0)) {
    for (std::size_t i = 0; i < std::min(nodes.size(), raft::kVotersMax); ++i)
      group.members.voters.push_back(nodes[i].id);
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
  group.store.direct_bytes_max = tuning.segments.direct_bytes_max;
  group.compaction_bytes_per_second = tuning.compaction.bytes_per_second;
  group.compaction_memory_bytes = tuning.compaction.memory_bytes;
  group.retention_interval = Nanos{tuning.retention_check_interval_ms} * kMillisecond;
  group.wal.cluster_id = identity.cluster_number;
  group.wal.node = config.node.id;
  group.wal.segment_bytes = tuning.wal.segment_bytes;
  group.wal.bytes_max = tuning.wal.bytes_max;
  group.wal.spares_min = tuning.wal.spare_segments;
  group.wal.depth = tuning.wal.depth;
  group.wal.replicated_watermark_after = Nanos{tuning.wal.idle_watermark_delay_ms} * kMillisecond;
  return group;
}

broker::AdditionalListener more_listener(const ListenerConfig& config, NodeId own) {
  broker::AdditionalListener listener;
  for (const ListenerConfig::AdvertisedAddress& told : config.advertise) {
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
  static_cast<settings::NodeSettings&>(broker) = config.dynamic;
  broker.node = config.node.id;
  broker.rack = utf8(config.node.rack);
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
  broker.principal_mappings = principal_mappings(config);
  broker.groups = identity.groups;
  broker.later_groups = identity.later_groups;
  broker.automatic_group_count = config.groups == 0 && !identity.began_alone;
  broker.request_bytes_max = tuning.limits.request_bytes_max;
  broker.connection_requests_max = tuning.limits.connection_requests_max;
  broker.connection_bytes_max = tuning.limits.connection_bytes_max;
  broker.leader_timeout =
      std::max(broker.leader_timeout, 2 * Nanos{tuning.raft.election_max_ms} * kMillisecond);
  broker.fetch_session_bytes = tuning.limits.fetch_session_bytes;
  broker.request_pool_bytes = tuning.memory.request_bytes;
  broker.response_pool_bytes = tuning.memory.fetch_bytes;
  broker.receive_buffers = tuning.memory.receive_buffer_count;
  // A command must fit into a frame together with headers and padding.
  broker.group_command_bytes_max = std::min(broker.group_command_bytes_max, tuning.batch.frame_bytes_max / 2);
  broker.written_keys = config.written_keys;
  broker.file_settings = file_settings(config);
  return broker;
}

}  // namespace

HostPort advertised_address(const Config& config) {
  const std::string& listens = config.kafka.listen.host;
  HostPort advertised = config.kafka.advertise.value_or(config.kafka.listen);
  if (is_any_address(advertised.host)) advertised.host = is_any_address(listens) ? own_address() : listens;
  return advertised;
}

obs::LoggerOptions logger_options(const Config& config, int fd, obs::RecentLog& recent) {
  return {.level = config.dynamic.log_level,
          .format = config.log.format == LogFormat::json ? obs::LogFormat::json : obs::LogFormat::text,
          .fd = fd,
          .recent = &recent};
}

io::LoopOptions loop_options(const Config& config, const topo::Plan& plan, std::uint32_t core,
                             std::uint64_t descriptors, obs::Scope& metrics) {
  io::LoopOptions options;
  options.backend = uses_epoll(config) ? io::Backend::epoll : io::Backend::io_uring;
  options.connections_max =
      host::connections_of_core(descriptors, static_cast<std::uint32_t>(plan.cores.size()),
                                store::ResourceLimits().open_files_max, config.tuning.limits.connections_max);
  options.receive_buffers = config.tuning.memory.receive_buffer_count;
  options.receive_buffer_bytes = config.tuning.memory.receive_buffer_bytes;
  options.spin_yield = plan.idle != topo::IdleStrategy::park;
  if (may_poll_cards(config, plan)) options.poll_cards = options.sleep_max = kCardPolling;
  options.polls_card = &metrics.gauge(
      "esc_polls_card", "1 if the data core busy-polls a network card while it spins, otherwise 0.");
  options.worker_cpus = plan.cores[core].io_worker_cpus.to_vector();
  if (!config.tuning.net.zero_copy_send) options.zero_copy_bytes_min = 0;
  options.data_directory = config.data_dir;
  options.log_directory = config.wal_dir;
  options.direct_write_times = &metrics.histogram(
      "esc_log_write_seconds", "Latency of durable WAL writes, from submission to completion.",
      obs::Unit::nanoseconds_as_seconds);
  options.zero_copy_sends = &metrics.counter("esc_zero_copy_sends_total", "Zero-copy sends to other nodes.");
  options.zero_copy_ended = &metrics.counter(
      "esc_zero_copy_ended_total",
      "Connections between nodes that stopped using zero-copy sends because the kernel copied the data.");
  return options;
}

shard::ShardOptions shard_options(const Config& config, const NodeIdentity& identity, const topo::Plan& plan,
                                  std::uint32_t core) {
  const TuningConfig& tuning = config.tuning;
  shard::ShardOptions options;
  options.core = CoreId(core);
  if (plan.cores[core].pinned) options.cpu = plan.cores[core].cpu;
  options.idle = to_idle(plan.idle);
  options.idle_spin = Nanos{tuning.idle_spin_us} * kMicrosecond;
  options.frame_arena_bytes = tuning.memory.frame_arena_bytes;
  options.listen_host = listening_host(config.kafka.listen.host);
  options.listen_port = config.kafka.listen.port;
  for (const ListenerConfig& listener : config.kafka.listeners)
    options.more_listeners.push_back(
        {.host = listening_host(listener.listen.host), .port = listener.listen.port});
  options.own_socket = own_socket(config);
  options.data_directory = config.data_dir;
  options.wal_directory = config.wal_dir;
  options.seed = std::random_device{}();

  options.cluster_secret = config.cluster.secret;
  options.previous_cluster_secret = config.cluster.previous_secret;
  if (const auto listen = peer_listen_address(config)) {
    options.peer_listen_host = listening_host(listen->host);
    options.peer_listen_port = listen->port;
  }
  for (const ClusterNode& node : config.cluster.nodes) {
    if (node.id != config.node.id) options.peers.push_back({node.id, node.peer.host, node.peer.port});
  }
  options.group = group_options(config, identity);
  options.broker = broker_options(config, identity);
  options.broker.nonce_entropy = random_bytes(32);
  return options;
}

mirror::ThreadOptions mirror_options(const Config& config) {
  return {.connector = {.previous_secret = config.cluster.previous_secret,
                        .tls = config.kafka.tls,
                        .advertised_address = to_string(advertised_address(config))},
          .credentials_directory = config.mirror.credentials_dir};
}

http::SiteOptions site_options(const Config& config, const NodeIdentity& identity) {
  http::SiteOptions options;
  options.access = http_access(config);
  options.node = static_cast<std::int32_t>(config.node.id.value());
  options.cluster_id = identity.cluster_id;
  options.previous_secret = config.cluster.previous_secret;
  options.consumer_idle = Nanos{config.http.consumer_idle_ms} * kMillisecond;
  options.tls = config.admin.tls;
  options.kafka_tls = config.kafka.tls;
  options.advertised_address = to_string(advertised_address(config));
  options.sso_session_ms = config.oauth.session_ms;
  return options;
}

}  // namespace esc::app
