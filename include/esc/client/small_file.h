// Reads a whole file of limited size, such as a properties file, a key store or a token.
#pragma once

#include <string>

#include "esc/base/result.h"

namespace esc::client {

// Rejects directories and files above the limit. The error names the path.
[[nodiscard]] Result<std::string> read_small_file(const std::string& path, std::size_t mebibytes_max = 1);

}  // namespace esc::client
