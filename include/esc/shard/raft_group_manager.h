// Owns the replicas of one core and their memory. No other class constructs a RaftGroup.
//
// Threading: the core, except where a function says otherwise.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "esc/io/loop.h"
#include "esc/obs/metrics.h"
#include "esc/replica/raft_group.h"
#include "esc/shard/options.h"
#include "esc/store/resources.h"

namespace esc::shard {

class RaftGroupManager {
 public:
  // `on_open` is called for each replica as soon as it is open.
  RaftGroupManager(const ShardOptions& options, io::Loop& loop, io::Env env, obs::LogSource log,
                   obs::Scope& metrics, replica::RaftGroupObserver& observer, replica::RaftGroupOwner& owner,
                   std::function<void(replica::RaftGroup&)> on_open);
  ~RaftGroupManager();
  RaftGroupManager(const RaftGroupManager&) = delete;
  RaftGroupManager& operator=(const RaftGroupManager&) = delete;

  // Opens replicas at startup, and blocks while they recover. It skips the absent ones.
  [[nodiscard]] Status recover(std::span<const RaftGroupId> ids);
  // Opens new replicas without writes or syncs. `wals` is indexed by Raft group id and comes from
  // create_files().
  [[nodiscard]] Status open_new(std::span<const RaftGroupId> ids, std::span<std::unique_ptr<wal::Log>> wals);
  // Opens a replica whose Raft group has moved here. `wal` comes from replica::recreate_replica().
  [[nodiscard]] Status open_moved(RaftGroupId id, std::unique_ptr<wal::Log> wal);
  // Opens a replica after replica::create_child(). It blocks while it reads the indexes and the event ids.
  [[nodiscard]] Status open_child(RaftGroupId id, std::unique_ptr<wal::Log> wal);
  // Removes the replica from all(). The caller closes it, and then passes it to destroy().
  [[nodiscard]] std::unique_ptr<replica::RaftGroup> take(RaftGroupId id);
  void destroy(std::unique_ptr<replica::RaftGroup> group);
  // Fails if the WALs of `count` new replicas would take the last space from those that serve clients.
  [[nodiscard]] Status check_space(std::uint32_t count) const;
  // Any thread may call these two functions. create_files() blocks (see replica::create_replica()).
  [[nodiscard]] Result<std::unique_ptr<wal::Log>> create_files(RaftGroupId id) const;
  [[nodiscard]] replica::RaftGroupOptions options_of(RaftGroupId id) const;

  // Returns the replicas, sorted by Raft group id.
  [[nodiscard]] const std::vector<std::unique_ptr<replica::RaftGroup>>& all() const { return groups_; }
  // Returns null unless the replica is open.
  [[nodiscard]] replica::RaftGroup* find(RaftGroupId id) const;
  // Returns null until the core has had a replica.
  [[nodiscard]] store::Resources* resources() const { return resources_.get(); }
  [[nodiscard]] const peer::DatagramMetrics& datagram_metrics() const { return datagram_metrics_; }

 private:
  using Open = std::function<Result<std::unique_ptr<replica::RaftGroup>>(const replica::RaftGroupOptions&)>;
  [[nodiscard]] Status add(std::span<const RaftGroupId> ids, const Open& open);
  [[nodiscard]] Status map_rings(std::size_t count);

  const ShardOptions& options_;
  io::Loop& loop_;
  io::Env env_;
  obs::LogSource log_;
  replica::RaftGroupObserver& observer_;
  replica::RaftGroupOwner& owner_;
  std::function<void(replica::RaftGroup&)> on_open_;
  obs::Gauge& quarantined_;
  peer::DatagramMetrics datagram_metrics_;
  std::vector<ByteSpan> arenas_;
  // The unused parts of the arenas. They stay mapped, because io_uring may have pinned their pages.
  std::vector<ByteSpan> free_rings_;
  std::unique_ptr<store::Resources> resources_;  // must outlive groups_
  std::vector<std::unique_ptr<replica::RaftGroup>> groups_;
};

}  // namespace esc::shard
