#include <gtest/gtest.h>

#include "certificate.h"
#include "esc/base/wall_clock.h"

namespace esc::tls::test {
namespace {

std::string problem_of(Credentials& credentials, const std::string& certificate, const std::string& key) {
  const Status status = credentials.use(certificate, key);
  return status ? "" : status.error().message;
}

TEST(Credentials, what_does_not_fit_is_named_and_the_older_pair_stays) {
  const Pem first = make_certificate();
  const Pem other = make_certificate();
  Credentials credentials;
  EXPECT_EQ(credentials.context(), nullptr);
  EXPECT_EQ(problem_of(credentials, first.certificate, first.key), "");
  ssl_ctx_st* const good = credentials.context();
  ASSERT_NE(good, nullptr);

  EXPECT_NE(problem_of(credentials, first.certificate, other.key).find("does not match the certificate"),
            std::string::npos);
  EXPECT_NE(problem_of(credentials, "hello", first.key).find("no certificate in PEM"), std::string::npos);
  EXPECT_NE(problem_of(credentials, first.certificate, "hello").find("no private key in PEM"),
            std::string::npos);
  EXPECT_NE(problem_of(credentials, first.certificate + first.certificate.substr(0, 200), first.key)
                .find("damaged"),
            std::string::npos);
  EXPECT_EQ(credentials.context(), good);

  EXPECT_EQ(problem_of(credentials, other.certificate, other.key), "");
  EXPECT_NE(credentials.context(), good);
}

TEST(Credentials, the_cas_of_clients_may_be_several) {
  const Pem own = make_certificate();
  const std::string cas = make_certificate("old CA").certificate + make_certificate("new CA").certificate;
  Credentials credentials;
  EXPECT_TRUE(credentials.use(own.certificate, own.key, cas));
  ssl_ctx_st* const good = credentials.context();
  for (const std::string& wrong : {std::string("hello"), cas + cas.substr(0, 200)}) {
    const Status status = credentials.use(own.certificate, own.key, wrong);
    ASSERT_FALSE(status);
    EXPECT_NE(status.error().message.find("client CA file"), std::string::npos) << status.error().message;
  }
  EXPECT_EQ(credentials.context(), good);
}

TEST(Credentials, a_key_behind_a_password_is_refused_without_asking_for_it) {
  EVP_PKEY* const key = EVP_EC_gen("P-256");
  BIO* const text = BIO_new(BIO_s_mem());
  PEM_write_bio_PrivateKey(text, key, EVP_aes_256_cbc(), nullptr, 0, nullptr, const_cast<char*>("secret"));
  EVP_PKEY_free(key);
  Credentials credentials;
  EXPECT_NE(
      problem_of(credentials, make_certificate().certificate, text_of(text)).find("protected by a password"),
      std::string::npos);
}

TEST(Credentials, certificates_behind_the_first_are_the_chain_to_its_ca) {
  const Pem own = make_certificate();
  Credentials credentials;
  EXPECT_EQ(problem_of(credentials, own.certificate + make_certificate("CA").certificate, own.key), "");
  constexpr WallMs kDay = 24 * 3600 * 1000;
  EXPECT_NEAR(static_cast<double>(credentials.ends()), static_cast<double>(wall_ms() + kDay), kDay / 2.0);
}

TEST(Credentials, a_truncated_or_changed_pkcs12_store_is_rejected) {
  const pki::KeyStore whole{.bytes = make_pkcs12(make_certificate(), "secret"), .password = "secret"};
  ASSERT_TRUE(pki::read_identity(whole, whole, 0));
  for (std::size_t at = 0; at + 100 < whole.bytes.size(); at += 37) {
    pki::KeyStore damaged = whole;
    damaged.bytes[at] = static_cast<char>(~damaged.bytes[at]);
    EXPECT_FALSE(pki::read_certificates(damaged)) << at;
    damaged.bytes.resize(at);
    EXPECT_FALSE(pki::read_private_keys(damaged)) << at;
  }
}

}  // namespace
}  // namespace esc::tls::test
