// The checkpoint file of a group: everything up to `through` that the WAL may then forget.
//
// One little-endian blob, written to a temporary name and renamed (docs/formats/checkpoint.md):
//   magic u64, version u32, body bytes u32, body, CRC-32C of all before
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/base/feature_level.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"
#include "esc/raft/configuration.h"
#include "esc/replica/partition.h"
#include "esc/wal/log.h"

namespace esc::replica {

struct CheckpointPartition {
  PartitionIdentity identity;
  store::PartitionState state;
  // What the partition remembers of its entries beside their records, as of `memory_through`: an entry at or
  // below that index does not change it again when it is replayed.
  Index memory_through;
  std::vector<std::byte> memory;
};

inline constexpr FeatureLevel kLevelOfStateRecords{4};

// The state records of a checkpoint: the start of a state file, and then a tail in the checkpoint file.
struct SavedState {
  std::uint64_t generation = 0;  // in the name of the file
  std::uint64_t file_bytes = 0;  // 0: there is no file
  std::uint32_t file_crc = 0;
  Index through{0};                   // the memory of partitions is as of this entry, or a later one
  std::uint64_t oldest_producer = 0;  // producers with a lower serial number are forgotten
  std::vector<std::byte> tail{};
};

struct Checkpoint {
  // Says what the file has. At level 1 it is one that release 0.1.0 reads; what a later level brings is
  // written and read where `level` has it.
  FeatureLevel level = kFeatureLevelFirst;
  WallMs upgraded_ms = 0;  // when the log got a level above 1
  RaftGroupId group;
  Index through;
  Term through_term;
  raft::Configuration configuration;  // in force at `through`
  // The state came from another member: the log that lies beside it may be older, or another one, until it is
  // reset.
  bool installed = false;
  PartitionId partition_max{0};     // highest ever created in this group: ids are not used again
  std::uint64_t producer_ids = 0;   // handed out so far by this group
  std::vector<std::byte> metadata;  // of the listener
  std::vector<CheckpointPartition> partitions;
  WallMs log_ms = 0;  // the time of the group's log when this was written; 0: not known, as at level 1
  std::vector<std::byte> branches{};  // of transactions, see Shares; from level 3 on
  SavedState state{};  // from level 4 on, the file has this in place of `metadata` and `partitions`
};

// Appends to `out`.
void encode_checkpoint(const Checkpoint& checkpoint, std::vector<std::byte>& out);
// `path` is for the message only. unsupported: a newer release wrote it, of a level above `level_max`. From
// level 4 on, expand_state() has to follow.
[[nodiscard]] Result<Checkpoint> decode_checkpoint(ByteView bytes, const std::string& path,
                                                   FeatureLevel level_max = kFeatureLevelMax);
// The size of the checkpoint file at the start of `bytes`, at most all of them.
[[nodiscard]] std::size_t checkpoint_size(ByteView bytes);
[[nodiscard]] std::unexpected<Error> damaged_checkpoint(const std::string& path, const std::string& what);
// Also reads the state file beside it. Nothing when there is no checkpoint file. Blocking.
[[nodiscard]] Result<std::optional<Checkpoint>> read_checkpoint(io::Files& files, const std::string& path,
                                                                FeatureLevel level_max = kFeatureLevelMax);

// Values of state records. The segments of a partition have records of their own.
void encode_partition_value(const CheckpointPartition& partition, std::vector<std::byte>& out);
[[nodiscard]] CheckpointPartition decode_partition_value(ByteReader& reader);
void encode_segment_value(const store::PartitionState::Segment& segment, std::vector<std::byte>& out);
[[nodiscard]] store::PartitionState::Segment decode_segment_value(ByteReader& reader);

// Whether the log that was found beside the checkpoint goes on from it. Not so when a crash came between a
// snapshot's checkpoint and the reset of the log that it replaces, unless the log has the snapshot's last
// entry or goes on right behind it.
[[nodiscard]] bool log_continues(const Checkpoint& checkpoint, const wal::RecoveryReport& report);
// Whether a log that goes on from the checkpoint reaches as far: else one of the two is missing, or old.
[[nodiscard]] Status check_log(const Checkpoint& checkpoint, const wal::RecoveryReport& report,
                               const std::string& wal_directory);

// Also the body of a `configuration` entry: voters, then learners, each u32 count and per member node u32 and
// incarnation u64. No voters: not known yet (the checkpoint of a member that came late). Decoding reads from
// `reader`; nothing when it makes no sense.
void encode_configuration(const raft::Configuration& configuration, ByteWriter& writer);
[[nodiscard]] std::optional<raft::Configuration> decode_configuration(ByteReader& reader,
                                                                      bool incarnations = true);

inline constexpr std::uint64_t kCheckpointBytesMax = 2048 * kMiB;

}  // namespace esc::replica
