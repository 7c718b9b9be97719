// Serves snapshots to members that are too far behind to catch up from the WAL. A snapshot consists of the
// newest checkpoint and the data that it references.
//
// The member sends one request at a time and tracks its own progress, so a new leader can continue a
// transfer. docs/formats/peer.md describes the messages.
//
// Threading: the Raft group's CPU core. Memory: the checkpoint and a buffer for one message or the largest
// batch, allocated at the first request.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../log/checkpoint_format.h"
#include "../memory/id_file_reader.h"
#include "esc/io/disk.h"
#include "esc/peer/links.h"
#include "esc/raft/config.h"
#include "esc/store/partition_log.h"
#include "snapshot_messages.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;
class Peers;

class SnapshotSource {
 public:
  SnapshotSource(RaftGroupState& group, Checkpointer& checkpointer, const std::unique_ptr<Peers>& peers);

  void on_limits_request(NodeId from);
  void on_state_request(NodeId from, std::uint64_t tag, ByteView payload);
  void on_records_request(NodeId from, std::uint64_t tag, ByteView payload);
  void on_ids_request(NodeId from, std::uint64_t tag, ByteView payload);
  [[nodiscard]] bool busy() const { return phase_ != Phase::idle; }
  // Returns the lowest checkpoint index among the members that have recently requested snapshot data, or
  // UINT64_MAX if there are none. The WAL must retain the entries after this index, because a member needs
  // them once it has installed the snapshot. Otherwise, the member would need another snapshot and might
  // never catch up under load.
  [[nodiscard]] Index holds() const;
  // Returns true if a request is in progress or arrived recently.
  [[nodiscard]] bool serving() const { return busy() || holds() != Index(UINT64_MAX); }

 private:
  enum class Phase : std::uint8_t { idle, opening, reading, closing, records, ids };

  struct Fetcher {
    NodeId node;
    Index index;  // index of the checkpoint that the member received
    Nanos asked_at = 0;
    Term term;                   // term in which it received the checkpoint
    std::uint64_t rewrites = 0;  // Checkpointer::saved_rewrites() of that checkpoint
  };

  void send(NodeId to, peer::Service service, const auto& message);
  [[nodiscard]] CopyPriority priority_of(NodeId member) const;
  [[nodiscard]] CopyLimits limits_for(NodeId member) const;
  [[nodiscard]] bool admit(NodeId from, std::uint64_t tag, bool begins);
  [[nodiscard]] std::size_t read_size(NodeId from, const CopyLimits& limits) const;
  void note(NodeId from, bool begins);
  [[nodiscard]] bool fits_checkpoint_of(NodeId fetcher, const store::PartitionLog& log) const;
  void reserve_buffer();
  void load_checkpoint();
  void open_file(std::string path);
  void on_disk_done();
  void check_state_file(ByteView bytes);
  void send_state();
  void read_records();
  void on_records(Errc code);
  void respond_with_records(Errc code, ByteView records, std::uint32_t batch_bytes = 0);
  void respond_with_part();
  void respond_with_ids(const SnapshotIdsRequest& request, ByteView entries);

  RaftGroupState& group_;
  Checkpointer& checkpointer_;
  const std::unique_ptr<Peers>& peers_;
  Phase phase_ = Phase::idle;
  NodeId to_;
  std::uint64_t tag_ = 0;

  std::string path_;
  io::DiskOp op_;
  io::FileHandle file_;
  std::vector<std::byte> checkpoint_;     // the checkpoint file followed by its state file
  std::optional<SavedState> state_file_;  // set once the checkpoint is read, if it has a state file
  std::uint64_t state_offset_ = 0;

  SnapshotRecordsRequest request_;
  IdFileReader id_reader_;
  store::ReadOp read_;
  std::size_t read_bytes_ = 0;   // the size of the next read of records
  std::size_t batch_bytes_ = 0;  // the last batch that did not fit into a read
  // The oversized batch in buffer_ that is being sent in parts.
  PartitionId long_partition_;
  Offset long_offset_{-1};
  ByteView long_batch_;
  FixedVector<Fetcher, raft::kPeersMax> fetchers_;
  std::vector<std::byte> buffer_;

  // The rate at which this leader appended batches between the last two samples, in bytes per second.
  std::uint64_t write_rate_ = 0;
  Nanos sampled_at_;
  std::uint64_t sampled_bytes_ = 0;
};

}  // namespace esc::replica
