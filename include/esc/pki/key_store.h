// Reads certificates and private keys in the formats PEM, DER, PKCS#7 and PKCS#12. The format is detected
// from the content.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "esc/base/result.h"

struct evp_pkey_st;
struct x509_st;

namespace esc::pki {

using Certificate = std::shared_ptr<x509_st>;
using Certificates = std::vector<Certificate>;
using PrivateKey = std::shared_ptr<evp_pkey_st>;

// The content of a file or of an inline setting.
struct KeyStore {
  std::string name{};  // the path or the setting, for error messages
  std::string bytes{};
  std::string password{};
  std::string key_password{};      // For a private key, this password is tried before `password`.
  std::string password_setting{};  // where the user sets the password, for error messages
  bool operator==(const KeyStore&) const = default;
};

// read_certificates() ignores the private keys in the store, and read_private_keys() ignores the
// certificates. On success, each function returns at least one element.
[[nodiscard]] Result<Certificates> read_certificates(const KeyStore& store);
[[nodiscard]] Result<std::vector<PrivateKey>> read_private_keys(const KeyStore& store);

}  // namespace esc::pki
