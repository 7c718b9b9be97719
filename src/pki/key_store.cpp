#include "esc/pki/key_store.h"

#include <openssl/pem.h>

#include <utility>

#include "esc/base/saved_text.h"
#include "handles.h"
#include "pkcs12.h"

namespace esc::pki {
namespace {

using PrivateKeys = std::vector<PrivateKey>;

std::string shell_word(const std::string& path) {
  std::string word = "'";
  for (const char c : shown(path)) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

// Returns the store as PEM text, or an empty string if it is in another format.
Result<std::string> pem_of(const KeyStore& store) {
  const bool is_jks = store.bytes.starts_with("\xfe\xed\xfe\xed");
  if (is_jks || store.bytes.starts_with("\xce\xce\xce\xce")) {
    const std::string type = is_jks ? "JKS" : "JCEKS";
    return reject(store, "is a " + type +
                             " store. Convert it to PKCS#12: keytool -importkeystore -srckeystore " +
                             shell_word(store.name) + " -srcstoretype " + type + " -destkeystore " +
                             shell_word(store.name + ".p12") + " -deststoretype PKCS12");
  }
  auto text = decode_saved_text(store.bytes);
  if (!text) return reject(store, "cannot be read: " + text.error());
  if (!text->contains("-----BEGIN ")) return std::string();
  // Concatenated files may lack a final newline, or have a byte order mark each.
  for (const auto& [joint, repaired] :
       {std::pair<std::string_view, std::string_view>("\xef\xbb\xbf-----BEGIN ", "-----BEGIN "),
        {"----------BEGIN ", "-----\n-----BEGIN "}}) {
    for (std::size_t at = text->find(joint); at != std::string::npos; at = text->find(joint, at))
      text->replace(at, joint.size(), repaired);
  }
  return std::move(*text);
}

auto reader_of(const std::string& text) {
  return own(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free);
}

// Takes one certificate or one PKCS#7 bundle. Microsoft's CA labels both as CERTIFICATE.
bool take_certificates(std::string_view& der, bool with_trust_settings, Certificates& into) {
  if (X509* const certificate = take_der(with_trust_settings ? d2i_X509_AUX : d2i_X509, der)) {
    into.emplace_back(certificate, X509_free);
    return true;
  }
  const auto bundle = own(take_der(d2i_PKCS7, der), PKCS7_free);
  if (bundle == nullptr || !PKCS7_type_is_signed(bundle.get()) || bundle->d.sign == nullptr) return false;
  while (X509* const certificate = sk_X509_shift(bundle->d.sign->cert))
    into.emplace_back(certificate, X509_free);
  return true;
}

Result<Certificates> pem_certificates(const std::string& pem, const KeyStore& store) {
  const auto reader = reader_of(pem);
  Certificates certificates;
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* data = nullptr;
  long size = 0;
  while (PEM_read_bio(reader.get(), &name, &header, &data, &size) == 1) {
    const std::string_view label(name);
    std::string_view der(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
    const bool wanted = label == PEM_STRING_X509 || label == PEM_STRING_X509_OLD ||
                        label == PEM_STRING_X509_TRUSTED || label == PEM_STRING_PKCS7 ||
                        label == PEM_STRING_PKCS7_SIGNED || label == PEM_STRING_CMS;
    const bool damaged = wanted && !take_certificates(der, label == PEM_STRING_X509_TRUSTED, certificates);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_free(data);
    if (damaged) return reject_damaged(store);
  }
  // OpenSSL reports the end of the text as a missing start line.
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return reject_damaged(store);
  return certificates;
}

Result<Certificates> der_certificates(const KeyStore& store) {
  std::string_view der = store.bytes;
  if (const auto archive = own(take_der(d2i_PKCS12, der), PKCS12_free))
    return certificates_in(*archive, store);
  Certificates certificates;
  while (!strip_blanks(der).empty()) {
    if (take_certificates(der, false, certificates)) continue;
    if (certificates.empty()) break;
    return reject_damaged(store);
  }
  return certificates;
}

// Without this callback, OpenSSL would prompt at the terminal.
int supply_password(char* into, int room, int, void* context) {
  const std::string& password = *static_cast<const std::string*>(context);
  if (std::cmp_greater(password.size(), room)) return -1;
  return static_cast<int>(password.copy(into, password.size()));
}

Result<PrivateKeys> pkcs8_keys(const X509_SIG* encrypted, const KeyStore& store) {
  const PrivateKey key = decrypt_key(encrypted, store);
  if (key == nullptr) return reject_password(store);
  return PrivateKeys{key};
}

Result<PrivateKeys> pem_keys(const std::string& pem, const KeyStore& store) {
  std::string password = store.key_password.empty() ? store.password : store.key_password;
  if (EVP_PKEY* const key =
          PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, supply_password, &password))
    return PrivateKeys{PrivateKey(key, EVP_PKEY_free)};
  if (const auto encrypted =
          own(PEM_read_bio_PKCS8(reader_of(pem).get(), nullptr, supply_password, &password), X509_SIG_free))
    return pkcs8_keys(encrypted.get(), store);
  if (pem.contains("4,ENCRYPTED")) return reject_password(store);
  if (pem.contains("PRIVATE KEY-----")) return reject_damaged(store);
  return PrivateKeys();
}

Result<PrivateKeys> der_keys(const KeyStore& store) {
  std::string_view der = store.bytes;
  if (const auto archive = own(take_der(d2i_PKCS12, der), PKCS12_free)) return keys_in(*archive, store);
  if (const auto encrypted = own(take_der(d2i_X509_SIG, der), X509_SIG_free))
    return pkcs8_keys(encrypted.get(), store);
  if (EVP_PKEY* const key = take_der(d2i_AutoPrivateKey, der))
    return PrivateKeys{PrivateKey(key, EVP_PKEY_free)};
  return PrivateKeys();
}

}  // namespace

Result<Certificates> read_certificates(const KeyStore& store) {
  const auto pem = pem_of(store);
  if (!pem) return std::unexpected(pem.error());
  auto certificates = pem->empty() ? der_certificates(store) : pem_certificates(*pem, store);
  ERR_clear_error();
  if (certificates && certificates->empty())
    return reject(store, "has no certificate in PEM, DER, PKCS#7 or PKCS#12");
  return certificates;
}

Result<std::vector<PrivateKey>> read_private_keys(const KeyStore& store) {
  const auto pem = pem_of(store);
  if (!pem) return std::unexpected(pem.error());
  auto keys = pem->empty() ? der_keys(store) : pem_keys(*pem, store);
  ERR_clear_error();
  if (keys && keys->empty()) return reject(store, "has no private key in PEM, DER or PKCS#12");
  return keys;
}

}  // namespace esc::pki
