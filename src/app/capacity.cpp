#include "capacity.h"

#include "data_directory.h"
#include "esc/catalog/raft_group_sizing.h"
#include "esc/io/posix_files.h"
#include "esc/store/resources.h"
#include "esc/wire/compression.h"
#include "listener_security.h"

namespace esc::app {
namespace {

// Memory that is needed in addition to tuning.memory. Each core keeps metadata for its Raft log entries. The
// process needs memory for its code, its other threads and the catalog.
constexpr std::uint64_t kCoreBytes = 8 * kMiB;
constexpr std::uint64_t kProcessBytes = 16 * kMiB;
// A compression thread keeps one buffer for decompressed records and one for recompression. A handshake
// thread has only its stack and its allocator cache.
constexpr std::uint64_t kCompressionThreadBytes = 2 * wire::PlainRecords::kBytesMax;
constexpr std::uint64_t kHandshakeThreadBytes = kMiB;

}  // namespace

std::uint32_t expected_raft_groups(const Config& config, std::uint32_t cores) {
  if (!config.data_dir.empty()) {
    io::PosixFiles files;
    const auto stored = read_identity(files, config.data_dir).value_or(std::nullopt);
    if (stored) return stored->groups;
  }
  if (config.groups != 0) return config.groups;
  const std::uint32_t first = default_raft_groups(config, cores);
  const auto nodes = static_cast<std::uint32_t>(config.cluster.nodes.size());
  return nodes < 2 ? first : catalog::raft_groups_for(first, cores, nodes);
}

std::vector<topo::UnusedPart> unused_capacity(const Config& config, const topo::Topology& topology,
                                              const topo::Plan& plan) {
  return topo::find_unused(
      topology, placement_request(config), plan,
      {.actual = expected_raft_groups(config, static_cast<std::uint32_t>(plan.cores.size())),
       .recommended_max =
           config.cluster.configured() ? catalog::kRaftGroupsRecommendedMax : topo::kCoresMax});
}

bool uses_epoll(const Config& config) {
  return host::uses_epoll(config.tuning.io_backend, host::io_uring_error());
}

host::Requirements requirements_of(const Config& config, const topo::Plan& plan) {
  const auto cores = static_cast<std::uint32_t>(plan.cores.size());
  const MemoryTuning& memory = config.tuning.memory;
  const std::uint64_t of_core = memory.frame_arena_bytes + memory.receive_bytes() + memory.request_bytes +
                                memory.fetch_bytes + kCoreBytes;
  const std::uint64_t of_pools =
      kCompressionThreadBytes + (tls_listeners(config).empty() ? 0 : kHandshakeThreadBytes);
  return {.cores = cores,
          .raft_groups = expected_raft_groups(config, cores),
          .wal_bytes_per_raft_group = config.tuning.wal.bytes_max,
          .connections_per_core = config.tuning.limits.connections_max,
          .files_per_core = store::ResourceLimits().open_files_max,
          .locked_bytes = cores * memory.frame_arena_bytes,
          .memory_bytes = kProcessBytes + cores * of_core + plan.side_threads * of_pools,
          .io_backend = config.tuning.io_backend,
          .allows_volatile_storage = config.allow_volatile_storage};
}

}  // namespace esc::app
