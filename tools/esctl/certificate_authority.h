// Creates and verifies the nodes' certificates. New keys use P-256, which is the cheapest for servers.
//
// These functions do no I/O, apart from reading the clock and OpenSSL's random generator.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/pki/key_store.h"

namespace esc::esctl {

// A certificate and its key as PEM. A CA may have several certificates, and its key is empty if esctl does
// not have it.
struct Identity {
  std::string certificate;
  std::string key;
};

inline constexpr int kCaYears = 10;
inline constexpr int kNodeYears = 2;

// Creates a CA with `name` as its common name.
[[nodiscard]] Result<Identity> make_ca(std::string_view name);
// Reads the certificates of a company's CA. Each of them needs a chain to a root among them.
[[nodiscard]] Result<std::string> read_ca_certificates(std::span<const pki::KeyStore> stores);
// Reads the key of one of these CA certificates.
[[nodiscard]] Result<std::string> read_ca_key(const pki::KeyStore& store, const std::string& certificates);
// Returns the self-signed certificates, which clients must trust.
[[nodiscard]] std::string roots_in(const std::string& certificates);

[[nodiscard]] Result<std::string> make_key();
// Signs a certificate for a server with these names and addresses. It never outlives the CA.
[[nodiscard]] Result<std::string> sign_server(const Identity& ca, std::span<const std::string> hosts,
                                              const std::string& key);
// Creates a certificate signing request (PKCS#10) for a server with these names and addresses.
[[nodiscard]] Result<std::string> make_request(std::span<const std::string> hosts, const std::string& key);
// Checks the key, names, validity, usage and chain of a signed certificate. Returns it with its
// intermediates, as a server sends them.
[[nodiscard]] Result<std::string> check_server(const pki::KeyStore& signed_file, const std::string& key,
                                               std::span<const std::string> hosts,
                                               const std::string& ca_certificates);

// These two functions examine only the first certificate in the PEM text.
[[nodiscard]] bool has_names(const std::string& certificate, std::span<const std::string> hosts);
[[nodiscard]] Result<WallMs> end_of_certificate(const std::string& certificate);

}  // namespace esc::esctl
