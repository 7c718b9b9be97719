// Tests OAUTHBEARER authentication with valid, invalid and expiring tokens.
#include "../../src/broker/requests/connection.h"
#include "auth/issuer.h"
#include "esc/broker/token_validator.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using auth::test::SigningKey;
using wire::ErrorCode;

constexpr ListenerId kPublicListener{1};   // needs a login, and others may read what passes
constexpr ListenerId kPrivateListener{2};  // needs a login
constexpr std::string_view kInvalid = R"({"status":"invalid_token"})";
const std::string kConfirmed = "\1";

// The issuer's keys as a test wants them.
struct FakeValidator final : TokenValidator {
  Result<auth::Token> validate(std::string_view token, WallMs time) override {
    ++asked;
    return auth::check_token(token, keys, {.issuer = "joe", .audience = "events"}, time);
  }
  bool issuer_lacks_key(std::string_view) override { return reaches_issuer; }
  auth::TokenKeys keys;
  bool reaches_issuer = false;
  int asked = 0;
};

struct LoggingInByToken : ::testing::Test {
  LoggingInByToken() {
    validate.keys = auth::parse_token_keys(auth::test::jwks_of(key.jwk())).value();
    world.lead_with_topic("orders", 1);
  }

  static BrokerOptions with_tokens(TokenValidator& validate) {
    BrokerOptions options;
    options.listener_rules = {
        {}, {.requires_authentication = true}, {.requires_authentication = true, .is_private = true}};
    options.more_listeners.resize(2);
    options.tokens = &validate;
    return options;
  }

  // From here on everything is asked by a new connection.
  void dial(ListenerId listener) {
    world.broker->adopt({.listener = listener});
    connection = static_cast<std::uint32_t>(world.net.connections() - 1);
    world.net.collected = connection;
  }
  template <class Reply, class Message>
  Reply call(const Message& message, std::int16_t version) {
    world.ask(message, version, connection);
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<Reply>(version);
  }
  ErrorCode choose(std::string_view mechanism = "OAUTHBEARER") {
    return call<wire::SaslHandshakeResponse>(wire::SaslHandshakeRequest{.mechanism = mechanism}, 1)
        .error_code;
  }
  void ask_to_log_in(const std::string& message) {
    world.ask(wire::SaslAuthenticateRequest{.auth_bytes = as_bytes(message)}, 2, connection);
  }
  wire::SaslAuthenticateResponse send(const std::string& message) {
    return call<wire::SaslAuthenticateResponse>(
        wire::SaslAuthenticateRequest{.auth_bytes = as_bytes(message)}, 2);
  }
  // That ends after so many seconds.
  [[nodiscard]] std::string token(const std::string& user, std::int64_t seconds = 5) const {
    const std::string ends = std::to_string(world.time() / 1000 + seconds);
    return key.token("ES256", R"({"iss":"joe","aud":"events","sub":")" + user + R"(","exp":)" + ends + "}");
  }
  static std::string bringing(const std::string& token) { return "n,,\1auth=Bearer " + token + "\1\1"; }
  // A token that does not do is the client's to confirm.
  ErrorCode log_in(const std::string& token) {
    if (const ErrorCode code = choose(); code != ErrorCode::none) return code;
    const auto answer = send(bringing(token));
    lifetime_ms = answer.session_lifetime_ms;
    if (answer.auth_bytes.empty()) return answer.error_code;
    EXPECT_EQ(answer.error_code, ErrorCode::none);
    EXPECT_EQ(as_text(answer.auth_bytes), kInvalid);
    return send(kConfirmed).error_code;
  }
  std::size_t count_topics() {
    return call<wire::MetadataResponse>(wire::MetadataRequest{}, 12).topics.size();
  }
  [[nodiscard]] const ClientIdentity& client() {
    return static_cast<Connection&>(world.net.handler(connection)).client();
  }
  [[nodiscard]] bool closed() const { return world.net.closed.contains(connection); }

  const SigningKey key{"P-256"};
  FakeValidator validate;
  World world{1, with_tokens(validate)};
  std::uint32_t connection = 0;
  std::int64_t lifetime_ms = 0;
};

TEST_F(LoggingInByToken, works_for_as_long_as_the_token_holds) {
  dial(kPrivateListener);
  EXPECT_EQ(log_in(token("ann")), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:ann");
  EXPECT_FALSE(client().administrator);
  EXPECT_GT(lifetime_ms, 3'000);
  EXPECT_LE(lifetime_ms, 5'000);
  EXPECT_EQ(count_topics(), 1u);
  world.turn_for(6 * kSecond);
  EXPECT_FALSE(closed());
  world.ask(wire::MetadataRequest{}, 12, connection);
  world.turn_for(10 * kMillisecond);
  EXPECT_FALSE(world.answered());
  EXPECT_TRUE(closed());
}

TEST_F(LoggingInByToken, again_goes_on_with_the_same_connection) {
  dial(kPrivateListener);
  EXPECT_EQ(log_in(token("ann")), ErrorCode::none);
  world.turn_for(3 * kSecond);
  EXPECT_EQ(log_in(token("ann")), ErrorCode::none);
  world.turn_for(3 * kSecond);
  EXPECT_EQ(count_topics(), 1u);
  world.turn_for(3 * kSecond);
  EXPECT_EQ(log_in(token("ann")), ErrorCode::none) << "late, and still as the same user";
  EXPECT_EQ(count_topics(), 1u);
  EXPECT_EQ(log_in(token("bob")), ErrorCode::sasl_authentication_failed);
}

TEST_F(LoggingInByToken, that_ends_in_eight_thousand_years_works_as_well) {
  dial(kPrivateListener);
  EXPECT_EQ(log_in(token("ann", 250'000'000'000)), ErrorCode::none);
  EXPECT_GT(lifetime_ms, 3'600'000);
  world.turn_for(kSecond);
  EXPECT_EQ(count_topics(), 1u);
}

TEST_F(LoggingInByToken, is_offered_only_where_nobody_else_can_read) {
  dial(kPublicListener);
  EXPECT_EQ(choose(), ErrorCode::unsupported_sasl_mechanism);
}

TEST_F(LoggingInByToken, with_a_wrong_one_is_refused_once_the_client_knows_why) {
  const std::string forged =
      SigningKey("P-256").token("ES256", R"({"iss":"joe","aud":"events","sub":"ann","exp":)" +
                                             std::to_string(world.time() / 1000 + 60) + "}");
  for (const std::string& wrong :
       {forged, token("ann", -60), token("*"), token("__node-1"), std::string("x")}) {
    dial(kPrivateListener);
    EXPECT_EQ(log_in(wrong), ErrorCode::sasl_authentication_failed);
    EXPECT_EQ(client().principal, "User:ANONYMOUS");
    world.turn_for(150 * kMillisecond);
    EXPECT_TRUE(closed());
  }
  dial(kPrivateListener);
  EXPECT_EQ(choose(), ErrorCode::none);
  EXPECT_EQ(as_text(send(bringing("x")).auth_bytes), kInvalid);
  EXPECT_EQ(choose(), ErrorCode::none);
  EXPECT_EQ(send(bringing(token("ann"))).error_code, ErrorCode::sasl_authentication_failed)
      << "a connection has one try";
}

TEST_F(LoggingInByToken, names_nobody_whom_the_cluster_knows) {
  dial(kPrivateListener);
  EXPECT_EQ(log_in(token("admin")), ErrorCode::none);
  world.apply_metadata(catalog::command::SetUser{{.name = "admin", .administrator = true}});
  world.turn();
  EXPECT_TRUE(closed()) << "the name is another one's now";
  dial(kPrivateListener);
  EXPECT_EQ(log_in(token("admin")), ErrorCode::sasl_authentication_failed);
}

TEST_F(LoggingInByToken, works_with_bare_tokens_after_handshake_0) {
  const wire::SaslHandshakeRequest handshake{.mechanism = "OAUTHBEARER"};
  dial(kPrivateListener);
  EXPECT_EQ(call<wire::SaslHandshakeResponse>(handshake, 0).error_code, ErrorCode::none);
  EXPECT_EQ(world.exchange_bare_token(bringing(token("ann"))), "");
  EXPECT_EQ(count_topics(), 1u);
  dial(kPrivateListener);
  EXPECT_EQ(call<wire::SaslHandshakeResponse>(handshake, 0).error_code, ErrorCode::none);
  EXPECT_EQ(world.exchange_bare_token(bringing("x")), kInvalid);
  EXPECT_EQ(world.exchange_bare_token(kConfirmed), std::nullopt);
}

TEST_F(LoggingInByToken, fails_if_the_issuer_lacks_the_key) {
  validate.keys.clear();
  validate.reaches_issuer = true;
  dial(kPrivateListener);
  EXPECT_EQ(choose(), ErrorCode::none);
  ask_to_log_in(bringing(token("ann", 60)));
  world.turn_for(6 * kSecond);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(as_text(world.answer<wire::SaslAuthenticateResponse>(2).auth_bytes), kInvalid);
  EXPECT_EQ(send(kConfirmed).error_code, ErrorCode::sasl_authentication_failed);
  EXPECT_EQ(world.broker->context().metrics().authentication_failures.value(), 1u);
}

TEST_F(LoggingInByToken, waits_for_a_new_key_of_the_issuer) {
  const auth::TokenKeys known = std::exchange(validate.keys, {});
  for (const bool learns : {true, false}) {
    dial(kPrivateListener);
    EXPECT_EQ(choose(), ErrorCode::none);
    const std::string message = bringing(token("ann"));
    ask_to_log_in(message);
    world.turn_for(2 * kSecond);
    EXPECT_FALSE(world.answered());
    EXPECT_FALSE(closed());
    if (learns) validate.keys = known;
    world.turn_for(5 * kSecond);
    EXPECT_EQ(world.answered(), learns);
    EXPECT_EQ(closed(), !learns) << "it may dial again";
    validate.keys.clear();
  }
  dial(kPrivateListener);
  EXPECT_EQ(choose(), ErrorCode::none);
  const std::string message = bringing(token("ann"));
  ask_to_log_in(message);
  world.turn_for(1200 * kMillisecond);
  world.net.handler(connection).on_closed(Errc::closed);
  EXPECT_TRUE(world.broker->request_manager().quiet()) << "who leaves meanwhile leaves nothing behind";
  EXPECT_LT(validate.asked, 30);
}

}  // namespace
}  // namespace esc::broker::test
