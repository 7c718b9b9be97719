// The reference model, which holds the single history that all nodes and clients must agree on. Clients
// report their results to it, and observers report the state of a core after each step. The first
// contradiction becomes the failure reason.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/feature_level.h"
#include "esc/base/fence.h"
#include "esc/base/ids.h"
#include "esc/raft/configuration.h"
#include "esc/raft/term_runs.h"
#include "esc/replica/partition.h"
#include "esc/wire/record_batch.h"
#include "probes.h"

namespace esc::escsim {

// The model numbers the partitions of kTopic by their index. Those of generation g of kRecreatedTopic begin
// at g times this value.
inline constexpr std::int32_t kPartitionsPerTopic = 16;

class Model {
 public:
  // --- what nodes show ---
  // The partition's number.
  [[nodiscard]] std::int32_t number_of(const replica::PartitionIdentity& partition);
  // `boot`: of the node; a node that restarts does not lead in the same term again.
  void leader(RaftGroupId group, Term term, NodeId node, std::uint64_t boot);
  // A new leader's log has what was committed in earlier terms.
  void complete(RaftGroupId group, Term term, NodeId node, const raft::TermRuns& log);
  // Entry `index` is committed with this term, says `node` in its term `now`. `checksum`: of what it holds
  // there; none when that is not in memory.
  void committed_entry(RaftGroupId group, Index index, Term term, std::optional<std::uint32_t> checksum,
                       NodeId node, Term now);
  // Records that the node's Raft core reports the entries of `term` up to `index` as durable.
  void durable(RaftGroupId group, NodeId node, Index index, Term term);
  // Returns true if durable() has ever reported that index or a later one.
  [[nodiscard]] bool was_durable(RaftGroupId group, NodeId node, Index index);
  // Raft 5.3: what a leader commits by counting, in its own term, a majority of the voters has made durable;
  // of those now, or of those before the change that was made in the same turn.
  void counted(RaftGroupId group, Index index, Term term, NodeId leader, const raft::Configuration& now,
               const raft::Configuration& before);
  // Entries of the group that anybody has shown committed.
  [[nodiscard]] std::uint64_t committed_end(RaftGroupId group) const;
  // Whether a log that ends with this entry has everything that was committed.
  [[nodiscard]] bool is_complete(RaftGroupId group, Term last_term, Index last_index) const;
  // These three check that a moved Raft group keeps two voters, and that no voter deletes its replica.
  void committed_members(RaftGroupId group, Index commit, const raft::Configuration& members);
  void replica_closed(RaftGroupId group, raft::Incarnation incarnation);
  void replica_open(RaftGroupId group, raft::Incarnation incarnation) {
    moves_[group].closed.erase(incarnation);
  }
  // Returns true if the node is in the last configuration that committed_members() has recorded.
  [[nodiscard]] bool is_member(RaftGroupId group, NodeId node) {
    return moves_[group].members.contains(node);
  }
  // Returns the highest Placement::since that was passed for the Raft group.
  [[nodiscard]] Index newest_placement(RaftGroupId group, Index since);
  // Checks the fence that a replica has at its commit index, and returns the one that it must have.
  Fence committed_fence(RaftGroupId group, Index commit, Fence fence, NodeId node);
  // Reports the feature level of a replica of Raft group 0.
  void reached_level(FeatureLevel level) { level_ = std::max(level_, level); }
  [[nodiscard]] bool has_fences() const { return level_ >= kLevelOfFences; }
  // A committed batch, as it is stored and served.
  void committed_batch(std::int32_t partition, const wire::BatchView& batch, const std::string& who);
  void set_high_watermark(NodeId node, std::int32_t partition, std::int64_t offset) {
    high_watermarks_[{node, partition}] = offset;
  }
  // Returns the latest high watermark of the node's replica, or 0 if it has had none.
  [[nodiscard]] std::int64_t high_watermark(NodeId node, std::int32_t partition) const;

  // --- what clients learn ---
  void producer_id(std::int64_t id, const std::string& who);
  void sent(std::uint64_t number) { sent_.emplace(number, Fate::open); }
  void acknowledged(std::int32_t partition, std::int64_t offset, std::uint64_t number);
  // Records the acknowledgment of a record that may have been sent repeatedly. It may be at any offset.
  void acknowledged_event(std::int32_t partition, std::uint64_t number);
  // A batch that a consumer fetched while it expected `offset`.
  void fetched(std::int32_t partition, const wire::BatchView& batch);

  // --- the recreated topic, with partitions by their index ---
  // Each creation begins a generation. The first generation is 1.
  [[nodiscard]] std::size_t newest_generation() const { return generations_.size(); }
  // Takes the id of the topic in the newest catalog of any node.
  void recreated_topic_is(const std::optional<TopicId>& topic);
  // These two report acknowledged changes. `generation` is newest_generation() when the deletion was sent.
  void created(const TopicId& topic);
  void deleted(std::size_t generation) { deleted_ = std::max(deleted_, generation); }
  // These two return the highest generation whose creation or deletion was acknowledged.
  [[nodiscard]] std::size_t created_generation() const { return created_generation_; }
  [[nodiscard]] std::size_t deleted_generations() const { return deleted_; }
  // Returns true if the guarantees of feature level 5 cover the deletion of that generation, and otherwise
  // counts the tolerance.
  [[nodiscard]] bool is_fenced(std::size_t generation);
  // `deleted` is deleted_generations() when the records were sent.
  void acknowledged_recreated(std::int32_t index, std::int64_t base_offset,
                              const std::vector<std::uint64_t>& numbers, std::size_t deleted);
  // Checks a batch of any generation, or of the topic `live`.
  void fetched_recreated(const std::optional<TopicId>& live, std::int32_t index,
                         const wire::BatchView& batch);
  // The topic that there is in the end, if any, was read up to these offsets: it begins at 0, and what was
  // acknowledged in it is there.
  void check_recreated(const std::optional<TopicId>& live, const std::vector<std::int64_t>& ends);

  // --- what members of the consumer group learn ---
  // An assignment was handed out.
  void assigned(std::int32_t generation, std::int32_t partition, const std::string& member);
  // Returns the highest offset that any client has seen as committed.
  [[nodiscard]] std::int64_t committed_floor(std::int32_t partition) const;
  // A commit was acknowledged, an offset was read; `floor` is what was known when it was asked for.
  void offset_committed(std::int32_t partition, std::int64_t offset, std::int64_t floor);
  void offset_read(std::int32_t partition, std::int64_t offset, std::int64_t floor);
  // A commit was sent and never answered. It may arrive after a later one was acknowledged: TCP goes on
  // sending what a closed connection has left.
  void offset_in_doubt(std::int32_t partition, std::int64_t offset) { in_doubt_.emplace(partition, offset); }

  // Every acknowledged record stands where it was acknowledged, offsets are dense: [0, ends[partition]).
  void check_final(const std::vector<std::int64_t>& ends);

  void fail(std::string reason) {
    if (failure_.empty()) failure_ = std::move(reason);
  }
  [[nodiscard]] Probes& probes() { return probes_; }
  [[nodiscard]] bool failed() const { return !failure_.empty(); }
  [[nodiscard]] const std::string& failure() const { return failure_; }
  [[nodiscard]] std::uint64_t acknowledgements() const { return acknowledgements_; }
  // Returns the offset of the first committed record at or after `time`, or -1 if there is none. All records
  // of a batch have the same timestamp.
  [[nodiscard]] std::int64_t first_at(std::int32_t partition, WallMs time) const;
  // One past the newest known committed offset.
  [[nodiscard]] std::int64_t end(std::int32_t partition) const;
  [[nodiscard]] const auto& leaders() const { return leaders_; }

 private:
  enum class Fate : std::uint8_t { open, acknowledged };
  struct Batch {
    std::int64_t last = 0;
    std::uint32_t checksum = 0;  // of the whole batch as stored
    WallMs time = 0;
    std::vector<std::uint64_t> numbers;
  };
  using Batches = std::map<std::int64_t, Batch>;
  struct Place {
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    friend bool operator==(const Place&, const Place&) = default;
  };
  [[nodiscard]] bool read_numbers(const wire::BatchView& batch, std::vector<std::uint64_t>& numbers);
  // Returns the partition that holds a batch of the temporary topic. The result is nullopt after a failure,
  // and for a batch that was committed while its node started.
  [[nodiscard]] std::optional<std::int32_t> find_recreated(const std::optional<TopicId>& live,
                                                           std::int32_t index, const wire::BatchView& batch);
  void add(std::int32_t partition, const wire::BatchView& batch, const std::string& who);
  void check_partition(std::int32_t partition, std::int64_t end);
  void check_voters(RaftGroupId group);
  std::size_t generation_of(const TopicId& topic);

  std::string failure_;
  Probes probes_;
  FeatureLevel level_;
  std::map<RaftGroupId, std::map<Fence, Index>>
      fences_;  // with the commit index at which each was first seen
  struct Entry {
    Term term;
    NodeId node;  // who showed it first
    Term shown;   // its term then: the entry was committed in this one or before
    std::optional<std::uint32_t> checksum;
  };
  std::map<std::pair<RaftGroupId, Term>, std::pair<NodeId, std::uint64_t>> leaders_;
  std::map<RaftGroupId, std::vector<Entry>> entries_;  // by index
  std::map<std::pair<RaftGroupId, NodeId>, std::map<Term, Index>> durable_;
  struct Moves {
    Index placement;
    Index commit;
    raft::Configuration members;  // at `commit`
    std::set<raft::Incarnation> closed;
  };
  std::map<RaftGroupId, Moves> moves_;
  std::map<std::int32_t, Batches> partitions_;
  std::map<std::pair<NodeId, std::int32_t>, std::int64_t> high_watermarks_;
  std::map<TopicId, std::int32_t> generations_;  // the number of each one's first partition
  std::size_t unfenced_ = 0;                     // the generations that began below feature level 5
  std::size_t ended_ = 0;                        // the generations that the newest catalog no longer has
  std::size_t deleted_ = 0;
  std::size_t created_generation_ = 0;
  std::map<PartitionId, TopicId> owners_of_ids_;
  std::set<TopicId> created_;
  std::unordered_map<std::uint64_t, Fate> sent_;     // never iterated
  std::unordered_map<std::uint64_t, Place> places_;  // of committed records; never iterated
  std::map<std::int64_t, std::string> producer_ids_;
  std::map<std::uint64_t, Place> acknowledged_;
  std::uint64_t acknowledgements_ = 0;
  std::map<std::pair<std::int32_t, std::int32_t>, std::string> owners_;  // by generation and partition
  std::map<std::int32_t, std::int64_t> floors_;
  std::set<std::pair<std::int32_t, std::int64_t>> in_doubt_;
};

}  // namespace esc::escsim
