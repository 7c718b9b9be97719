// Decrypts PKCS#12 stores and PKCS#8 keys, including those with legacy ciphers.
#pragma once

#include <openssl/pkcs12.h>

#include "esc/pki/key_store.h"

namespace esc::pki {

// The results may be empty. `store` supplies the passwords and the name.
[[nodiscard]] Result<Certificates> certificates_in(PKCS12& archive, const KeyStore& store);
[[nodiscard]] Result<std::vector<PrivateKey>> keys_in(PKCS12& archive, const KeyStore& store);

// Returns null if no password of the store fits.
[[nodiscard]] PrivateKey decrypt_key(const X509_SIG* encrypted, const KeyStore& store);

}  // namespace esc::pki
