// Reads certificates and private keys from PEM, DER, PKCS#7 and PKCS#12. The content decides the format.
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
  std::string key_password{};      // tried first for private keys
  std::string password_setting{};  // where the user sets the password, for error messages
  bool operator==(const KeyStore&) const = default;
};

// Both functions return at least one element, and ignore entries of the other kind.
[[nodiscard]] Result<Certificates> read_certificates(const KeyStore& store);
[[nodiscard]] Result<std::vector<PrivateKey>> read_private_keys(const KeyStore& store);

}  // namespace esc::pki
