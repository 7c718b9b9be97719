#include "esc/oauth/discovery.h"

#include <gtest/gtest.h>

namespace esc::oauth {
namespace {

// A member of `more` replaces an earlier one with its name.
Result<Endpoints> discovered(const std::string& more) {
  return parse_discovery(R"({"issuer":"https://id.example","jwks_uri":"https:\/\/id.example\/keys",)"
                         R"("authorization_endpoint":"https://id.example/auth?p=1",)"
                         R"("token_endpoint":"https://id.example/token")" +
                             more + "}",
                         {.issuer = "https://id.example", .client_id = "console"});
}

TEST(Discovery, has_one_slash_before_the_well_known_path) {
  for (const char* issuer : {"https://id.example/a", "https://id.example/a/"})
    EXPECT_EQ(discovery_url(issuer), "https://id.example/a/.well-known/openid-configuration");
}

TEST(Discovery, reads_the_endpoints_and_prefers_http_basic) {
  const Endpoints endpoints = discovered("").value();
  EXPECT_EQ(endpoints.keys, "https://id.example/keys");
  EXPECT_EQ(endpoints.authorization, "https://id.example/auth?p=1");
  EXPECT_FALSE(endpoints.secret_in_body);
  const std::string methods = R"(,"token_endpoint_auth_methods_supported":["client_secret_post")";
  EXPECT_TRUE(discovered(methods + "]").value().secret_in_body);
  EXPECT_FALSE(discovered(methods + R"(,"client_secret_basic"])").value().secret_in_body);
}

TEST(Discovery, rejects_another_issuer_and_endpoints_without_https) {
  for (const char* more : {R"(,"issuer":"https://id.example/")", R"(,"jwks_uri":"http://id.example/")",
                           R"(,"authorization_endpoint":"javascript:1")", R"(,"token_endpoint":7)",
                           R"(,"userinfo_endpoint":"http://id.example/")"})
    EXPECT_FALSE(discovered(more).has_value()) << more;
  for (const char* text : {"", "<html>", "[]", "7", "{}"})
    EXPECT_FALSE(parse_discovery(text, {.issuer = "https://id.example"}).has_value()) << text;
}

TEST(Discovery, needs_only_the_keys_without_single_sign_on) {
  EXPECT_TRUE(
      parse_discovery(R"({"issuer":"https://k","jwks_uri":"https://k/jwks"})", {.issuer = "https://k"})
          .has_value());
}

}  // namespace
}  // namespace esc::oauth
