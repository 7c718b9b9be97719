// Fetches and installs one snapshot for a replica that is too far behind to catch up from the leader's WAL.
// The local WAL is reset afterward. The phases are:
//   state       fetch the leader's checkpoint in parts
//   draining    wait until locally committed batches are in the segment files
//   records     fetch each partition's batches, starting where the local files end
//   ids         fetch all event id files
//   checkpoint  write a local checkpoint
//
// After a lost connection or a leader change, only the last request is repeated. The old checkpoint stays
// valid after a crash, because its files are not deleted until the new one is durable.
//
// Threading: the Raft group's CPU core. Memory: the checkpoint and the data of one request, freed at the end.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "../log/checkpoint_format.h"
#include "../memory/event_ids.h"
#include "snapshot_messages.h"
#include "snapshot_neighbours.h"

namespace esc::replica {

struct RaftGroupState;

class SnapshotFetch {
 public:
  // Sends no request before `not_before`.
  SnapshotFetch(RaftGroupState& group, const SnapshotNeighbours& neighbours,
                const raft::SnapshotRequest& request, Nanos not_before);

  std::uint32_t do_work(Nanos now);
  // Returns the latest time at which do_work() must be called again, or kNever if no timer is pending.
  [[nodiscard]] Nanos next_deadline() const;
  static constexpr Nanos kNever = INT64_MAX;
  void on_state(ByteView payload, std::uint64_t tag);
  void on_records(ByteView payload, std::uint64_t tag);
  void on_ids(ByteView payload, std::uint64_t tag);
  void on_link_down() { waiting_ = false; }
  void checkpoint_failed() { give_up("the local disk is full"); }
  [[nodiscard]] bool ended() const { return phase_ == Phase::ended; }
  [[nodiscard]] NodeId from() const { return wanted_.from; }
  // Returns the reason for abandoning the fetch. Requires ended().
  [[nodiscard]] std::string_view why() const { return why_; }
  // Returns the fetched checkpoint, for use once it is durable locally.
  [[nodiscard]] const Checkpoint& installed() const { return checkpoint_; }
  [[nodiscard]] std::uint64_t bytes_fetched() const { return bytes_fetched_; }
  [[nodiscard]] Nanos duration() const;
  // Returns true while the segment files may contain fetched batches that the local Raft log does not cover
  // yet. During that time, the replica must not apply entries or start a regular checkpoint.
  [[nodiscard]] bool holds_state() const {
    return phase_ == Phase::records || phase_ == Phase::ids || phase_ == Phase::checkpoint;
  }
  // Returns true if no write is in flight, so that the object may be destroyed.
  [[nodiscard]] bool quiet() const { return !appending_ && !writing_ids_; }

 private:
  struct IdFile {
    PartitionId partition;
    dedup::Window::File file;
  };

  enum class Phase : std::uint8_t { state, draining, records, ids, checkpoint, ended };

  void request(std::uint16_t kind);
  void begin_records();
  void adopt_compaction(const CheckpointPartition& record) const;
  [[nodiscard]] bool files_are_idle() const;
  [[nodiscard]] bool next_partition();
  void append_some();
  void on_appended(Errc code);
  void begin_ids();
  void keep_ids(const IdFile& file, ByteView entries);
  void on_ids_written(Errc code);
  void finish_records();
  void give_up(std::string_view why);

  RaftGroupState& group_;
  SnapshotNeighbours neighbours_;
  raft::SnapshotRequest wanted_;
  Phase phase_ = Phase::state;
  bool waiting_ = false;  // a response is outstanding
  Nanos asked_at_ = 0;
  std::uint64_t tag_ = 0;
  std::vector<std::byte> state_;
  Checkpoint checkpoint_;
  std::size_t cursor_ = 0;  // partition being fetched
  std::set<PartitionId> from_its_beginning_;
  std::vector<std::byte> records_;
  std::size_t records_used_ = 0;
  std::size_t batch_bytes_ = 0;  // total size of a partially received batch, or 0
  std::vector<store::BatchRef> batches_;
  store::AppendOp append_;
  bool appending_ = false;
  // `windows_` holds the deduplication state that is being fetched for each partition. `id_files_` lists the
  // event id files that are still incomplete. The last file in the list is fetched first.
  std::map<PartitionId, std::unique_ptr<PartitionIds>> windows_;
  std::vector<IdFile> id_files_;
  std::uint32_t id_position_ = 0;
  bool writing_ids_ = false;
  Nanos not_before_;  // earliest time for the next request
  std::uint64_t bytes_fetched_ = 0;
  Nanos started_ = 0;
  std::string_view why_;
};

}  // namespace esc::replica
