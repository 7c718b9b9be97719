// How a node's HTTP services come in at brokers, over sockets, with the login that brokers have.
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "door.h"
#include "esc/async_client/kafka.h"

namespace esc::async_client {
namespace {

using test::Door;
using test::kSecret;
using wire::ErrorCode;

constexpr std::string_view kOtherSecret = "the secret of another cluster";

Task<void> knock(Kafka& kafka, std::string address, std::string& outcome) {
  const auto lease = co_await kafka.connect(std::move(address));
  outcome = lease ? "open" : lease.error().message;
}

// "open", or why not.
std::string outcome_at(const Door& door, const std::vector<std::string_view>& secrets,
                       const std::string& acts_for = {}) {
  std::vector<auth::NodeAccess> users;
  for (const std::string_view secret : secrets) users.push_back(auth::node_access(secret));
  boost::asio::io_context context;
  Kafka kafka(context, [] { return std::string(); }, users, {.user = acts_for});
  std::string outcome;
  Tasks tasks;
  tasks.run(knock(kafka, door.address(), outcome));
  context.run();
  return outcome;
}

TEST(Login, a_connection_comes_in_by_the_secret_of_the_cluster) {
  Door door(kSecret);
  EXPECT_EQ(outcome_at(door, {kSecret}), "open");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Login, a_node_says_for_whom_it_acts) {
  Door door(kSecret);
  EXPECT_EQ(outcome_at(door, {kSecret}, "ann"), "open");
  EXPECT_EQ(door.acted_for(), "ann");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Login, a_connection_is_reused_only_for_the_same_user_and_address) {
  Door door(kSecret);
  boost::asio::io_context context;
  const auto pool = std::make_shared<LinkPool>();
  const std::vector users{auth::node_access(kSecret)};
  const auto logins_after = [&](const std::string& user, const std::string& host) {
    Kafka kafka(context, [] { return std::string(); }, users, {user, host}, pool);
    std::string outcome;
    Tasks tasks;
    tasks.run(knock(kafka, door.address(), outcome));
    context.restart();
    context.run();
    return door.node_logins();
  };
  EXPECT_EQ(logins_after("ann", "10.0.0.1"), 1);
  EXPECT_EQ(logins_after("ann", "10.0.0.2"), 2);
  EXPECT_EQ(logins_after("bob", "10.0.0.1"), 3);
  EXPECT_EQ(logins_after("ann", "10.0.0.1"), 3);
  pool->close_idle_since(std::chrono::steady_clock::time_point::max());
  EXPECT_EQ(logins_after("ann", "10.0.0.1"), 4);
}

TEST(Login, another_secret_is_refused_and_named_as_the_cause) {
  Door door(kOtherSecret);
  const std::string outcome = outcome_at(door, {kSecret});
  EXPECT_NE(outcome.find(door.address()), std::string::npos) << outcome;
  EXPECT_NE(outcome.find("is cluster.secret another one there?"), std::string::npos) << outcome;
  EXPECT_EQ(door.node_logins(), 0);
}

TEST(Login, while_the_secret_changes_a_node_with_the_one_before_lets_in) {
  Door door(kOtherSecret);
  EXPECT_EQ(outcome_at(door, {kSecret, kOtherSecret}), "open");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Login, nodes_of_older_releases_need_none) {
  for (const std::optional<ErrorCode> answer :
       {std::optional(ErrorCode::illegal_sasl_state), std::optional(ErrorCode::unsupported_sasl_mechanism),
        std::optional<ErrorCode>()}) {
    Door door(kSecret, answer);
    EXPECT_EQ(outcome_at(door, {kSecret}), "open");
    EXPECT_EQ(door.node_logins(), 0);
  }
}

}  // namespace
}  // namespace esc::async_client
