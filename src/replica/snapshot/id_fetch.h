// The last data phase of a snapshot fetch, which builds the deduplication windows of the leader's checkpoint.
//
// Event id files are append-only and identical on all replicas. The fetch therefore reads each local file
// first and requests only the rest. If the checksum then differs from the checkpoint's, it requests all ids
// of that partition.
//
// Threading: the Raft group's CPU core. Memory: the new windows, beside the current ones.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "../log/checkpoint_format.h"
#include "../memory/id_file_reader.h"
#include "snapshot_messages.h"

namespace esc::replica {

struct RaftGroupState;

inline constexpr std::string_view kLocalDiskIsFull = "the local disk is full";

class IdFetch {
 public:
  // `checkpoint` must outlive this object.
  IdFetch(RaftGroupState& group, const Checkpoint& checkpoint);

  // Continues with the local files. Returns a request if the next ids must come from the leader.
  [[nodiscard]] std::optional<SnapshotIdsRequest> advance();
  // Returns false and ignores the response if it belongs to another request.
  [[nodiscard]] bool take(const SnapshotIds& response);

  // Returns true if no I/O is in flight.
  [[nodiscard]] bool idle() const { return !writing_ && reader_.idle(); }
  [[nodiscard]] bool done() const { return cursor_ == checkpoint_.partitions.size(); }
  // Returns the reason for abandoning the fetch (a static string), or an empty string.
  [[nodiscard]] std::string_view failure() const { return failure_; }
  // Moves the windows into their partitions. Requires done().
  void install();

 private:
  [[nodiscard]] PartitionId partition() const { return checkpoint_.partitions[cursor_].identity.id; }
  [[nodiscard]] const dedup::Window::File& file() const { return ids_->window.files().front(); }
  void begin_partition();
  void end_partition();
  void end_file();
  void read_local();
  // Adds the entries to the window, except those after the checkpoint. Returns the added ones.
  ByteView load(ByteView entries);
  void write(std::uint32_t position, ByteView entries);
  void on_written(Errc code);

  RaftGroupState& group_;
  const Checkpoint& checkpoint_;
  std::map<PartitionId, std::unique_ptr<PartitionIds>> complete_;
  std::size_t cursor_ = 0;             // the current partition
  std::unique_ptr<PartitionIds> ids_;  // its window; null until it has begun
  bool trusts_local_ = true;           // the current partition's local files have passed their checksums
  std::uint32_t position_ = 0;         // the next entry of the current file
  bool local_ended_ = false;           // the local file has no entry at `position_`
  std::optional<SnapshotIdsRequest> asked_;  // the request that has no response yet
  IdFileReader reader_;
  std::vector<std::byte> buffer_;
  bool writing_ = false;
  std::string_view failure_;
};

}  // namespace esc::replica
