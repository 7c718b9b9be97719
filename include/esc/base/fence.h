// The values by which nodes tell how current their catalogs are (docs/decisions/0072-catalog-fences.md).
#pragma once

#include <cstdint>

#include "esc/base/ids.h"

namespace esc {

// Numbers the changes of the catalog that every leader must know. The upper half is the controller's term, so
// the numbers also rise across a forced reconfiguration that loses some changes.
using Fence = Strong<struct FenceTag, std::uint64_t>;

// Whether a node has the catalog lease. `held` and `lost` have lasted for two seconds. The values are on the
// wire.
enum class LeaseState : std::uint8_t { changing = 0, held = 1, lost = 2 };

}  // namespace esc
