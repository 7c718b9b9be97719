#include "esc/auth/rule.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "auth/naive_rights.h"
#include "esc/base/fields.h"
#include "esc/base/prng.h"

namespace esc::auth::test {
namespace {

const Rule kRule = {.type = ResourceType::topic,
                    .pattern = PatternType::literal,
                    .resource = "orders",
                    .principal = "User:ann",
                    .host = "*",
                    .operation = Operation::read,
                    .permission = Permission::allow};

// Why the rule is refused after the change; empty: it is not.
std::string refusal(const std::function<void(Rule&)>& change) {
  Rule rule = kRule;
  change(rule);
  const Status status = check_effective(rule);
  return status ? "" : status.error().message;
}

TEST(Rule, may_name_users_addresses_and_resources) {
  EXPECT_EQ(refusal([](Rule&) {}), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.resource = "*"; }), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.principal = "User:*"; }), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.host = "10.0.0.1"; }), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.host = "fe80::1"; }), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.principal = "User:" + std::string(kNameBytesMax, 'a'); }), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.resource = std::string(kResourceBytesMax, 'a'); }), "");
}

TEST(Rule, is_refused_when_it_could_never_count) {
  EXPECT_NE(refusal([](Rule& rule) { rule.resource = ""; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.resource = std::string(kResourceBytesMax + 1, 'a'); }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.principal = "ann"; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.principal = "User:"; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.principal = "Role:staff"; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.principal = "Group:*"; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.principal = "Group:"; }), "");
  EXPECT_EQ(refusal([](Rule& rule) { rule.principal = "Group:" + std::string(255, 'g'); }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.principal = "User:" + std::string(kNameBytesMax + 1, 'a'); }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.host = ""; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.host = "client.example"; }), "");
}

TEST(Rule, its_host_may_be_a_cidr_range) {
  for (const char* host :
       {"10.0.0.0/8", "10.1.2.3/8", "0.0.0.0/0", "10.0.0.1/32", "2001:DB8::/32", "::1/128"})
    EXPECT_EQ(refusal([host](Rule& rule) { rule.host = host; }), "") << host;
  for (const char* host : {"10.0.0.0/33", "10.0.0.0/", "/8", "10.0.0.0/-1", "10.0.0.0/8/8", "10.0.0.0/264",
                           "10.0/8", "::/129", "::ffff:10.0.0.0/8", "example.com/8", "fe80::%eth0/64"})
    EXPECT_TRUE(refusal([host](Rule& rule) { rule.host = host; }).contains("not a CIDR range")) << host;
}

TEST(Rule, can_be_stored_without_having_an_effect) {
  std::vector<Rule> rules(5, kRule);
  rules[0].operation = Operation::two_phase_commit;
  rules[1].type = ResourceType::user;
  rules[2].principal = "Role:staff";
  rules[3].host = "client.example";
  rules[4].operation = Operation::idempotent_write;
  for (const Rule& rule : rules) {
    EXPECT_TRUE(check(rule));
    EXPECT_FALSE(check_effective(rule));
  }
}

TEST(Rule, has_the_names_of_kafka) {
  EXPECT_EQ(name_of(Operation::remove), "Delete");
  EXPECT_EQ(name_of(Operation::two_phase_commit), "TwoPhaseCommit");
  EXPECT_EQ(name_of(ResourceType::transactional_id), "TransactionalId");
  EXPECT_EQ(name_of(static_cast<Operation>(16)), "Unknown");
  EXPECT_EQ(name_of(static_cast<ResourceType>(-1)), "Unknown");
}

TEST(Rule, says_how_its_host_is_written) {
  const auto refused = [](const char* host) { return refusal([host](Rule& rule) { rule.host = host; }); };
  EXPECT_TRUE(refused("::ffff:10.0.0.1").contains("written as 10.0.0.1")) << refused("::ffff:10.0.0.1");
  EXPECT_TRUE(refused("0:0:0:0:0:0:0:1").contains("written as ::1")) << refused("0:0:0:0:0:0:0:1");
}

TEST(Rule, any_and_match_are_for_filters) {
  EXPECT_NE(refusal([](Rule& rule) { rule.type = ResourceType::any; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.pattern = PatternType::any; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.pattern = PatternType::match; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.operation = Operation::any; }), "");
  EXPECT_NE(refusal([](Rule& rule) { rule.permission = Permission::any; }), "");
}

TEST(Rule, numbers_that_nobody_knows_are_refused) {
  for (const int number : {-128, -1, 0, 13, 31, 32, 33, 127}) {
    EXPECT_NE(refusal([number](Rule& rule) { rule.type = static_cast<ResourceType>(number); }), "") << number;
    EXPECT_NE(refusal([number](Rule& rule) { rule.pattern = static_cast<PatternType>(number); }), "")
        << number;
    EXPECT_NE(refusal([number](Rule& rule) { rule.operation = static_cast<Operation>(number); }), "")
        << number;
    EXPECT_NE(refusal([number](Rule& rule) { rule.permission = static_cast<Permission>(number); }), "")
        << number;
  }
}

TEST(Rule, its_operation_is_one_of_the_resource) {
  const auto refused = [](ResourceType type, Operation operation) {
    return refusal([=](Rule& rule) {
      rule.type = type;
      rule.operation = operation;
      if (type == ResourceType::cluster) rule.resource = kClusterName;
    });
  };
  EXPECT_NE(refused(ResourceType::topic, Operation::idempotent_write), "");
  EXPECT_NE(refused(ResourceType::group, Operation::write), "");
  EXPECT_NE(refused(ResourceType::cluster, Operation::read), "");
  EXPECT_NE(refused(ResourceType::transactional_id, Operation::create), "");
  EXPECT_EQ(refused(ResourceType::group, Operation::remove), "");
  EXPECT_EQ(refused(ResourceType::cluster, Operation::idempotent_write), "");
  EXPECT_EQ(refused(ResourceType::transactional_id, Operation::write), "");
  for (const ResourceType type : kTypes) EXPECT_EQ(refused(type, Operation::all), "");
}

TEST(Rule, the_cluster_has_one_name) {
  EXPECT_NE(refusal([](Rule& rule) {
              rule.type = ResourceType::cluster;
              rule.operation = Operation::create;
              rule.resource = "*";
            }),
            "");
}

TEST(Rule, is_the_same_after_it_was_stored) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  write_fields(writer, kRule);
  ByteReader reader(bytes);
  EXPECT_EQ(read_fields<Rule>(reader), kRule);
  EXPECT_FALSE(reader.failed());
}

TEST(RuleFilter, finds_what_it_names) {
  EXPECT_TRUE(matches({}, kRule));
  EXPECT_TRUE(matches(
      {.type = ResourceType::topic, .resource = "orders", .principal = "User:ann", .host = "*"}, kRule));
  EXPECT_TRUE(matches({.operation = Operation::read, .permission = Permission::allow}, kRule));
  EXPECT_FALSE(matches({.type = ResourceType::group}, kRule));
  EXPECT_FALSE(matches({.pattern = PatternType::prefixed}, kRule));
  EXPECT_FALSE(matches({.resource = "order"}, kRule));
  EXPECT_FALSE(matches({.resource = ""}, kRule));
  EXPECT_FALSE(matches({.principal = "User:*"}, kRule)) << "those of everybody, not of anybody";
  EXPECT_FALSE(matches({.host = "10.0.0.1"}, kRule));
  EXPECT_FALSE(matches({.operation = Operation::describe}, kRule)) << "what is implied is no rule";
  EXPECT_FALSE(matches({.operation = Operation::all}, kRule));
  EXPECT_FALSE(matches({.permission = Permission::deny}, kRule));
}

TEST(RuleFilter, match_finds_the_rules_that_count_for_a_name) {
  Prng prng(1);
  auto pick = [&prng](std::size_t bound) { return static_cast<std::size_t>(prng.below(bound)); };
  int found = 0;
  for (int i = 0; i < 5000; ++i) {
    const Rule rule = some_rule(pick);
    const std::string name = some_name(rule.type, pick);
    const bool counts = NaiveRights::names(rule, name);
    ASSERT_EQ(matches({.type = rule.type, .pattern = PatternType::match, .resource = name}, rule), counts);
    found += counts ? 1 : 0;
  }
  EXPECT_GT(found, 100);
  EXPECT_LT(found, 4900);
  EXPECT_TRUE(matches({.pattern = PatternType::match}, kRule)) << "without a name: all";
}

TEST(CanonicalHost, is_one_text_for_each_address) {
  EXPECT_EQ(canonical_host("10.0.0.1"), "10.0.0.1");
  EXPECT_EQ(canonical_host("::ffff:10.0.0.1"), "10.0.0.1");
  EXPECT_EQ(canonical_host("::FFFF:a00:1"), "10.0.0.1");
  EXPECT_EQ(canonical_host("2001:DB8:0:0:0:0:0:1"), "2001:db8::1");
  EXPECT_EQ(canonical_host("fe80::1%eth0"), "fe80::1");
}

TEST(CanonicalHost, takes_nothing_but_an_address) {
  for (const char* text :
       {"", "*", "localhost", "10.0.0.1:9092", "[::1]", "10.0.0", "10.0.0.01", "10.0.0.1%eth0"})
    EXPECT_EQ(canonical_host(text), std::nullopt) << text;
  EXPECT_EQ(canonical_host(std::string_view("10.0.0.1\0", 9)), std::nullopt);
  EXPECT_EQ(canonical_host(std::string(100'000, ':')), std::nullopt);
}

}  // namespace
}  // namespace esc::auth::test
