#include "esc/auth/certificate_user.h"

#include <gtest/gtest.h>

#include "der.h"

namespace esc::auth::test {
namespace {

using enum PrincipalSource;

std::string user_for(PrincipalSource source, const std::string& names, std::string_view rules = {}) {
  const auto user =
      certificate_user(source, *PrincipalRules::parse(rules), test::subject(""), alternatives(names));
  return user ? *user : "rejected: " + user.error().message;
}

TEST(CertificateUser, comes_only_from_the_configured_part) {
  const std::string names =
      alternatives(dns_name("Billing.Example.org") + uri_name("spiffe://example.org/Billing"));
  const PrincipalRules rules = *PrincipalRules::parse("");
  EXPECT_EQ(certificate_user(PrincipalSource::subject, rules, subject_of("ann"), names).value(), "CN=ann");
  EXPECT_EQ(certificate_user(uri, rules, subject_of("ann"), names).value(), "spiffe://example.org/Billing");
  EXPECT_EQ(certificate_user(dns, rules, subject_of("ann"), names).value(), "billing.example.org");
  EXPECT_FALSE(certificate_user(uri, rules, subject_of("ann"), "")) << "there is no fallback to the subject";
  EXPECT_TRUE(user_for(PrincipalSource::subject, uri_name("a:b")).contains("set principal_from"));
}

TEST(CertificateUser, rules_apply_to_a_spiffe_id) {
  constexpr std::string_view kRule = R"(RULE:^spiffe:\/\/example\.org\/(.+)$/$1/)";
  EXPECT_EQ(user_for(uri, uri_name("spiffe://example.org/billing"), kRule), "billing");
  for (const std::string_view name : {"spiffe://other.org/billing", "spiffe://example.org/__node-1",
                                      "spiffe://example.org/ANONYMOUS", "spiffe://example.org/*"})
    EXPECT_TRUE(user_for(uri, uri_name(name), kRule).starts_with("rejected")) << name;
  EXPECT_TRUE(
      user_for(uri, uri_name("spiffe://example.org/a") + uri_name("urn:b"), kRule).contains("another URI"));
}

TEST(CertificateUser, several_names_must_map_to_one_user) {
  const std::string names = dns_name("a.example.org") + dns_name("b.internal");
  EXPECT_TRUE(user_for(dns, names).contains("maps to both a.example.org and b.internal"));
  EXPECT_EQ(user_for(dns, names, R"(RULE:^(.+)\.internal$/$1/)"), "b");
  EXPECT_EQ(user_for(dns, dns_name("a.svc") + dns_name("a.svc.local"), R"(RULE:^([^.]+)\..*$/$1/)"), "a");
}

TEST(CertificateUser, a_short_host_name_needs_an_explicit_rule) {
  EXPECT_TRUE(user_for(dns, dns_name("admin")).starts_with("rejected"));
  EXPECT_EQ(user_for(dns, dns_name("admin") + dns_name("admin.example.org")), "admin.example.org");
  EXPECT_EQ(user_for(dns, dns_name("admin"), "DEFAULT, RULE:^(.*)$/host-$1/"), "host-admin");
}

TEST(CertificateUser, a_malformed_name_rejects_the_certificate) {
  for (const std::string& name :
       {std::string("a.org\0.b.org", 12), std::string("a.org\n"), std::string("a .org"),
        std::string("\xc3\xa4.org"), std::string(), std::string("spiffe://a.org/b")})
    EXPECT_TRUE(user_for(dns, dns_name("good.org") + dns_name(name)).contains("malformed")) << name;
  EXPECT_TRUE(user_for(uri, uri_name("admin")).contains("malformed"));
  const std::string whole = alternatives(uri_name("urn:a"));
  for (std::size_t bytes = 0; bytes < whole.size(); ++bytes)
    EXPECT_FALSE(certificate_user(uri, *PrincipalRules::parse(""), "", whole.substr(0, bytes)));
}

}  // namespace
}  // namespace esc::auth::test
