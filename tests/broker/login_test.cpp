// Clients that log in, as they see it: by SCRAM and PLAIN, with the right password or without.
#include "../../src/broker/requests/connection.h"

#include "auth/der.h"
#include "esc/auth/node_access.h"
#include "esc/auth/scram.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using auth::Hash;
using wire::ErrorCode;

constexpr std::string_view kPassword = "correct horse";
constexpr std::string_view kNode = "__node-1";
constexpr ListenerId kOpen{0};
constexpr ListenerId kPublic{1};   // needs a login, and others may read what passes
constexpr ListenerId kPrivate{2};  // needs a login
constexpr ListenerId kSocket{3};
constexpr ListenerId kCertified{4};   // needs a login, and takes certificates
constexpr ListenerId kRestricted{5};  // offers only PLAIN, and takes the URI of a certificate

catalog::User user(std::string_view name, std::string_view password = kPassword) {
  catalog::User made{.name = std::string(name), .administrator = false, .locked = false, .credentials = {}};
  for (const Hash hash : {Hash::sha_256, Hash::sha_512})
    made.credentials.push_back(auth::derive(hash, password, "salt of sixteen!", auth::kIterationsMin));
  return made;
}

BrokerOptions with_logins() {
  BrokerOptions options;
  options.listener_rules = {{.accepts_plaintext_nodes = true},
                            {.requires_authentication = true},
                            {.requires_authentication = true, .is_private = true},
                            {.is_private = true, .of_administrators = true},
                            {.requires_authentication = true, .is_private = true, .takes_certificates = true},
                            {.requires_authentication = true,
                             .is_private = true,
                             .takes_certificates = true,
                             .mechanisms = *auth::MechanismSet::parse("PLAIN")}};
  options.principal_mappings.resize(options.listener_rules.size());
  options.principal_mappings[kCertified.value()].rules = "RULE:^CN=([^,]+)$/$1/L";
  options.principal_mappings[kRestricted.value()].source = auth::PrincipalSource::uri;
  options.more_listeners.resize(3);
  options.node_users = {user(kNode)};
  return options;
}

struct LoggingIn : ::testing::Test {
  LoggingIn() {
    world.lead_with_topic("orders", 1);
    world.apply_metadata(catalog::command::SetUser{user("ann")});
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
  wire::SaslHandshakeResponse choose(std::string_view mechanism, std::int16_t version = 1) {
    return call<wire::SaslHandshakeResponse>(wire::SaslHandshakeRequest{.mechanism = mechanism}, version);
  }
  wire::SaslAuthenticateResponse send(std::string_view message) {
    const wire::SaslAuthenticateRequest request{.auth_bytes = as_bytes(message)};
    const auto answer = call<wire::SaslAuthenticateResponse>(request, 2);
    failure = answer.error_message.value_or("");
    session_lifetime_ms = answer.session_lifetime_ms;
    return answer;
  }
  ErrorCode log_in(std::string_view mechanism, std::string_view name, std::string_view password = kPassword,
                   std::string_view acts_for = {}, auth::NodeExtensions extensions = {}) {
    if (const ErrorCode code = choose(mechanism).error_code; code != ErrorCode::none) return code;
    if (mechanism == "PLAIN") {
      std::string message(acts_for);
      for (const std::string_view part : {name, password}) message.append(1, '\0').append(part);
      return send(message).error_code;
    }
    auth::ScramClient client(mechanism == "SCRAM-SHA-512" ? Hash::sha_512 : Hash::sha_256, std::string(name),
                             std::string(password), "nonce", std::string(acts_for), std::move(extensions));
    const std::string first = client.first();
    const auto challenge = send(first);
    if (challenge.error_code != ErrorCode::none) return challenge.error_code;
    const auto answer = client.respond(as_text(challenge.auth_bytes));
    EXPECT_TRUE(answer.has_value());
    const auto last = send(*answer);
    if (last.error_code == ErrorCode::none) {
      EXPECT_TRUE(client.verify(as_text(last.auth_bytes)).has_value());
    }
    return last.error_code;
  }
  std::size_t count_topics() {
    return call<wire::MetadataResponse>(wire::MetadataRequest{}, 12).topics.size();
  }

  void dial_with_certificate(const std::string& subject) {
    dial(kCertified);
    world.net.subjects[connection] = subject;
  }

  [[nodiscard]] const ClientIdentity& client() {
    return static_cast<Connection&>(world.net.handler(connection)).client();
  }
  [[nodiscard]] bool closed() const { return world.net.closed.contains(connection); }

  World world{1, with_logins()};
  std::uint32_t connection = 0;
  std::string failure;  // what the last answer says
  std::int64_t session_lifetime_ms = 0;
};

TEST_F(LoggingIn, works_by_each_mechanism) {
  for (const std::string_view mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"}) {
    SCOPED_TRACE(mechanism);
    dial(kPrivate);
    EXPECT_EQ(log_in(mechanism, "ann"), ErrorCode::none);
    EXPECT_EQ(client().principal, "User:ann");
    EXPECT_FALSE(client().administrator);
    EXPECT_EQ(count_topics(), 1u);
  }
}

TEST_F(LoggingIn, by_the_password_before_is_possible_while_that_counts) {
  catalog::User ann = user("ann", "new");
  for (const auth::Credential& credential : user("ann").credentials)
    ann.former.push_back({.credential = credential, .ends_ms = world.time() + 3'600'000});
  world.apply_metadata(catalog::command::SetUser{ann});
  const auto code = [this](std::string_view mechanism, std::string_view password) {
    dial(kPrivate);
    return log_in(mechanism, "ann", password);
  };
  for (const std::string_view mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"}) {
    SCOPED_TRACE(mechanism);
    EXPECT_EQ(code(mechanism, "new"), ErrorCode::none);
    EXPECT_EQ(code(mechanism, kPassword), ErrorCode::none);
    EXPECT_EQ(code(mechanism, "neither"), ErrorCode::sasl_authentication_failed);
  }
  for (auth::FormerCredential& former : ann.former) former.ends_ms = world.time();
  world.apply_metadata(catalog::command::SetUser{ann});
  for (const std::string_view mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"}) {
    SCOPED_TRACE(mechanism);
    EXPECT_EQ(code(mechanism, kPassword), ErrorCode::sasl_authentication_failed);
    EXPECT_EQ(code(mechanism, "new"), ErrorCode::none);
  }
}

TEST_F(LoggingIn, a_session_expires_with_the_old_password_that_it_used) {
  for (const std::string_view mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"}) {
    SCOPED_TRACE(mechanism);
    catalog::User ann = user("ann", "new");
    for (const auth::Credential& credential : user("ann").credentials)
      ann.former.push_back({.credential = credential, .ends_ms = world.time() + 1'000});
    world.apply_metadata(catalog::command::SetUser{ann});
    dial(kPrivate);
    ASSERT_EQ(log_in(mechanism, "ann", "new"), ErrorCode::none);
    EXPECT_EQ(session_lifetime_ms, 0);
    const std::uint32_t with_new_password = connection;

    dial(kPrivate);
    ASSERT_EQ(log_in(mechanism, "ann"), ErrorCode::none);
    EXPECT_GT(session_lifetime_ms, 0);
    EXPECT_LE(session_lifetime_ms, 1'000);
    EXPECT_EQ(count_topics(), 1u);
    world.turn_for(kSecond);
    world.ask(wire::MetadataRequest{}, 12, connection);
    EXPECT_TRUE(world.turn_until([&] { return closed(); }));
    EXPECT_FALSE(world.answered());

    world.net.collected = connection = with_new_password;
    EXPECT_EQ(count_topics(), 1u);
  }
}

TEST_F(LoggingIn, is_possible_where_nobody_has_to) {
  dial(kOpen);
  EXPECT_EQ(count_topics(), 1u);
  EXPECT_EQ(client().principal, "User:ANONYMOUS");
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:ann");
}

TEST_F(LoggingIn, passwords_pass_only_where_nobody_else_can_read) {
  dial(kPublic);
  const auto answer = choose("PLAIN");
  EXPECT_EQ(answer.error_code, ErrorCode::unsupported_sasl_mechanism);
  EXPECT_EQ(std::vector(answer.mechanisms.begin(), answer.mechanisms.end()),
            (std::vector<std::string_view>{"SCRAM-SHA-256", "SCRAM-SHA-512"}));
  EXPECT_EQ(log_in("SCRAM-SHA-512", "ann"), ErrorCode::none) << "the client may choose again";
}

TEST_F(LoggingIn, a_refusal_does_not_tell_why_and_ends_the_connection) {
  catalog::User locked = user("bob");
  locked.locked = true;
  world.apply_metadata(catalog::command::SetUser{locked});
  struct Try {
    std::string_view name;
    std::string_view password;
  };
  std::set<std::string> failures;
  for (const std::string_view mechanism : {"SCRAM-SHA-256", "PLAIN"}) {
    for (const Try& each : {Try{"ann", "wrong"}, Try{"bob", kPassword}, Try{"nobody", kPassword}}) {
      SCOPED_TRACE(each.name);
      dial(kPrivate);
      EXPECT_EQ(log_in(mechanism, each.name, each.password), ErrorCode::sasl_authentication_failed);
      std::erase_if(failure, [](char letter) { return letter >= '0' && letter <= '9'; });
      failures.insert(failure);
      EXPECT_FALSE(closed()) << "the client has to read the answer";
      world.turn_for(150 * kMillisecond);
      EXPECT_TRUE(closed());
      EXPECT_EQ(client().principal, "User:ANONYMOUS");
    }
  }
  EXPECT_EQ(failures.size(), 1u) << "but for the number all are the same";
}

TEST_F(LoggingIn, what_comes_behind_a_refused_one_is_not_answered) {
  dial(kOpen);
  EXPECT_EQ(choose("SCRAM-SHA-256").error_code, ErrorCode::none);
  std::vector<std::byte>& both = world.requests.emplace_back(1024);
  wire::Writer writer(both);
  const wire::SaslAuthenticateRequest login{.auth_bytes = as_bytes("no SCRAM")};
  wire::encode_request(writer, login, 2, 1, std::nullopt);
  wire::encode_request(writer, wire::MetadataRequest{}, 12, 2, std::nullopt);
  world.net.sent.clear();
  world.net.receive(ByteView(both).first(writer.total_bytes()), connection);
  world.turn_for(50 * kMillisecond);
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(world.answer<wire::SaslAuthenticateResponse>(2).error_code,
            ErrorCode::sasl_authentication_failed);
  EXPECT_FALSE(world.answered());
}

TEST_F(LoggingIn, users_who_do_not_exist_have_a_salt_of_their_own) {
  const auto salt_of = [this](std::string_view name) {
    dial(kPublic);
    EXPECT_EQ(choose("SCRAM-SHA-256").error_code, ErrorCode::none);
    const std::string first = auth::ScramClient(Hash::sha_256, std::string(name), "", "nonce").first();
    const std::string challenge(as_text(send(first).auth_bytes));
    return challenge.substr(challenge.find(",s="));
  };
  EXPECT_EQ(salt_of("nobody"), salt_of("nobody"));
  EXPECT_NE(salt_of("nobody"), salt_of("somebody"));
  EXPECT_EQ(salt_of("nobody").size(), salt_of("ann").size());
}

TEST_F(LoggingIn, who_leaves_while_his_password_is_checked_leaves_nothing_behind) {
  dial(kPrivate);
  EXPECT_EQ(choose("PLAIN").error_code, ErrorCode::none);
  world.turn();
  const std::string message = std::string(1, '\0') + "ann" + '\0' + std::string(kPassword);
  world.ask(wire::SaslAuthenticateRequest{.auth_bytes = as_bytes(message)}, 2, connection);
  ASSERT_EQ(world.aside.size(), 1u);
  world.net.handler(connection).on_closed(Errc::closed);
  EXPECT_FALSE(world.broker->request_manager().quiet());
  world.turn();
  EXPECT_TRUE(world.broker->request_manager().quiet());
}

TEST_F(LoggingIn, comes_before_everything_but_the_versions) {
  dial(kPublic);
  EXPECT_EQ(call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{}, 2).error_code, ErrorCode::none);
  world.ask(wire::MetadataRequest{}, 12, connection);
  world.turn_for(10 * kMillisecond);
  EXPECT_FALSE(world.answered());
  EXPECT_TRUE(closed());
}

TEST_F(LoggingIn, who_has_not_gets_no_memory_for_long_requests) {
  for (const std::uint32_t size : {100'000u, 100'000'000u}) {
    dial(kPublic);
    std::vector<std::byte>& begin = world.requests.emplace_back(1024);
    store_be(begin.data(), size);
    store_be(begin.data() + 4, static_cast<std::int16_t>(wire::ApiKey::produce));
    world.turn();
    ASSERT_EQ(world.broker->request_manager().request_pool().used(), 0u);
    world.net.receive(begin, connection);
    EXPECT_EQ(world.broker->request_manager().request_pool().used(), 0u);
    EXPECT_TRUE(closed());
  }
}

TEST_F(LoggingIn, works_with_bare_tokens_after_handshake_0) {
  for (const ListenerId listener : {kOpen, kPrivate}) {
    for (const Hash hash : {Hash::sha_256, Hash::sha_512}) {
      dial(listener);
      EXPECT_EQ(choose(auth::mechanism_name(hash), 0).error_code, ErrorCode::none);
      auth::ScramClient scram(hash, "ann", std::string(kPassword), "nonce");
      const auto proof = scram.respond(world.exchange_bare_token(scram.first()).value_or(""));
      ASSERT_TRUE(proof.has_value());
      EXPECT_TRUE(scram.verify(world.exchange_bare_token(*proof).value_or("")).has_value());
      EXPECT_EQ(client().principal, "User:ann");
      EXPECT_EQ(count_topics(), 1u);
    }
  }
  world.apply_metadata(catalog::command::SetUser{user("a", "b")});
  dial(kPrivate);
  EXPECT_EQ(choose("GSSAPI", 0).error_code, ErrorCode::unsupported_sasl_mechanism);
  EXPECT_EQ(choose("PLAIN", 0).error_code, ErrorCode::none);
  world.broker->context().set_catalog_current(false);  // the token has to wait
  world.clock.schedule(world.clock.now() + 20 * kMillisecond,
                       [this] { world.broker->context().set_catalog_current(true); });
  EXPECT_EQ(world.exchange_bare_token({"\0a\0b", 4}), "") << "it is shorter than a request header";
  EXPECT_EQ(count_topics(), 1u);
}

TEST_F(LoggingIn, a_bad_bare_token_closes_the_connection) {
  for (const std::string& token :
       {std::string("\0ann\0wrong", 10), std::string(), std::string(100'000, 'x')}) {
    dial(kPrivate);
    EXPECT_EQ(choose("PLAIN", 0).error_code, ErrorCode::none);
    EXPECT_EQ(world.exchange_bare_token(token), std::nullopt);
    EXPECT_TRUE(closed());
  }
  EXPECT_EQ(world.broker->context().metrics().authentication_failures.value(), 1u);
}

TEST_F(LoggingIn, a_failure_is_sent_completely_before_the_connection_closes) {
  dial(kPrivate);
  EXPECT_EQ(choose("PLAIN").error_code, ErrorCode::none);
  world.turn();
  world.net.silent_from = connection;
  EXPECT_EQ(send("nonsense").error_code, ErrorCode::sasl_authentication_failed);
  world.turn_for(kSecond);
  ASSERT_FALSE(closed());
  world.net.handler(connection).on_sent();
  world.turn_for(150 * kMillisecond);
  EXPECT_TRUE(closed());
}

TEST_F(LoggingIn, a_change_gets_its_response_although_a_rejected_frame_follows) {
  const std::array topics = {
      wire::CreateTopicsRequest::Topic{.name = "new", .num_partitions = 1, .replication_factor = -1}};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  world.ask(request, 7);
  world.net.receive(as_bytes("\x7f\x7f\x7f\x7f"));
  ASSERT_TRUE(world.turn_until([&] { return closed(); }));
  ASSERT_TRUE(world.answered());
  EXPECT_EQ(world.answer<wire::CreateTopicsResponse>(7).topics[0].error_code, ErrorCode::none);
}

TEST(ScramNonces, differ_between_starts_with_the_same_seed) {
  const auto first_nonce = [](std::string_view entropy) {
    BrokerOptions options;
    options.nonce_entropy = entropy;
    return World(1, options).broker->authenticator().new_nonce();
  };
  EXPECT_EQ(first_nonce(""), first_nonce("")) << "the simulator repeats its runs";
  EXPECT_NE(first_nonce("one"), first_nonce("two"));
}

TEST_F(LoggingIn, again_is_possible_as_the_same_user_by_the_same_mechanism) {
  world.apply_metadata(catalog::command::SetUser{user("bob")});
  dial(kPrivate);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
  EXPECT_EQ(log_in("PLAIN", "ann"), ErrorCode::illegal_sasl_state);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "bob"), ErrorCode::sasl_authentication_failed);
  EXPECT_EQ(client().principal, "User:ann");
}

TEST_F(LoggingIn, ends_with_the_user) {
  catalog::User locked = user("ann");
  locked.locked = true;
  for (const catalog::CatalogCommand& change :
       {catalog::CatalogCommand(catalog::command::DeleteUser{"ann"}),
        catalog::CatalogCommand(catalog::command::SetUser{locked}),
        catalog::CatalogCommand(catalog::command::SetUser{user("ann", "another password")})}) {
    world.apply_metadata(catalog::command::SetUser{user("ann")});
    dial(kPublic);
    EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
    world.apply_metadata(catalog::command::SetUser{user("bob")});
    world.turn();
    EXPECT_FALSE(closed()) << "that was another user";
    world.apply_metadata(change);
    world.turn();
    EXPECT_TRUE(closed());
    EXPECT_FALSE(world.net.closed.contains(0)) << "who has not logged in stays";
  }
}

TEST_F(LoggingIn, whose_user_is_deleted_gets_the_answers_that_are_owed) {
  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
  const std::array partitions = {wire::FetchRequest::Partition{.partition = 0, .partition_max_bytes = 1024}};
  const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = partitions}};
  wire::FetchRequest request;
  request.max_wait_ms = 60'000;
  request.min_bytes = 1;
  request.max_bytes = 1024;
  request.topics = topics;
  world.ask(request, 11, connection);
  world.turn_for(100 * kMillisecond);
  ASSERT_FALSE(world.answered());
  world.apply_metadata(catalog::command::DeleteUser{"ann"});
  world.turn_for(50 * kMillisecond);
  ASSERT_TRUE(world.answered());
  EXPECT_FALSE(closed()) << "the client has to read the response";
  world.turn_for(100 * kMillisecond);
  EXPECT_EQ(world.answer<wire::FetchResponse>(11).error_code, ErrorCode::none);
  EXPECT_TRUE(closed());
}

TEST_F(LoggingIn, nodes_may_act_for_users_and_users_for_nobody) {
  dial(kPrivate);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, "ann"), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:ann");
  world.turn();  // no response is pending
  world.apply_metadata(catalog::command::DeleteUser{"ann"});
  world.turn();
  EXPECT_TRUE(closed());

  dial(kPrivate);
  EXPECT_EQ(log_in("PLAIN", kNode, kPassword, "ann"), ErrorCode::sasl_authentication_failed)
      << "the user is deleted";
  world.apply_metadata(catalog::command::SetUser{user("ann")});
  world.apply_metadata(catalog::command::SetUser{user("bob")});
  dial(kPrivate);
  EXPECT_EQ(log_in("PLAIN", "bob", kPassword, "ann"), ErrorCode::sasl_authentication_failed);
  dial(kPrivate);
  EXPECT_EQ(log_in("PLAIN", "bob", kPassword, "bob"), ErrorCode::none);
}

TEST_F(LoggingIn, a_node_that_acts_for_nobody_has_no_more_rights_than_strangers) {
  dial(kPrivate);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, auth::kNobody), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:ANONYMOUS");
  EXPECT_FALSE(client().administrator);
  EXPECT_EQ(count_topics(), 1u);
  dial(kPrivate);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann", kPassword, auth::kNobody), ErrorCode::sasl_authentication_failed);
}

TEST_F(LoggingIn, only_a_node_can_name_the_host_of_its_client) {
  dial(kPublic);
  const ClientIdentity direct = client();
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann", kPassword, "", {.client_host = "198.51.100.7"}), ErrorCode::none);
  EXPECT_EQ(client().host, direct.host);
  EXPECT_EQ(client().address, direct.address);

  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, "wrong", "ann", {.client_host = "198.51.100.7"}),
            ErrorCode::sasl_authentication_failed);
  EXPECT_EQ(client().host, "192.0.2.2");
  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, "ann", {.client_host = "example.com"}),
            ErrorCode::sasl_authentication_failed);

  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, "ann", {.client_host = "2001:DB8:0::7"}),
            ErrorCode::none);
  EXPECT_EQ(client().host, auth::canonical_host("2001:db8::7"));
  EXPECT_EQ(client().address, "[" + client().host + "]:0");
}

TEST_F(LoggingIn, a_node_can_check_a_password_under_the_host_of_its_client) {
  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, auth::kNobody, {.client_host = "198.51.100.7"}),
            ErrorCode::none);
  EXPECT_EQ(log_in("SCRAM-SHA-512", "ann"), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:ann");
  EXPECT_EQ(client().host, "198.51.100.7");
  EXPECT_EQ(client().address, "198.51.100.7:0");
}

TEST_F(LoggingIn, a_proof_that_a_node_sent_in_plaintext_is_accepted_only_on_a_plaintext_first_listener) {
  for (const ListenerId listener : {kPublic, kCertified}) {
    dial(listener);
    EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, {}, {.plaintext = true}),
              ErrorCode::sasl_authentication_failed);
  }
  dial(ListenerId(0));
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, {}, {.plaintext = true}), ErrorCode::none);
}

TEST_F(LoggingIn, administrators_are_those_of_the_catalog_and_of_the_socket) {
  catalog::User root = user("root");
  root.administrator = true;
  world.apply_metadata(catalog::command::SetUser{root});
  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "root"), ErrorCode::none);
  EXPECT_TRUE(client().administrator);

  dial(kSocket);
  EXPECT_EQ(count_topics(), 1u);
  EXPECT_TRUE(client().administrator);
  EXPECT_TRUE(client().principal.starts_with("User:" + std::string(auth::kNodeUserPrefix)));
}

TEST_F(LoggingIn, ends_when_the_administrator_groups_change_the_role) {
  const auto set_administrators = [&](const char* groups) {
    world.apply_metadata(catalog::command::SetSettings{{.type = catalog::SettingsOwner::kNode, .name = {}},
                                                       {{"kafka.administrators", groups}}});
    world.turn_for(kSecond);
  };
  catalog::User bob = user("bob");
  bob.groups = {"ops"};
  world.apply_metadata(catalog::command::SetUserOfLevel4{bob});
  set_administrators("Group:ops");
  dial(kPrivate);
  ASSERT_EQ(log_in("PLAIN", "ann"), ErrorCode::none);
  const std::uint32_t of_ann = connection;
  dial(kPrivate);
  ASSERT_EQ(log_in("PLAIN", "bob"), ErrorCode::none);
  EXPECT_TRUE(client().administrator);
  set_administrators("Group:ops;Group:sre");
  EXPECT_FALSE(closed());
  set_administrators("Group:sre");
  EXPECT_TRUE(closed());
  EXPECT_FALSE(world.net.closed.contains(of_ann));
}

TEST_F(LoggingIn, is_done_by_who_shows_a_certificate) {
  dial_with_certificate(auth::test::subject_of("Billing"));
  EXPECT_EQ(count_topics(), 1u);
  EXPECT_EQ(client().principal, "User:billing") << "nobody has made this user";
  EXPECT_FALSE(client().administrator);

  catalog::User root = user("root");
  root.administrator = true;
  world.apply_metadata(catalog::command::SetUser{root});
  dial_with_certificate(auth::test::subject_of("root"));
  EXPECT_EQ(count_topics(), 1u);
  EXPECT_TRUE(client().administrator);

  dial_with_certificate("");
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none) << "the others have passwords";
  dial_with_certificate(auth::test::subject_of("root"));
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:ann") << "who logs in says who he is";
}

TEST_F(LoggingIn, fails_for_certificates_that_stand_for_nobody) {
  catalog::User locked = user("bob");
  locked.locked = true;
  world.apply_metadata(catalog::command::SetUser{locked});
  using auth::test::attribute, auth::test::part, auth::test::subject_of;
  using auth::test::kCommonName, auth::test::kOrganization;
  for (const std::string& subject :
       {subject_of("bob"), subject_of(kNode), subject_of("*"), std::string("damaged"),
        auth::test::subject(part(attribute(kOrganization, "x")) + part(attribute(kCommonName, "ann")))}) {
    dial_with_certificate(subject);
    world.ask(wire::MetadataRequest{}, 12, connection);
    world.turn_for(10 * kMillisecond);
    EXPECT_FALSE(world.answered());
    EXPECT_TRUE(closed());

    dial_with_certificate(subject);
    EXPECT_EQ(log_in("PLAIN", "ann"), ErrorCode::none) << "the certificate does not block a password";
    EXPECT_EQ(client().principal, "User:ann");
    EXPECT_EQ(count_topics(), 1u);
    world.turn();
    world.net.handler(connection).on_closed(Errc::closed);
  }
  EXPECT_EQ(world.broker->context().metrics().authentication_failures.value(), 5u)
      << "only those without a password";
}

TEST_F(LoggingIn, uses_the_principal_mapping_of_the_listener) {
  world.net.alternative_names = auth::test::alternatives(auth::test::uri_name("spiffe://example.org/a"));
  for (const ListenerId listener : {kCertified, kRestricted}) {
    dial(listener);
    world.net.subjects[connection] = auth::test::subject_of("ann");
    EXPECT_EQ(choose("PLAIN").error_code, ErrorCode::none);
    EXPECT_EQ(client().principal, listener == kCertified ? "User:ann" : "User:spiffe://example.org/a");
  }
}

TEST_F(LoggingIn, is_limited_to_the_mechanisms_of_the_listener) {
  dial(kRestricted);
  const auto rejected = choose("SCRAM-SHA-256");
  EXPECT_EQ(rejected.error_code, ErrorCode::unsupported_sasl_mechanism);
  ASSERT_EQ(rejected.mechanisms.size(), 1u);
  EXPECT_EQ(rejected.mechanisms[0], "PLAIN");
  EXPECT_EQ(log_in("PLAIN", "ann"), ErrorCode::none);
}

TEST_F(LoggingIn, by_another_mechanism_works_only_for_nodes) {
  world.client_id = auth::kNodeClientId;
  for (const std::string_view name : {"ann", "__node-other"}) {
    dial(kRestricted);
    EXPECT_EQ(log_in("SCRAM-SHA-256", name), ErrorCode::sasl_authentication_failed);
  }
  dial(kRestricted);
  world.net.subjects[connection] = auth::test::subject_of("ann");
  world.net.alternative_names = auth::test::alternatives(auth::test::uri_name("urn:a"));
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::sasl_authentication_failed) << "after a certificate";
  dial(kRestricted);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, auth::kNobody), ErrorCode::none);
  EXPECT_EQ(log_in("SCRAM-SHA-512", "ann"), ErrorCode::none) << "the node checks a console password";
}

TEST_F(LoggingIn, by_a_certificate_ends_with_what_the_user_may_do) {
  catalog::User locked = user("ann");
  locked.locked = true;
  catalog::User root = user("ann");
  root.administrator = true;
  for (const catalog::User& changed : {locked, root}) {
    world.apply_metadata(catalog::command::SetUser{user("ann")});
    dial_with_certificate(auth::test::subject_of("ann"));
    EXPECT_EQ(count_topics(), 1u);
    world.apply_metadata(catalog::command::SetUser{user("ann", "another password")});
    world.apply_metadata(catalog::command::DeleteUser{"ann"});
    world.turn();
    EXPECT_FALSE(closed()) << "a certificate needs neither password nor user";
    world.apply_metadata(catalog::command::SetUser{changed});
    world.turn();
    EXPECT_TRUE(closed());
  }
}

TEST_F(LoggingIn, waits_for_a_node_that_does_not_know_the_users) {
  const std::string first = auth::ScramClient(Hash::sha_256, "ann", "", "nonce").first();
  for (const bool learns : {true, false}) {
    dial(kPublic);
    EXPECT_EQ(choose("SCRAM-SHA-256").error_code, ErrorCode::none);
    world.broker->context().set_catalog_current(false);
    world.ask(wire::SaslAuthenticateRequest{.auth_bytes = as_bytes(first)}, 2, connection);
    world.turn_for(500 * kMillisecond);
    EXPECT_FALSE(world.answered());
    EXPECT_FALSE(closed());
    if (learns) world.broker->context().set_catalog_current(true);
    world.turn_for(5 * kSecond);
    EXPECT_EQ(world.answered(), learns);
    EXPECT_EQ(closed(), !learns);
  }
  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", kNode), ErrorCode::none) << "it is in no catalog";
}

TEST_F(LoggingIn, counts_for_nothing_that_has_waited_when_the_user_is_gone) {
  dial(kPublic);
  EXPECT_EQ(log_in("SCRAM-SHA-256", "ann"), ErrorCode::none);
  world.broker->context().set_catalog_current(false);
  world.ask(wire::MetadataRequest{}, 12, connection);
  world.turn_for(10 * kMillisecond);
  EXPECT_FALSE(world.answered());
  world.apply_metadata(catalog::command::DeleteUser{"ann"});
  world.broker->context().set_catalog_current(true);
  world.turn_for(10 * kMillisecond);
  EXPECT_FALSE(world.answered());
  EXPECT_TRUE(closed());
}

TEST_F(LoggingIn, only_a_node_can_act_for_the_user_of_a_token) {
  const auth::NodeExtensions groups{.token_groups = std::vector<std::string>{"a,b=c", "ops"}};
  dial(kPublic);
  ASSERT_EQ(log_in("SCRAM-SHA-256", kNode, kPassword, "job", groups), ErrorCode::none);
  EXPECT_EQ(client().principal, "User:job");
  EXPECT_EQ(client().groups, (std::vector<std::string>{"Group:a,b=c", "Group:ops"}));
  EXPECT_FALSE(client().administrator);
  dial(kPublic);
  ASSERT_EQ(log_in("SCRAM-SHA-256", "ann", kPassword, "", groups), ErrorCode::none);
  EXPECT_TRUE(client().groups.empty());
  using Attempt = std::array<std::string_view, 3>;
  for (const auto& [name, password, acts_for] :
       {Attempt{"ann", kPassword, "job"}, Attempt{kNode, "wrong", "job"}, Attempt{kNode, kPassword, "ann"},
        Attempt{kNode, kPassword, "*"}}) {
    dial(kPublic);
    EXPECT_EQ(log_in("SCRAM-SHA-256", name, password, acts_for, groups),
              ErrorCode::sasl_authentication_failed)
        << name << " for " << acts_for;
  }
}

}  // namespace
}  // namespace esc::broker::test
