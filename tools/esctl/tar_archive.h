// Builds a gzip-compressed archive in the POSIX ustar format, in memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "esc/base/result.h"

namespace esc::esctl {

class TarArchive {
 public:
  // `modified_s` is the modification time of all files, in seconds since 1970.
  explicit TarArchive(std::int64_t modified_s) : modified_s_(modified_s) {}

  // Adds a regular file with mode 0600. `path` must be shorter than 100 bytes.
  void add(std::string_view path, std::string_view content);
  // Returns the content of the .tar.gz file. No file may be added afterward.
  [[nodiscard]] Result<std::string> finish();

 private:
  std::int64_t modified_s_;
  std::string blocks_;
};

}  // namespace esc::esctl
