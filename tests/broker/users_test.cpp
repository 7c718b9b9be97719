// Tests the APIs that alter and describe users. These tests do not authenticate.
#include "esc/auth/credential.h"
#include "esc/catalog/user_change.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/alter_user_scram_credentials.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/describe_users.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using auth::Hash;
using wire::ErrorCode;
using AlterUserRequest = wire::AlterUserRequest;
using AlterCredentials = wire::AlterUserScramCredentialsRequest;

constexpr std::string_view kSalt = "a salt";

// As a client sends it.
struct Password {
  explicit Password(std::string_view text, Hash of = Hash::sha_256, std::int32_t times = auth::kIterationsMin)
      : hash(of), iterations(times), salted(auth::salted_password(of, text, kSalt, times)) {}
  [[nodiscard]] AlterUserRequest::Upsertion upsertion() const {
    return {.mechanism = std::to_underlying(hash),
            .iterations = iterations,
            .salt = as_bytes(kSalt),
            .salted_password = as_bytes(salted)};
  }
  [[nodiscard]] AlterCredentials::Upsertion of(std::string_view user) const {
    return {.name = user,
            .mechanism = std::to_underlying(hash),
            .iterations = iterations,
            .salt = as_bytes(kSalt),
            .salted_password = as_bytes(salted)};
  }
  Hash hash;
  std::int32_t iterations;
  std::string salted;
};

// The first listener is the node's own socket.
BrokerOptions with_listeners() {
  BrokerOptions options;
  options.listener_rules = {{.is_private = true, .of_administrators = true},
                            {.is_private = true},
                            {.is_private = false, .of_administrators = true}};
  return options;
}

struct Users : testing::Test {
  void SetUp() override { world.lead(); }

  // By the client of that connection.
  ErrorCode alter(const AlterUserRequest& request, std::uint32_t connection = 0) {
    world.net.collected = connection;
    world.ask(request, 0, connection);
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    const auto answer = world.answer<wire::AlterUserResponse>(0);
    said = answer.error_message;
    return answer.error_code;
  }
  ErrorCode create(std::string_view name, std::span<const AlterUserRequest::Upsertion> passwords = {}) {
    return alter({.name = name, .action = AlterUserRequest::kCreate, .upsertions = passwords});
  }
  // Errors by user.
  std::map<std::string, ErrorCode> alter_credentials(
      const std::vector<AlterCredentials::Deletion>& deletions,
      const std::vector<AlterCredentials::Upsertion>& upsertions) {
    const auto answer = world.call<wire::AlterUserScramCredentialsResponse>(
        AlterCredentials{.deletions = deletions, .upsertions = upsertions}, 0);
    std::map<std::string, ErrorCode> outcomes;
    for (const auto& result : answer.results) {
      EXPECT_TRUE(outcomes.emplace(result.user, result.error_code).second) << result.user << " twice";
      EXPECT_EQ(result.error_message.has_value(), result.error_code != ErrorCode::none);
    }
    return outcomes;
  }
  [[nodiscard]] const catalog::User* find(std::string_view name) {
    return world.broker->context().cluster().catalog().find_user(name);
  }

  World world{1, with_listeners()};
  std::string said;
};

TEST_F(Users, are_created_changed_and_deleted) {
  const Password first("secret");
  const Password longer("secret", Hash::sha_512);
  const std::array both = {longer.upsertion(), first.upsertion()};
  ASSERT_EQ(create("alice", both), ErrorCode::none) << said;
  ASSERT_NE(find("alice"), nullptr) << "every core knows it before the answer";
  ASSERT_EQ(find("alice")->credentials.size(), 2u);
  for (const auth::Credential& credential : find("alice")->credentials) {
    EXPECT_TRUE(auth::is_password_of(credential, "secret"));
    EXPECT_FALSE(auth::is_password_of(credential, "Secret"));
  }
  EXPECT_FALSE(find("alice")->administrator || find("alice")->locked);

  const Password second("other");
  const std::array changed = {second.upsertion()};
  const std::array<std::int8_t, 1> removed = {std::to_underlying(Hash::sha_512)};
  ASSERT_EQ(alter({.name = "alice",
                   .action = AlterUserRequest::kChange,
                   .administrator = 1,
                   .locked = 1,
                   .upsertions = changed,
                   .deletions = removed}),
            ErrorCode::none)
      << said;
  ASSERT_EQ(find("alice")->credentials.size(), 1u);
  EXPECT_TRUE(auth::is_password_of(find("alice")->credentials[0], "other"));
  EXPECT_TRUE(find("alice")->administrator && find("alice")->locked);
  ASSERT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .locked = 0}), ErrorCode::none)
      << said;
  EXPECT_TRUE(find("alice")->administrator) << "as it was";
  EXPECT_FALSE(find("alice")->locked);

  ASSERT_EQ(alter({.name = "alice", .action = AlterUserRequest::kDelete}), ErrorCode::none) << said;
  EXPECT_EQ(find("alice"), nullptr);
}

TEST_F(Users, may_keep_the_password_before_for_a_while) {
  const Password first("first");
  const Password second("second");
  const Password third("third");
  const std::array one = {first.upsertion()};
  const std::array two = {second.upsertion()};
  const std::array three = {third.upsertion()};
  ASSERT_EQ(create("alice", one), ErrorCode::none) << said;
  ASSERT_EQ(
      alter({.name = "alice", .action = AlterUserRequest::kChange, .upsertions = two, .former_ms = 60'000}),
      ErrorCode::none)
      << said;
  ASSERT_EQ(find("alice")->credentials.size(), 1u);
  EXPECT_TRUE(auth::is_password_of(find("alice")->credentials[0], "second"));
  ASSERT_EQ(find("alice")->former.size(), 1u);
  EXPECT_TRUE(auth::is_password_of(find("alice")->former[0].credential, "first"));
  EXPECT_GT(find("alice")->former[0].ends_ms, world.time() + 50'000);
  EXPECT_LE(find("alice")->former[0].ends_ms, world.time() + 60'000);

  const Password seasoned("fourth", Hash::sha_256, auth::kIterationsMin + 1);
  const std::array other = {seasoned.upsertion()};
  EXPECT_EQ(
      alter({.name = "alice", .action = AlterUserRequest::kChange, .upsertions = other, .former_ms = 60'000}),
      ErrorCode::unacceptable_credential)
      << "one challenge has to do for both";
  EXPECT_EQ(alter({.name = "alice",
                   .action = AlterUserRequest::kChange,
                   .upsertions = three,
                   .former_ms = 1LL << 40}),
            ErrorCode::invalid_request);
  ASSERT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .upsertions = three}),
            ErrorCode::none)
      << said;
  EXPECT_TRUE(find("alice")->former.empty()) << "the new one alone counts";
}

TEST_F(Users, lose_all_credentials_of_a_password_when_one_is_replaced) {
  const Password old_256("old");
  const Password old_512("old", Hash::sha_512);
  const std::array both = {old_256.upsertion(), old_512.upsertion()};
  for (const std::string_view name : {"replaced", "deleted first", "kept old"}) {
    ASSERT_EQ(create(name, both), ErrorCode::none) << said;
    if (name == "deleted first") alter_credentials({{.name = name, .mechanism = 2}}, {});
    if (name == "kept old") {
      const Password next_256("next");
      const Password next_512("next", Hash::sha_512);
      const std::array next = {next_256.upsertion(), next_512.upsertion()};
      alter({.name = name, .action = AlterUserRequest::kChange, .upsertions = next, .former_ms = 60'000});
      ASSERT_EQ(find(name)->former.size(), 2u);
    }
    alter_credentials({}, {Password("new", Hash::sha_512).of(name)});
    ASSERT_EQ(find(name)->credentials.size(), 1u) << name;
    EXPECT_TRUE(auth::is_password_of(find(name)->credentials[0], "new")) << name;
    EXPECT_TRUE(find(name)->former.empty()) << name;
  }
}

TEST_F(Users, keep_credentials_that_were_set_separately) {
  const Password old_256("old");
  const Password old_512("old", Hash::sha_512);
  ASSERT_EQ(create("alice", std::array{old_256.upsertion(), old_512.upsertion()}), ErrorCode::none) << said;
  alter_credentials({}, {Password("first", Hash::sha_512).of("alice")});
  alter_credentials({}, {Password("second").of("alice")});
  alter_credentials({}, {Password("third", Hash::sha_512).of("alice")});
  ASSERT_EQ(find("alice")->credentials.size(), 2u);
  EXPECT_TRUE(auth::is_password_of(find("alice")->credentials[0], "second"));
  EXPECT_TRUE(auth::is_password_of(find("alice")->credentials[1], "third"));
}

TEST(UserChange, recognizes_the_credentials_of_an_older_esctl_by_their_salts) {
  const auto credentials_left = [](std::size_t salt_bytes, catalog::CredentialOrigin origin) {
    catalog::User user{.origin = origin};
    for (const Hash hash : {Hash::sha_256, Hash::sha_512})
      user.credentials.push_back({hash, auth::kIterationsMin, std::string(salt_bytes, 's'), "old", "old"});
    const catalog::ChangeUser change{
        .credentials = {{Hash::sha_512, auth::kIterationsMin, "salt", "new", "new"}}};
    user = catalog::changed_user(user, change);
    EXPECT_EQ(catalog::changed_user(user, change), user);
    return user.credentials.size();
  };
  EXPECT_EQ(credentials_left(auth::kSaltBytes, catalog::CredentialOrigin::unrecorded), 1u);
  EXPECT_EQ(credentials_left(25, catalog::CredentialOrigin::unrecorded), 2u);
  EXPECT_EQ(credentials_left(auth::kSaltBytes, catalog::CredentialOrigin::separate), 2u);
}

TEST_F(Users, log_out_one_session_and_above_the_limit_all) {
  ASSERT_EQ(create("alice"), ErrorCode::none) << said;
  const auto log_out = [&](WallMs session) {
    EXPECT_EQ(alter({.name = "alice", .action = AlterUserRequest::kLogOut, .session = session}),
              ErrorCode::none);
    const std::array<std::string_view, 1> names = {"alice"};
    const auto user = world
                          .call<wire::DescribeUsersResponse>(
                              wire::DescribeUsersRequest{.users = wire::Array<std::string_view>(names)}, 0)
                          .users[0];
    return std::pair(std::string(as_text(user.mark)),
                     std::vector(user.ended_sessions.begin(), user.ended_sessions.end()));
  };
  constexpr WallMs kDay = 86'400'000;
  const std::string mark = log_out(world.time() - kDay).first;
  WallMs session = world.time() + kDay;
  EXPECT_EQ(log_out(session), std::pair(mark, std::vector{session})) << "the expired session is dropped";
  EXPECT_EQ(log_out(session).second.size(), 1u);
  for (std::size_t i = 1; i < catalog::kLogoutsMax; ++i) ASSERT_EQ(log_out(++session).first, mark);
  const auto above = log_out(++session);
  EXPECT_NE(above.first, mark);
  EXPECT_TRUE(above.second.empty());
}

TEST_F(Users, that_exist_are_not_created_and_others_not_changed) {
  ASSERT_EQ(create("alice"), ErrorCode::none) << said;
  EXPECT_EQ(create("alice"), ErrorCode::duplicate_resource);
  EXPECT_EQ(alter({.name = "bob", .action = AlterUserRequest::kChange}), ErrorCode::resource_not_found);
  EXPECT_EQ(alter({.name = "bob", .action = AlterUserRequest::kDelete}), ErrorCode::resource_not_found);
  EXPECT_NE(said.find("bob"), std::string::npos) << said;
  EXPECT_EQ(alter({.name = "alice", .action = 9}), ErrorCode::invalid_request);
  EXPECT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .locked = 2}),
            ErrorCode::invalid_request);
}

TEST_F(Users, have_names_that_can_be_written_down) {
  const std::string longest(255, 'a');
  EXPECT_EQ(create(longest), ErrorCode::none) << said;
  EXPECT_EQ(create("Jörg, der 1. = admin"), ErrorCode::none) << said;
  for (const std::string& name : {std::string(), longest + "a", std::string("a\nb"), std::string("a\xff"),
                                  std::string("__node-1"), std::string("*"), std::string("ANONYMOUS")}) {
    EXPECT_EQ(create(name), ErrorCode::unacceptable_credential) << name;
    EXPECT_FALSE(said.empty());
    EXPECT_EQ(find(name), nullptr);
  }
}

TEST_F(Users, are_changed_by_administrators_where_nobody_listens) {
  world.broker->adopt({.listener = ListenerId(1)});
  world.broker->adopt({.listener = ListenerId(2)});
  const AlterUserRequest alice{.name = "alice", .action = AlterUserRequest::kCreate};
  EXPECT_EQ(alter(alice, 1), ErrorCode::cluster_authorization_failed);
  EXPECT_NE(said.find("administrator"), std::string::npos) << said;
  EXPECT_EQ(alter(alice, 2), ErrorCode::cluster_authorization_failed);
  EXPECT_NE(said.find("TLS"), std::string::npos) << said;
  EXPECT_EQ(find("alice"), nullptr);
  EXPECT_EQ(alter(alice, 0), ErrorCode::none) << said;
  const Password good("secret");
  const std::array passwords = {good.upsertion()};
  EXPECT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .upsertions = passwords}, 2),
            ErrorCode::cluster_authorization_failed);
  EXPECT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .locked = 1}, 2), ErrorCode::none)
      << "no password passes: " << said;
}

TEST_F(Users, are_ten_thousand_at_most) {
  for (int i = 0; i < 10'000; ++i)
    world.apply_metadata(catalog::command::SetUser{{.name = std::to_string(i)}});
  EXPECT_EQ(create("one more"), ErrorCode::policy_violation);
  EXPECT_NE(said.find("10000"), std::string::npos) << said;
}

TEST_F(Users, get_passwords_that_servers_and_clients_take) {
  const auto outcome = [&](const AlterCredentials::Upsertion& upsertion) {
    return alter_credentials({}, {upsertion}).at("alice");
  };
  const Password good("secret");
  AlterCredentials::Upsertion bad = good.of("alice");
  for (const std::int32_t iterations : {-1, 4095, 16385}) {
    bad.iterations = iterations;
    EXPECT_EQ(outcome(bad), ErrorCode::unacceptable_credential) << iterations;
  }
  bad = good.of("alice");
  bad.salt = {};
  EXPECT_EQ(outcome(bad), ErrorCode::unacceptable_credential);
  bad = good.of("alice");
  bad.salted_password = bad.salted_password.first(31);
  EXPECT_EQ(outcome(bad), ErrorCode::unacceptable_credential);
  bad = good.of("alice");
  bad.mechanism = 3;
  EXPECT_EQ(outcome(bad), ErrorCode::unsupported_sasl_mechanism);
  EXPECT_EQ(find("alice"), nullptr);
  EXPECT_EQ(outcome(good.of("alice")), ErrorCode::none);
  EXPECT_EQ(outcome(Password("secret", Hash::sha_512, 16384).of("alice")), ErrorCode::none);
  EXPECT_EQ(find("alice")->credentials.size(), 2u);
}

TEST_F(Users, are_changed_by_the_tools_of_kafka) {
  using Outcomes = std::map<std::string, ErrorCode>;
  const Password good("secret");
  ASSERT_EQ(alter_credentials({}, {good.of("alice"), good.of("bob")}),
            (Outcomes{{"alice", ErrorCode::none}, {"bob", ErrorCode::none}}));
  EXPECT_EQ(alter_credentials({{.name = "alice", .mechanism = 2}, {.name = "carol", .mechanism = 1}},
                              {good.of("dave"), good.of("bob"), good.of("bob")}),
            (Outcomes{{"alice", ErrorCode::resource_not_found},
                      {"bob", ErrorCode::duplicate_resource},
                      {"carol", ErrorCode::resource_not_found},
                      {"dave", ErrorCode::none}}));
  EXPECT_EQ(alter_credentials({{.name = "alice", .mechanism = 1}}, {}),
            (Outcomes{{"alice", ErrorCode::none}}));
  EXPECT_TRUE(find("alice")->credentials.empty());
}

TEST_F(Users, are_shown_without_what_makes_a_password) {
  const Password good("secret");
  const std::array passwords = {good.upsertion()};
  ASSERT_EQ(create("alice", passwords), ErrorCode::none) << said;
  ASSERT_EQ(alter({.name = "bob", .action = AlterUserRequest::kCreate, .administrator = 1, .locked = 1}),
            ErrorCode::none);

  auto shown = world.call<wire::DescribeUsersResponse>(wire::DescribeUsersRequest{}, 0);
  ASSERT_EQ(shown.users.size(), 2u);
  EXPECT_EQ(shown.users[0].name, "alice");
  ASSERT_EQ(shown.users[0].credentials.size(), 1u);
  EXPECT_EQ(shown.users[0].credentials[0].mechanism, 1);
  EXPECT_EQ(shown.users[0].credentials[0].iterations, 4096);
  EXPECT_TRUE(shown.users[1].administrator && shown.users[1].locked);
  const std::array<std::string_view, 2> names = {"carol", "bob"};
  shown = world.call<wire::DescribeUsersResponse>(
      wire::DescribeUsersRequest{.users = wire::Array<std::string_view>(names)}, 0);
  ASSERT_EQ(shown.users.size(), 2u);
  EXPECT_EQ(shown.users[0].error_code, ErrorCode::resource_not_found);
  EXPECT_EQ(shown.users[1].name, "bob");
}

TEST_F(Users, have_a_mark_that_changes_with_the_password_only) {
  const auto mark = [&] {
    const std::array<std::string_view, 1> names = {"alice"};
    const auto told = world.call<wire::DescribeUsersResponse>(
        wire::DescribeUsersRequest{.users = wire::Array<std::string_view>(names)}, 0);
    return std::string(as_text(told.users[0].mark));
  };
  const Password first("secret");
  const Password second("other");
  const std::array passwords = {first.upsertion()};
  const std::array others = {second.upsertion()};
  ASSERT_EQ(create("alice", passwords), ErrorCode::none) << said;
  const std::string before = mark();
  EXPECT_FALSE(before.empty());
  ASSERT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .administrator = 1}),
            ErrorCode::none)
      << said;
  EXPECT_EQ(mark(), before);
  ASSERT_EQ(alter({.name = "alice", .action = AlterUserRequest::kChange, .upsertions = others}),
            ErrorCode::none)
      << said;
  EXPECT_NE(mark(), before);
  ASSERT_EQ(alter({.name = "alice",
                   .action = AlterUserRequest::kChange,
                   .upsertions = passwords,
                   .former_ms = 10'000}),
            ErrorCode::none)
      << said;
  const std::string with_both = mark();
  world.turn_for(11 * kSecond);
  EXPECT_NE(mark(), with_both) << "HTTP must forget the old password when it expires";
}

TEST_F(Users, are_known_to_the_tools_of_kafka_by_their_credentials) {
  using Request = wire::DescribeUserScramCredentialsRequest;
  using Response = wire::DescribeUserScramCredentialsResponse;
  const Password good("secret", Hash::sha_512, 8192);
  const std::array passwords = {good.upsertion()};
  ASSERT_EQ(create("alice", passwords), ErrorCode::none) << said;
  ASSERT_EQ(create("bob"), ErrorCode::none) << said;
  auto known = world.call<Response>(Request{}, 0);
  ASSERT_EQ(known.results.size(), 1u);
  EXPECT_EQ(known.results[0].user, "alice");
  ASSERT_EQ(known.results[0].credential_infos.size(), 1u);
  EXPECT_EQ(known.results[0].credential_infos[0].mechanism, 2);
  EXPECT_EQ(known.results[0].credential_infos[0].iterations, 8192);

  const std::array<Request::UserName, 5> names = {
      {{.name = "alice"}, {.name = "bob"}, {.name = "carol"}, {.name = "dave"}, {.name = "dave"}}};
  known = world.call<Response>(Request{.users = wire::Array<Request::UserName>(names)}, 0);
  std::map<std::string, ErrorCode> outcomes;
  for (const auto& result : known.results) outcomes[std::string(result.user)] = result.error_code;
  EXPECT_EQ(outcomes, (std::map<std::string, ErrorCode>{{"alice", ErrorCode::none},
                                                        {"bob", ErrorCode::resource_not_found},
                                                        {"carol", ErrorCode::resource_not_found},
                                                        {"dave", ErrorCode::duplicate_resource}}));
}

}  // namespace
}  // namespace esc::broker::test
