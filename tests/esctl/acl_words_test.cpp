#include "acl_words.h"

#include <gtest/gtest.h>

namespace esc::esctl {
namespace {

// "read topic orders, write topic orders", or why not.
std::string taken(const AclWords& words) {
  const auto rules = acls_in(words, auth::Permission::allow);
  if (!rules) return rules.error().message;
  std::string text;
  for (const auth::Acl& acl : *rules) {
    if (!text.empty()) text += ", ";
    text += operation_text(acl.operation) + " " + resource_text({acl.type, acl.pattern, acl.resource});
  }
  return text;
}

TEST(AclWords, are_rules_for_each_resource) {
  EXPECT_EQ(taken({.user = "alice", .operations = {"read", "write"}, .topics = {"orders"}}),
            "read topic orders, write topic orders");
  EXPECT_EQ(taken({.user = "alice", .operations = {"all"}, .topics = {"a", "b"}}),
            "all topic a, all topic b");
  EXPECT_EQ(taken({.user = "alice", .operations = {"create"}, .cluster = true}), "create cluster");
  EXPECT_EQ(taken({.user = "alice", .operations = {"DescribeConfigs", "ALTER_CONFIGS"}, .topics = {"a"}}),
            "describe-configs topic a, alter-configs topic a");
}

TEST(AclWords, give_delete_on_the_cluster_only_if_no_other_resource_is_named) {
  EXPECT_EQ(taken({.user = "a", .operations = {"delete"}, .cluster = true}), "delete cluster");
  EXPECT_EQ(taken({.user = "a", .operations = {"delete", "describe"}, .topics = {"t"}, .cluster = true}),
            "delete topic t, describe topic t, describe cluster");
}

TEST(AclWords, name_what_a_consumer_and_a_producer_need) {
  EXPECT_EQ(taken({.user = "a", .operations = {"consume"}, .topics = {"orders"}, .groups = {"billing"}}),
            "read topic orders, read group billing");
  EXPECT_EQ(taken({.user = "a", .operations = {"produce"}, .topics = {"orders"}, .transactional_ids = {"t"}}),
            "write topic orders, create topic orders, write transactional id t");
  EXPECT_EQ(taken({.user = "a", .operations = {"consume"}, .topics = {"orders"}}),
            "consume needs --topic and --group; use 'read' for a consumer without a consumer group");
  EXPECT_EQ(taken({.user = "a", .operations = {"produce"}, .groups = {"billing"}}), "produce needs --topic");
}

TEST(AclWords, give_a_resource_what_can_be_done_to_it) {
  EXPECT_EQ(taken({.user = "a", .operations = {"read", "write"}, .topics = {"t"}, .groups = {"g"}}),
            "read topic t, write topic t, read group g");
  EXPECT_EQ(taken({.user = "a", .operations = {"write"}, .groups = {"g"}}),
            "ACL operation 'write' does not apply to a group");
  EXPECT_EQ(taken({.user = "a", .operations = {"write"}, .topics = {"t"}, .groups = {"g"}}),
            "ACL operation 'write' does not apply to a group");
  EXPECT_EQ(taken({.user = "a", .operations = {"produce"}, .topics = {"t"}, .cluster = true}),
            "ACL operation 'produce' does not apply to a cluster");
}

TEST(AclWords, end_in_a_star_for_all_names_that_begin_so) {
  EXPECT_EQ(taken({.user = "a", .operations = {"read"}, .topics = {"a.*"}}), "read topics a.*");
  EXPECT_EQ(taken({.user = "a", .operations = {"read"}, .groups = {"*"}}), "read all groups");
  const auto resources = resources_in({.groups = {"a*", "a\\x2a", "*", "caf\\xc3"}});
  ASSERT_EQ(resources.size(), 4U);
  EXPECT_EQ(resources[0], (AclResource{auth::ResourceType::group, auth::PatternType::prefixed, "a"}));
  EXPECT_EQ(resources[1], (AclResource{auth::ResourceType::group, auth::PatternType::literal, "a*"}));
  EXPECT_EQ(resources[2], (AclResource{auth::ResourceType::group, auth::PatternType::literal, "*"}));
  EXPECT_EQ(resources[3].name, "caf\xc3");
}

TEST(AclWords, are_for_a_user_at_a_host) {
  const auto rules = acls_in({.user = "*", .operations = {"read"}, .topics = {"t"}, .host = "2001:DB8::0:1"},
                             auth::Permission::deny);
  ASSERT_TRUE(rules.has_value()) << rules.error().message;
  EXPECT_EQ(*rules, (std::set<auth::Acl>{{.type = auth::ResourceType::topic,
                                          .pattern = auth::PatternType::literal,
                                          .resource = "t",
                                          .principal = "User:*",
                                          .host = "2001:db8::1",
                                          .operation = auth::Operation::read,
                                          .permission = auth::Permission::deny}}));
}

TEST(AclWords, that_say_nothing_are_refused_with_what_would) {
  const auto rejected = [](const AclWords& words, const std::string& part) {
    EXPECT_NE(taken(words).find(part), std::string::npos) << taken(words);
  };
  rejected({.user = "a", .operations = {"raed"}, .topics = {"t"}}, "did you mean read?");
  rejected({.user = "a", .operations = {"xyzxyzxyz"}, .topics = {"t"}}, "valid operations are read, write");
  rejected({.user = "a", .operations = {"read"}}, "--topic");
  rejected({.user = "Group:*", .operations = {"read"}, .topics = {"t"}}, "User:* means all users");
  rejected({.user = "", .operations = {"read"}, .topics = {"t"}}, "User:NAME");
  rejected({.user = "a", .operations = {"read"}, .topics = {""}}, "needs a resource name");
  rejected({.user = "a", .operations = {"read"}, .topics = {"t"}, .host = "web-1"}, "IP address");
}

TEST(AclWords, a_printed_principal_reads_back_as_itself) {
  for (const auto& [principal, text] :
       std::vector<std::pair<std::string, std::string>>{{"User:ann", "ann"},
                                                        {"User:*", "*"},
                                                        {"Group:ops", "Group:ops"},
                                                        {"User:Group:ops", "User:Group:ops"},
                                                        {"User:User:a", "User:User:a"},
                                                        {"User:spiffe://a/b", "spiffe://a/b"}}) {
    EXPECT_EQ(principal_text(principal), text);
    EXPECT_EQ(principal_in(text), principal);
  }
  EXPECT_EQ(principal_in("User:ann"), "User:ann");
}

}  // namespace
}  // namespace esc::esctl
