#include "esc/client/sasl_client.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <string>

#include "esc/auth/plain.h"
#include "esc/auth/token.h"

namespace esc::client {
namespace {

wire::SaslAuthenticateResponse sasl_success(std::string_view message = {}, std::int64_t lifetime_ms = 0) {
  return {.auth_bytes = as_bytes(message), .session_lifetime_ms = lifetime_ms};
}

wire::SaslAuthenticateResponse sasl_failure(wire::NullableString reason) {
  return {.error_code = wire::ErrorCode::sasl_authentication_failed, .error_message = reason};
}

std::string sasl_outcome(const Status& status) {
  return status ? "ok" : status.error().message;
}

SaslClient plain_sasl_client() {
  return SaslClient({.hash = std::nullopt, .user = "ann", .password = "secret"});
}

Result<SaslClient> start_sasl_with_token_file(const std::string& path) {
  const auto access = parse_access(
      "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=file:" +
      path);
  return start_sasl(*access.value().login, Deadline::max());
}

SaslClient token_sasl_client() {
  const std::string path = ::testing::TempDir() + "sasl-token-" + std::to_string(::getpid());
  std::ofstream(path) << "a.b.c\n";
  Result<SaslClient> client = start_sasl_with_token_file(path);
  ::unlink(path.c_str());
  return std::move(client).value();
}

// Runs the first SCRAM round against a server that stores the password "secret". Returns the server's result
// for the client's proof.
Result<std::string> check_scram_proof(SaslClient& client, auth::Hash hash) {
  auth::ScramServer server;
  EXPECT_EQ(server.begin(as_text(client.message())).value().user, "ann");
  const auth::Credential credential = auth::derive(hash, "secret", "some salt", auth::kIterationsMin);
  EXPECT_EQ(sasl_outcome(client.take(sasl_success(server.challenge(credential, "nonce")))), "ok");
  EXPECT_FALSE(client.is_complete());
  return server.finish(as_text(client.message()));
}

TEST(SaslClient, authenticates_with_plain) {
  SaslClient client = plain_sasl_client();
  EXPECT_EQ(client.mechanism(), "PLAIN");
  EXPECT_EQ(sasl_outcome(client.check_offer({})), "ok");
  const auth::Plain received = auth::parse_plain(as_text(client.message())).value();
  EXPECT_EQ(received.user + ":" + received.password, "ann:secret");
  EXPECT_FALSE(client.is_complete());
  EXPECT_EQ(sasl_outcome(client.take(sasl_success())), "ok");
  EXPECT_TRUE(client.is_complete());
}

TEST(SaslClient, authenticates_with_both_scram_hashes) {
  for (const auth::Hash hash : {auth::Hash::sha_256, auth::Hash::sha_512}) {
    SaslClient client({.hash = hash, .user = "ann", .password = "secret"});
    EXPECT_EQ(client.mechanism(), auth::mechanism_name(hash));
    const std::string signature = check_scram_proof(client, hash).value();
    EXPECT_EQ(sasl_outcome(client.take(sasl_success(signature))), "ok");
    EXPECT_TRUE(client.is_complete());
  }
}

TEST(SaslClient, reports_the_reason_for_a_wrong_password) {
  SaslClient client({.hash = auth::Hash::sha_256, .user = "ann", .password = "wrong"});
  EXPECT_FALSE(check_scram_proof(client, auth::Hash::sha_256));
  EXPECT_EQ(sasl_outcome(client.take(sasl_failure("invalid credentials"))), "invalid credentials");
  EXPECT_FALSE(client.is_complete());
  EXPECT_EQ(sasl_outcome(plain_sasl_client().take(sasl_failure(std::nullopt))),
            wire::to_string(wire::ErrorCode::sasl_authentication_failed));
}

TEST(SaslClient, rejects_invalid_scram_messages_of_the_server) {
  const SaslCredentials login{.hash = auth::Hash::sha_256, .user = "ann", .password = "secret"};
  EXPECT_FALSE(SaslClient(login).take(sasl_success("not a challenge")));
  SaslClient client(login);
  EXPECT_TRUE(check_scram_proof(client, auth::Hash::sha_256));
  EXPECT_FALSE(client.take(sasl_success("v=AAAA")));
  EXPECT_FALSE(client.is_complete());
}

TEST(SaslClient, lists_the_enabled_mechanisms_if_its_own_is_rejected) {
  const std::array<wire::String, 2> enabled{"GSSAPI", "SCRAM-SHA-512"};
  wire::SaslHandshakeResponse response{.error_code = wire::ErrorCode::unsupported_sasl_mechanism};
  EXPECT_EQ(sasl_outcome(plain_sasl_client().check_offer(response)),
            "the SASL mechanism PLAIN is not enabled; enabled mechanisms: none");
  response.mechanisms = enabled;
  EXPECT_EQ(sasl_outcome(plain_sasl_client().check_offer(response)),
            "the SASL mechanism PLAIN is not enabled; enabled mechanisms: GSSAPI, SCRAM-SHA-512");
}

TEST(SaslClient, authenticates_with_a_token) {
  SaslClient client = token_sasl_client();
  EXPECT_EQ(client.mechanism(), "OAUTHBEARER");
  EXPECT_EQ(auth::parse_bearer(as_text(client.message())).value().token, "a.b.c");
  EXPECT_EQ(sasl_outcome(client.take(sasl_success())), "ok");
  EXPECT_TRUE(client.is_complete());
  EXPECT_FALSE(start_sasl_with_token_file(::testing::TempDir() + "missing-directory/token"));
}

TEST(SaslClient, confirms_a_token_rejection_and_then_fails) {
  const auto outcome_after = [](const wire::SaslAuthenticateResponse& last) {
    SaslClient client = token_sasl_client();
    EXPECT_EQ(sasl_outcome(client.take(sasl_success("invalid_token"))), "ok");
    EXPECT_FALSE(client.is_complete());
    EXPECT_EQ(client.token_rejection(), "invalid_token");
    EXPECT_EQ(as_text(client.message()), "\1");
    return sasl_outcome(client.take(last));
  };
  EXPECT_EQ(outcome_after(sasl_failure("expired")), "expired invalid_token");
  EXPECT_EQ(outcome_after(sasl_failure("invalid_token: expired")), "invalid_token: expired");
  EXPECT_EQ(outcome_after(sasl_success()), "invalid_token");
}

TEST(SaslClient, requests_renewal_after_two_thirds_of_the_session_lifetime) {
  const auto renewal_for = [](std::int64_t lifetime_ms) {
    SaslClient client = plain_sasl_client();
    EXPECT_TRUE(client.take(sasl_success({}, lifetime_ms)));
    return client.renew_at();
  };
  const Deadline before = Deadline::clock::now();
  const Deadline renewal = renewal_for(90'000);
  EXPECT_GE(renewal, before + std::chrono::seconds(60));
  EXPECT_LE(renewal, Deadline::clock::now() + std::chrono::seconds(60));
  EXPECT_EQ(renewal_for(0), Deadline::max());
  EXPECT_EQ(renewal_for(-1), Deadline::max());
  EXPECT_GT(renewal_for(INT64_MAX), before + std::chrono::days(200));
}

}  // namespace
}  // namespace esc::client
