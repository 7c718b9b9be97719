// The format of a Raft group's checkpoint file. A checkpoint stores the state up to the Raft index `through`,
// so that the WAL up to that index can be recycled.
//
// The file is little-endian and is replaced by renaming (docs/formats/checkpoint.md):
//   magic u64, version u32, body size u32, body, CRC-32C of all preceding bytes
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "../split/lineage.h"
#include "esc/base/byte_codec.h"
#include "esc/base/feature_level.h"
#include "esc/base/fence.h"
#include "esc/base/result.h"
#include "esc/base/state_records.h"
#include "esc/io/disk.h"
#include "esc/raft/configuration.h"
#include "esc/replica/partition.h"
#include "esc/wal/log.h"

namespace esc::replica {

struct CheckpointPartition {
  PartitionIdentity identity;
  store::PartitionState state;
  // `memory` is the partition's encoded DerivedState (such as its producers and transactions) as of the Raft
  // index `memory_through`. Replaying an entry at or below that index leaves this state unchanged.
  Index memory_through;
  std::vector<std::byte> memory;

  // Omits the segments, which have a state record each.
  static void describe(auto& fields, auto& self) {
    auto& identity = self.identity;
    fields(identity.id, identity.topic_id, identity.index, identity.segment_bytes, identity.topic,
           self.state.log_start_offset, self.state.next_offset, identity.segment_ms,
           self.state.compacted_until, self.state.tombstones_until, self.memory_through, self.memory);
  }
};

// Locates the state records, the key-value pairs in which a checkpoint stores its state. The first
// `file_bytes` bytes of records are in a separate state file. The remaining records are in `tail`, which is
// stored in the checkpoint file itself.
struct SavedState {
  std::uint64_t generation = 0;  // part of the state file's name
  std::uint64_t file_bytes = 0;  // 0 if there is no state file
  std::uint32_t file_crc = 0;
  Index through{0};  // the saved DerivedState includes at least the entries up to this index
  // Saved producers whose ProducerState::serial is below this value have since expired or been evicted.
  std::uint64_t oldest_producer = 0;
  std::vector<std::byte> tail{};

  static void describe(auto& fields, auto& self) {
    fields(self.generation, self.file_bytes, self.file_crc, self.through, self.oldest_producer, self.tail);
  }
};

// The saved state of each state machine that has any.
using StateSections = std::map<StateTable, std::vector<std::byte>>;

struct Checkpoint {
  FeatureLevel level = kFeatureLevelFirst;
  WallMs upgraded_ms = 0;  // when the feature level first exceeded 1
  RaftGroupId group;
  Index through;
  Term through_term;
  // The configuration in force at `through`, unless has_copied_members() is true.
  raft::Configuration configuration;
  // True if the checkpoint was written to install a snapshot from another node. Until the local WAL is reset,
  // it may end before the snapshot or contain conflicting entries.
  bool installed = false;
  PartitionId partition_max{0};    // highest id ever created in this Raft group; ids are not reused
  std::uint64_t producer_ids = 0;  // number of producer ids that this Raft group has reserved
  // RaftGroupClock::expiry_time() at the checkpoint, or 0 if unknown, as in data of feature level 1.
  WallMs log_ms = 0;
  WallMs clock_steps_ms = 0;          // RaftGroupClock::steps_ms(); present at feature level 5 and above
  std::vector<std::byte> branches{};  // the encoded transaction branches (see Branches)
  Lineage lineage{};
  Fence catalog_fence{};  // present at feature level 5 and above
  SavedState state{};
  // The file has the next two fields as state records. expand_state() fills them.
  std::vector<CheckpointPartition> partitions;
  StateSections sections{};

  // Returns true if `configuration` is RaftGroupState::copied_members.
  [[nodiscard]] bool has_copied_members() const { return through == Index(0) && level >= kFeatureLevelMin; }

  // Removes the partitions that the checkpoint has only for the child of a split.
  void drop_child_partitions() {
    std::erase_if(partitions, [this](const auto& each) { return lineage.split.moves(each.identity.id); });
  }
};

// Appends the encoded checkpoint to `out`.
void encode_checkpoint(const Checkpoint& checkpoint, std::vector<std::byte>& out);
// Decodes a checkpoint file. `path` appears only in error messages. Fails with unsupported if the file's
// feature level exceeds `level_max`. Call expand_state() afterward.
[[nodiscard]] Result<Checkpoint> decode_checkpoint(ByteView bytes, const std::string& path,
                                                   FeatureLevel level_max = kFeatureLevelMax);
// Returns the size of the encoded checkpoint with which `bytes` begins. The result is at most bytes.size().
[[nodiscard]] std::size_t checkpoint_size(ByteView bytes);
[[nodiscard]] std::unexpected<Error> damaged_checkpoint(const std::string& path, const std::string& what);
// Reads the checkpoint file and its state file with blocking I/O. Returns nullopt if there is no checkpoint.
[[nodiscard]] Result<std::optional<Checkpoint>> read_checkpoint(io::Files& files, const std::string& path,
                                                                FeatureLevel level_max = kFeatureLevelMax);

// These functions encode and decode the values of the state records for partitions and segments.
void encode_partition_value(const CheckpointPartition& partition, std::vector<std::byte>& out);
void encode_segment_value(const store::PartitionState::Segment& segment, FeatureLevel level,
                          std::vector<std::byte>& out);
[[nodiscard]] store::PartitionState::Segment decode_segment_value(ByteReader& reader);

// Returns true if the WAL continues from the checkpoint. If the node crashed after installing a snapshot but
// before resetting the WAL, the old WAL is still on disk. That WAL is usable only if it contains the
// snapshot's last entry or starts directly after that entry.
[[nodiscard]] bool log_continues(const Checkpoint& checkpoint, const wal::RecoveryReport& report);
// Checks that the WAL reaches the checkpoint's index. A failure means that the WAL is missing or outdated.
[[nodiscard]] Status check_log(const Checkpoint& checkpoint, const wal::RecoveryReport& report,
                               const std::string& wal_directory);

// These encode and decode a membership configuration for checkpoints and `configuration` entries. Voters
// precede learners. Each list is a u32 count followed by a u32 node id and a u64 incarnation per member. A
// node that has just joined may know no voters yet. Decoding returns nullopt for malformed input.
void encode_configuration(const raft::Configuration& configuration, ByteWriter& writer);
[[nodiscard]] std::optional<raft::Configuration> decode_configuration(ByteReader& reader);

inline constexpr std::uint64_t kCheckpointBytesMax = 2048 * kMiB;

}  // namespace esc::replica
