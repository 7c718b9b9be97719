// Quorum arithmetic. It is separate from the core so that tests can compare it with a reference
// implementation.
#pragma once

#include <cstdint>

#include "esc/base/fixed_vector.h"
#include "esc/raft/configuration.h"

namespace esc::raft {

using VoterValues = FixedVector<std::uint64_t, kVotersMax>;

// Returns the largest value that a majority has reached, given one value per voter in any order. Returns 0 if
// there are no voters.
[[nodiscard]] std::uint64_t majority_value(VoterValues values);

}  // namespace esc::raft
