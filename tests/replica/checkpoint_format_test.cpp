#include "../../src/replica/log/checkpoint_format.h"

#include <gtest/gtest.h>

#include "../../src/replica/log/state_format.h"
#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::replica {
namespace {

// Has only the fields that the feature level stores.
Checkpoint example(FeatureLevel level = kFeatureLevelMin) {
  const auto since = [&](std::uint16_t first, WallMs value, WallMs absent) {
    return level.value() >= first ? value : absent;
  };
  Checkpoint checkpoint;
  checkpoint.level = level;
  checkpoint.upgraded_ms = since(2, 1'800'000'000'000, 0);
  checkpoint.log_ms = since(2, 1'900'000'000'000, 0);
  checkpoint.group = RaftGroupId(3);
  checkpoint.through = Index(77);
  checkpoint.through_term = Term(4);
  checkpoint.configuration.voters.push_back(NodeId(1));
  checkpoint.configuration.voters.push_back(NodeId(3));
  checkpoint.configuration.learners.push_back(NodeId(4));
  checkpoint.configuration.set_incarnation(NodeId(1), raft::Incarnation(0x0123456789abcdef));
  checkpoint.configuration.set_incarnation(NodeId(4), raft::Incarnation(77));
  checkpoint.installed = true;
  checkpoint.partition_max = PartitionId(11);
  checkpoint.producer_ids = 3000;
  checkpoint.sections[StateTable::consumer_groups] = {std::byte{1}, std::byte{2}};
  if (level >= FeatureLevel(3)) {
    checkpoint.sections[StateTable::transactional_ids] = {std::byte{3}};
    checkpoint.branches = {std::byte{4}};
  }
  CheckpointPartition& partition = checkpoint.partitions.emplace_back();
  partition.identity = {PartitionId(9), {}, "orders", 2, 1 << 20, 3'600'000};
  partition.state.log_start_offset = Offset(10);
  partition.state.next_offset = Offset(1000);
  partition.state.segments = {{Offset(10), 4096, 3, 1'600'000'000'000}, {Offset(500), 123}};
  partition.state.segments[1].appended_ms = since(2, 1'800'000'000'001, -1);
  partition.state.compacted_until = Offset(480);
  partition.state.tombstones_until = 1'700'000'000'000;
  partition.memory_through = Index(80);
  partition.memory = {std::byte{7}, std::byte{8}, std::byte{9}};
  return checkpoint;
}

std::vector<std::byte> encoded(Checkpoint checkpoint = example()) {
  StateRecords records;
  for (const auto& [table, state] : checkpoint.sections)
    records.put(table, {}, [&](std::vector<std::byte>& out) { ByteWriter(out).bytes(state); });
  const CheckpointPartition& partition = checkpoint.partitions.at(0);
  records.put(StateTable::partitions, state_key(partition.identity.id),
              [&](std::vector<std::byte>& out) { encode_partition_value(partition, out); });
  for (const auto& segment : partition.state.segments) {
    records.put(StateTable::segments, state_key(partition.identity.id, segment.base_offset.value()),
                [&](std::vector<std::byte>& out) { encode_segment_value(segment, checkpoint.level, out); });
  }
  checkpoint.state.tail = records.bytes();
  std::vector<std::byte> bytes;
  encode_checkpoint(checkpoint, bytes);
  return bytes;
}

// The body that releases 0.1.0 to 0.4.0 wrote below feature level 4.
std::vector<std::byte> old_body(Checkpoint old) {
  const bool has_level = old.level > kFeatureLevelFirst;
  std::vector<std::byte> body;
  ByteWriter writer(body);
  const auto write = [&](const auto&... fields) { (write_fields(writer, fields), ...); };
  if (has_level) write(old.level, old.upgraded_ms);
  write(old.group, old.through, old.through_term);
  encode_configuration(old.configuration, writer);
  std::vector<std::vector<std::byte>> sections{{}, old.sections[StateTable::consumer_groups]};
  if (!old.branches.empty()) sections.push_back(old.sections[StateTable::transactional_ids]);
  std::vector<std::byte> metadata;
  ByteWriter metadata_writer(metadata);
  write_fields(metadata_writer, sections);
  const auto& [identity, state, memory_through, memory] = old.partitions.at(0);
  write(old.installed, old.partition_max, old.producer_ids, metadata, std::uint32_t{1});
  write(identity.id, identity.topic_id, identity.index, identity.segment_bytes, identity.topic);
  write(state.log_start_offset, state.next_offset, static_cast<std::uint32_t>(state.segments.size()));
  for (const auto& segment : state.segments) {
    write(segment.base_offset, segment.bytes, segment.generation, segment.first_timestamp);
    if (has_level) write(segment.appended_ms);
  }
  write(identity.segment_ms, state.compacted_until, state.tombstones_until, memory_through, memory);
  if (has_level) write(old.log_ms);
  if (!old.branches.empty()) write(old.branches);
  return body;
}

std::vector<std::byte> file_of(std::uint32_t version, ByteView body) {
  std::vector<std::byte> file;
  ByteWriter writer(file);
  writer.bytes(as_bytes(std::string_view("ESCCPKT1")));
  writer.number(version);
  writer.blob(body);
  writer.number(crc32c(file));
  return file;
}

Checkpoint expanded(ByteView file) {
  Checkpoint checkpoint = decode_checkpoint(file, "x").value();
  EXPECT_TRUE(expand_state(checkpoint, {}, "x").has_value());
  return checkpoint;
}

TEST(CheckpointFormat, reads_back_what_was_written) {
  const Checkpoint decoded = expanded(encoded());
  EXPECT_EQ(encoded(decoded), encoded());
  EXPECT_EQ(decoded.partitions.at(0).state.segments, example().partitions[0].state.segments);
  EXPECT_EQ(decoded.partitions[0].memory, example().partitions[0].memory);
  EXPECT_EQ(decoded.sections, example().sections);
}

TEST(CheckpointFormat, the_derived_state_is_as_new_as_the_state_records) {
  Checkpoint checkpoint = example();
  checkpoint.state.through = Index(1'000'000);
  EXPECT_EQ(expanded(encoded(checkpoint)).partitions.at(0).memory_through, Index(1'000'000));
}

TEST(CheckpointFormat, has_the_version_of_release_0_4_0_only_from_level_4) {
  EXPECT_EQ(load_le<std::uint32_t>(encoded().data() + 8), 6U);
  const std::vector<std::byte> old = encoded(example(FeatureLevel(3)));
  EXPECT_EQ(load_le<std::uint32_t>(old.data() + 8), 7U);
  EXPECT_EQ(expanded(old).level, FeatureLevel(3));
}

TEST(CheckpointFormat, of_a_later_level_it_is_refused_with_the_fix) {
  const auto rejected = decode_checkpoint(encoded(example(kFeatureLevelMax)), "x", kFeatureLevelMin);
  ASSERT_FALSE(rejected.has_value());
  EXPECT_EQ(rejected.error().code, Errc::unsupported);
  EXPECT_TRUE(rejected.error().message.contains("start the newer release"));
}

TEST(CheckpointFormat, the_layouts_of_levels_1_to_3_are_converted_whole) {
  for (const FeatureLevel level : {FeatureLevel(1), FeatureLevel(2), FeatureLevel(3)}) {
    SCOPED_TRACE(level.value());
    const std::uint32_t version = level == kFeatureLevelFirst ? 5 : 6;
    const std::vector<std::byte> body = old_body(example(level));
    EXPECT_EQ(encoded(expanded(file_of(version, body))), encoded(example(level)));
    // Only the time and the open transactions at the end are optional.
    std::size_t accepted = 0;
    for (std::size_t size = 0; size < body.size(); ++size)
      accepted += decode_checkpoint(file_of(version, ByteView(body).first(size)), "x").has_value() ? 1 : 0;
    EXPECT_EQ(accepted, level.value() - 1U);
  }
}

TEST(CheckpointFormat, a_version_that_no_release_wrote_is_not_treated_as_damage) {
  for (const std::uint32_t version : {4U, 8U})
    EXPECT_EQ(decode_checkpoint(file_of(version, {}), "x").error().code, Errc::unsupported);
}

TEST(CheckpointFormat, every_flipped_bit_is_noticed_and_the_message_names_the_file) {
  for (std::size_t at = 0; at < encoded().size(); ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      auto bytes = encoded();
      bytes[at] ^= static_cast<std::byte>(1 << bit);
      const auto decoded = decode_checkpoint(bytes, "/data/group-3/checkpoint");
      ASSERT_FALSE(decoded.has_value()) << at;
      EXPECT_NE(decoded.error().message.find("/data/group-3/checkpoint"), std::string::npos);
    }
  }
}

TEST(CheckpointFormat, a_voter_without_an_incarnation_cannot_also_be_a_learner) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  for (const std::uint64_t incarnation : {0U, 5U}) {
    writer.number(std::uint32_t{1});  // members
    writer.number(std::uint32_t{2});  // node
    writer.number(incarnation);
  }
  ByteReader reader(bytes);
  EXPECT_FALSE(decode_configuration(reader).has_value());
}

TEST(CheckpointFormat, every_truncation_is_refused) {
  const auto bytes = encoded();
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_checkpoint(ByteView(bytes).first(size), "x").has_value()) << size;
  }
}

}  // namespace
}  // namespace esc::replica
