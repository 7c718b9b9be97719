// The memory limits of a CatalogSender (transfer.h). The simulator lowers them.
#pragma once

#include <cstddef>

#include "esc/base/units.h"

namespace esc::catalog {

struct TransferLimits {
  std::size_t response_bytes = 256 * kKiB;
  std::size_t retained_bytes = kMiB;  // of commands; a receiver that is further behind gets a snapshot
};

}  // namespace esc::catalog
