// Fetches and installs one snapshot for a replica that is too far behind to catch up from the leader's WAL.
// The local WAL is reset afterward. The phases are:
//   state       fetch the leader's checkpoint in parts
//   draining    wait until locally committed batches are in the segment files
//   records     fetch each partition's batches, starting where the local files end
//   saving      between two requests, write a checkpoint of the local Raft index with the longer files
//   ids         fetch the missing event ids (IdFetch)
//   checkpoint  write a checkpoint of the leader's Raft index
//
// After a lost connection or a leader change, only the last request is repeated. Compacted records must come
// from the leader that sent the checkpoint, so a leader change may end the fetch. After a restart, the next
// fetch continues where the files of the last checkpoint end.
//
// Threading: the Raft group's CPU core. Memory: the checkpoint and the data of one request, freed at the end.
#pragma once

#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "../log/checkpoint_format.h"
#include "fetch_throttle.h"
#include "id_fetch.h"
#include "snapshot_neighbours.h"

namespace esc::replica {

struct RaftGroupState;

class SnapshotFetch {
 public:
  SnapshotFetch(RaftGroupState& group, const SnapshotNeighbours& neighbours, FetchThrottle& throttle,
                const raft::SnapshotRequest& request);

  std::uint32_t do_work(Nanos now);
  // Returns the latest time at which do_work() must be called again, or kNever if no timer is pending.
  [[nodiscard]] Nanos next_deadline() const;
  static constexpr Nanos kNever = INT64_MAX;
  void on_state(ByteView payload, std::uint64_t tag);
  void on_records(ByteView payload, std::uint64_t tag);
  void on_ids(ByteView payload, std::uint64_t tag);
  void on_link_down() { waiting_ = false; }
  void checkpoint_failed() { give_up(kLocalDiskIsFull); }
  [[nodiscard]] bool ended() const { return phase_ == Phase::ended; }
  [[nodiscard]] NodeId from() const { return wanted_.from; }
  // Returns the reason for abandoning the fetch. Requires ended().
  [[nodiscard]] std::string_view why() const { return why_; }
  // Returns the fetched checkpoint, for use once it is durable locally.
  [[nodiscard]] const Checkpoint& installed() const { return checkpoint_; }
  [[nodiscard]] std::uint64_t bytes_fetched() const { return bytes_fetched_; }
  [[nodiscard]] Nanos duration() const;
  // See Snapshots::holds_state().
  [[nodiscard]] bool holds_state() const { return phase_ >= Phase::records && phase_ < Phase::ended; }
  // Returns true if no I/O is in flight, so that the object may be destroyed.
  [[nodiscard]] bool quiet() const { return !appending_ && ids_.idle(); }

 private:
  enum class Phase : std::uint8_t { state, draining, records, saving, ids, checkpoint, ended };

  [[nodiscard]] store::PartitionLog& log_of(const CheckpointPartition& record) const;
  template <class Request>
  std::uint32_t request(std::uint16_t kind, const Request& message);
  [[nodiscard]] bool is_in_time(std::uint64_t tag);
  void count_response(std::size_t bytes);
  [[nodiscard]] bool files_are_idle() const;
  void begin_records();
  void match_partitions();
  std::uint32_t fetch_records();
  [[nodiscard]] bool next_partition();
  void start_over(const CheckpointPartition& record);
  [[nodiscard]] bool save_progress();
  void adopt_compaction(const CheckpointPartition& record) const;
  void append_some();
  void on_appended(Errc code);
  std::uint32_t fetch_ids();
  void install();
  void give_up(std::string_view why);

  RaftGroupState& group_;
  SnapshotNeighbours neighbours_;
  FetchThrottle& throttle_;
  raft::SnapshotRequest wanted_;
  Phase phase_ = Phase::state;
  bool waiting_ = false;  // a response is outstanding
  Nanos asked_at_ = 0;
  Term asked_in_;
  std::uint64_t tag_ = 0;
  Nanos timeout_;
  std::uint64_t timeout_raised_at_tag_ = 0;  // requests up to this tag had a shorter timeout
  std::vector<std::byte> state_;
  Checkpoint checkpoint_;
  Term checkpoint_term_;    // of the leader that sent it
  std::size_t cursor_ = 0;  // partition being fetched
  std::set<PartitionId> from_its_beginning_;
  std::set<PartitionId> outdated_;  // partitions that must start over when the cursor reaches them
  // The partitions that have started over and still keep their old segments, with the end of those.
  std::map<PartitionId, Offset> old_ends_;
  Nanos saved_at_ = 0;
  std::uint64_t bytes_saved_ = 0;  // `bytes_fetched_` at the last checkpoint
  std::vector<std::byte> records_;
  std::size_t records_used_ = 0;
  std::size_t batch_bytes_ = 0;  // total size of a partially received batch, or 0
  std::vector<store::BatchRef> batches_;
  store::AppendOp append_;
  bool appending_ = false;
  IdFetch ids_;
  std::uint64_t bytes_fetched_ = 0;
  Nanos started_ = 0;
  std::string_view why_;
};

}  // namespace esc::replica
