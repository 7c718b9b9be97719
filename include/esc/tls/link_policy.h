// Controls whether connections between nodes use TLS (the `peer.tls` setting).
#pragma once

#include <cstdint>

namespace esc::tls {

enum class LinkPolicy : std::uint8_t {
  off,      // connects in plaintext; accepts plaintext and TLS
  prefer,   // connects with TLS and falls back to plaintext; accepts both
  require,  // TLS only
};

}  // namespace esc::tls
