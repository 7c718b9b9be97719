// Makes and checks the nodes' certificates. New keys are P-256, which costs servers the least.
//
// Pure but for OpenSSL's randomness and the time. Threading: none of its own.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/pki/key_store.h"

namespace esc::esctl {

// Both are in PEM. A CA may have several certificates, and its key is empty if esctl does not have it.
struct Identity {
  std::string certificate;
  std::string key;
};

inline constexpr int kCaYears = 10;
inline constexpr int kNodeYears = 2;

// `name` becomes the common name.
[[nodiscard]] Result<Identity> make_ca(std::string_view name);
// Reads the certificates of a company's CA. Each of them needs a chain to a root among them.
[[nodiscard]] Result<std::string> read_ca_certificates(std::span<const pki::KeyStore> stores);
// Reads the key of one of these CA certificates.
[[nodiscard]] Result<std::string> read_ca_key(const pki::KeyStore& store, const std::string& certificates);
// The self-signed certificates, which are those that clients have to trust.
[[nodiscard]] std::string roots_in(const std::string& certificates);

[[nodiscard]] Result<std::string> make_key();
// Signs a certificate for a server with these names and addresses. It never outlives the CA.
[[nodiscard]] Result<std::string> sign_server(const Identity& ca, std::span<const std::string> hosts,
                                              const std::string& key);
// A certificate signing request (PKCS#10) for the same certificate.
[[nodiscard]] Result<std::string> make_request(std::span<const std::string> hosts, const std::string& key);
// Checks the key, names, validity, usage and chain of a signed certificate. Returns it with its
// intermediates, as a server sends them.
[[nodiscard]] Result<std::string> check_server(const pki::KeyStore& signed_file, const std::string& key,
                                               std::span<const std::string> hosts,
                                               const std::string& ca_certificates);

// These two look at the first certificate.
[[nodiscard]] bool has_names(const std::string& certificate, std::span<const std::string> hosts);
[[nodiscard]] Result<WallMs> end_of_certificate(const std::string& certificate);

}  // namespace esc::esctl
