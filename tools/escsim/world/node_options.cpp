// The options with which a Host starts its node, in place of a configuration file.
#include "config_files.h"
#include "host.h"

namespace esc::escsim {
namespace {

void size_buffers(const Scenario& s, broker::BrokerOptions& broker) {
  broker.request_pool_bytes = 1 * kMiB;
  broker.response_pool_bytes = (s.wide_requests ? 9 : 1) * kMiB;  // for lookups by time, one or two
  broker.request_bytes_max = 256 * 1024;
  broker.connection_bytes_max = 256 * 1024;
  broker.receive_buffers = s.loop.receive_buffers;
  // Some nodes send the catalog in many parts, and soon forget its commands.
  if (broker.node.value() % 2 == 0) broker.catalog_transfer = {.response_bytes = 256, .retained_bytes = 512};
}

// A ring shrinks if a node starts with more replicas than before.
void size_frames(const Scenario& s, std::uint32_t node, std::uint64_t boots, shard::ShardOptions& options) {
  const bool is_small = s.frames_differ && node % 2 == 0;
  options.group.frame_bytes_max = s.frame_bytes_max / (is_small ? 4 : 1);
  options.frame_arena_bytes = s.frame_arena_bytes / (is_small && boots % 2 == 1 ? 4 : 1);
}

void size_log(const Scenario& s, replica::RaftGroupOptions& group) {
  group.store.punch_bytes = 8 * kKiB;       // segments are small here
  group.store.direct_bytes_min = 4 * kKiB;  // and so are appends
  group.store.direct_read_bytes_min = 12 * kKiB;
  group.store.direct_bytes_max = s.direct_bytes_max;
  if (s.defers_writes) group.defer_partitions_min = 1;
  group.wal.cluster_id = kClusterNumber;
  group.wal.node = group.node;
  group.wal.segment_bytes = s.wal_segment_bytes;
  group.wal.initial_segment_bytes = s.wal_segment_bytes;
  group.wal.bytes_max = s.wal_bytes_max;
  group.wal.depth = s.wal_depth;
  group.wal.replicated_watermark_after = s.idle_watermark_delay;
}

void configure_cleanup(const Scenario& s, std::uint32_t number, replica::RaftGroupOptions& group) {
  group.checkpoint_interval = s.checkpoint_interval;
  group.checkpoint_bytes = s.checkpoint_bytes;
  // Small steps let the state change while a checkpoint saves it, and put small states into files.
  if (number % 3 != 0) group.checkpoint_step_bytes = number % 3 == 1 ? 512 : 4096;
  if (s.forgets || s.expires_after > 0 || s.output_compacted || s.cleanup_changes || s.is_target ||
      s.files_differ)
    group.retention_interval = 100 * kMillisecond;
  // A small key map ends compaction in the middle of a segment.
  if (number % 3 == 2) group.compaction_memory_bytes = 256;
}

// Short windows make connections move often. The seeds of the injected bugs assume that connections stay.
void configure_moves(const World& world, broker::BrokerOptions& broker) {
  broker.connections_max = world.scenario.loop.connections_max;
  broker.move_window = {.duration = world.injected_bug == nullptr ? kMillisecond : 0, .calls = 1};
}

void configure_placement(const Scenario& s, broker::BrokerOptions& broker) {
  if (s.racks) broker.rack = rack_of(s, broker.node.value());
  if (!s.scaled()) return;
  broker.replication_factor = 3;
  broker.balance_delay = s.balance_delay;
}

void shrink_tables(const Scenario& s, shard::ShardOptions& options) {
  if (s.producers_max > 0) options.group.producers_max = s.producers_max;
  if (s.epochs_max > 0) options.group.epochs_max = s.epochs_max;
  if (s.expected_batches_max > 0) options.broker.expected_batches_max = s.expected_batches_max;
  if (s.event_ids_max > 0)
    options.broker.topic_defaults.dedup_window_bytes = s.event_ids_max * std::int64_t{dedup::kBytesPerId};
}

// For those who log in, and for administrators.
void add_listeners(shard::ShardOptions& options) {
  options.more_listeners = {{.host = options.listen_host, .port = kLoginPort},
                            {.host = options.listen_host, .port = kOfficePort}};
  options.broker.more_listeners.resize(options.more_listeners.size());
  options.broker.listener_rules = {
      {}, {.requires_authentication = true}, {.is_private = true, .of_administrators = true}};
}

}  // namespace

shard::ShardOptions Host::shard_options(std::uint32_t core) {
  const Scenario& s = world_.scenario;
  shard::ShardOptions options;
  options.core = CoreId(core);
  options.idle = shard::Idle::park;
  size_frames(s, number_, boots_, options);
  options.listen_host = sim::address_of(number_);
  options.listen_port = kKafkaPort;
  const bool lists_others = s.nodes > 1 && booted_as_ != Role::alone;
  const std::uint32_t listed = listed_ == 0 ? s.nodes : listed_;
  for (std::uint32_t other = 1; lists_others && other <= listed; ++other) {
    if (other == number_) continue;
    options.peers.push_back({NodeId(other), sim::address_of(other), kPeerPort});
  }
  options.peer_listen_host = sim::address_of(number_);
  options.peer_listen_port = kPeerPort;
  options.cluster_secret = "one secret for all";
  options.data_directory = directory_of(number_);
  options.wal_directory = directory_of(number_);
  options.seed = prng_.next();

  replica::RaftGroupOptions& group = options.group;
  group.node = node();
  group.level_max = ran_;
  const std::uint32_t voters = lists_others && booted_as_ != Role::joining ? listed : 0;
  for (std::uint32_t member = 1; member <= voters && !group.members.voters.full(); ++member)
    group.members.voters.push_back(NodeId(member));
  group.began_alone = began_alone_;
  group.cluster_id = kClusterNumber;
  group.retain_bytes = s.retain_bytes;
  group.rebalance_after = s.rebalance_after;
  group.batch_events_max = s.batch_events_max;
  group.batch_delay = s.batch_delay;
  configure_cleanup(s, number_, group);
  if (s.start_renewal > 0) group.start_renewal = s.start_renewal;
  if (core < ports_.size()) group.datagram_path.port = ports_[core].get();
  size_log(s, group);

  broker::BrokerOptions& broker = options.broker;
  broker.node = node();
  broker.cluster_id = kClusterId;
  configure_placement(s, broker);
  broker.copy_bytes_per_second = s.copy_bytes_per_second;
  for (std::uint32_t member = 1; lists_others && member <= listed; ++member)
    broker.nodes.push_back({.node = NodeId(member),
                            .host = sim::address_of(member),
                            .port = kKafkaPort,
                            .peer_host = sim::address_of(member),
                            .peer_port = kPeerPort});
  broker.advertised_host = sim::address_of(number_);
  broker.advertised_port = kKafkaPort;
  broker.auto_create_topics = s.short_lived_producers;
  broker.topic_defaults = {-1, -1, static_cast<std::int64_t>(s.segment_bytes), 16 * 1024};
  broker.later_groups = saved_later_groups();
  broker.groups = s.groups - s.later_groups + broker.later_groups;
  broker.automatic_group_count = s.automatic_group_count;
  size_buffers(s, broker);
  shrink_tables(s, options);
  broker.consumer_groups.initial_rebalance_delay_ms = 100;
  broker.consumer_groups.session_timeout_min_ms = 100;
  broker.group_command_bytes_max = group.frame_bytes_max / 2;
  configure_moves(world_, broker);
  if (world_.config_files != nullptr) world_.config_files->apply(node(), broker);
  if (s.secured || s.is_target) add_listeners(options);
  if (world_.injected_bug != nullptr && world_.injected_bug->apply != nullptr)
    world_.injected_bug->apply(options);
  if (world_.configure) world_.configure(*this, options);
  return options;
}

std::uint32_t Host::saved_later_groups() {
  if (world_.scenario.later_groups == 0) return 0;
  const auto saved = io::read_whole_file(*sim_files_, directory_of(number_) + kLaterGroupsFile, 1);
  return saved ? std::to_integer<std::uint32_t>(saved->at(0)) : 0;
}

}  // namespace esc::escsim
