// Cryptographically secure random bytes for passwords, keys, nonces and unique names. For randomized
// behavior, use Prng instead, so that the simulator can reproduce it.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <string>

#include "esc/base/assert.h"

namespace esc {

[[nodiscard]] inline std::string random_bytes(std::size_t count) {
  constexpr std::size_t kAtOnce = 256;  // the limit of getentropy(3)
  std::string bytes(count, '\0');
  for (std::size_t done = 0; done < count; done += kAtOnce)
    ESC_ASSERT(::getentropy(bytes.data() + done, std::min(kAtOnce, count - done)) == 0);
  return bytes;
}

}  // namespace esc
