#include "esc/client/small_file.h"

#include <array>
#include <cerrno>
#include <fstream>

#include "esc/base/text.h"
#include "esc/base/units.h"

namespace esc::client {

Result<std::string> read_small_file(const std::string& path, std::size_t mebibytes_max) {
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::string bytes;
  std::array<char, 4096> block{};
  while (file) {
    file.read(block.data(), block.size());
    bytes.append(block.data(), static_cast<std::size_t>(file.gcount()));
    if (bytes.size() > mebibytes_max * kMiB)
      return fail(Errc::invalid_argument,
                  shown(path) + " is longer than " + std::to_string(mebibytes_max) + " MiB: check the path");
  }
  if (!file.eof()) return std::unexpected(system_error("cannot read " + shown(path)));
  return bytes;
}

}  // namespace esc::client
