#include "esc/auth/authorizer.h"

#include <gtest/gtest.h>

#include "auth/naive_authorizer.h"
#include "esc/base/prng.h"
#include "esc/base/text.h"

namespace esc::auth::test {
namespace {

using enum Operation;

Acl allow(Operation operation, std::string resource, PatternType pattern = PatternType::literal) {
  return {.type = ResourceType::topic,
          .pattern = pattern,
          .resource = std::move(resource),
          .principal = "User:ann",
          .host = "*",
          .operation = operation,
          .permission = Permission::allow};
}

Acl deny(Operation operation, std::string resource, PatternType pattern = PatternType::literal) {
  Acl acl = allow(operation, std::move(resource), pattern);
  acl.permission = Permission::deny;
  return acl;
}

// What ann may do to a topic.
std::uint32_t rights_of_ann(const std::vector<Acl>& rules, std::string_view topic = "orders") {
  return rights_by(rules).operations({"User:ann"}, "10.0.0.1", ResourceType::topic, topic);
}

bool may_write_somewhere(const std::vector<Acl>& rules) {
  return rights_by(rules).any_resource({"User:ann"}, "10.0.0.1", ResourceType::topic, write);
}

TEST(Authorizer, nothing_is_allowed_without_a_rule) {
  EXPECT_EQ(rights_of_ann({}), 0U);
  EXPECT_EQ(rights_of_ann({allow(read, "payments")}), 0U);
  EXPECT_EQ(rights_of_ann({deny(read, "orders")}), 0U);
  EXPECT_FALSE(may_write_somewhere({}));
}

TEST(Authorizer, who_may_use_a_topic_may_see_it) {
  for (const Operation operation : {read, write, remove, alter})
    EXPECT_EQ(rights_of_ann({allow(operation, "orders")}), bit(operation) | bit(describe));
  EXPECT_EQ(rights_of_ann({allow(create, "orders")}), bit(create));
  EXPECT_EQ(rights_of_ann({allow(alter_configs, "orders")}), bit(alter_configs) | bit(describe_configs));
}

TEST(Authorizer, all_is_every_operation_that_the_resource_knows) {
  EXPECT_EQ(rights_of_ann({allow(all, "orders")}), operations_of(ResourceType::topic));
  EXPECT_EQ(rights_of_ann({allow(all, "orders"), deny(all, "orders")}), 0U);
}

TEST(Authorizer, a_denial_wins_and_implies_nothing) {
  EXPECT_EQ(rights_of_ann({allow(read, "orders"), deny(read, "orders")}), bit(describe));
  EXPECT_EQ(rights_of_ann({allow(read, "orders"), deny(describe, "orders")}), bit(read));
  EXPECT_EQ(rights_of_ann({allow(read, "orders"), deny(read, "*")}), bit(describe));
  EXPECT_EQ(rights_of_ann({allow(read, "orders"), deny(all, "ord", PatternType::prefixed)}), 0U);
}

TEST(Authorizer, one_principal_has_others_while_the_rest_stay) {
  Acl of_bob = allow(read, "orders");
  of_bob.principal = "User:bob";
  Authorizer authorization = rights_by({allow(read, "orders"), of_bob});
  const auto operations = [&](std::string_view who) {
    return authorization.operations({who}, "10.0.0.1", ResourceType::topic, "orders");
  };
  authorization.set("User:ann", {allow(all, "ord", PatternType::prefixed), deny(write, "orders")});
  EXPECT_EQ(operations("User:ann"), operations_of(ResourceType::topic) & ~bit(write));
  authorization.set("User:ann", {});
  EXPECT_EQ(operations("User:ann"), 0U);
  EXPECT_EQ(operations("User:bob"), bit(read) | bit(describe));
}

TEST(Authorizer, names_are_whole_or_prefixes_or_all) {
  EXPECT_EQ(rights_of_ann({allow(create, "ord")}), 0U);
  EXPECT_EQ(rights_of_ann({allow(create, "ord", PatternType::prefixed)}), bit(create));
  EXPECT_EQ(rights_of_ann({allow(create, "orders", PatternType::prefixed)}), bit(create));
  EXPECT_EQ(rights_of_ann({allow(create, "orders-eu", PatternType::prefixed)}), 0U);
  EXPECT_EQ(rights_of_ann({allow(create, "*")}), bit(create));
  EXPECT_EQ(rights_of_ann({allow(create, "*", PatternType::prefixed)}), 0U) << "a name that begins with *";
}

TEST(Authorizer, a_rule_is_for_a_user_at_a_host) {
  Acl acl = allow(create, "orders");
  acl.host = "10.0.0.1";
  const Authorizer authorization = rights_by({acl});
  EXPECT_EQ(authorization.operations({"User:ann"}, "10.0.0.1", ResourceType::topic, "orders"), bit(create));
  EXPECT_EQ(authorization.operations({"User:ann"}, "10.0.0.2", ResourceType::topic, "orders"), 0U);
  EXPECT_EQ(authorization.operations({"User:ann"}, "", ResourceType::topic, "orders"), 0U)
      << "of unknown origin";
  EXPECT_EQ(authorization.operations({"User:bob"}, "10.0.0.1", ResourceType::topic, "orders"), 0U);
  EXPECT_EQ(authorization.operations({"User:ann"}, "10.0.0.1", ResourceType::group, "orders"), 0U);

  acl.principal = "User:*";
  EXPECT_EQ(rights_by({acl}).operations({"User:bob"}, "10.0.0.1", ResourceType::topic, "orders"),
            bit(create));
}

TEST(Authorizer, a_producer_may_write_to_some_topic_unless_all_that_is_allowed_is_denied) {
  EXPECT_TRUE(may_write_somewhere({allow(write, "orders")}));
  EXPECT_TRUE(may_write_somewhere({allow(all, "*"), deny(write, "orders")}));
  EXPECT_TRUE(may_write_somewhere({allow(write, "ord", PatternType::prefixed), deny(write, "ord")}));
  EXPECT_TRUE(may_write_somewhere({allow(write, "orders"), deny(read, "*")}));
  EXPECT_FALSE(may_write_somewhere({allow(read, "orders")}));
  EXPECT_FALSE(may_write_somewhere({allow(write, "orders"), deny(write, "orders")}));
  EXPECT_FALSE(may_write_somewhere({allow(write, "orders"), deny(all, "*")}));
  EXPECT_FALSE(may_write_somewhere({allow(write, "orders"), deny(write, "ord", PatternType::prefixed)}));
  EXPECT_FALSE(may_write_somewhere(
      {allow(write, "orders", PatternType::prefixed), deny(write, "ord", PatternType::prefixed)}));
}

TEST(Authorizer, answer_as_if_they_looked_at_every_rule) {
  Prng prng(1);
  auto pick = [&prng](std::size_t bound) { return static_cast<std::size_t>(prng.below(bound)); };
  for (int round = 0; round < 300; ++round) {
    std::vector<Acl> rules(pick(60));
    for (Acl& acl : rules) {
      acl = some_rule(pick);
      ASSERT_TRUE(check(acl).has_value()) << check(acl).error().message;
    }
    const Authorizer authorization = rights_by(rules);
    const NaiveRights naive(rules);
    for (int i = 0; i < 30; ++i) {
      const Query asked = some_question(pick);
      const std::uint32_t operations =
          authorization.operations({asked.principal}, asked.host, asked.type, asked.name);
      ASSERT_EQ(operations & ~operations_of(asked.type), 0U);
      for (const Operation operation : kOperations) {
        if ((operations_of(asked.type) & bit(operation)) == 0) continue;
        const std::string context = "round " + std::to_string(round) + ", operation " +
                                    std::to_string(static_cast<int>(operation)) + ", " + asked.principal +
                                    ", " + asked.host + ", " + shown(asked.name);
        ASSERT_EQ((operations & bit(operation)) != 0, naive.allows(asked, operation)) << context;
        ASSERT_EQ(authorization.any_resource({asked.principal}, asked.host, asked.type, operation),
                  naive.allows_any(asked, operation))
            << context;
      }
    }
  }
}

TEST(Authorizer, the_acls_of_all_groups_apply_and_any_deny_wins) {
  const auto of = [](Acl acl, const char* principal) {
    acl.principal = principal;
    return acl;
  };
  const Authorizer authorization =
      rights_by({allow(read, "orders"), of(allow(write, "orders"), "Group:dev"),
                 of(deny(all, "ord", PatternType::prefixed), "Group:interns"),
                 of(allow(alter, "orders"), "Group:ann"), of(allow(remove, "orders"), "User:dev")});
  const auto as_member = [&](const std::vector<std::string>& groups) {
    const Principals ann{"User:ann", groups};
    return std::pair(authorization.operations(ann, "10.0.0.1", ResourceType::topic, "orders"),
                     authorization.any_resource(ann, "10.0.0.1", ResourceType::topic, write));
  };
  EXPECT_EQ(as_member({}), std::pair(bit(read) | bit(describe), false));
  EXPECT_EQ(as_member({"Group:other", "Group:dev"}), std::pair(bit(read) | bit(write) | bit(describe), true));
  EXPECT_EQ(as_member({"Group:dev", "Group:interns"}), std::pair(0U, false));
}

}  // namespace
}  // namespace esc::auth::test
