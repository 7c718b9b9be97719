#include "commands.h"

#include <algorithm>

#include "esc/base/fields.h"

namespace esc::replica {
namespace {

template <class F>
std::vector<std::byte> body_of(F&& write) {
  std::vector<std::byte> body;
  ByteWriter writer(body);
  write(writer);
  return body;
}

}  // namespace

std::vector<std::byte> encode_identity(const PartitionIdentity& identity) {
  return body_of([&](ByteWriter& writer) {
    writer.bytes(identity.topic_id);
    writer.number(identity.index);
    writer.number(identity.segment_bytes);
    writer.text(identity.topic);
    writer.number(identity.segment_ms);
  });
}

std::vector<std::byte> encode_rolling(const store::RollRules& rules) {
  return body_of([&](ByteWriter& writer) {
    writer.number(rules.bytes);
    writer.number(rules.ms);
  });
}

std::vector<std::byte> encode_log_start(Offset start) {
  return body_of([&](ByteWriter& writer) { writer.number(start.value()); });
}

std::vector<std::byte> encode_level(FeatureLevel level) {
  return body_of([&](ByteWriter& writer) { writer.number(level.value()); });
}

std::vector<std::byte> encode_fence(Fence fence) {
  return body_of([&](ByteWriter& writer) { writer.number(fence.value()); });
}

std::vector<std::byte> encode_sequence(const ProducerBatch& batch) {
  return body_of([&](ByteWriter& writer) {
    writer.number(batch.key.producer);
    writer.number(batch.epoch);
    writer.number(batch.batch.first_sequence);
    writer.number(batch.batch.last_sequence);
    writer.number(batch.batch.base_offset.value());
    writer.number(batch.batch.last_offset.value());
  });
}

std::vector<std::byte> encode_producer_ids(const ProducerIdBlock& block) {
  return body_of([&](ByteWriter& writer) {
    writer.number(block.first);
    writer.number(block.count);
  });
}

std::vector<std::byte> encode_mark(const MirrorMark& mark) {
  return body_of([&](ByteWriter& writer) { write_fields(writer, mark); });
}

std::optional<PartitionIdentity> decode_identity(PartitionId id, ByteView body) {
  ByteReader reader(body);
  PartitionIdentity identity;
  identity.id = id;
  const ByteView topic_id = reader.bytes(identity.topic_id.size());
  if (topic_id.size() == identity.topic_id.size()) std::ranges::copy(topic_id, identity.topic_id.begin());
  identity.index = reader.number<std::int32_t>();
  identity.segment_bytes = reader.number<std::uint64_t>();
  identity.topic = reader.text();
  if (!reader.at_end()) identity.segment_ms = reader.number<std::int64_t>();  // older entries end here
  if (!reader.at_end()) return std::nullopt;
  return identity;
}

std::optional<store::RollRules> decode_rolling(ByteView body) {
  ByteReader reader(body);
  const auto bytes = reader.number<std::uint64_t>();
  const auto ms = reader.number<std::int64_t>();
  if (!reader.at_end() || bytes == 0 || bytes > store::kSegmentBytesMax) return std::nullopt;
  return store::RollRules{bytes, ms};
}

std::optional<Offset> decode_log_start(ByteView body) {
  ByteReader reader(body);
  const Offset start(reader.number<std::int64_t>());
  if (!reader.at_end()) return std::nullopt;
  return start;
}

FeatureLevel decode_level(ByteView body) {
  return FeatureLevel(ByteReader(body).number<std::uint16_t>());
}

Fence decode_fence(ByteView body) {
  return Fence(ByteReader(body).number<std::uint64_t>());
}

std::optional<ProducerBatch> decode_sequence(PartitionId partition, ByteView body) {
  ByteReader reader(body);
  ProducerBatch batch;
  batch.key = {partition, reader.number<std::int64_t>()};
  batch.epoch = reader.number<std::int16_t>();
  batch.batch.first_sequence = reader.number<std::int32_t>();
  batch.batch.last_sequence = reader.number<std::int32_t>();
  batch.batch.base_offset = Offset(reader.number<std::int64_t>());
  batch.batch.last_offset = Offset(reader.number<std::int64_t>());
  if (!reader.at_end()) return std::nullopt;
  return batch;
}

std::optional<ProducerIdBlock> decode_producer_ids(ByteView body) {
  ByteReader reader(body);
  ProducerIdBlock block;
  block.first = reader.number<std::uint64_t>();
  block.count = reader.number<std::uint32_t>();
  if (!reader.at_end()) return std::nullopt;
  return block;
}

std::unique_ptr<MirrorMark> decode_mark(ByteView body) {
  ByteReader reader(body);
  auto mark = std::make_unique<MirrorMark>(read_fields<MirrorMark>(reader));
  if (!reader.at_end()) return nullptr;
  return mark;
}

}  // namespace esc::replica
