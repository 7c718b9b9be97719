// Checks the file system's alignment requirement for O_DIRECT.
#pragma once

#include <string>

#include "esc/base/result.h"

namespace esc::wal {

// Fails if O_DIRECT writes to the file need an alignment above kBlockBytes. Succeeds if the alignment is
// unknown (an older kernel or a simulated file), in which case the first write reports any mismatch.
[[nodiscard]] Status check_direct_alignment(const std::string& path);

}  // namespace esc::wal
