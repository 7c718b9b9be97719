// The result of a read from the tail cache, which holds a partition's newest batches in memory.
#pragma once

#include <cstdint>

#include "esc/base/ids.h"

namespace esc::replica {

struct TailCacheRead {
  std::uint32_t bytes = 0;
  std::uint32_t needed = 0;  // size of the first batch, or 0 if the offset is not in the cache
  Offset next;               // the offset after the last copied batch
};

}  // namespace esc::replica
