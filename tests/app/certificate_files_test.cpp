#include "../../src/app/certificate_files.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "esc/base/wall_clock.h"
#include "esc/io/posix_files.h"
#include "tls/certificate.h"

namespace esc::app {
namespace {

struct IssuedCertificate {
  // The validity period is in days from now. Without an issuer, the certificate is self-signed.
  IssuedCertificate(const char* name, const IssuedCertificate* issuer, long from = -1, long until = 100,
                    const pki::PrivateKey& old_key = nullptr, const char* usage = "serverAuth")
      : key(old_key != nullptr ? old_key : pki::PrivateKey(EVP_EC_gen("P-256"), EVP_PKEY_free)) {
    X509* const own = certificate.get();
    if (issuer == nullptr) issuer = this;
    X509_set_version(own, X509_VERSION_3);
    X509_gmtime_adj(X509_getm_notBefore(own), from * 86'400);
    X509_gmtime_adj(X509_getm_notAfter(own), until * 86'400);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(own), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>(name), -1, -1, 0);
    X509_set_issuer_name(own, X509_get_subject_name(issuer->certificate.get()));
    X509_set_pubkey(own, key.get());
    X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, usage);
    X509_add_ext(own, extension, -1);
    X509_EXTENSION_free(extension);
    EXPECT_GT(X509_sign(own, issuer->key.get(), EVP_sha256()), 0);
    BIO* text = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(text, own);
    pem = tls::test::text_of(text);
    text = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(text, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    key_pem = tls::test::text_of(text);
  }

  pki::PrivateKey key;
  pki::Certificate certificate{X509_new(), X509_free};
  std::string pem;
  std::string key_pem;
};

struct CertificateReload : ::testing::Test {
  void SetUp() override {
    ASSERT_NE(mkdtemp(directory.data()), nullptr);
    config.certificate_file = directory + "/chain";
    config.key_file = directory + "/key";
    config.client_ca_file = directory + "/cas";
    write(first.pem + middle.pem, first.key_pem);
    write_cas(root.pem);
    ASSERT_TRUE(start());
  }
  void TearDown() override { std::filesystem::remove_all(directory); }

  Status start() {
    watcher = std::make_unique<CertificateFiles>(config, files, obs::LogSource(), &end);
    return watcher->read();
  }
  void write(const std::string& chain, const std::string& key) const {
    std::ofstream(config.certificate_file) << chain;
    std::ofstream(config.key_file) << key;
  }
  void write_cas(const std::string& cas) const { std::ofstream(config.client_ca_file) << cas; }
  void poll(int times = 2, WallMs days_later = 0) {
    for (int i = 0; i < times; ++i) watcher->watch(now += 5 * kSecond, wall_ms() + days_later * 86'400'000);
  }
  static std::string name_of(const X509_NAME* name) {
    char text[64] = {};
    X509_NAME_get_text_by_NID(name, NID_commonName, text, sizeof text);
    return text;
  }
  [[nodiscard]] std::string served() const {
    SSL_CTX* const context = watcher->credentials().context();
    std::string names = name_of(X509_get_subject_name(SSL_CTX_get0_certificate(context)));
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, &chain);
    for (int i = 0; i < sk_X509_num(chain); ++i)
      names.append(" ").append(name_of(X509_get_subject_name(sk_X509_value(chain, i))));
    return names;
  }
  [[nodiscard]] std::string trusted() const {
    const auto* const cas = SSL_CTX_get_client_CA_list(watcher->credentials().context());
    std::string names;
    for (int i = 0; i < sk_X509_NAME_num(cas); ++i) names += name_of(sk_X509_NAME_value(cas, i));
    return names;
  }

  const IssuedCertificate root{"root", nullptr};
  const IssuedCertificate middle{"middle", &root};
  const IssuedCertificate expired_middle{"middle", &root, -9, -2, middle.key};
  const IssuedCertificate first{"first", &middle};
  const IssuedCertificate second{"second", &middle};
  const IssuedCertificate expired{"expired", &middle, -9, -2};
  std::string directory = (std::filesystem::temp_directory_path() / "esc-certificates-XXXXXX").string();
  TlsFiles config;
  io::PosixFiles files;
  obs::Gauge end;
  std::unique_ptr<CertificateFiles> watcher;
  Nanos now = 0;
};

TEST_F(CertificateReload, keeps_the_working_certificate_when_the_new_one_would_fail) {
  const IssuedCertificate for_clients("client", &middle, -1, 100, nullptr, "clientAuth");
  const auto end_before = end.value();
  for (const auto& [chain, key] :
       {std::pair(expired.pem + middle.pem, expired.key_pem),
        std::pair(second.pem + middle.pem, first.key_pem),
        std::pair(second.pem + expired_middle.pem, second.key_pem),
        std::pair(for_clients.pem + middle.pem, for_clients.key_pem), std::pair(second.pem, second.key_pem),
        std::pair(second.pem + middle.pem.substr(0, 200), second.key_pem),
        std::pair(second.pem + middle.pem, second.key_pem.substr(0, 100)),
        std::pair(std::string(), std::string())}) {
    write(chain, key);
    poll();
    EXPECT_EQ(served(), "first middle") << chain;
    EXPECT_EQ(end.value(), end_before);
  }
  write(second.pem + middle.pem, second.key_pem);
  poll(1);
  EXPECT_EQ(served(), "first middle") << "the writer may not have finished";
  poll(1);
  EXPECT_EQ(served(), "second middle");
}

TEST_F(CertificateReload, takes_a_certificate_once_it_becomes_valid) {
  const IssuedCertificate early("early", &middle, 2);
  write(early.pem + middle.pem, early.key_pem);
  poll(4);
  EXPECT_EQ(served(), "first middle");
  poll(1, 3);
  EXPECT_EQ(served(), "early middle");
}

TEST_F(CertificateReload, orders_the_chain_and_prefers_valid_issuers) {
  std::vector<std::string> parts = {second.pem, middle.pem, expired_middle.pem, root.pem};
  std::ranges::sort(parts);
  do {
    write(first.pem + parts[0] + parts[1] + parts[2] + parts[3] + parts[0], second.key_pem);
    const SSL_CTX* const before = watcher->credentials().context();
    poll();
    EXPECT_NE(watcher->credentials().context(), before);
    EXPECT_EQ(served(), "second middle root");
  } while (std::ranges::next_permutation(parts).found);
}

TEST_F(CertificateReload, keeps_working_client_cas_and_reloads_them_independently) {
  write(second.pem + middle.pem, second.key_pem);
  for (const std::string& cas : {std::string(), middle.pem + root.pem.substr(0, 200), expired_middle.pem}) {
    write_cas(cas);
    poll();
    EXPECT_EQ(trusted(), "root");
  }
  write(expired.pem + middle.pem, expired.key_pem);
  write_cas(middle.pem);
  poll();
  EXPECT_EQ(trusted(), "middle");
  EXPECT_EQ(served(), "second middle");
}

TEST_F(CertificateReload, starts_with_an_expired_chain_and_an_empty_ca_file_and_allows_a_renewal) {
  write(expired.pem + expired_middle.pem, expired.key_pem);
  write_cas("");
  ASSERT_TRUE(start());
  EXPECT_EQ(served(), "expired middle");
  write(second.pem + expired_middle.pem, second.key_pem);
  poll();
  EXPECT_EQ(served(), "second middle");
}

}  // namespace
}  // namespace esc::app
