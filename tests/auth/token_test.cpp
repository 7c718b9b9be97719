#include "esc/auth/token.h"

#include <gtest/gtest.h>

#include <vector>

#include "../../src/auth/signature.h"
#include "esc/auth/user_group.h"
#include "issuer.h"

namespace esc::auth::test {
namespace {

using namespace std::literals;

constexpr WallMs kNow = 1'800'000'000'000;
const TokenRules kRules{.issuer = "https://id.example", .audience = "events", .claim = "sub"};

const SigningKey& rsa() {
  static const SigningKey key("RSA");
  return key;
}

std::string claims(const std::string& user = "ann", const std::string& more = {}) {
  return R"({"iss":"https://id.example","aud":"events","exp":1800000600,"iat":1800000000,"sub":")" + user +
         "\"" + more + "}";
}

TokenKeys keys_of(const std::string& jwk) {
  auto keys = parse_token_keys(jwks_of(jwk));
  EXPECT_TRUE(keys.has_value()) << keys.error().message;
  return keys.value_or(TokenKeys());
}

Errc rejection(const std::string& token, const TokenKeys& keys, WallMs now = kNow) {
  const auto found = check_token(token, keys, kRules, now);
  return found ? Errc::ok : found.error().code;
}

TEST(Token, says_whose_it_is_by_each_algorithm) {
  struct Way {
    std::string kind;
    std::vector<std::string> algorithms;
  };
  for (const Way& way :
       {Way{"RSA", {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}}, Way{"P-256", {"ES256"}},
        Way{"P-384", {"ES384"}}, Way{"P-521", {"ES512"}}, Way{"ED25519", {"EdDSA", "Ed25519"}}}) {
    const SigningKey key(way.kind);
    const SigningKey other(way.kind);
    for (const std::string& algorithm : way.algorithms) {
      SCOPED_TRACE(algorithm);
      const std::string token = key.token(algorithm, claims());
      const auto found = check_token(token, keys_of(key.jwk()), kRules, kNow);
      ASSERT_TRUE(found.has_value()) << found.error().message;
      EXPECT_EQ(found->user, "ann");
      EXPECT_EQ(found->ends, 1'800'000'600'000);
      EXPECT_EQ(rejection(token, keys_of(other.jwk())), Errc::invalid_argument) << "another key of this name";
      const std::string changed =
          token.substr(0, token.find('.') + 1) + to_base64url(claims("bob")) + token.substr(token.rfind('.'));
      EXPECT_EQ(rejection(changed, keys_of(key.jwk())), Errc::invalid_argument) << "signed for somebody else";
    }
  }
}

TEST(Token, is_proved_as_the_standard_shows) {  // RFC 7515, A.3
  const TokenKeys keys = keys_of(R"({"kty":"EC","crv":"P-256",
    "x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"})");
  ASSERT_EQ(keys.size(), 1u);
  const std::string text =
      "eyJhbGciOiJFUzI1NiJ9."
      "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
  const auto signature = from_base64url(
      "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q");
  ASSERT_TRUE(signature.has_value());
  EXPECT_TRUE(is_signed_by(keys[0], *find_signature_algorithm("ES256"), text, *signature));
  EXPECT_FALSE(is_signed_by(keys[0], *find_signature_algorithm("ES256"), text + "x", *signature));
}

TEST(Token, of_another_issuer_time_or_purpose_is_refused) {
  const TokenKeys keys = keys_of(rsa().jwk());
  const auto rejected = [&](const std::string& said) {
    return rejection(rsa().token("RS256", said), keys) == Errc::invalid_argument;
  };
  EXPECT_EQ(rejection(rsa().token("RS256", claims()), keys), Errc::ok);
  const std::string usual = R"("aud":"events","exp":1800000600,"sub":"ann")";
  EXPECT_TRUE(rejected("{" + usual + "}")) << "no issuer";
  EXPECT_TRUE(rejected(R"({"iss":"https://id.example.org",)" + usual + "}"));
  EXPECT_TRUE(rejected(R"({"iss":["https://id.example"],)" + usual + "}"));
  const std::string ours = R"({"iss":"https://id.example",)";
  EXPECT_TRUE(rejected(ours + R"("exp":1800000600,"sub":"ann"})")) << "for nobody";
  EXPECT_TRUE(rejected(ours + R"("aud":"mail","exp":1800000600,"sub":"ann"})"));
  EXPECT_TRUE(rejected(ours + R"("aud":["mail"],"exp":1800000600,"sub":"ann"})"));
  EXPECT_TRUE(rejected(ours + R"("aud":"events","sub":"ann"})")) << "it never ends";
  EXPECT_TRUE(rejected(ours + R"("aud":"events","exp":"1800000600","sub":"ann"})"));
  EXPECT_TRUE(rejected(ours + R"("aud":"events","exp":-1,"sub":"ann"})"));
  EXPECT_TRUE(rejected(ours + R"("aud":"events","exp":1800000600})")) << "of nobody";
  EXPECT_TRUE(rejected(ours + R"("aud":"events","exp":1800000600,"sub":7})"));
  EXPECT_TRUE(rejected(claims(std::string(300, 'n'))));
  EXPECT_TRUE(rejected(claims("ann", R"(,"nbf":1800000031)"))) << "it does not hold yet";
  EXPECT_TRUE(rejected(claims("ann", R"(,"nbf":"soon")")));
  EXPECT_FALSE(rejected(claims("ann", R"(,"nbf":1800000030)"))) << "clocks differ";
}

TEST(Token, holds_for_half_a_minute_more_as_clocks_differ) {
  const TokenKeys keys = keys_of(rsa().jwk());
  const std::string token = rsa().token("RS256", claims());
  constexpr WallMs kEnd = 1'800'000'600'000;
  for (const WallMs now : {kEnd - 1, kEnd, kEnd + kTokenSkewMs - 1}) {
    const auto found = check_token(token, keys, kRules, now);
    ASSERT_TRUE(found.has_value());
    EXPECT_GT(found->ends, now);
  }
  EXPECT_EQ(rejection(token, keys, kEnd + kTokenSkewMs), Errc::invalid_argument);
}

TEST(Token, may_be_for_several_and_name_its_user_in_any_claim) {
  const std::string said =
      R"({"iss":"https://id.example","aud":["mail","events"],"exp":1800000600.5,"sub":"17","name":"ann"})";
  const TokenRules rules{.issuer = "https://id.example", .audience = "events", .claim = "name"};
  const auto found = check_token(rsa().token("RS256", said), keys_of(rsa().jwk()), rules, kNow);
  ASSERT_TRUE(found.has_value()) << found.error().message;
  EXPECT_EQ(found->user, "ann");
}

TEST(Token, without_a_signature_of_a_key_is_refused) {
  const TokenKeys keys = keys_of(rsa().jwk());
  const std::string said = to_base64url(claims());
  const auto with = [&](const std::string& header, const std::string& signature) {
    return to_base64url(header) + "." + said + "." + to_base64url(signature);
  };
  EXPECT_EQ(rejection(with(R"({"alg":"none"})", ""), keys), Errc::invalid_argument);
  EXPECT_EQ(rejection(with(R"({"kid":"k"})", "x"), keys), Errc::invalid_argument);
  const std::string header = R"({"alg":"HS256","kid":"k"})";
  const std::string by_public_key = hmac(Hash::sha_256, rsa().jwk(), to_base64url(header) + "." + said);
  EXPECT_EQ(rejection(with(header, by_public_key), keys), Errc::invalid_argument) << "everybody has that key";
  EXPECT_EQ(rejection(with(R"({"alg":"RS256","kid":"k"})", ""), keys), Errc::invalid_argument);
  EXPECT_EQ(rejection(rsa().token("RS256", claims(), R"({"alg":"RS256","kid":"k","crit":["b64"]})"), keys),
            Errc::invalid_argument);
  const std::string good = rsa().token("RS256", claims());
  for (const std::string& text : {""s, "."s, ".."s, "a.b"s, good + ".", good + "=", "." + good,
                                  good.substr(0, good.size() - 4), std::string(kTokenBytesMax + 1, 'a')})
    EXPECT_EQ(rejection(text, keys), Errc::invalid_argument) << text.size();
}

TEST(Token, by_a_key_that_is_not_known_may_be_good_later) {
  const SigningKey next("P-256", "next");
  const std::string token = next.token("ES256", claims());
  EXPECT_EQ(rejection(token, {}), Errc::not_found);
  EXPECT_EQ(rejection(token, keys_of(rsa().jwk())), Errc::not_found);
  EXPECT_EQ(rejection(token, keys_of(rsa().jwk() + "," + next.jwk())), Errc::ok);
  const std::string nameless = next.token("ES256", claims(), R"({"alg":"ES256"})");
  EXPECT_EQ(rejection(nameless, keys_of(rsa().jwk() + "," + next.jwk())), Errc::ok);
  EXPECT_EQ(rejection(nameless, keys_of(SigningKey("P-256").jwk())), Errc::not_found);
}

TEST(TokenKeys, are_those_that_prove_tokens) {
  const std::string others = R"({"kty":"oct","k":"c2VjcmV0","kid":"a"},{"kty":"EC","crv":"P-521"},7,{},)" +
                             SigningKey("RSA", "small", 1024).jwk() + "," + rsa().jwk(R"(,"use":"enc")") +
                             "," + rsa().jwk(R"(,"alg":"RSA-OAEP")") + "," + rsa().jwk(R"(,"alg":"ES256")");
  EXPECT_EQ(keys_of(others + "," + rsa().jwk(R"(,"use":"sig","alg":"RS256")")).size(), 1u);
  for (const std::string& text : {""s, "[]"s, "{}"s, R"({"keys":{}})"s, jwks_of(""), jwks_of(others),
                                  jwks_of(rsa().jwk()) + "x", std::string(kTokenKeysBytesMax + 1, ' ')})
    EXPECT_FALSE(parse_token_keys(text).has_value()) << text.substr(0, 50);
  const TokenKeys only = keys_of(rsa().jwk(R"(,"alg":"RS256")"));
  EXPECT_EQ(rejection(rsa().token("RS256", claims()), only), Errc::ok);
  EXPECT_EQ(rejection(rsa().token("PS256", claims()), only), Errc::not_found);
}

TEST(TokenKeys, that_are_skipped_are_reported_unless_they_encrypt) {
  std::vector<SkippedKey> skipped;
  const std::string jwks = jwks_of(R"({"kid":"a","kty":"OKP","crv":"Ed448"},{"kid":"b","kty":"RSA"},)" +
                                   rsa().jwk(R"(,"use":"enc")") + "," + rsa().jwk());
  EXPECT_TRUE(parse_token_keys(jwks, &skipped).has_value());
  ASSERT_EQ(skipped.size(), 2u);
  EXPECT_EQ(skipped[0].id, "a");
  EXPECT_TRUE(skipped[1].cause.contains("2,048"));
}

TEST(TokenKeys, may_have_padded_base64_and_numbers_of_any_length) {
  // Rewrites a member in standard base64 with this many leading zero bytes.
  const auto rewritten = [](std::string jwk, const std::string& member, std::size_t zeros) {
    const std::size_t begin = jwk.find(member) + member.size();
    const std::size_t length = jwk.find('"', begin) - begin;
    std::string number = from_base64url(jwk.substr(begin, length)).value();
    number.replace(0, number.find_first_not_of('\0'), zeros, '\0');
    return jwk.replace(begin, length, to_base64(number));
  };
  SigningKey curve("P-521");
  while (!curve.jwk().contains(R"("x":"AA)")) curve = SigningKey("P-521");  // x begins with a zero byte
  for (const std::size_t zeros : {0u, 1u, 2u}) {
    EXPECT_EQ(rejection(rsa().token("RS256", claims()), keys_of(rewritten(rsa().jwk(), R"("n":")", zeros))),
              Errc::ok);
    EXPECT_EQ(rejection(curve.token("ES512", claims()), keys_of(rewritten(curve.jwk(), R"("x":")", zeros))),
              Errc::ok);
  }
}

TEST(Bearer, brings_a_token_and_what_else_clients_say) {
  const auto usual = parse_bearer("n,,\1auth=Bearer a.b.c\1\1");
  ASSERT_TRUE(usual.has_value());
  EXPECT_EQ(usual->token, "a.b.c");
  EXPECT_EQ(usual->acts_for, "");
  const auto more = parse_bearer("n,a=ann,\1trace=7\1auth=bearer a.b.c\1host=x\1\1");
  ASSERT_TRUE(more.has_value());
  EXPECT_EQ(more->token, "a.b.c");
  EXPECT_EQ(more->acts_for, "ann");
}

TEST(Bearer, anything_else_is_refused_without_showing_the_token) {
  for (const std::string& message :
       {""s, "n"s, "n,"s, "n,,"s, "n,,\1"s, "n,,\1\1"s, "n,,\1\1\1"s, "a.b.c"s, "n,,\1auth=Bearer a.b.c"s,
        "n,,\1auth=Bearer a.b.c\1"s, "n,,\1auth=Basic a.b.c\1\1"s, "n,,\1auth=Bearer \1\1"s,
        "p=x,,\1auth=Bearer a.b.c\1\1"s, "n,b=ann,\1auth=Bearer a.b.c\1\1"s,
        "n,,\1auth=Bearer a.b.c\1auth=Bearer a.b.c\1\1"s,
        "n,,\1auth=Bearer a.b.c" + std::string(32 * 1024, 'x') + "\1\1"}) {
    const auto bearer = parse_bearer(message);
    ASSERT_FALSE(bearer.has_value()) << message.size();
    EXPECT_EQ(bearer.error().code, Errc::corruption);
    EXPECT_EQ(bearer.error().message.find("a.b.c"), std::string::npos);
  }
}

// Returns the groups, each followed by ';', or the reason of the rejection.
std::string groups_by(const std::string& claim, const std::string& members) {
  TokenRules rules = kRules;
  rules.groups_claim = claim;
  const auto found =
      check_token(rsa().token("RS256", claims("ann", members)), keys_of(rsa().jwk()), rules, kNow);
  if (!found) return found.error().message;
  std::string text;
  for (const std::string& group : found->groups) text += group + ";";
  return text;
}

TEST(Token, gives_the_groups_of_the_configured_claim) {
  EXPECT_EQ(groups_by("groups", R"(,"groups":["b","/a","b","*",""])"), "/a;b;");
  EXPECT_EQ(groups_by("groups", R"(,"groups":"Domain Users")"), "Domain Users;");
  EXPECT_EQ(groups_by("groups", R"(,"groups":null)"), "");
  EXPECT_EQ(groups_by("groups", ""), "");
  EXPECT_EQ(groups_by("", R"(,"groups":["a"],"":["a"])"), "");
  EXPECT_EQ(groups_by("realm_access.roles", R"(,"realm_access":{"roles":["a"]})"), "a;");
  EXPECT_EQ(groups_by("realm_access.roles", R"(,"realm_access":["roles"])"), "");
  EXPECT_EQ(groups_by("https://example.com/groups", R"(,"https://example.com/groups":["a"])"), "a;");
  EXPECT_EQ(groups_by("access.app.v1.roles", R"(,"access":{"app":{},"app.v1":{"roles":["a"]}})"), "a;");
}

TEST(Token, is_rejected_if_its_groups_may_be_incomplete) {
  for (const char* const value : {"7", "true", "{}", R"({"a":"b"})", R"(["a",7])", R"([["a"]])"})
    EXPECT_TRUE(groups_by("groups", R"(,"groups":)"s + value).contains("array of strings")) << value;
  EXPECT_TRUE(groups_by("groups", R"(,"_claim_names":{"groups":"src1"})").contains("another server"));
  std::string list = R"(,"groups":["0")";
  for (std::size_t i = 1; i < kGroupsOfTokenMax; ++i) list += ",\"" + std::to_string(i) + "\"";
  EXPECT_EQ(std::ranges::count(groups_by("groups", list + "]"), ';'), kGroupsOfTokenMax);
  EXPECT_TRUE(groups_by("groups", list + R"(,"more"])").contains("more than 1,000 groups"));
}

TEST(Token, names_its_user_in_a_nested_claim) {
  TokenRules rules = kRules;
  rules.claim = "kubernetes.io.serviceaccount.name";
  const std::string token =
      rsa().token("RS256", claims("x", R"(,"kubernetes.io":{"serviceaccount":{"name":"job"}})"));
  EXPECT_EQ(check_token(token, keys_of(rsa().jwk()), rules, kNow).value().user, "job");
}

// Returns the user and the groups, or the error.
std::string id_token_result(const std::string& more, std::optional<std::string> user_info = {}) {
  TokenRules rules = kRules;
  rules.claim = "email";
  rules.needs_verified_email = true;
  rules.groups_claim = "access.groups";
  const IdToken token{.text = rsa().token("RS256", claims("7", R"(,"nonce":"n")" + more)),
                      .nonce = "n",
                      .user_info = std::move(user_info)};
  const auto found = check_id_token(token, keys_of(rsa().jwk()), rules, kNow);
  if (!found) return found.error().message;
  std::string names = found->user;
  for (const std::string& group : found->groups) names += " " + group;
  return names;
}

TEST(IdToken, needs_its_nonce_its_client_and_a_verified_email_address) {
  const std::string email = R"(,"email":"a@b")";
  for (const char* more : {"", R"(,"aud":["x","events"],"azp":"events")", R"(,"email_verified":"true")"})
    EXPECT_EQ(id_token_result(email + more), "a@b") << more;
  for (const auto& [more, cause] :
       std::vector<std::pair<std::string, std::string>>{{R"(,"nonce":"m")", "nonce"},
                                                        {R"(,"nonce":null)", "nonce"},
                                                        {R"(,"aud":"x")", "client_id"},
                                                        {R"(,"azp":"x")", "client_id"},
                                                        {R"(,"iss":"x")", "oauth.issuer"},
                                                        {R"(,"exp":1)", "expired"},
                                                        {R"(,"email_verified":false)", "not verified"}})
    EXPECT_TRUE(id_token_result(email + more).contains(cause)) << more;
  const IdToken forged{.text = SigningKey("P-256").token("ES256", claims("7", R"(,"nonce":"n")")),
                       .nonce = "n"};
  EXPECT_FALSE(check_id_token(forged, keys_of(SigningKey("P-256").jwk()), kRules, kNow).has_value());
}

TEST(IdToken, takes_only_missing_claims_from_the_user_info_of_its_subject) {
  const std::string info = R"({"sub":"7","email":"c@d","access":{"groups":["dev"]})";
  EXPECT_EQ(id_token_result("", info + "}"), "c@d dev");
  EXPECT_EQ(id_token_result(R"(,"email":"a@b","access":{})", info + "}"), "a@b dev");
  EXPECT_TRUE(id_token_result("", info + R"(,"email_verified":false})").contains("not verified"));
  EXPECT_TRUE(id_token_result(R"(,"exp":null)", info + R"(,"exp":1800000600})").contains("expiration time"));
  for (const std::string& other : {info + R"(,"sub":"8"})", std::string()})
    EXPECT_TRUE(id_token_result(R"(,"email":"a@b")", other).contains("UserInfo"));
  std::string many = R"({"sub":"7","email":"c@d","access":{"groups":["a")";
  for (int i = 0; i < 100; ++i) many += ",\"" + std::string(200, 'g') + std::to_string(i) + "\"";
  EXPECT_TRUE(id_token_result("", many + "]}}").contains("exceed 12 KiB"));
  EXPECT_TRUE(needs_user_info(rsa().token("RS256", claims("7", R"(,"email":"a@b")")),
                              {.claim = "email", .needs_verified_email = true}));
  EXPECT_FALSE(needs_user_info(rsa().token("RS256", claims()), kRules));
  EXPECT_TRUE(needs_user_info(rsa().token("RS256", claims()), {.groups_claim = "groups"}));
}

}  // namespace
}  // namespace esc::auth::test
