// The version and the Git commit of this build.
#pragma once

#include <string>
#include <string_view>

namespace esc::app {

[[nodiscard]] const char* build_commit();  // "unknown" for a build outside a Git repository

// Returns the output of --version, such as "escd 0.4.0 (1a2b3c4)".
[[nodiscard]] inline std::string version_line(std::string_view program) {
  return std::string(program) + " " ESC_VERSION " (" + build_commit() + ")";
}

}  // namespace esc::app
