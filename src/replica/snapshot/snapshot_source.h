// Answers a member that has fallen behind the log: the newest checkpoint, then the records it names. Private
// to the group.
//
// The member pulls, one request at a time, so nothing is kept here between requests but the checkpoint's
// bytes; whoever leads the group can go on where another stopped. docs/formats/peer.md has the messages.
//
// Threading: the group's core. Memory: made at the first request, one message or the longest batch, and the
// checkpoint file.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../log/checkpoint_format.h"
#include "esc/io/disk.h"
#include "esc/raft/config.h"
#include "esc/store/partition_log.h"
#include "snapshot_messages.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;
class Peers;

class SnapshotSource {
 public:
  SnapshotSource(RaftGroupState& group, Checkpointer& checkpointer, const std::unique_ptr<Peers>& peers)
      : group_(group), checkpointer_(checkpointer), peers_(peers) {}

  void on_state_request(NodeId from, std::uint64_t tag, ByteView payload);
  void on_records_request(NodeId from, std::uint64_t tag, ByteView payload);
  void on_ids_request(NodeId from, std::uint64_t tag, ByteView payload);
  [[nodiscard]] bool busy() const { return phase_ != Phase::idle; }
  // The log behind this index is needed by those that are fetching a snapshot, or have just done so: without
  // it they would begin again, and never catch up under load. The highest index when nobody does.
  [[nodiscard]] Index holds() const;
  // Somebody has asked for something lately.
  [[nodiscard]] bool serving() const { return busy() || holds() != Index(UINT64_MAX); }

 private:
  enum class Phase : std::uint8_t { idle, opening, reading, closing, records, ids };

  struct Fetcher {
    NodeId node;
    Index index;  // of the checkpoint that it got
    Nanos asked_at = 0;
    Term term;  // when it got that
    std::uint64_t compactions = 0;
  };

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
  void respond_to_records(Errc code, ByteView records, std::uint32_t batch_bytes = 0);
  void respond_to_part();
  void on_ids_step();
  void respond_to_ids(Errc code, ByteView entries);
  void reply(std::uint16_t kind);

  RaftGroupState& group_;
  Checkpointer& checkpointer_;
  const std::unique_ptr<Peers>& peers_;
  Phase phase_ = Phase::idle;
  NodeId to_;
  std::uint64_t tag_ = 0;
  std::vector<std::byte> out_;

  std::string path_;
  io::DiskOp op_;
  io::FileHandle file_;
  std::vector<std::byte> checkpoint_;     // its file, and then its state file
  std::optional<SavedState> state_file_;  // once the checkpoint file is read and names one
  std::uint64_t state_offset_ = 0;

  SnapshotRecordsRequest request_;
  SnapshotIdsRequest ids_request_;
  Errc ids_error_ = Errc::ok;
  std::size_t ids_bytes_ = 0;
  store::ReadOp read_;
  // A batch that is longer than a message, and answered in parts: in the buffer.
  PartitionId long_partition_;
  Offset long_offset_{-1};
  ByteView long_batch_;
  FixedVector<Fetcher, raft::kPeersMax> fetchers_;
  std::vector<std::byte> buffer_;
};

}  // namespace esc::replica
