// Checks that the payload of a compressed batch decompresses completely, without keeping the output. It is
// for batches that are too large to decompress in memory; use compression.h for the others.
//
// Memory: a small window, plus the allocations of the codec library.
#pragma once

#include "esc/wire/record_batch.h"

namespace esc::wire {

[[nodiscard]] bool has_whole_records(BatchView batch);

}  // namespace esc::wire
