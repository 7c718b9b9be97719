#include "commands.h"

namespace esc::replica {

std::vector<std::byte> encode_identity(const PartitionIdentity& identity) {
  return encode_fields(identity.topic_id, identity.index, identity.segment_bytes, identity.topic,
                       identity.segment_ms);
}

std::vector<std::byte> encode_sequence(const ProducerBatch& batch) {
  return encode_fields(batch.key.producer, batch.epoch, batch.batch.first_sequence, batch.batch.last_sequence,
                       batch.batch.base_offset, batch.batch.last_offset);
}

std::optional<PartitionIdentity> decode_identity(PartitionId id, ByteView body) {
  ByteReader reader(body);
  PartitionIdentity identity;
  identity.id = id;
  read_into(reader, identity.topic_id, identity.index, identity.segment_bytes, identity.topic);
  if (!reader.at_end()) read_into(reader, identity.segment_ms);  // older entries end here
  if (!reader.at_end()) return std::nullopt;
  return identity;
}

std::optional<store::RollRules> decode_rolling(ByteView body) {
  const auto rules = decode_fields<store::RollRules>(body);
  return rules && rules->bytes > 0 && rules->bytes <= store::kSegmentBytesMax ? rules : std::nullopt;
}

std::optional<ProducerBatch> decode_sequence(PartitionId partition, ByteView body) {
  ByteReader reader(body);
  ProducerBatch batch;
  batch.key.partition = partition;
  read_into(reader, batch.key.producer, batch.epoch, batch.batch.first_sequence, batch.batch.last_sequence,
            batch.batch.base_offset, batch.batch.last_offset);
  if (!reader.at_end()) return std::nullopt;
  return batch;
}

std::unique_ptr<MirrorMark> decode_mark(ByteView body) {
  auto mark = decode_fields<MirrorMark>(body);
  return mark ? std::make_unique<MirrorMark>(*std::move(mark)) : nullptr;
}

}  // namespace esc::replica
