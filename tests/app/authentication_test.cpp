#include "../../src/app/authentication.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "esc/auth/node_access.h"

namespace esc::app {
namespace {

TEST(ListenerRules, follow_the_configuration_and_the_nodes_own_socket_comes_last) {
  Config config;
  config.kafka.login = true;
  config.kafka.listen = {"0.0.0.0", 9092};
  config.kafka.listeners = *parse_listeners("a=0.0.0.0:9093/a:9093/tls,b=[::1]:9094/login,c=10.0.0.1:9095");
  const std::vector<broker::ListenerRules> rules = listener_rules(config);
  ASSERT_EQ(rules.size(), 5u);
  EXPECT_TRUE(rules[0].requires_authentication);
  EXPECT_FALSE(rules[0].is_private) << "passwords would pass where others can read them";
  EXPECT_FALSE(rules[1].requires_authentication);
  EXPECT_TRUE(rules[1].is_private) << "TLS";
  EXPECT_TRUE(rules[2].requires_authentication);
  EXPECT_TRUE(rules[2].is_private) << "this machine only";
  EXPECT_FALSE(rules[3].requires_authentication || rules[3].is_private);
  for (std::size_t i = 0; i < 4; ++i) EXPECT_FALSE(rules[i].of_administrators);
  EXPECT_TRUE(rules[4].of_administrators);
  EXPECT_FALSE(rules[4].requires_authentication);
}

TEST(OpenAddresses, are_those_where_others_need_no_login) {
  Config config;
  config.admin.listen = HostPort{"127.0.0.1", 9644};
  EXPECT_EQ(open_addresses(config), std::vector<std::string>()) << "only this machine reaches them";
  config.kafka.listen = {"0.0.0.0", 9092};
  config.kafka.listeners = *parse_listeners("a=0.0.0.0:9093/a:9093/tls,b=0.0.0.0:9094/login,c=[::1]:9095");
  EXPECT_EQ(open_addresses(config), (std::vector<std::string>{"0.0.0.0:9092", "0.0.0.0:9093"}));
  config.admin.listen = HostPort{"0.0.0.0", 9644};
  EXPECT_EQ(open_addresses(config).size(), 2U) << "health and metrics only";
  config.http.allow_read = true;
  EXPECT_EQ(open_addresses(config).size(), 3U);
  config.dynamic.authorization = settings::AuthorizationMode::on;
  EXPECT_EQ(open_addresses(config).size(), 0U);
  config.dynamic.authorization = settings::AuthorizationMode::observe;
  config.kafka.login = true;
  EXPECT_EQ(open_addresses(config), std::vector<std::string>{"0.0.0.0:9093"});
  config.kafka.listeners[0].certificates = tls::CertificatePolicy::require;
  EXPECT_EQ(open_addresses(config), std::vector<std::string>());
}

TEST(NodeUsers, know_the_clusters_secrets) {
  const std::vector<catalog::User> users = node_users("0123456789abcdef", "fedcba9876543210");
  ASSERT_EQ(users.size(), 2u);
  for (std::size_t i = 0; i < 2; ++i) {
    const auth::NodeAccess access = auth::node_access(i == 0 ? "0123456789abcdef" : "fedcba9876543210");
    EXPECT_EQ(users[i].name, access.user);
    EXPECT_TRUE(users[i].administrator);
    ASSERT_EQ(users[i].credentials.size(), 1u);
    EXPECT_TRUE(auth::is_password_of(users[i].credentials[0], access.password));
    EXPECT_FALSE(auth::is_password_of(users[i].credentials[0], "0123456789abcdef"));
  }
  EXPECT_NE(users[0].name, users[1].name);
  EXPECT_NE(users[0].credentials[0].salt, users[1].credentials[0].salt);
  EXPECT_EQ(node_users("0123456789abcdef", "").size(), 1u);
  EXPECT_TRUE(node_users("0123456789abcdef", "fedcba9876543210") == users)
      << "they are the same on all nodes";
}

TEST(NodeUsers, of_a_single_node_have_a_secret_that_nobody_can_guess) {
  const Config single;
  EXPECT_EQ(secret_of_services(single).size(), 32u);
  EXPECT_NE(secret_of_services(single), secret_of_services(single));
  Config member;
  member.cluster.secret = "0123456789abcdef";
  EXPECT_EQ(secret_of_services(member), member.cluster.secret);
}

}  // namespace
}  // namespace esc::app
