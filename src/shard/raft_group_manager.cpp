#include "esc/shard/raft_group_manager.h"

#include <sys/mman.h>

#include <algorithm>
#include <utility>

#include "esc/io/disk_report.h"
#include "esc/replica/absent_replica.h"
#include "esc/replica/new_replica.h"
#include "esc/replica/raft_group_directory.h"

namespace esc::shard {
namespace {

// A follower needs room for the largest message besides its reserve, wherever the ring's buffer ends.
constexpr std::uint64_t kRingFramesMin = 4;
constexpr std::uint64_t kFreeBytesReserve = 256 * kMiB;

}  // namespace

RaftGroupManager::RaftGroupManager(const ShardOptions& options, io::Loop& loop, io::Env env,
                                   obs::LogSource log, obs::Scope& metrics,
                                   replica::RaftGroupObserver& observer, replica::RaftGroupOwner& owner,
                                   std::function<void(replica::RaftGroup&)> on_open)
    : options_(options),
      loop_(loop),
      env_(env),
      log_(log),
      observer_(observer),
      owner_(owner),
      on_open_(std::move(on_open)),
      quarantined_(
          metrics.gauge("esc_put_aside_directories",
                        "Quarantined directories of damaged Raft groups, counted when the node started.")),
      datagram_metrics_(metrics) {}

RaftGroupManager::~RaftGroupManager() {
  groups_.clear();
  for (const ByteSpan arena : arenas_) ::munmap(arena.data(), arena.size());
}

Status RaftGroupManager::recover(std::span<const RaftGroupId> ids) {
  std::vector<RaftGroupId> present;
  for (const RaftGroupId id : ids) {
    const auto absent = replica::is_absent(env_.files, options_of(id).data_directory);
    if (!absent) return std::unexpected(absent.error());
    if (*absent)
      quarantined_.add(replica::count_quarantined(env_.files, options_of(id).data_directory).value_or(0));
    else
      present.push_back(id);
  }
  Status recovered = add(
      present, [this](const replica::RaftGroupOptions& group) -> Result<std::unique_ptr<replica::RaftGroup>> {
        if (Status status = env_.files.make_directories(group.wal.directory); !status)
          return std::unexpected(status.error());
        return replica::RaftGroup::open(env_, log_, group, observer_, owner_,
                                        [this] { loop_.poll(loop_.now() + kMillisecond); });
      });
  for (const auto& group : groups_) quarantined_.add(group->stats().quarantined);
  return recovered;
}

Status RaftGroupManager::open_new(std::span<const RaftGroupId> ids,
                                  std::span<std::unique_ptr<wal::Log>> wals) {
  return add(ids, [&](const replica::RaftGroupOptions& group) {
    return replica::RaftGroup::open_new(env_, log_, group, observer_, owner_,
                                        std::move(wals[group.id.value()]));
  });
}

Status RaftGroupManager::open_moved(RaftGroupId id, std::unique_ptr<wal::Log> wal) {
  return add({&id, 1}, [&](replica::RaftGroupOptions group) {
    group.members = {};
    return replica::RaftGroup::open_new(env_, log_, group, observer_, owner_, std::exchange(wal, nullptr));
  });
}

Status RaftGroupManager::open_child(RaftGroupId id, std::unique_ptr<wal::Log> wal) {
  return add({&id, 1}, [&](const replica::RaftGroupOptions& group) {
    return replica::RaftGroup::open(env_, log_, group, observer_, owner_, {}, std::exchange(wal, nullptr));
  });
}

replica::RaftGroup* RaftGroupManager::find(RaftGroupId id) const {
  const auto found = std::ranges::find(groups_, id, &replica::RaftGroup::id);
  return found == groups_.end() ? nullptr : found->get();
}

std::unique_ptr<replica::RaftGroup> RaftGroupManager::take(RaftGroupId id) {
  const auto found = std::ranges::find(groups_, id, &replica::RaftGroup::id);
  std::unique_ptr<replica::RaftGroup> group = std::move(*found);
  groups_.erase(found);
  return group;
}

void RaftGroupManager::destroy(std::unique_ptr<replica::RaftGroup> group) {
  if (group->abandoned()) quarantined_.add(1);
  free_rings_.push_back(group->options().ring_memory);
  group.reset();
}

Status RaftGroupManager::check_space(std::uint32_t count) const {
  const io::DiskSpaces disks = io::report_disk(env_.disk).space;
  const io::DiskSpace& disk = disks.log.total_bytes > 0 ? disks.log : disks.data;
  const wal::Options& wal = options_.group.wal;
  const std::uint64_t each =
      2 * std::min(wal.initial_segment_bytes, wal.segment_bytes) + wal.spares_min * wal.segment_bytes;
  const std::uint64_t needed = count * each + kFreeBytesReserve;
  if (disk.total_bytes == 0 || disk.free_bytes >= needed) return {};
  return fail(Errc::no_space, "the added Raft groups need " + std::to_string(needed / kMiB) +
                                  " MiB of free space in " + options_.wal_directory);
}

Result<std::unique_ptr<wal::Log>> RaftGroupManager::create_files(RaftGroupId id) const {
  return replica::create_replica(env_.files, env_.disk, env_.clock, options_of(id));
}

replica::RaftGroupOptions RaftGroupManager::options_of(RaftGroupId id) const {
  replica::RaftGroupOptions group = options_.group;
  group.id = id;
  const std::string name = "/" + replica::group_directory(id);
  group.data_directory = options_.data_directory + name;
  group.wal.directory = options_.wal_directory + name + "/wal";
  group.wal.group = id;
  group.seed = options_.seed + id.value();
  group.peers = options_.peers;
  group.copy_bytes_per_second = options_.broker.copy_bytes_per_second;
  group.groups = static_cast<std::uint16_t>(options_.broker.first_groups());
  // A Raft group that is added later is bootstrapped by the cluster's members at that time.
  if (!options_.peers.empty() && id.value() >= group.groups) group.members = {};
  group.cluster_name = options_.broker.cluster_id;
  group.cluster_secret = options_.cluster_secret;
  group.previous_cluster_secret = options_.previous_cluster_secret;
  return group;
}

Status RaftGroupManager::add(std::span<const RaftGroupId> ids, const Open& open) {
  if (ids.empty()) return {};
  if (free_rings_.size() < ids.size()) {
    if (Status status = map_rings(ids.size() - free_rings_.size()); !status) return status;
  }
  if (resources_ == nullptr) {
    loop_.register_memory(arenas_.back());  // it would delay the heartbeats of replicas that already run here
    store::ResourceLimits limits;
    // The page cache does not absorb O_DIRECT appends, so they must overlap to keep the device busy.
    limits.append_bytes_max = std::max(limits.append_bytes_max, options_.group.store.direct_bytes_max);
    resources_ = store::Resources::create(loop_, &env_.files, limits);
  }
  for (const RaftGroupId id : ids) {
    replica::RaftGroupOptions group = options_of(id);
    group.store.resources = resources_.get();
    group.datagram_path.metrics = &datagram_metrics_;
    group.ring_memory = free_rings_.back();
    free_rings_.pop_back();
    auto opened = open(group);
    if (!opened) return std::unexpected(std::move(opened.error()));
    const auto place = std::ranges::upper_bound(groups_, id, {}, &replica::RaftGroup::id);
    on_open_(**groups_.insert(place, std::move(*opened)));
  }
  return {};
}

// The replicas share frame_arena_bytes, but each needs space for its WAL frames in flight plus one. Rings in
// use cannot shrink, so replicas that are added beside them exceed the setting until the next start.
Status RaftGroupManager::map_rings(std::size_t count) {
  const std::uint64_t bytes =
      count * std::max(options_.frame_arena_bytes / (groups_.size() + count) / kBlockBytes * kBlockBytes,
                       std::max(std::uint64_t{options_.group.wal.depth} + 1, kRingFramesMin) *
                           options_.group.frame_bytes_max);
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    return fail(Errc::busy,
                "cannot reserve " + std::to_string(bytes) +
                    " bytes for frames: lower tuning.memory.frame_arena_bytes or free some memory");
  }
  ::madvise(memory, bytes, MADV_HUGEPAGE);
  const ByteSpan arena = arenas_.emplace_back(static_cast<std::byte*>(memory), bytes);
  for (std::size_t i = count; i-- > 0;)
    free_rings_.push_back(arena.subspan(i * (bytes / count), bytes / count));
  return {};
}

}  // namespace esc::shard
