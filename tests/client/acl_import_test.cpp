#include "esc/client/acl_import.h"

#include <gtest/gtest.h>

namespace esc::client {
namespace {

constexpr auto kImportAllow = auth::Permission::allow;
constexpr auto kImportDeny = auth::Permission::deny;

auth::Acl source_acl(auth::Permission permission, const char* host, const char* principal = "User:ann") {
  return {auth::ResourceType::topic,
          auth::PatternType::literal,
          "salaries",
          principal,
          host,
          auth::Operation::read,
          permission};
}

// The host with which the ACL is imported, "left out" or "failed".
std::string import_result(const auth::Acl& rule, HostMatching matching = HostMatching::text_and_ranges) {
  const auto plan = plan_acl_import({rule}, matching, false, "");
  if (!plan.unenforceable.empty()) return "failed";
  EXPECT_EQ(plan.rules.size() + plan.left_out.size(), 1u);
  return plan.rules.empty() ? "left out" : plan.rules.begin()->host;
}

TEST(AclImport, keeps_a_deny_however_its_host_is_written) {
  EXPECT_EQ(import_result(source_acl(kImportDeny, "10.1.2.3/8")), "10.1.2.3/8");
  EXPECT_EQ(import_result(source_acl(kImportDeny, "10.0.0.0/8"), HostMatching::text), "10.0.0.0/8");
  EXPECT_EQ(import_result(source_acl(kImportDeny, "2001:db8:0:0:0:0:0:1")), "2001:db8::1");
  EXPECT_EQ(import_result(source_acl(kImportDeny, "fe80:0:0:0:0:0:0:1%2")), "fe80::1");
}

TEST(AclImport, leaves_out_an_allow_that_has_no_effect_at_the_source) {
  EXPECT_EQ(import_result(source_acl(kImportAllow, "10.0.0.1")), "10.0.0.1");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "10.0.0.0/8")), "10.0.0.0/8");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "10.0.0.0/8"), HostMatching::text), "left out");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "2001:db8:0:0:0:0:0:1")), "2001:db8::1");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "2001:db8::1")), "left out");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "2001:db8::1"), HostMatching::native), "2001:db8::1");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "::ffff:10.0.0.1")), "left out");
  EXPECT_EQ(import_result(source_acl(kImportAllow, "*", "Group:staff")), "left out");
}

TEST(AclImport, fails_if_a_deny_cannot_be_enforced) {
  EXPECT_EQ(import_result(source_acl(kImportDeny, "*", "Group:interns")), "failed");
  EXPECT_EQ(import_result(source_acl(kImportDeny, "010.0.0.0/8")), "failed");
  EXPECT_EQ(import_result(source_acl(kImportDeny, "fe80::%eth0/64")), "failed");
  auth::Acl long_name = source_acl(kImportDeny, "*");
  long_name.resource.assign(auth::kResourceBytesMax + 1, 'a');
  EXPECT_EQ(import_result(long_name), "failed");
  auth::Acl unknown = source_acl(kImportDeny, "*");
  unknown.operation = static_cast<auth::Operation>(40);
  EXPECT_EQ(import_result(unknown), "failed");
}

TEST(AclImport, names_a_deny_that_has_no_effect_on_either_side) {
  const auto plan =
      plan_acl_import({source_acl(kImportDeny, "client.example")}, HostMatching::text, false, "");
  ASSERT_TRUE(plan.unenforceable.empty());
  ASSERT_EQ(plan.left_out.size(), 1u);
  EXPECT_TRUE(
      plan.left_out[0].starts_with("DENY Read on topic salaries for User:ann from host client.example: "));
}

TEST(AclImport, copies_acls_for_groups_on_request) {
  const std::set acls{source_acl(kImportAllow, "*", "Group:staff"),
                      source_acl(kImportDeny, "*", "Group:interns")};
  EXPECT_TRUE(plan_acl_import(acls, HostMatching::text, false, "add a flag")
                  .unenforceable.at(0)
                  .ends_with("add a flag"));
  EXPECT_EQ(plan_acl_import(acls, HostMatching::text, true, "").rules, acls);
  EXPECT_EQ(plan_acl_import({source_acl(kImportDeny, "*", "Group:*")}, HostMatching::text, true, "")
                .unenforceable.size(),
            1u);
}

}  // namespace
}  // namespace esc::client
