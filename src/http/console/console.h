// The files of the console, as the build has packed them.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace esc::http {

struct ConsoleFile {
  std::string_view path;  // "/assets/index-1a2b.js"
  std::string_view type;
  std::span<const unsigned char> gzip;
  std::size_t size = 0;  // unpacked
};

[[nodiscard]] std::span<const ConsoleFile> console_files();

}  // namespace esc::http
