// Loads a client's trust store and key store into OpenSSL.
#pragma once

#include "esc/client/access.h"
#include "esc/pki/identity.h"

namespace esc::client {

// An empty source selects the CAs of the system.
[[nodiscard]] Status load_trust_store(ssl_ctx_st* context, const StoreSource& source,
                                      const std::string& password);
[[nodiscard]] Status load_client_certificate(ssl_st* connection, const ClientCertificate& certificate);

}  // namespace esc::client
