#include "snapshot_messages.h"

#include "esc/dedup/generation.h"

namespace esc::replica {

// Only the parts of an oversized batch have the last field of these two messages.
std::vector<std::byte> encode(const SnapshotRecordsRequest& message) {
  std::vector<std::byte> bytes = encode_fields(message.partition, message.offset);
  if (message.position > 0) ByteWriter(bytes).number(message.position);
  return bytes;
}

std::vector<std::byte> encode(const SnapshotRecords& message) {
  auto bytes = encode_fields(message.partition, message.offset, message.code != Errc::ok, message.records);
  if (message.batch_bytes > 0) ByteWriter(bytes).number(message.batch_bytes);
  return bytes;
}

std::vector<std::byte> encode(const SnapshotIds& message) {
  return encode_fields(message.asked, message.code != Errc::ok, message.entries);
}

std::optional<CopyLimits> decode_copy_limits(ByteView bytes) {
  const auto message = decode_fields<CopyLimits>(bytes);
  const bool valid = message && message->priority <= CopyPriority::blocking && message->bytes_per_second > 0;
  return valid ? message : std::nullopt;
}

std::optional<SnapshotState> decode_state(ByteView bytes) {
  const auto message = decode_fields<SnapshotState>(bytes);
  const bool fits = message && message->offset <= message->total_bytes &&
                    message->part.size() <= message->total_bytes - message->offset;
  return fits ? message : std::nullopt;
}

std::optional<SnapshotRecordsRequest> decode_records_request(ByteView bytes) {
  ByteReader reader(bytes);
  SnapshotRecordsRequest message;
  read_into(reader, message.partition, message.offset);
  if (!reader.at_end()) read_into(reader, message.position);
  if (!reader.at_end() || message.offset < Offset(0)) return std::nullopt;
  return message;
}

std::optional<SnapshotRecords> decode_records(ByteView bytes) {
  ByteReader reader(bytes);
  SnapshotRecords message;
  std::uint8_t code = 0;
  read_into(reader, message.partition, message.offset, code, message.records);
  message.code = code == 0 ? Errc::ok : Errc::not_found;
  if (!reader.at_end()) read_into(reader, message.batch_bytes);
  if (!reader.at_end() || code > 1) return std::nullopt;
  return message;
}

std::optional<SnapshotIdsRequest> decode_ids_request(ByteView bytes) {
  const auto message = decode_fields<SnapshotIdsRequest>(bytes);
  return message && message->position < dedup::kGenerationEntriesMax ? message : std::nullopt;
}

std::optional<SnapshotIds> decode_ids(ByteView bytes) {
  ByteReader reader(bytes);
  SnapshotIds message;
  std::uint8_t code = 0;
  read_into(reader, message.asked, code, message.entries);
  message.code = code == 0 ? Errc::ok : Errc::not_found;
  if (!reader.at_end() || code > 1 || message.entries.size() % dedup::kEntryBytes != 0) return std::nullopt;
  return message;
}

}  // namespace esc::replica
