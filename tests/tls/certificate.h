// Certificates that the tests make for themselves, signed by their own key.
#pragma once

#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include <ctime>
#include <memory>
#include <string>

#include "esc/tls/credentials.h"

namespace esc::tls::test {

struct Pem {
  std::string certificate;
  std::string key;
};

inline std::string text_of(BIO* bio) {
  char* data = nullptr;
  const long bytes = BIO_get_mem_data(bio, &data);
  std::string text(data, static_cast<std::size_t>(bytes));
  BIO_free(bio);
  return text;
}

// Holds for a day, from an hour ago on.
inline Pem make_certificate(const std::string& name = "localhost", std::time_t now = std::time(nullptr)) {
  EVP_PKEY* const key = EVP_EC_gen("P-256");
  X509* const certificate = X509_new();
  X509_set_version(certificate, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1);
  ASN1_TIME_set(X509_getm_notBefore(certificate), now - 3600);
  ASN1_TIME_set(X509_getm_notAfter(certificate), now + 24L * 3600);
  X509_NAME* const subject = X509_get_subject_name(certificate);
  X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
  X509_set_issuer_name(certificate, subject);
  X509_set_pubkey(certificate, key);
  EXPECT_GT(X509_sign(certificate, key, EVP_sha256()), 0);
  BIO* const certificate_text = BIO_new(BIO_s_mem());
  BIO* const key_text = BIO_new(BIO_s_mem());
  PEM_write_bio_X509(certificate_text, certificate);
  PEM_write_bio_PrivateKey(key_text, key, nullptr, nullptr, 0, nullptr, nullptr);
  X509_free(certificate);
  EVP_PKEY_free(key);
  return {.certificate = text_of(certificate_text), .key = text_of(key_text)};
}

inline std::string make_pkcs12(const Pem& pem, const char* password) {
  const pki::Identity identity =
      pki::read_identity({.bytes = pem.certificate}, {.bytes = pem.key}, 0).value();
  PKCS12* const store = PKCS12_create(password, nullptr, identity.key.get(), identity.chain.front().get(),
                                      nullptr, 0, 0, 0, 0, 0);
  BIO* const bytes = BIO_new(BIO_s_mem());
  i2d_PKCS12_bio(bytes, store);
  PKCS12_free(store);
  return text_of(bytes);
}

// One pair for all tests that do not care.
inline const Credentials& credentials() {
  static const std::unique_ptr<Credentials> made = [] {
    auto credentials = std::make_unique<Credentials>();
    const Pem pem = make_certificate();
    const Status status = credentials->use(pem.certificate, pem.key);
    EXPECT_TRUE(status) << status.error().message;
    return credentials;
  }();
  return *made;
}

}  // namespace esc::tls::test
