// Reads the system wall clock, for code that has no io::Clock, such as command-line tools and web pages.
#pragma once

#include <chrono>

#include "esc/base/units.h"

namespace esc {

[[nodiscard]] inline WallMs wall_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

}  // namespace esc
