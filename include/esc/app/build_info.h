// What this program was built from.
#pragma once

#include <string>
#include <string_view>

namespace esc::app {

[[nodiscard]] const char* build_commit();  // "unknown" outside a repository

// What --version prints: "escd 0.4.0 (1a2b3c4)".
[[nodiscard]] inline std::string version_line(std::string_view program) {
  return std::string(program) + " " ESC_VERSION " (" + build_commit() + ")";
}

}  // namespace esc::app
