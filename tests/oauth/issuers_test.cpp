#include "esc/oauth/issuers.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include "auth/issuer.h"
#include "client/server.h"
#include "esc/io/posix_files.h"

namespace esc::oauth {
namespace {

using auth::test::SigningKey;

constexpr WallMs kNow = 1'800'000'000'000;

struct IssuerKeysTest : ::testing::Test {
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "esc-keys-XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    directory = pattern;
    config.issuer = "joe";
    config.audience = "events";
    config.jwks_file = directory + "/keys.json";
  }
  void TearDown() override { std::filesystem::remove_all(directory); }

  // As who changes such a file does it.
  void publish(const std::string& text) const {
    std::ofstream(directory + "/new") << text;
    std::filesystem::rename(directory + "/new", config.jwks_file);
  }
  static std::string token(const SigningKey& key) {
    return key.token("ES256", R"({"iss":"joe","aud":"events","exp":1800000600,"sub":"ann"})");
  }
  Issuers issuers(const std::vector<IssuerConfig>& configs) {
    return {configs, directory, files, {}, registries.emplace_back().scope()};
  }

  std::string directory;
  IssuerConfig config;
  io::PosixFiles files;
  std::deque<obs::Registry> registries;
};

TEST_F(IssuerKeysTest, are_read_again_when_a_token_is_by_another_one) {
  const SigningKey first("P-256", "first");
  const SigningKey second("P-256", "second");
  publish(auth::test::jwks_of(first.jwk()));
  Issuers keys = issuers({config});
  ASSERT_TRUE(keys.start([] {}).has_value());
  const auto found = keys.validate(token(first), kNow);
  ASSERT_TRUE(found.has_value()) << found.error().message;
  EXPECT_EQ(found->user, "ann");
  const auto unknown = keys.validate(token(second), kNow);
  ASSERT_FALSE(unknown.has_value());
  EXPECT_EQ(unknown.error().code, Errc::not_found);

  publish(auth::test::jwks_of(first.jwk() + "," + second.jwk()));
  while (!keys.validate(token(second), kNow)) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_TRUE(keys.validate(token(first), kNow).has_value());
}

TEST_F(IssuerKeysTest, that_cannot_be_read_at_the_start_are_told) {
  for (const char* const text : {"", "{}"}) {
    if (*text != '\0') publish(text);
    Issuers keys = issuers({config});
    const Status status = keys.start([] {});
    ASSERT_FALSE(status.has_value());
    EXPECT_TRUE(status.error().message.starts_with("oauth.jwks_file: ")) << status.error().message;
  }
}

TEST_F(IssuerKeysTest, are_kept_for_the_address_that_they_came_from) {
  const client::test::Port away;  // it refuses connections
  const SigningKey key("P-256", "first");
  config.jwks_file.clear();
  config.jwks_url = "https://" + away.address() + "/keys";
  std::ofstream(directory + "/oauth_keys") << config.jwks_url << "\n" << auth::test::jwks_of(key.jwk());
  {
    Issuers keys = issuers({config});
    ASSERT_TRUE(keys.start([] {}).has_value());
    EXPECT_TRUE(keys.validate(token(key), kNow).has_value()) << "the issuer may be away";
  }
  config.jwks_url += "/new";
  Issuers keys = issuers({config});
  ASSERT_TRUE(keys.start([] {}).has_value());
  EXPECT_FALSE(keys.validate(token(key), kNow).has_value()) << "the previous issuer is no longer trusted";
}

TEST_F(IssuerKeysTest, of_one_issuer_give_no_name_of_another) {
  const SigningKey own("P-256", "same");
  const SigningKey partner("P-256", "same");
  publish(auth::test::jwks_of(own.jwk()));
  std::ofstream(directory + "/partner") << auth::test::jwks_of(partner.jwk());
  config.groups_claim = "groups";
  Issuers keys = issuers({config,
                          {.name = "p",
                           .issuer = "jim",
                           .audience = "events",
                           .jwks_file = directory + "/partner",
                           .groups_claim = "groups",
                           .prefix = "p:",
                           .is_listed = true}});
  ASSERT_TRUE(keys.open().has_value());
  const auto names = [&](const SigningKey& key, const std::string& claims) {
    const auto found =
        keys.validate(key.token("ES256", R"({"aud":"events","exp":1800000600,)" + claims + "}"), kNow);
    return found ? found->user + " " + found->groups.at(0) : "rejected";
  };
  EXPECT_EQ(names(own, R"("iss":"joe","sub":"ann","groups":"ops")"), "ann ops");
  EXPECT_EQ(names(partner, R"("iss":"jim","sub":"ann","groups":"ops")"), "p:ann p:ops");
  EXPECT_EQ(names(partner, R"("iss":"joe","sub":"ann","groups":"ops")"), "rejected");
  EXPECT_EQ(names(own, R"("iss":"jim","sub":"ann","groups":"ops")"), "rejected");
  EXPECT_EQ(names(own, R"("iss":"jack","sub":"ann","groups":"ops")"), "rejected");
  EXPECT_EQ(names(own, R"("iss":"joe","sub":"p:ann","groups":"ops")"), "rejected");
  EXPECT_EQ(names(own, R"("iss":"joe","sub":"ann","groups":"p:ops")"), "rejected");
}

TEST_F(IssuerKeysTest, accept_no_access_token_without_an_audience) {
  const SigningKey key("P-256", "first");
  publish(auth::test::jwks_of(key.jwk()));
  config.client_id = std::exchange(config.audience, "");
  Issuers keys = issuers({config});
  ASSERT_TRUE(keys.open().has_value());
  EXPECT_FALSE(keys.validate(token(key), kNow).has_value());
}

TEST_F(IssuerKeysTest, accept_no_unverified_email_address_if_the_issuer_has_single_sign_on) {
  const SigningKey key("P-256", "first");
  publish(auth::test::jwks_of(key.jwk()));
  config.claim = "email";
  const auto is_accepted = [&](const std::string& verified) {
    Issuers keys = issuers({config});
    EXPECT_TRUE(keys.open().has_value());
    const std::string claims = R"({"iss":"joe","aud":"events","exp":1800000600,"email":"a@b")";
    return keys.validate(key.token("ES256", claims + verified + "}"), kNow).has_value();
  };
  EXPECT_TRUE(is_accepted(R"(,"email_verified":false)")) << "a released configuration keeps its meaning";
  config.client_id = "console";
  EXPECT_FALSE(is_accepted(R"(,"email_verified":false)"));
  EXPECT_TRUE(is_accepted(R"(,"email_verified":true)"));
  EXPECT_TRUE(is_accepted(""));
}

TEST_F(IssuerKeysTest, are_known_to_lack_a_key_while_discovery_fails) {
  const client::test::Port away;
  publish(auth::test::jwks_of(SigningKey("P-256", "first").jwk()));
  config.issuer = "https://" + away.address();
  config.client_id = "console";
  Issuers keys = issuers({config});
  Issuer& issuer = keys.all().front();
  issuer.report_unknown_key("header");
  ASSERT_TRUE(keys.start([] {}).has_value());
  while (!issuer.lacks_key("header")) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_EQ(issuer.provider(), nullptr);
}

}  // namespace
}  // namespace esc::oauth
