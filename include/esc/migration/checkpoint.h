// Converts the checkpoints of feature levels 1 to 3, which hold all state in one file and have no state
// records (docs/formats/checkpoint.md).
#pragma once

#include <optional>
#include <vector>

#include "esc/base/byte_codec.h"

namespace esc::migration {

inline constexpr std::uint32_t kCheckpointVersionMin = 5;  // written by release 0.1.0

// `body` is the part of a checkpoint file between its prefix and its checksum.
[[nodiscard]] bool is_old_checkpoint(std::uint32_t version, ByteView body);
// Returns a body in the current layout, with the same state and the same feature level. Returns nullopt if
// the old body is malformed.
[[nodiscard]] std::optional<std::vector<std::byte>> convert_checkpoint(std::uint32_t version, ByteView body);

}  // namespace esc::migration
