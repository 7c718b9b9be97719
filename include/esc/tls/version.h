// The TLS versions that listeners support.
#pragma once

#include <cstdint>

namespace esc::tls {

enum class Version : std::uint8_t { tls_1_2, tls_1_3 };

}  // namespace esc::tls
