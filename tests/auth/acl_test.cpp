#include "esc/auth/acl.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "auth/naive_authorizer.h"
#include "esc/base/fields.h"
#include "esc/base/prng.h"

namespace esc::auth::test {
namespace {

const Acl kRule = {.type = ResourceType::topic,
                   .pattern = PatternType::literal,
                   .resource = "orders",
                   .principal = "User:ann",
                   .host = "*",
                   .operation = Operation::read,
                   .permission = Permission::allow};

// Why the rule is refused after the change; empty: it is not.
std::string rejection(const std::function<void(Acl&)>& change) {
  Acl acl = kRule;
  change(acl);
  const Status status = check_effective(acl);
  return status ? "" : status.error().message;
}

TEST(Acl, may_name_users_addresses_and_resources) {
  EXPECT_EQ(rejection([](Acl&) {}), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.resource = "*"; }), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.principal = "User:*"; }), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.host = "10.0.0.1"; }), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.host = "fe80::1"; }), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.principal = "User:" + std::string(kNameBytesMax, 'a'); }), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.resource = std::string(kResourceBytesMax, 'a'); }), "");
}

TEST(Acl, is_refused_when_it_could_never_count) {
  EXPECT_NE(rejection([](Acl& acl) { acl.resource = ""; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.resource = std::string(kResourceBytesMax + 1, 'a'); }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.principal = "ann"; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.principal = "User:"; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.principal = "Role:staff"; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.principal = "Group:*"; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.principal = "Group:"; }), "");
  EXPECT_EQ(rejection([](Acl& acl) { acl.principal = "Group:" + std::string(255, 'g'); }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.principal = "User:" + std::string(kNameBytesMax + 1, 'a'); }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.host = ""; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.host = "client.example"; }), "");
}

TEST(Acl, its_host_may_be_a_cidr_range) {
  for (const char* host :
       {"10.0.0.0/8", "10.1.2.3/8", "0.0.0.0/0", "10.0.0.1/32", "2001:DB8::/32", "::1/128"})
    EXPECT_EQ(rejection([host](Acl& acl) { acl.host = host; }), "") << host;
  for (const char* host : {"10.0.0.0/33", "10.0.0.0/", "/8", "10.0.0.0/-1", "10.0.0.0/8/8", "10.0.0.0/264",
                           "10.0/8", "::/129", "::ffff:10.0.0.0/8", "example.com/8", "fe80::%eth0/64"})
    EXPECT_TRUE(rejection([host](Acl& acl) { acl.host = host; }).contains("not a CIDR range")) << host;
}

TEST(Acl, can_be_stored_without_having_an_effect) {
  std::vector<Acl> rules(5, kRule);
  rules[0].operation = Operation::two_phase_commit;
  rules[1].type = ResourceType::user;
  rules[2].principal = "Role:staff";
  rules[3].host = "client.example";
  rules[4].operation = Operation::idempotent_write;
  for (const Acl& acl : rules) {
    EXPECT_TRUE(check(acl));
    EXPECT_FALSE(check_effective(acl));
  }
}

TEST(Acl, has_the_names_of_kafka) {
  EXPECT_EQ(name_of(Operation::remove), "Delete");
  EXPECT_EQ(name_of(Operation::two_phase_commit), "TwoPhaseCommit");
  EXPECT_EQ(name_of(ResourceType::transactional_id), "TransactionalId");
  EXPECT_EQ(name_of(static_cast<Operation>(16)), "Unknown");
  EXPECT_EQ(name_of(static_cast<ResourceType>(-1)), "Unknown");
}

TEST(Acl, says_how_its_host_is_written) {
  const auto rejected = [](const char* host) { return rejection([host](Acl& acl) { acl.host = host; }); };
  EXPECT_TRUE(rejected("::ffff:10.0.0.1").contains("written as 10.0.0.1")) << rejected("::ffff:10.0.0.1");
  EXPECT_TRUE(rejected("0:0:0:0:0:0:0:1").contains("written as ::1")) << rejected("0:0:0:0:0:0:0:1");
}

TEST(Acl, any_and_match_are_for_filters) {
  EXPECT_NE(rejection([](Acl& acl) { acl.type = ResourceType::any; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.pattern = PatternType::any; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.pattern = PatternType::match; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.operation = Operation::any; }), "");
  EXPECT_NE(rejection([](Acl& acl) { acl.permission = Permission::any; }), "");
}

TEST(Acl, numbers_that_nobody_knows_are_refused) {
  for (const int number : {-128, -1, 0, 13, 31, 32, 33, 127}) {
    EXPECT_NE(rejection([number](Acl& acl) { acl.type = static_cast<ResourceType>(number); }), "") << number;
    EXPECT_NE(rejection([number](Acl& acl) { acl.pattern = static_cast<PatternType>(number); }), "")
        << number;
    EXPECT_NE(rejection([number](Acl& acl) { acl.operation = static_cast<Operation>(number); }), "")
        << number;
    EXPECT_NE(rejection([number](Acl& acl) { acl.permission = static_cast<Permission>(number); }), "")
        << number;
  }
}

TEST(Acl, its_operation_is_one_of_the_resource) {
  const auto rejected = [](ResourceType type, Operation operation) {
    return rejection([=](Acl& acl) {
      acl.type = type;
      acl.operation = operation;
      if (type == ResourceType::cluster) acl.resource = kClusterName;
    });
  };
  EXPECT_NE(rejected(ResourceType::topic, Operation::idempotent_write), "");
  EXPECT_NE(rejected(ResourceType::group, Operation::write), "");
  EXPECT_NE(rejected(ResourceType::cluster, Operation::read), "");
  EXPECT_NE(rejected(ResourceType::transactional_id, Operation::create), "");
  EXPECT_EQ(rejected(ResourceType::group, Operation::remove), "");
  EXPECT_EQ(rejected(ResourceType::cluster, Operation::idempotent_write), "");
  EXPECT_EQ(rejected(ResourceType::transactional_id, Operation::write), "");
  for (const ResourceType type : kTypes) EXPECT_EQ(rejected(type, Operation::all), "");
}

TEST(Acl, the_cluster_has_one_name) {
  EXPECT_NE(rejection([](Acl& acl) {
              acl.type = ResourceType::cluster;
              acl.operation = Operation::create;
              acl.resource = "*";
            }),
            "");
}

TEST(Acl, is_the_same_after_it_was_stored) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  write_fields(writer, kRule);
  ByteReader reader(bytes);
  EXPECT_EQ(read_fields<Acl>(reader), kRule);
  EXPECT_FALSE(reader.failed());
}

TEST(AclFilter, finds_what_it_names) {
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

TEST(AclFilter, match_finds_the_rules_that_count_for_a_name) {
  Prng prng(1);
  auto pick = [&prng](std::size_t bound) { return static_cast<std::size_t>(prng.below(bound)); };
  int found = 0;
  for (int i = 0; i < 5000; ++i) {
    const Acl acl = some_rule(pick);
    const std::string name = some_name(acl.type, pick);
    const bool counts = NaiveRights::names(acl, name);
    ASSERT_EQ(matches({.type = acl.type, .pattern = PatternType::match, .resource = name}, acl), counts);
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
