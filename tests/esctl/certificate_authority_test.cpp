#include "certificate_authority.h"

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <array>

#include "esc/base/wall_clock.h"

namespace esc::esctl {
namespace {

constexpr double kYearMs = 365.0 * 24 * 3600 * 1000;

X509* read(const std::string& pem) {
  BIO* const text = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  X509* const certificate = PEM_read_bio_X509(text, nullptr, nullptr, nullptr);
  BIO_free(text);
  return certificate;
}

Result<Identity> make_server(const Identity& ca, std::span<const std::string> hosts,
                             const std::string& key = *make_key()) {
  const auto made = sign_server(ca, hosts, key);
  if (!made) return std::unexpected(made.error());
  return Identity{.certificate = *made, .key = key};
}

// As a client does that has this CA: empty when the server is whom the client has dialled.
std::string objection(const Identity& ca, const Identity& server, const std::string& host) {
  X509* const root = read(ca.certificate);
  X509* const own = read(server.certificate);
  X509_STORE* const store = X509_STORE_new();
  X509_STORE_add_cert(store, root);
  X509_STORE_CTX* const check = X509_STORE_CTX_new();
  X509_STORE_CTX_init(check, store, own, nullptr);
  X509_STORE_CTX_set_default(check, "ssl_server");
  X509_STORE_CTX_set_flags(check, X509_V_FLAG_X509_STRICT);
  std::string said;
  if (X509_verify_cert(check) != 1) said = X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
  const bool is_named = X509_check_host(own, host.c_str(), host.size(), 0, nullptr) == 1 ||
                        X509_check_ip_asc(own, host.c_str(), 0) == 1;
  if (!is_named) said += "another host";
  X509_STORE_CTX_free(check);
  X509_STORE_free(store);
  X509_free(own);
  X509_free(root);
  return said;
}

TEST(CertificateAuthority, signs_servers_whom_clients_trust_by_each_of_their_names) {
  const auto ca = make_ca("escd CA of events");
  ASSERT_TRUE(ca) << ca.error().message;
  const std::array<std::string, 3> hosts = {"events-1.example.net", "10.0.0.1", "fd00::1"};
  const auto server = make_server(*ca, hosts);
  ASSERT_TRUE(server) << server.error().message;
  for (const std::string& host : hosts) EXPECT_EQ(objection(*ca, *server, host), "");
  EXPECT_EQ(objection(*ca, *server, "10.0.0.2"), "another host");
  const auto other = make_ca("escd CA of events");
  ASSERT_TRUE(other);
  EXPECT_NE(objection(*other, *server, "10.0.0.1"), "");
  EXPECT_TRUE(has_names(server->certificate, hosts));
  EXPECT_FALSE(has_names(server->certificate, std::array<std::string, 2>{"10.0.0.1", "localhost"}));
  EXPECT_FALSE(has_names("hello", hosts));
}

TEST(CertificateAuthority, checks_the_key_the_names_and_the_chain_of_a_certificate) {
  const Identity ca = *make_ca("events");
  const std::array<std::string, 2> hosts = {"events-1", "10.0.0.1"};
  const Identity server = *make_server(ca, hosts);
  const auto problem = [&](const std::string& file) {
    const auto chain = check_server({.name = "signed.crt", .bytes = file}, server.key, hosts, ca.certificate);
    return chain ? *chain : chain.error().message;
  };
  EXPECT_EQ(problem(ca.certificate + server.certificate), server.certificate) << "a server sends no root";
  EXPECT_TRUE(problem("hello").starts_with("signed.crt has no certificate"));
  EXPECT_TRUE(problem(make_server(ca, hosts)->certificate).contains("not for this node's key"));
  EXPECT_TRUE(problem(*sign_server(ca, std::span(hosts).first(1), server.key)).contains("names 10.0.0.1."));
  const Identity same_name = *make_ca("events");
  EXPECT_TRUE(
      problem(*sign_server(same_name, hosts, server.key) + same_name.certificate).contains("would reject"));
}

TEST(CertificateAuthority, accepts_only_ca_certificates_and_their_key) {
  const Identity ca = *make_ca("events");
  const Identity server = *make_server(ca, std::array<std::string, 1>{"events-1"});
  const auto read_ca = [](const std::string& file) {
    return read_ca_certificates(std::array{pki::KeyStore{.name = "ca", .bytes = file}});
  };
  EXPECT_EQ(read_ca(ca.certificate + ca.key + ca.certificate).value(), ca.certificate);
  EXPECT_TRUE(read_ca(server.certificate + ca.certificate).error().message.contains("not a CA certificate"));
  EXPECT_EQ(roots_in(server.certificate + ca.certificate), ca.certificate);
  EXPECT_EQ(read_ca_key({.bytes = ca.key}, ca.certificate).value(), ca.key);
  EXPECT_TRUE(
      read_ca_key({.bytes = server.key}, ca.certificate).error().message.contains("not the key of any"));
}

TEST(CertificateAuthority, holds_for_ten_years_and_its_servers_for_two) {
  const auto ca = make_ca("events");
  const std::array<std::string, 1> hosts = {"events-1"};
  const auto server = make_server(*ca, hosts);
  ASSERT_TRUE(ca && server);
  const auto now = static_cast<double>(wall_ms());
  EXPECT_NEAR(static_cast<double>(*end_of_certificate(ca->certificate)), now + 10 * kYearMs, kYearMs / 100);
  EXPECT_NEAR(static_cast<double>(*end_of_certificate(server->certificate)), now + 2 * kYearMs,
              kYearMs / 100);
  EXPECT_FALSE(end_of_certificate("hello"));
}

TEST(CertificateAuthority, leaves_a_server_its_key) {
  const auto ca = make_ca("events");
  const std::array<std::string, 1> hosts = {"events-1"};
  const auto first = make_server(*ca, hosts);
  ASSERT_TRUE(first);
  const auto renewed = make_server(*ca, hosts, first->key);
  ASSERT_TRUE(renewed) << renewed.error().message;
  EXPECT_EQ(renewed->key, first->key);
  EXPECT_NE(renewed->certificate, first->certificate);
  EXPECT_EQ(objection(*ca, *renewed, "events-1"), "");
  EXPECT_NE(make_server(*ca, hosts)->key, first->key);
  EXPECT_FALSE(make_server(*ca, hosts, "hello"));
  EXPECT_FALSE(make_server({.certificate = ca->certificate, .key = first->key}, hosts));
}

}  // namespace
}  // namespace esc::esctl
