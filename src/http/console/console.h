// The console's static files, which pack_console.py compresses and embeds in the program.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace esc::http {

struct ConsoleFile {
  std::string_view path;  // for example "/assets/index-1a2b.js"
  std::string_view type;
  std::span<const unsigned char> gzip;
  std::size_t size = 0;  // uncompressed size in bytes
};

[[nodiscard]] std::span<const ConsoleFile> console_files();

}  // namespace esc::http
