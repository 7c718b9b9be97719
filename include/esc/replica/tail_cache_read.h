// What a read of a partition's newest batches, which are in memory, has copied.
#pragma once

#include <cstdint>

#include "esc/base/ids.h"

namespace esc::replica {

struct TailCacheRead {
  std::uint32_t bytes = 0;
  std::uint32_t needed = 0;  // size of the first batch; 0: nothing at that offset in memory
  Offset next;               // one past the last copied batch
};

}  // namespace esc::replica
