#include "pkcs12.h"

#include <openssl/provider.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "handles.h"

namespace esc::pki {
namespace {

using Bags = STACK_OF(PKCS12_SAFEBAG);

// PKCS#12 distinguishes an empty password from none, and tools write either.
std::vector<const char*> passwords_of(const KeyStore& store) {
  std::vector<const char*> passwords;
  if (!store.key_password.empty()) passwords.push_back(store.key_password.c_str());
  passwords.push_back(store.password.c_str());
  if (store.password.empty()) passwords.push_back(nullptr);
  return passwords;
}

int length_of(const char* password) {
  return password == nullptr ? 0 : static_cast<int>(std::string_view(password).size());
}

// Tries each password, in a library context that also has RC2 and DES.
template <class T, class Decrypt>
T* decrypt_with_passwords(const KeyStore& store, Decrypt decrypt) {
  const auto library = own(OSSL_LIB_CTX_new(), OSSL_LIB_CTX_free);
  if (library == nullptr) return nullptr;
  const auto standard = own(OSSL_PROVIDER_load(library.get(), "default"), OSSL_PROVIDER_unload);
  const auto legacy = own(OSSL_PROVIDER_load(library.get(), "legacy"), OSSL_PROVIDER_unload);
  for (const char* password : passwords_of(store)) {
    if (T* const plain = decrypt(password, library.get())) return plain;
  }
  return nullptr;
}

Bags* bags_of(PKCS7* safe, const KeyStore& store) {
  if (safe->d.ptr == nullptr) return nullptr;
  if (!PKCS7_type_is_encrypted(safe)) return PKCS12_unpack_p7data(safe);
  const PKCS7_ENC_CONTENT* const content = safe->d.encrypted->enc_data;
  if (content->enc_data == nullptr) return nullptr;
  return decrypt_with_passwords<Bags>(store, [&](const char* password, OSSL_LIB_CTX* library) {
    return static_cast<Bags*>(PKCS12_item_decrypt_d2i_ex(content->algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS),
                                                         password, length_of(password), content->enc_data, 1,
                                                         library, nullptr));
  });
}

// PKCS12_parse cannot use a private library context in OpenSSL 3.0, and returns only one key.
Status visit_bags(PKCS12& archive, const KeyStore& store,
                  const std::function<Status(const PKCS12_SAFEBAG*)>& visit) {
  const auto safes = own(PKCS12_unpack_authsafes(&archive),
                         [](STACK_OF(PKCS7) * all) { sk_PKCS7_pop_free(all, PKCS7_free); });
  if (safes == nullptr) return reject_damaged(store);
  const auto verifies = [&](const char* password) {
    return PKCS12_verify_mac(&archive, password, length_of(password)) == 1;
  };
  // As in Java, the integrity check needs a password.
  if (!store.password.empty() && PKCS12_mac_present(&archive) == 1 &&
      std::ranges::none_of(passwords_of(store), verifies))
    return reject_password(store);
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    const auto bags = own(bags_of(sk_PKCS7_value(safes.get(), i), store),
                          [](Bags* all) { sk_PKCS12_SAFEBAG_pop_free(all, PKCS12_SAFEBAG_free); });
    if (bags == nullptr && store.password.empty()) return reject_password(store);
    if (bags == nullptr)
      return reject(store,
                    "cannot be decrypted: install OpenSSL's legacy provider, or export the store with AES");
    for (int j = 0; j < sk_PKCS12_SAFEBAG_num(bags.get()); ++j) {
      if (Status status = visit(sk_PKCS12_SAFEBAG_value(bags.get(), j)); !status) return status;
    }
  }
  return {};
}

}  // namespace

PrivateKey decrypt_key(const X509_SIG* encrypted, const KeyStore& store) {
  const auto decrypt = [&](const char* password, OSSL_LIB_CTX* library) {
    return PKCS8_decrypt_ex(encrypted, password, length_of(password), library, nullptr);
  };
  const auto plain =
      own(decrypt_with_passwords<PKCS8_PRIV_KEY_INFO>(store, decrypt), PKCS8_PRIV_KEY_INFO_free);
  if (plain == nullptr) return nullptr;
  return own(EVP_PKCS82PKEY(plain.get()), EVP_PKEY_free);
}

Result<Certificates> certificates_in(PKCS12& archive, const KeyStore& store) {
  Certificates certificates;
  const Status status = visit_bags(archive, store, [&](const PKCS12_SAFEBAG* bag) -> Status {
    if (PKCS12_SAFEBAG_get_nid(bag) != NID_certBag) return {};
    certificates.emplace_back(PKCS12_SAFEBAG_get1_cert(bag), X509_free);
    if (certificates.back() == nullptr) return reject_damaged(store);
    return {};
  });
  if (!status) return std::unexpected(status.error());
  return certificates;
}

Result<std::vector<PrivateKey>> keys_in(PKCS12& archive, const KeyStore& store) {
  std::vector<PrivateKey> keys;
  const Status status = visit_bags(archive, store, [&](const PKCS12_SAFEBAG* bag) -> Status {
    if (const X509_SIG* const encrypted = PKCS12_SAFEBAG_get0_pkcs8(bag)) {
      keys.push_back(decrypt_key(encrypted, store));
      if (keys.back() == nullptr) return reject_password(store);
    } else if (const PKCS8_PRIV_KEY_INFO* const plain = PKCS12_SAFEBAG_get0_p8inf(bag)) {
      keys.emplace_back(EVP_PKCS82PKEY(plain), EVP_PKEY_free);
      if (keys.back() == nullptr) return reject_damaged(store);
    }
    return {};
  });
  if (!status) return std::unexpected(status.error());
  return keys;
}

}  // namespace esc::pki
