// Bytes as lower-case hexadecimal text, for comparisons with recorded messages.
#pragma once

#include <cstddef>
#include <string>

#include "esc/base/bytes.h"

namespace esc::peer {

inline std::string hex(ByteView bytes) {
  std::string text;
  for (const std::byte each : bytes) {
    for (const int shift : {4, 0}) text += "0123456789abcdef"[std::to_integer<int>(each) >> shift & 15];
  }
  return text;
}

}  // namespace esc::peer
