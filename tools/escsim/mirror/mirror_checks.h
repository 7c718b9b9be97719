// Compares the copies and consumer groups of a mirror with their source (docs/decisions/0071-mirrors.md). The
// checks read the committed state of both clusters directly from the replicas.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "world/host.h"

namespace esc::escsim {

// The key of the records that a client writes to a copy. No record of the source has it.
inline constexpr std::string_view kLocalKey = "local";

class MirrorChecks {
 public:
  using Hosts = std::vector<std::unique_ptr<Host>>;

  MirrorChecks(World& source, Nanos delete_delay, std::int64_t gap)
      : world_(source), delete_delay_(delete_delay), gap_(gap) {}

  // Call these two whenever the commit index of a replica has advanced.
  void observe_source(shard::Shard& shard, replica::RaftGroup& group);
  void observe_target(shard::Shard& shard, replica::RaftGroup& group);
  void promotion_requested() { is_promotion_requested_ = true; }
  // Records that the copy of kTopic has acknowledged a client's record.
  void acknowledged(std::int32_t partition, std::int64_t offset, std::string value);

  // These three require that all nodes are running. The first two return what is missing, or an empty string.
  [[nodiscard]] std::string lagging_copy(const Host& source) const;
  [[nodiscard]] std::string lagging_replica(const Hosts& targets) const;
  // Checks the files of all replicas.
  void check_files(const Hosts& targets);

 private:
  using Key = std::pair<TopicId, std::int32_t>;  // the topic's id in the source, and the partition index
  using GroupOffsets = std::map<std::tuple<std::string, std::string, std::int32_t>, std::int64_t>;
  struct SourceRecord {
    std::uint32_t checksum = 0;
    std::string key;
    bool is_tombstone = false;
    bool has_event_id = false;
    std::int64_t producer = -1;
    bool is_aborted = false;
  };
  struct Source {
    std::map<std::int64_t, SourceRecord> records;  // by offset
    // False if a batch was committed while no running node had it in memory, such as during a recovery.
    bool is_complete = true;
    std::int64_t end = 0;
    std::int64_t last_stable = 0;
    std::map<std::int64_t, Nanos> log_starts{{0, 0}};  // when each log start offset was first observed
  };
  struct Copy {
    std::string topic;
    TopicId id{};
    bool is_compacted = false;
    std::int64_t log_start = 0;
    std::int64_t end = 0;
    std::int64_t promoted_at = INT64_MAX;  // the end of the copy when it was promoted
    std::int64_t first_copied = INT64_MAX;
    std::int64_t last_copied = -1;
    std::int64_t first_local = INT64_MAX;
  };
  struct CoordinatorOffsets {
    Index applied;
    GroupOffsets offsets;  // by consumer group, topic and partition
  };
  using ClusterOffsets = std::map<RaftGroupId, CoordinatorOffsets>;

  // Returns the Raft group's committed offsets if they are newer than those in `known`, and otherwise null.
  static const GroupOffsets* read_offsets(shard::Shard& shard, RaftGroupId group, ClusterOffsets& known);
  // Visits the committed batches from `from` on. Returns false if some of them are no longer in memory.
  bool read_batches(const replica::RaftGroup& group, const replica::Partition& partition, std::int64_t from,
                    const std::function<void(const wire::BatchView&)>& visit);
  void observe_source(const replica::RaftGroup& group, const replica::Partition& partition);
  void observe_copy(const Key& key, const replica::RaftGroup& group, const replica::Partition& partition);
  void check_batch(const Key& key, const wire::BatchView& batch);
  void check_record(const Key& key, std::int64_t offset, std::uint32_t checksum);
  void check_omitted(const Key& key, std::int64_t from, std::int64_t until);
  void check_event_ids(const Key& key, const replica::Partition& partition);
  void check_log_start(const Key& key);
  void check_offsets(const GroupOffsets& offsets);
  // Returns the checksum of the replica's batches.
  std::uint32_t check_replica(const Key& key, const Host& host);
  void fail(const Key& key, std::string_view what);

  World& world_;
  const Nanos delete_delay_;
  const std::int64_t gap_;
  bool is_promotion_requested_ = false;
  std::map<Key, Source> sources_;
  std::map<Key, Copy> copies_;
  ClusterOffsets source_offsets_;
  ClusterOffsets copied_offsets_;
  GroupOffsets highest_offsets_;                                              // that the source has committed
  std::map<std::int32_t, std::map<std::int64_t, std::string>> acknowledged_;  // by partition and offset
  std::vector<std::byte> buffer_ = std::vector<std::byte>(256 * kKiB);
};

}  // namespace esc::escsim
