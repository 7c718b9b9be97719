// OpenSSL's own client over memory: what the server side is measured by.
#pragma once

#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <string>
#include <string_view>

#include "esc/base/bytes.h"

namespace esc::tls::test {

class Client {
 public:
  // `version`: TLS1_2_VERSION, TLS1_3_VERSION.
  explicit Client(int version) : context_(SSL_CTX_new(TLS_client_method())) {
    SSL_CTX_set_min_proto_version(context_, version);
    SSL_CTX_set_max_proto_version(context_, version);
    SSL_CTX_set_verify(context_, SSL_VERIFY_NONE, nullptr);
    ssl_ = SSL_new(context_);
    SSL_set_bio(ssl_, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(ssl_);
  }
  // A certificate of its own, where the server asks for one. Both in PEM.
  void show(const std::string& certificate, const std::string& key) {
    BIO* const certificate_text = BIO_new_mem_buf(certificate.data(), static_cast<int>(certificate.size()));
    BIO* const key_text = BIO_new_mem_buf(key.data(), static_cast<int>(key.size()));
    X509* const own = PEM_read_bio_X509(certificate_text, nullptr, nullptr, nullptr);
    EVP_PKEY* const own_key = PEM_read_bio_PrivateKey(key_text, nullptr, nullptr, nullptr);
    EXPECT_EQ(SSL_use_certificate(ssl_, own), 1);
    EXPECT_EQ(SSL_use_PrivateKey(ssl_, own_key), 1);
    EVP_PKEY_free(own_key);
    X509_free(own);
    BIO_free(key_text);
    BIO_free(certificate_text);
  }
  void offer_only(const char* tls12_ciphers, const char* tls13_suites) {
    EXPECT_EQ(SSL_set_cipher_list(ssl_, tls12_ciphers), 1);
    EXPECT_EQ(SSL_set_ciphersuites(ssl_, tls13_suites), 1);
  }
  [[nodiscard]] int cipher() const { return SSL_CIPHER_get_cipher_nid(SSL_get_current_cipher(ssl_)); }
  // The client trusts no CA, so it rejects every certificate.
  void verify_server() { SSL_set_verify(ssl_, SSL_VERIFY_PEER, nullptr); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() {
    SSL_free(ssl_);
    SSL_CTX_free(context_);
  }

  // Takes bytes of the server, and reads all that they say.
  void hear(ByteView bytes) {
    ERR_clear_error();
    if (!bytes.empty()) BIO_write(SSL_get_rbio(ssl_), bytes.data(), static_cast<int>(bytes.size()));
    if (!is_open() && SSL_do_handshake(ssl_) != 1) return;
    while (true) {
      std::string piece(32 * 1024, '\0');
      const int count = SSL_read(ssl_, piece.data(), static_cast<int>(piece.size()));
      if (count <= 0) {
        told_end_ = SSL_get_error(ssl_, count) == SSL_ERROR_ZERO_RETURN;
        return;
      }
      heard_ += piece.substr(0, static_cast<std::size_t>(count));
    }
  }
  void say(std::string_view text) {
    EXPECT_GT(SSL_write(ssl_, text.data(), static_cast<int>(text.size())), 0);
  }
  void ask_for_new_keys() { EXPECT_EQ(SSL_key_update(ssl_, SSL_KEY_UPDATE_REQUESTED), 1); }
  void end() { SSL_shutdown(ssl_); }
  // What it wants to send.
  std::string take() {
    std::string bytes(BIO_ctrl_pending(SSL_get_wbio(ssl_)), '\0');
    if (!bytes.empty()) BIO_read(SSL_get_wbio(ssl_), bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }

  [[nodiscard]] bool is_open() const { return SSL_is_init_finished(ssl_) != 0; }
  [[nodiscard]] bool expects_server_hello() const { return SSL_get_state(ssl_) == TLS_ST_CW_CLNT_HELLO; }
  [[nodiscard]] const std::string& heard() const { return heard_; }
  [[nodiscard]] bool told_end() const { return told_end_; }

 private:
  SSL_CTX* context_;
  SSL* ssl_ = nullptr;
  std::string heard_;
  bool told_end_ = false;
};

inline std::string pattern(std::size_t bytes) {
  std::string text(bytes, '\0');
  for (std::size_t i = 0; i < bytes; ++i) text[i] = static_cast<char>(i * 7 + (i >> 9));
  return text;
}

}  // namespace esc::tls::test
