#include "esc/migration/checkpoint.h"

#include "esc/base/feature_level.h"
#include "esc/base/state_records.h"

namespace esc::migration {
namespace {

constexpr std::uint32_t kVersionWithLevel = 6;
constexpr std::size_t kMemberBytes = 4 + 8;
constexpr std::size_t kSegmentBytesOfLevel1 = 8 + 8 + 4 + 8;  // later levels add the time of the last append

// The version of the `metadata` field is its number of sections, which belong to the first state tables.
bool convert_metadata(ByteView metadata, StateRecords& records) {
  if (metadata.empty()) return true;
  ByteReader reader(metadata);
  const auto sections = reader.number<std::uint32_t>();
  if (sections != 2 && sections != 3) return false;
  for (std::uint32_t table = 0; table < sections; ++table) {
    const ByteView state = reader.blob();
    if (state.empty()) continue;
    records.put(static_cast<StateTable>(table), {}, [&](auto& out) { ByteWriter(out).bytes(state); });
  }
  return reader.at_end();
}

// The segments, which an old partition lists in the middle of its fields, get a state record each.
void convert_partition(ByteReader& reader, bool has_append_times, StateRecords& records) {
  const PartitionId id(reader.number<std::uint32_t>());
  std::vector<std::byte> value;
  ByteWriter writer(value);
  writer.number(id.value());
  writer.bytes(reader.bytes(16 + 4 + 8));  // topic id, index, segment size
  writer.text(reader.text());              // topic
  writer.bytes(reader.bytes(8 + 8));       // log start offset, next offset
  for (std::uint32_t left = reader.count(kSegmentBytesOfLevel1); left > 0; --left) {
    const ByteView segment = reader.bytes(kSegmentBytesOfLevel1);
    const auto appended_ms = has_append_times ? reader.number<std::int64_t>() : -1;
    if (reader.failed()) return;
    records.put(StateTable::segments, state_key(id, load_le<std::int64_t>(segment.data())), [&](auto& out) {
      ByteWriter(out).bytes(segment);
      ByteWriter(out).number(appended_ms);
    });
  }
  writer.bytes(reader.bytes(8 + 8 + 8 + 8));  // segment.ms, two fields of compaction, index of the next field
  writer.blob(reader.blob());                 // derived state
  records.put(StateTable::partitions, state_key(id), [&](auto& out) { ByteWriter(out).bytes(value); });
}

}  // namespace

bool is_old_checkpoint(std::uint32_t version, ByteView body) {
  return version < kVersionWithLevel || (version == kVersionWithLevel &&
                                         ByteReader(body).number<std::uint16_t>() < kFeatureLevelMin.value());
}

std::optional<std::vector<std::byte>> convert_checkpoint(std::uint32_t version, ByteView body) {
  const bool has_level = version == kVersionWithLevel;
  ByteReader reader(body);
  std::vector<std::byte> converted;
  ByteWriter writer(converted);
  writer.number(has_level ? reader.number<std::uint16_t>() : kFeatureLevelFirst.value());
  writer.number(has_level ? reader.number<std::int64_t>() : 0);  // when the Raft group left level 1
  writer.bytes(reader.bytes(4 + 8 + 8));                         // Raft group, index, term
  for (int list = 0; list < 2; ++list) {                         // voters, learners
    const std::uint32_t members = reader.count(kMemberBytes);
    writer.number(members);
    writer.bytes(reader.bytes(members * kMemberBytes));
  }
  writer.bytes(reader.bytes(1 + 4 + 8));  // installed, highest partition id, producer ids

  StateRecords records;
  if (!convert_metadata(reader.blob(), records)) return std::nullopt;
  for (std::uint32_t left = reader.count(kSegmentBytesOfLevel1); left > 0 && !reader.failed(); --left)
    convert_partition(reader, has_level, records);
  writer.bytes(std::array<std::byte, 8 + 8 + 4 + 8 + 8>{});  // there is no state file
  writer.blob(records.bytes());

  // Feature level 1 and the first builds of level 2 lack the time. Only level 3 can have open transactions.
  writer.number(has_level && !reader.at_end() ? reader.number<std::int64_t>() : 0);
  if (has_level && !reader.at_end()) writer.blob(reader.blob());
  if (!reader.at_end()) return std::nullopt;
  return converted;
}

}  // namespace esc::migration
