// Validates the constraints between keys. Each error shows the numbers that are needed to fix it.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <bit>

#include "config_cluster.h"
#include "config_listeners.h"
#include "config_oauth.h"
#include "config_value.h"
#include "esc/app/config.h"
#include "esc/base/bytes.h"
#include "esc/io/own_addresses.h"
#include "own_address.h"

namespace esc::app {
namespace {

std::string size(std::uint64_t bytes) {
  return format_size(static_cast<std::int64_t>(bytes));
}

void check_node(const Config& config, Problems& problems) {
  if (config.data_dir.empty()) {
    problems.push_back("data_dir is not set: pass --data DIR, or set data_dir in the configuration file");
  }
  if (is_any_address(config.kafka.listen.host) && !config.kafka.advertise) {
    problems.push_back(
        fmt::format("kafka.listen = \"{}\" is a wildcard address, which cannot be advertised: set "
                    "kafka.advertise (--advertise HOST:PORT) to the address that clients should use",
                    to_string(config.kafka.listen)));
  }
  const auto& advertise = config.kafka.advertise;
  if (advertise && is_any_address(advertise->host) && io::is_loopback(config.kafka.listen.host)) {
    problems.push_back(
        fmt::format("kafka.advertise = \"{}\" is a wildcard address, and kafka.listen = \"{}\" accepts only "
                    "local clients: for remote clients, set kafka.listen (--kafka) to 0.0.0.0:{} and "
                    "kafka.advertise to the address that they should use",
                    to_string(*advertise), to_string(config.kafka.listen), advertise->port));
  }
  const auto& admin = config.admin.listen;
  if (admin && config.admin.listen_is_set && admin->port != 0 && *admin == config.kafka.listen) {
    problems.push_back(fmt::format("admin.listen and kafka.listen are both \"{}\": give each its own port",
                                   to_string(*admin)));
  }
  if (config.cluster.configured()) check_cluster(config, problems);
  if (config.peer.listen && !config.cluster.configured())
    problems.emplace_back(
        "peer.listen is set, but a single node has no peers: add [cluster], or remove the key");
  check_listeners(config, problems);
  if (config.node.cluster_id.size() > 64) {
    problems.push_back("node.cluster_id is longer than 64 characters");
  }
}

void check_memory(const TuningConfig& tuning, Problems& problems) {
  const MemoryTuning& memory = tuning.memory;
  const std::uint64_t sum =
      memory.frame_arena_bytes + memory.receive_bytes() + memory.request_bytes + memory.fetch_bytes;
  if (sum > memory.budget_bytes) {
    problems.push_back(fmt::format(
        "tuning.memory: frame_arena_bytes {} + receive buffers {} x {} + request_bytes {} + fetch_bytes {} = "
        "{}, more than budget_bytes {}; raise budget_bytes or lower one of the other values",
        size(memory.frame_arena_bytes), memory.receive_buffer_count, size(memory.receive_buffer_bytes),
        size(memory.request_bytes), size(memory.fetch_bytes), size(sum), size(memory.budget_bytes)));
  }
  if (!std::has_single_bit(memory.receive_buffer_count)) {
    problems.push_back(fmt::format(
        "tuning.memory.receive_buffer_count = {}: the kernel requires a power of two; use {} or {}",
        memory.receive_buffer_count, std::bit_floor(memory.receive_buffer_count),
        std::bit_ceil(memory.receive_buffer_count)));
  }
}

void check_log(const TuningConfig& tuning, Problems& problems) {
  for (const auto& [name, bytes] :
       {std::pair<std::string_view, std::uint64_t>{"batch.frame_bytes_max", tuning.batch.frame_bytes_max},
        {"wal.segment_bytes", tuning.wal.segment_bytes},
        {"memory.receive_buffer_bytes", tuning.memory.receive_buffer_bytes}}) {
    if (!is_aligned(bytes, kBlockBytes)) {
      problems.push_back(fmt::format("tuning.{} = {}: must be a multiple of 4KiB; use {}", name, bytes,
                                     align_up(bytes, kBlockBytes)));
    }
  }
  // A segment opens with a header block, and a frame never spans two segments.
  const std::uint64_t frame_room = tuning.batch.frame_bytes_max + kBlockBytes;
  if (frame_room > tuning.wal.segment_bytes) {
    problems.push_back(
        fmt::format("tuning.wal.segment_bytes = {}: the largest frame (batch.frame_bytes_max {}) and a "
                    "header of 4KiB must fit",
                    size(tuning.wal.segment_bytes), size(tuning.batch.frame_bytes_max)));
  }
  const std::uint64_t wal_least = (2 + std::uint64_t{tuning.wal.spare_segments}) * tuning.wal.segment_bytes;
  if (wal_least > tuning.wal.bytes_max) {
    problems.push_back(fmt::format(
        "tuning.wal.bytes_max = {}: one segment in use, one being recycled and {} spare of {} = {} must fit",
        size(tuning.wal.bytes_max), tuning.wal.spare_segments, size(tuning.wal.segment_bytes),
        size(wal_least)));
  }
  if (tuning.checkpoint.bytes * 2 > tuning.wal.bytes_max) {
    problems.push_back(
        fmt::format("tuning.checkpoint.bytes = {}: must be at most half of wal.bytes_max {}, or producers "
                    "stall while a checkpoint runs",
                    size(tuning.checkpoint.bytes), size(tuning.wal.bytes_max)));
  }
}

void check_messages(const Config& config, Problems& problems) {
  const TuningConfig& tuning = config.tuning;
  const auto message = static_cast<std::uint64_t>(config.dynamic.topic_defaults.max_message_bytes);
  const auto segment = static_cast<std::uint64_t>(config.dynamic.topic_defaults.segment_bytes);
  if (message > segment) {
    problems.push_back(fmt::format("topics.max_message_bytes = {}: must fit in topics.segment_bytes {}",
                                   size(message), size(segment)));
  }
  if (tuning.limits.connection_bytes_max < tuning.limits.request_bytes_max) {
    problems.push_back(
        fmt::format("tuning.limits.connection_bytes_max = {}: one request (request_bytes_max {}) must fit",
                    size(tuning.limits.connection_bytes_max), size(tuning.limits.request_bytes_max)));
  }
  if (const std::uint32_t factor = config.dynamic.replication_factor;
      factor != 0 && !settings::is_replication_factor(factor)) {
    problems.push_back(fmt::format(
        "topics.default_replication_factor = {}: must be 3 or 5, or 0 for a replica on every node", factor));
  }
  if (std::cmp_greater(config.dynamic.default_partitions, config.dynamic.partitions_max)) {
    problems.push_back(
        fmt::format("topics.default_partitions = {}: must not exceed tuning.limits.partitions_max {}",
                    config.dynamic.default_partitions, config.dynamic.partitions_max));
  }
}

void check_raft(const RaftTuning& raft, Problems& problems) {
  constexpr std::uint32_t kHeartbeatsPerElection = 3;
  if (raft.election_min_ms < kHeartbeatsPerElection * raft.heartbeat_ms) {
    problems.push_back(
        fmt::format("tuning.raft.election_min_ms = {}: must be at least {} x heartbeat_ms {} = {}, or one "
                    "late heartbeat starts an election",
                    raft.election_min_ms, kHeartbeatsPerElection, raft.heartbeat_ms,
                    kHeartbeatsPerElection * raft.heartbeat_ms));
  }
  if (raft.election_max_ms < raft.election_min_ms + raft.heartbeat_ms) {
    problems.push_back(
        fmt::format("tuning.raft.election_max_ms = {}: must be at least election_min_ms {} + heartbeat_ms {} "
                    "= {}, or elections repeatedly end in split votes",
                    raft.election_max_ms, raft.election_min_ms, raft.heartbeat_ms,
                    raft.election_min_ms + raft.heartbeat_ms));
  }
}

void check_consumer_groups(const ConsumerTimes& groups, Problems& problems) {
  constexpr std::int32_t kHeartbeatsPerSession = 3;
  if (groups.session_timeout_ms < kHeartbeatsPerSession * groups.heartbeat_interval_ms) {
    problems.push_back(fmt::format(
        "tuning.consumer_groups.session_timeout_ms = {}: must be at least {} x heartbeat_interval_ms {} = "
        "{}, or a member loses its partitions after one late heartbeat",
        groups.session_timeout_ms, kHeartbeatsPerSession, groups.heartbeat_interval_ms,
        kHeartbeatsPerSession * groups.heartbeat_interval_ms));
  }
}

void check_datagram_path(const NetTuning& net, Problems& problems) {
  if (in_addr ip{}; !net.datagram_address.empty() &&
                    (::inet_pton(AF_INET, net.datagram_address.c_str(), &ip) != 1 || ip.s_addr == 0)) {
    problems.push_back(fmt::format(
        "tuning.net.datagram_address = \"{}\": must be an IPv4 address of this node, such as \"10.0.1.1\"",
        net.datagram_address));
  }
  if (net.datagram_path == DatagramBackend::dpdk &&
      (net.datagram_device.empty() || net.datagram_address.empty())) {
    problems.emplace_back(
        "tuning.net.datagram_path = \"dpdk\" requires tuning.net.datagram_device (the network card) and "
        "tuning.net.datagram_address (an unused address in its network)");
  }
  if (net.datagram_port == 0 &&
      (net.datagram_path == DatagramBackend::xdp || net.datagram_path == DatagramBackend::dpdk))
    problems.emplace_back(
        "tuning.net.datagram_port = 0 requires datagram_path = \"udp\": set a fixed port, such as 9400");
}

void check_cores(const TuningConfig& tuning, Problems& problems) {
  const std::size_t listed = tuning.cpu_list.count();
  if (listed > 0 && tuning.cores > listed) {
    problems.push_back(fmt::format(
        "tuning.cores = {} but tuning.cpu_list = \"{}\" names only {}: list one CPU per data core",
        tuning.cores, tuning.cpu_list.to_string(), listed));
  }
  if (listed > 0 && tuning.pin == topo::PinMode::off) {
    problems.push_back(
        "tuning.cpu_list is set but tuning.pin = \"off\": set pin to \"prefer\" or \"require\"");
  }
  if (tuning.idle == topo::IdleStrategy::spin && tuning.pin == topo::PinMode::off) {
    problems.push_back(
        "tuning.idle = \"spin\" with tuning.pin = \"off\": a spinning core needs a dedicated CPU; set pin = "
        "\"require\" or idle = \"adaptive\"");
  }
}

}  // namespace

Status validate(const Config& config) {
  Problems problems;
  check_node(config, problems);
  check_oauth(config.oauth, problems);
  check_cores(config.tuning, problems);
  check_memory(config.tuning, problems);
  check_log(config.tuning, problems);
  check_messages(config, problems);
  check_datagram_path(config.tuning.net, problems);
  check_raft(config.tuning.raft, problems);
  check_consumer_groups(config.dynamic.group_defaults.times, problems);
  if (problems.empty()) return {};
  return fail(Errc::invalid_argument, fmt::format("{}", fmt::join(problems, "\n")));
}

}  // namespace esc::app
