// Encodes and decodes the Raft log commands that this module applies itself (docs/formats/wal.md). Decoders
// return nullopt for malformed input. The other commands are plain fields (esc/base/fields.h).
#pragma once

#include <optional>
#include <vector>

#include "esc/base/fields.h"
#include "esc/replica/partition.h"
#include "memory/producer_state.h"

namespace esc::replica {

// A range of producer ids reserved by a leader.
struct ProducerIdBlock {
  std::uint64_t first = 0;
  std::uint32_t count = 0;
  static void describe(auto& fields, auto& self) { fields(self.first, self.count); }
};

[[nodiscard]] std::vector<std::byte> encode_identity(const PartitionIdentity& identity);
[[nodiscard]] std::vector<std::byte> encode_sequence(const ProducerBatch& batch);

[[nodiscard]] std::optional<PartitionIdentity> decode_identity(PartitionId id, ByteView body);
[[nodiscard]] std::optional<store::RollRules> decode_rolling(ByteView body);
[[nodiscard]] std::optional<ProducerBatch> decode_sequence(PartitionId partition, ByteView body);
// Returns null for malformed input.
[[nodiscard]] std::unique_ptr<MirrorMark> decode_mark(ByteView body);

}  // namespace esc::replica
