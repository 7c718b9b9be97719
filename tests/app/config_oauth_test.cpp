#include <gtest/gtest.h>

#include "esc/app/config.h"

namespace esc::app {
namespace {

Result<Config> oauth_config(const std::string& section) {
  Config config;
  config.data_dir = "/data";
  Status status = apply_config_text(config, "[oauth]\n" + section, "escd.toml");
  if (status) status = validate(config);
  if (!status) return std::unexpected(status.error());
  return config;
}

const std::string kFirstIssuer = "issuer = 'https://a'\naudience = 'events'\n";
const std::string kListedIssuer = "[[oauth.issuers]]\nissuer = 'https://b'\nclient_id = 'a \"b\"'\n";

TEST(OauthConfig, entries_inherit_nothing_and_survive_printing) {
  const Config config =
      oauth_config(kFirstIssuer + "claim = 'email'\n" + kListedIssuer + "name = 'b'").value();
  ASSERT_EQ(config.oauth.all().size(), 2u);
  EXPECT_EQ(config.oauth.issuers[0].claim, "sub");
  Config again;
  ASSERT_TRUE(apply_config_text(again, format_config(config), "printed").has_value());
  EXPECT_EQ(again.oauth.all(), config.oauth.all());
  EXPECT_EQ(oauth_config(kListedIssuer + "name = 'b'").value().oauth.all().size(), 1u);
  EXPECT_FALSE(oauth_config("claim = 'email'").value().oauth.configured());
}

TEST(OauthConfig, errors_name_the_key) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"issuer = 'joe'\naudience = 'x'", "oauth.issuer must be an https URL for discovery"},
      {"issuer = 'http://a'\nclient_id = 'x'", "oauth.issuer must be an https URL for single sign-on"},
      {"client_id = 'x'", "are both needed"},
      {kFirstIssuer + "jwks_file = 'f'\njwks_url = 'https://a/k'", "are both set"},
      {kFirstIssuer + "proxy = 'http://u:hidden@p:3128'", "into proxy_credentials_file"},
      {kFirstIssuer + "client_secret_file = 'f'", "without client_id"},
      {kFirstIssuer + "scopes = 'openid,email'", "oauth.scopes must include openid"},
      {kListedIssuer + "name = 'b'\n[kafka]\nmechanisms = 'OAUTHBEARER'", "OAUTHBEARER needs an issuer"},
      {kListedIssuer, "entry 1: name is missing"},
      {kListedIssuer + "name = 'a/b'", "oauth.issuers[a/b].name must be"},
      {kListedIssuer + "name = 7", "entry 1: name: not a quoted string"},
      {kListedIssuer + "client_secret = 'hidden'", "entry 1: client_secret: unknown key"},
      {kFirstIssuer + kListedIssuer + "name = 'sso'", "name is used twice"},
      {kListedIssuer + "name = 'b'\n" + kListedIssuer + "name = 'c'",
       "oauth.issuers[c].issuer is used twice"},
      {"issuers = ['https://a']", "entry 1: not a table"}};
  for (const auto& [text, expected] : cases) {
    const auto config = oauth_config(text);
    const std::string message = config ? "accepted" : config.error().message;
    EXPECT_TRUE(message.contains(expected) && !message.contains("hidden")) << text << "\n" << message;
  }
}

}  // namespace
}  // namespace esc::app
