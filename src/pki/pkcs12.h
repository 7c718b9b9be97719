// Decrypts PKCS#12 stores and PKCS#8 keys, including those with legacy ciphers.
#pragma once

#include <openssl/pkcs12.h>

#include "esc/pki/key_store.h"

namespace esc::pki {

// Return the archive's certificates or keys, which may be none. `store` supplies the passwords and the name.
[[nodiscard]] Result<Certificates> certificates_in(PKCS12& archive, const KeyStore& store);
[[nodiscard]] Result<std::vector<PrivateKey>> keys_in(PKCS12& archive, const KeyStore& store);

// Decrypts a PKCS#8 key. Returns null if none of the store's passwords works.
[[nodiscard]] PrivateKey decrypt_key(const X509_SIG* encrypted, const KeyStore& store);

}  // namespace esc::pki
