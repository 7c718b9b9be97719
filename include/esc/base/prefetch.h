// Prefetches a cache line.
//
// GCC 12 considers a function that contains only __builtin_prefetch free of side effects and removes calls to
// it. The empty asm statement prevents that.
#pragma once

namespace esc {

inline void prefetch(const void* line) {
  __builtin_prefetch(line);
  asm volatile("");
}

}  // namespace esc
