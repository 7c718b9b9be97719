// Encodes and decodes the Raft log commands that this module applies itself (docs/formats/wal.md). Decoders
// return nullopt for malformed input.
#pragma once

#include <optional>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/feature_level.h"
#include "esc/base/fence.h"
#include "esc/replica/partition.h"
#include "memory/producer_state.h"

namespace esc::replica {

// A range of producer ids reserved by a leader.
struct ProducerIdBlock {
  std::uint64_t first = 0;
  std::uint32_t count = 0;
};

[[nodiscard]] std::vector<std::byte> encode_identity(const PartitionIdentity& identity);
[[nodiscard]] std::vector<std::byte> encode_rolling(const store::RollRules& rules);
[[nodiscard]] std::vector<std::byte> encode_log_start(Offset start);
[[nodiscard]] std::vector<std::byte> encode_level(FeatureLevel level);
[[nodiscard]] std::vector<std::byte> encode_fence(Fence fence);
[[nodiscard]] std::vector<std::byte> encode_sequence(const ProducerBatch& batch);
[[nodiscard]] std::vector<std::byte> encode_producer_ids(const ProducerIdBlock& block);
[[nodiscard]] std::vector<std::byte> encode_mark(const MirrorMark& mark);

[[nodiscard]] std::optional<PartitionIdentity> decode_identity(PartitionId id, ByteView body);
[[nodiscard]] std::optional<store::RollRules> decode_rolling(ByteView body);
[[nodiscard]] std::optional<Offset> decode_log_start(ByteView body);
[[nodiscard]] FeatureLevel decode_level(ByteView body);
[[nodiscard]] Fence decode_fence(ByteView body);
[[nodiscard]] std::optional<ProducerBatch> decode_sequence(PartitionId partition, ByteView body);
[[nodiscard]] std::optional<ProducerIdBlock> decode_producer_ids(ByteView body);
// Returns null for malformed input.
[[nodiscard]] std::unique_ptr<MirrorMark> decode_mark(ByteView body);

}  // namespace esc::replica
