#include "esc/monitor/permissions.h"

#include <gtest/gtest.h>

#include "esc/monitor/metrics_filter.h"
#include "esc/obs/metrics.h"

namespace esc::monitor {
namespace {

using auth::ResourceType;

auth::Acl describe_acl(ResourceType type, const std::string& name) {
  return {type,
          auth::PatternType::literal,
          name,
          "User:ann",
          "*",
          auth::Operation::describe,
          auth::Permission::allow};
}

TEST(Permissions, a_total_needs_the_wildcard_and_no_denial_at_the_address) {
  const auth::Acl all = describe_acl(ResourceType::topic, "*");
  auth::Acl denial{ResourceType::topic,  auth::PatternType::prefixed, "pay", "User:*", "10.0.0.2",
                   auth::Operation::all, auth::Permission::deny};
  const auto sees_all = [&](const std::string& host, const auth::Acl& own) {
    return Permissions({"ann", host}, {}, {own, denial}).describes_all(ResourceType::topic);
  };
  EXPECT_TRUE(sees_all("10.0.0.1", all));
  EXPECT_FALSE(sees_all("10.0.0.2", all));
  EXPECT_FALSE(sees_all("10.0.0.1", describe_acl(ResourceType::topic, "orders")));
  denial.operation = auth::Operation::write;
  EXPECT_TRUE(sees_all("10.0.0.2", all));
  EXPECT_FALSE(Permissions().describes(ResourceType::topic, "orders"));
}

TEST(Permissions, a_denial_for_a_group_hides_totals_from_its_members_only) {
  auth::Acl denial = describe_acl(ResourceType::topic, "salaries");
  denial.principal = "Group:interns";
  denial.permission = auth::Permission::deny;
  const std::set acls{describe_acl(ResourceType::topic, "*"), denial};
  EXPECT_TRUE(Permissions({"ann", "10.0.0.1"}, {"Group:dev"}, acls).describes_all(ResourceType::topic));
  EXPECT_FALSE(Permissions({"ann", "10.0.0.1"}, {"Group:interns"}, acls).describes_all(ResourceType::topic));
}

TEST(Permissions, metrics_neither_name_nor_count_hidden_resources) {
  const std::string odd = "a\",topic=\"b\\\n\t\\x41} 1";
  obs::Registry registry;
  obs::Scope& scope = registry.scope({});
  const auto lag = [&](const std::string& group, const std::string& topic, std::int64_t value) {
    scope.gauge("esc_consumer_group_lag_events", "Lag.", {{"group", group}, {"topic", topic}}).set(value);
  };
  lag(odd, "orders", 71);
  lag(odd, "salaries", 91);
  lag("payroll", "orders", 92);
  scope.gauge("esc_transactional_ids", "Ids.").set(93);
  scope.gauge("esc_consumer_group_members", "Members.").set(94);
  scope.gauge("esc_limit_used", "Used.", {{"limit", "open_transactions"}}).set(95);
  scope.gauge("esc_limit_used", "Used.", {{"limit", "topics"}}).set(72);
  std::string text;
  registry.write_prometheus(text);
  EXPECT_EQ(visible_metrics(text, Permissions::unrestricted()), text);
  const Permissions ann(
      {"ann", "10.0.0.1"}, {},
      {describe_acl(ResourceType::group, odd), describe_acl(ResourceType::topic, "orders")});
  const std::string visible = visible_metrics(text, ann);
  EXPECT_TRUE(visible.contains(" 71\n") && visible.contains(" 72\n")) << visible;
  EXPECT_FALSE(visible.contains(" 9") || visible.contains("transaction")) << visible;
}

}  // namespace
}  // namespace esc::monitor
