// Controls whether a TLS listener requests client certificates (mTLS).
#pragma once

#include <cstdint>

namespace esc::tls {

enum class CertificatePolicy : std::uint8_t {
  off,      // no certificate is requested
  accept,   // a certificate is requested but optional
  require,  // the handshake fails without a certificate
};

}  // namespace esc::tls
