// The configuration keys of [tuning] and its subsections.
#include "config_table.h"
#include "esc/wal/log.h"

namespace esc::app {
namespace {

constexpr std::array<std::string_view, 3> kPinChoices = {"off", "prefer", "require"};
constexpr std::array<std::string_view, 3> kIdleChoices = {"park", "adaptive", "spin"};
constexpr std::array<std::string_view, 3> kIoChoices = {"auto", "io_uring", "epoll"};
constexpr std::array<std::string_view, 2> kOffOrAuto = {"off", "auto"};
constexpr std::int64_t kTiB = 1024 * kGiB;

settings::Field<Config> cpu_list_field(topo::CpuSet TuningConfig::* member) {
  return {.text = [member](const Config& config) { return (config.tuning.*member).to_string(); },
          .set_text =
              [member](Config& config, std::string_view value) {
                return topo::CpuSet::parse(value).transform(
                    [&](const topo::CpuSet& cpus) { config.tuning.*member = cpus; });
              }};
}

ConfigKeys core_keys() {
  return {
      ConfigKey(ESC_KEY(tuning.cores), count_in(0, topo::kCoresMax),
                "Number of data cores (worker threads). With 0, the node chooses it; see escd --print-plan.",
                {.kafka_names = {"num.io.threads", "num.network.threads"}}),
      ConfigKey(ESC_KEY(tuning.pin), one_of(kPinChoices),
                "Pin each data core to its own CPU. If there are too few CPUs, the node runs unpinned "
                "(prefer) or fails to start (require)."),
      ConfigKey(ESC_KEY(tuning.idle), one_of(kIdleChoices),
                "Behavior of an idle data core. It sleeps immediately (park), polls for idle_spin_us and "
                "then sleeps (adaptive), or polls continuously (spin)."),
      ConfigKey(ESC_KEY(tuning.idle_spin_us), micros_in(0, 100'000),
                "Polling time before a data core sleeps, if tuning.idle is adaptive."),
      ConfigKey(ESC_KEY(tuning.io_backend), one_of(kIoChoices),
                "Kernel interface for I/O. If io_uring is unavailable, the node falls back to epoll and a "
                "thread pool (auto) or fails to start (io_uring)."),
      ConfigKey("tuning.cpu_list", cpu_list_field(&TuningConfig::cpu_list), {.kind = Kind::cpu_list},
                "CPUs of the data cores, such as \"2-5\". If empty, the node chooses them."),
      ConfigKey("tuning.housekeeping_cpu_list", cpu_list_field(&TuningConfig::housekeeping_cpu_list),
                {.kind = Kind::cpu_list},
                "CPUs of all threads other than the data cores. If empty, the node chooses them."),
      ConfigKey(ESC_KEY(tuning.retention_check_interval_ms), millis_in(100, 3'600'000),
                "Interval at which retention and compaction check for segments to delete or rewrite.",
                {.kafka_names = {"log.retention.check.interval.ms"}}),
      ConfigKey(ESC_KEY(tuning.memory.budget_bytes), bytes_in(8 * kMiB, kTiB),
                "Memory budget of one data core, reserved at startup. The sum of frame_arena_bytes, the "
                "receive buffers, request_bytes and fetch_bytes must not exceed it."),
      ConfigKey(ESC_KEY(tuning.memory.frame_arena_bytes), bytes_in(2 * kMiB, 512 * kGiB),
                "Memory per data core for WAL frames that are being written, replicated, or kept in the tail "
                "cache."),
      ConfigKey(ESC_KEY(tuning.memory.receive_buffer_bytes), bytes_in(4 * kKiB, kMiB),
                "Size of one receive buffer. Smaller buffers use more CPU time per byte."),
      ConfigKey(
          ESC_KEY(tuning.memory.receive_buffer_count), count_in(8, 32'768),
          "Number of receive buffers that the connections of a data core share. It must be a power of two."),
      ConfigKey(ESC_KEY(tuning.memory.request_bytes), bytes_in(kMiB, 512 * kGiB),
                "Memory per data core for requests that span receive buffers or wait for their commit."),
      ConfigKey(ESC_KEY(tuning.memory.fetch_bytes), bytes_in(kMiB, 512 * kGiB),
                "Memory per data core for responses that are being built or sent. One response uses at most "
                "a quarter of the free part, so a larger value lets lagging consumers read more per fetch."),
  };
}

ConfigKeys storage_keys() {
  return {
      ConfigKey("tuning.batch.records_max", ESC_FIELD(Config, tuning.batch.events_max),
                count_in(1, 1'000'000),
                "Number of pending records at which a Raft group stops batching and writes a WAL frame."),
      ConfigKey(ESC_KEY(tuning.batch.delay_us), micros_in(0, 1'000'000),
                "Maximum time for which a Raft group batches records while the disk is busy. If the disk is "
                "idle, it writes immediately."),
      ConfigKey(ESC_KEY(tuning.batch.frame_bytes_max), bytes_in(64 * kKiB, 128 * kMiB),
                "Maximum size of a WAL frame, including headers. It must be a multiple of 4KiB."),
      ConfigKey(ESC_KEY(tuning.wal.segment_bytes), bytes_in(kMiB, wal::kSegmentBytesMax),
                "Size of a WAL segment file, which the node fills with zeros in advance. It must be a "
                "multiple of 4KiB."),
      ConfigKey(ESC_KEY(tuning.wal.spare_segments), count_in(1, wal::kSpareSegmentsMax),
                "Number of preallocated WAL segments per Raft group, in addition to the active segment."),
      ConfigKey(ESC_KEY(tuning.wal.bytes_max), bytes_in(4 * kMiB, kTiB),
                "Maximum WAL size per Raft group. Above this size, producers wait for a checkpoint."),
      ConfigKey(ESC_KEY(tuning.wal.depth), count_in(1, 8),
                "Maximum number of concurrent WAL writes per Raft group."),
      ConfigKey(ESC_KEY(tuning.wal.idle_watermark_delay_ms), millis_in(5, 200),
                "Idle time after which a Raft group spends an extra flush to mark its last WAL write as "
                "complete. A value above the time between records saves that flush. If the node crashes "
                "within this time and the write is also corrupted, the node discards it without reporting "
                "corruption. If another replica also lacks the write, acknowledged records can be lost. "
                "Votes, and Raft groups with fewer than three voters, always use 5ms."),
      ConfigKey(ESC_KEY(tuning.checkpoint.interval_ms), millis_in(100, 3'600'000),
                "Time between checkpoints of a Raft group whose state has changed. While hundreds of its "
                "partitions receive records, the Raft group extends this time up to tenfold, but not beyond "
                "30 seconds."),
      ConfigKey(
          ESC_KEY(tuning.checkpoint.bytes), bytes_in(kMiB, kTiB),
          "Amount of data that a Raft group applies before it starts the next checkpoint. While hundreds of "
          "its partitions receive records, the amount can grow to half of tuning.wal.bytes_max."),
      ConfigKey(ESC_KEY(tuning.segments.direct_bytes_max), bytes_in(16 * kKiB, 16 * kMiB),
                "Largest write to a partition's segment file that uses O_DIRECT. A large value saves CPU "
                "time on a fast disk, but lowers throughput on a slow disk. The buffer pool of each data "
                "core has about twice this size, and at least 2 MiB."),
      ConfigKey(ESC_KEY(tuning.compaction.bytes_per_second), bytes_in(64 * kKiB, kTiB),
                "Compaction rate limit per Raft group, which protects client latency. It counts bytes read, "
                "written and decompressed."),
      ConfigKey(ESC_KEY(tuning.compaction.memory_bytes), bytes_in(64 * kKiB, 16 * kGiB),
                "Memory per data core for record keys during compaction, at 32 bytes per key. If the keys do "
                "not fit, compaction makes several passes."),
      dynamic_key("tuning.copy.bytes_per_second"),
  };
}

ConfigKeys replication_keys() {
  return {
      ConfigKey(ESC_KEY(tuning.net.zero_copy_send), one_of(kOffOrAuto),
                "With auto, the node uses zero-copy for large sends to nearby nodes. A connection returns to "
                "ordinary sends if the kernel reports that it copied the data."),
      ConfigKey(ESC_KEY(tuning.net.busy_poll), one_of(kOffOrAuto),
                "With auto, data cores that spin (see tuning.idle) also busy-poll the network card. This "
                "requires Linux 6.11 or newer."),
      ConfigKey(ESC_KEY(tuning.net.datagram_path), one_of(kDatagramPorts),
                "Send small replication messages as datagrams, with TCP as the fallback. The value udp uses "
                "kernel sockets; xdp (AF_XDP) and dpdk bypass the kernel's network stack. If the datagram "
                "path is unavailable, the node logs the cause and uses only TCP."),
      ConfigKey(ESC_KEY(tuning.net.datagram_device), kText,
                "Network interface of the datagram path. With dpdk, it can also be a PCI address. If empty, "
                "the node uses the interface that has the address of the datagram path."),
      ConfigKey(
          ESC_KEY(tuning.net.datagram_address), kText,
          "IPv4 address of the datagram path. If empty, the node uses the address of datagram_device, or "
          "else its peer address. With dpdk, the address must not be assigned to a kernel interface."),
      ConfigKey(ESC_KEY(tuning.net.datagram_port), count_in(0, 65'536 - topo::kCoresMax),
                "UDP port of the first data core. The other data cores use the following ports. With udp, "
                "the value 0 selects free ports."),
      ConfigKey(ESC_KEY(tuning.net.datagram_zero_copy), kBoolean,
                "Use the zero-copy mode of AF_XDP if datagram_path is xdp. Test it with your network driver "
                "before you use it in production."),
      ConfigKey(ESC_KEY(tuning.raft.heartbeat_ms), millis_in(5, 10'000),
                "Interval at which an idle Raft leader sends heartbeats."),
      ConfigKey(ESC_KEY(tuning.raft.election_min_ms), millis_in(20, 60'000),
                "Minimum time without a message from the leader before a follower starts an election."),
      ConfigKey(ESC_KEY(tuning.raft.election_max_ms), millis_in(30, 120'000),
                "Maximum election timeout. Each timeout is chosen at random between election_min_ms and this "
                "value."),
      ConfigKey(ESC_KEY(tuning.raft.disk_stall_ms), millis_in(0, 600'000),
                "Time without disk progress after which a leader transfers leadership. The value 0 disables "
                "the transfer."),
  };
}

ConfigKeys coordinator_keys() {
  return {
      dynamic_key("tuning.consumer_groups.initial_rebalance_delay_ms"),
      dynamic_key("tuning.consumer_groups.session_timeout_min_ms"),
      dynamic_key("tuning.consumer_groups.session_timeout_max_ms"),
      dynamic_key("tuning.consumer_groups.heartbeat_interval_ms"),
      dynamic_key("tuning.consumer_groups.session_timeout_ms"),
      dynamic_key("tuning.consumer_groups.members_max"),
      dynamic_key("tuning.consumer_groups.groups_max"),
      dynamic_key("tuning.consumer_groups.state_bytes_max"),
      dynamic_key("tuning.consumer_groups.offsets_retention_ms"),
      dynamic_key("tuning.transactions.timeout_max_ms"),
      dynamic_key("tuning.transactions.id_expiration_ms"),
      dynamic_key("tuning.transactions.state_bytes_max"),
  };
}

ConfigKeys limit_keys() {
  return {
      ConfigKey(ESC_KEY(tuning.limits.connections_max), count_in(1, 1'000'000),
                "Maximum number of connections per data core, including connections to other nodes. The node "
                "closes further connections immediately.",
                {.kafka_names = {"max.connections"}}),
      ConfigKey(ESC_KEY(tuning.limits.request_bytes_max), bytes_in(16 * kKiB, 128 * kMiB),
                "Maximum size of a request other than Produce. The node closes a connection that sends a "
                "larger request.",
                {.kafka_names = {"socket.request.max.bytes"}}),
      ConfigKey(ESC_KEY(tuning.limits.connection_requests_max), count_in(1, 65'536),
                "Number of in-flight requests at which the node pauses reading from a connection."),
      ConfigKey(ESC_KEY(tuning.limits.connection_bytes_max), bytes_in(16 * kKiB, kGiB),
                "Total size of in-flight requests at which the node pauses reading from a connection."),
      dynamic_key("tuning.limits.connection_idle_ms"),
      ConfigKey(ESC_KEY(tuning.limits.fetch_session_bytes), bytes_in(0, kTiB),
                "Memory per data core for incremental fetch sessions, about 120 bytes per partition. "
                "Consumers whose sessions do not fit send full fetch requests.",
                {.kafka_names = {"max.incremental.fetch.session.cache.slots"}}),
      dynamic_key("tuning.limits.topics_max"),
      dynamic_key("tuning.limits.partitions_max"),
  };
}

}  // namespace

ConfigKeys tuning_keys() {
  return joined_keys({core_keys, storage_keys, replication_keys, coordinator_keys, limit_keys});
}

}  // namespace esc::app
