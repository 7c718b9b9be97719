#include "checkpoint_format.h"

#include <algorithm>

#include "esc/base/byte_codec.h"
#include "esc/base/crc32c.h"
#include "esc/base/fields.h"
#include "esc/migration/checkpoint.h"
#include "readable.h"
#include "state_format.h"

namespace esc::replica {
namespace {

constexpr std::uint64_t kCheckpointMagic = 0x31544b5043435345;  // "ESCCPKT1"
constexpr std::uint32_t kCheckpointVersion = 6;
// The same layout below kFeatureLevelMin, where version 6 has a layout without state records.
constexpr std::uint32_t kVersionOfOldLevel = 7;
constexpr std::size_t kPrefixBytes = 16;

template <std::size_t Capacity>
void encode_members(const raft::Configuration& from, const FixedVector<NodeId, Capacity>& members,
                    ByteWriter& writer) {
  writer.number(static_cast<std::uint32_t>(members.size()));
  for (const NodeId node : members) write_fields(writer, node, from.incarnation_of(node));
}

template <std::size_t Capacity>
bool decode_members(ByteReader& reader, raft::Configuration& into, FixedVector<NodeId, Capacity>& out) {
  const std::uint32_t count = reader.count(4 + 8);
  if (count > Capacity) return false;
  for (std::uint32_t i = 0; i < count; ++i) {
    const NodeId node(reader.number<std::uint32_t>());
    const raft::Incarnation incarnation(reader.number<std::uint64_t>());
    if (node == NodeId(0) || (!out.empty() && node <= out.back())) return false;
    if (into.contains(node)) return false;  // listed as both voter and learner
    out.push_back(node);
    into.set_incarnation(node, incarnation);
  }
  return true;
}

// `path` is that of the checkpoint file.
Status read_state_file(io::Files& files, const std::string& path, Checkpoint& checkpoint) {
  if (checkpoint.state.file_bytes == 0) return expand_state(checkpoint, {}, path);
  const std::string file = state_file_path(path.substr(0, path.rfind('/')), checkpoint.state.generation);
  const auto bytes = io::read_whole_file(files, file, UINT64_MAX);
  if (!bytes && bytes.error().code == Errc::not_found) return damaged_checkpoint(file, "it is missing");
  if (!bytes) return std::unexpected(bytes.error());
  return expand_state(checkpoint, *bytes, file);
}

}  // namespace

void encode_partition_value(const CheckpointPartition& partition, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, partition);
}

void encode_segment_value(const store::PartitionState::Segment& segment, FeatureLevel level,
                          std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, segment);
  if (level >= kLevelOfWriteTimes) writer.number(segment.written_ms);
}

store::PartitionState::Segment decode_segment_value(ByteReader& reader) {
  auto segment = read_fields<store::PartitionState::Segment>(reader);
  if (!reader.at_end()) segment.written_ms = reader.number<std::int64_t>();
  return segment;
}

void encode_configuration(const raft::Configuration& configuration, ByteWriter& writer) {
  encode_members(configuration, configuration.voters, writer);
  encode_members(configuration, configuration.learners, writer);
}

std::optional<raft::Configuration> decode_configuration(ByteReader& reader) {
  raft::Configuration configuration;
  if (!decode_members(reader, configuration, configuration.voters)) return std::nullopt;
  if (!decode_members(reader, configuration, configuration.learners)) return std::nullopt;
  if (reader.failed()) return std::nullopt;
  return configuration;
}

void encode_checkpoint(const Checkpoint& checkpoint, std::vector<std::byte>& out) {
  const std::size_t start = out.size();
  ByteWriter writer(out);
  writer.number(kCheckpointMagic);
  writer.number(checkpoint.level < kFeatureLevelMin ? kVersionOfOldLevel : kCheckpointVersion);
  writer.number(std::uint32_t{0});  // body size, filled in below
  write_fields(writer, checkpoint.level, checkpoint.upgraded_ms, checkpoint.group, checkpoint.through,
               checkpoint.through_term);
  encode_configuration(checkpoint.configuration, writer);
  write_fields(writer, checkpoint.installed, checkpoint.partition_max, checkpoint.producer_ids);
  if (checkpoint.level >= kLevelOfFences) writer.number(checkpoint.catalog_fence.value());
  if (checkpoint.level >= kLevelOfClockSteps) writer.number(checkpoint.clock_steps_ms);
  write_fields(writer, checkpoint.state, checkpoint.log_ms);
  if (!checkpoint.branches.empty() || !checkpoint.lineage.empty()) writer.blob(checkpoint.branches);
  if (!checkpoint.lineage.empty()) write_fields(writer, checkpoint.lineage);
  store_le(out.data() + start + 12, static_cast<std::uint32_t>(out.size() - start - kPrefixBytes));
  writer.number(crc32c(ByteView(out).subspan(start)));
}

std::unexpected<Error> damaged_checkpoint(const std::string& path, const std::string& what) {
  return fail(Errc::corruption, "checkpoint " + path + " is damaged: " + what +
                                    "; restore this file from a backup, or resynchronize this node from its "
                                    "peers. Nothing was changed");
}

std::size_t checkpoint_size(ByteView bytes) {
  if (bytes.size() < kPrefixBytes) return bytes.size();
  return std::min(bytes.size(), kPrefixBytes + load_le<std::uint32_t>(bytes.data() + 12) + 4);
}

Result<Checkpoint> decode_checkpoint(ByteView bytes, const std::string& path, FeatureLevel level_max) {
  const auto damaged = [&](const std::string& what) { return damaged_checkpoint(path, what); };
  if (bytes.size() < kPrefixBytes + 4)
    return damaged("it has only " + std::to_string(bytes.size()) + " bytes");
  const auto checked = without_checksum(bytes);
  if (!checked) return damaged("checksum mismatch");
  ByteReader reader(*checked);
  if (reader.number<std::uint64_t>() != kCheckpointMagic) return damaged("it is not a checkpoint file");
  const auto version = reader.number<std::uint32_t>();
  if (version < migration::kCheckpointVersionMin || version > kVersionOfOldLevel) {
    return fail(Errc::unsupported, "checkpoint " + path + " has format version " + std::to_string(version) +
                                       ", but this release (" ESC_VERSION
                                       ") reads versions 5 to 7; start the release that wrote it");
  }
  if (reader.number<std::uint32_t>() != checked->size() - kPrefixBytes) return damaged("its length is wrong");
  std::optional<std::vector<std::byte>> converted;
  if (const ByteView body = checked->subspan(kPrefixBytes); migration::is_old_checkpoint(version, body)) {
    converted = migration::convert_checkpoint(version, body);
    if (!converted) return damaged("its contents are truncated or have trailing bytes");
    reader = ByteReader(*converted);
  }
  Checkpoint checkpoint;
  checkpoint.level = FeatureLevel(reader.number<std::uint16_t>());
  if (checkpoint.level > level_max)
    return fail(Errc::unsupported, rejection_of_level("checkpoint " + path, checkpoint.level, level_max));
  checkpoint.upgraded_ms = reader.number<std::int64_t>();
  read_into(reader, checkpoint.group, checkpoint.through, checkpoint.through_term);
  const auto configuration = decode_configuration(reader);
  if (!configuration) return damaged("its member list is invalid");
  checkpoint.configuration = *configuration;
  read_into(reader, checkpoint.installed, checkpoint.partition_max, checkpoint.producer_ids);
  if (checkpoint.level >= kLevelOfFences) checkpoint.catalog_fence = Fence(reader.number<std::uint64_t>());
  if (checkpoint.level >= kLevelOfClockSteps) checkpoint.clock_steps_ms = reader.number<std::int64_t>();
  read_into(reader, checkpoint.state, checkpoint.log_ms);
  if (!reader.at_end()) read_into(reader, checkpoint.branches);
  if (!reader.at_end()) {
    const Lineage& lineage = checkpoint.lineage = read_fields<Lineage>(reader);
    if (lineage.empty() || lineage.pending > PendingChild::full ||
        lineage.split.voters.size() > raft::kVotersMax)
      return damaged("its description of a split is invalid");
  }
  if (!reader.at_end()) return damaged("its contents are truncated or have trailing bytes");
  return checkpoint;
}

Result<std::optional<Checkpoint>> read_checkpoint(io::Files& files, const std::string& path,
                                                  FeatureLevel level_max) {
  const auto exists = files.exists(path);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return std::nullopt;
  const auto bytes = io::read_whole_file(files, path, kCheckpointBytesMax);
  if (!bytes) return std::unexpected(bytes.error());
  auto checkpoint = decode_checkpoint(*bytes, path, level_max);
  if (!checkpoint) return checkpoint;
  if (Status status = read_state_file(files, path, *checkpoint); !status)
    return std::unexpected(std::move(status.error()));
  return checkpoint;
}

bool log_continues(const Checkpoint& checkpoint, const wal::RecoveryReport& report) {
  return !checkpoint.installed || report.reset_index >= checkpoint.through ||
         report.after_term == checkpoint.through_term || report.first_index == checkpoint.through.next();
}

Status check_log(const Checkpoint& checkpoint, const wal::RecoveryReport& report,
                 const std::string& wal_directory) {
  // A WAL that was in use always has a frame. Release 0.1.0 left an empty WAL behind when it failed to start
  // because the WAL was missing.
  if (!report.created && report.last_lsn == Lsn(0) && checkpoint.through > Index(0))
    return fail(Errc::invalid_argument, wal::log_is_gone(wal_directory, checkpoint.through));
  if (report.last_index != Index(0) && report.last_index < checkpoint.through) {
    return fail(Errc::corruption, "the write-ahead log in " + wal_directory + " ends at index " +
                                      std::to_string(report.last_index.value()) +
                                      " but the checkpoint covers " +
                                      std::to_string(checkpoint.through.value()) +
                                      "; the WAL directory is older than the data directory");
  }
  return {};
}

}  // namespace esc::replica
