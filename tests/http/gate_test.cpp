// Tests which credentials HTTP accepts when authentication is required, and for how long.
#include "../../src/http/auth/authenticator.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>
#include <utility>

#include "async_client/door.h"
#include "esc/base/base64.h"

namespace esc::http {
namespace {

using async_client::test::Acceptor;
using async_client::test::kSecret;
using wire::ErrorCode;

ops::HttpRequest request_with(const std::string& field, const std::string& value) {
  return {.method = "GET", .target = "/api/state", .fields = {{field, value}}, .body = {}};
}

ops::HttpRequest basic(const std::string& user, const std::string& password) {
  return request_with("Authorization", "Basic " + to_base64(user + ":" + password));
}

template <class T>
Task<void> keep(Task<T> task, std::optional<T>& outcome) {
  outcome.emplace(co_await task);
}

// One node after the other, with the same broker.
struct GateTest : testing::Test {
  explicit GateTest(std::optional<ErrorCode> handshake = ErrorCode::none) : door(kSecret, handshake) {
    options.requires_authentication = [this] { return requires_authentication; };
    options.cluster_id = "orders";
    options.kafka_address = [this] { return door.address(); };
    options.time = [this] { return now; };
    door.set_user("ann", {.password = "secret", .mark = "first"});
    another_node();
  }
  // It remembers nothing, and knows the secret of the cluster.
  void another_node() {
    http_authenticator.reset();
    nodes.emplace(connector);
    http_authenticator.emplace(options, *nodes, connector.password());
  }

  template <class T>
  T finish(Task<T> task) {
    std::optional<T> outcome;
    Tasks tasks;
    tasks.run(keep(std::move(task), outcome));
    context.restart();
    context.run();
    return std::move(*outcome);
  }
  // The user, or the status.
  std::string enter(const ops::HttpRequest& request) {
    const auto visitor = finish(http_authenticator->enter(request));
    return visitor ? visitor->user : std::to_string(visitor.error().status);
  }
  // As a browser sends back what it got.
  ops::HttpRequest log_in(const std::string& user, const std::string& password) {
    const ops::HttpRequest page{.method = "POST", .target = "/api/session", .fields = {}, .body = {}};
    const auto field = finish(http_authenticator->log_in(page, user, password));
    EXPECT_TRUE(field) << field.error().message;
    return request_with("Cookie",
                        "theme=dark; " + field->at(0).value.substr(0, field->at(0).value.find(';')));
  }

  bool requires_authentication = true;
  WallMs now = 1'800'000'000'000;
  Acceptor door;
  boost::asio::io_context context;
  SiteOptions options;
  async_client::Connector connector{context, {.secret = std::string(kSecret)}};
  std::optional<Kafka> nodes;
  std::optional<HttpAuthenticator> http_authenticator;
};

TEST_F(GateTest, the_broker_judges_a_password_once) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(enter(basic("ann", "secret")), "ann");
  EXPECT_EQ(door.logins_of("ann"), 1);
  EXPECT_EQ(enter(basic("ann", "Secret")), "401");
  EXPECT_EQ(enter(basic("bob", "secret")), "401");
  EXPECT_EQ(enter({.method = "GET", .target = "/", .fields = {}, .body = {}}), "401");
  EXPECT_EQ(enter(basic("ann", "secret")), "ann") << "failures of other clients have no effect";
  EXPECT_EQ(door.logins_of("ann"), 1);
}

TEST_F(GateTest, nobody_is_asked_where_no_login_is_needed) {
  requires_authentication = false;
  EXPECT_EQ(enter(basic("ann", "wrong")), "");
  EXPECT_EQ(door.node_logins(), 0);
}

TEST_F(GateTest, a_session_counts_at_every_node_for_half_a_day) {
  const ops::HttpRequest request = log_in("ann", "secret");
  EXPECT_EQ(enter(request), "ann");
  another_node();
  EXPECT_EQ(enter(request), "ann");
  now += Sessions::kLifeMs - 1;
  EXPECT_EQ(enter(request), "ann");
  now += 1;
  EXPECT_EQ(enter(request), "401");
}

TEST_F(GateTest, a_session_ends_with_the_password_and_with_the_user) {
  const ops::HttpRequest request = log_in("ann", "secret");
  const auto visitor = finish(http_authenticator->enter(request));
  ASSERT_TRUE(visitor);
  door.set_user("ann", {.password = "secret", .mark = "first", .locked = true});
  another_node();
  EXPECT_EQ(enter(request), "401");
  EXPECT_FALSE(finish(http_authenticator->knows(*visitor))) << "streams end, too";
  door.set_user("ann", {.password = "other", .mark = "second"});
  another_node();
  EXPECT_EQ(enter(request), "401");
  EXPECT_EQ(enter(basic("ann", "other")), "ann");
}

TEST_F(GateTest, another_node_is_told_from_whom_a_request_is) {
  const auto visitor = finish(http_authenticator->enter(basic("ann", "secret")));
  ASSERT_TRUE(visitor);
  const std::string pass = http_authenticator->pass_for(*visitor);
  another_node();
  EXPECT_EQ(enter(request_with("Authorization", "Session " + pass)), "ann");
  now += 60'000;
  EXPECT_EQ(enter(request_with("Authorization", "Session " + pass)), "401");
  EXPECT_EQ(http_authenticator->pass_for({}), "");
}

struct GateOfOldBroker : GateTest {
  GateOfOldBroker() : GateTest(ErrorCode::unsupported_sasl_mechanism) {}
};

TEST_F(GateOfOldBroker, a_password_that_nobody_has_judged_is_none) {
  EXPECT_EQ(enter(basic("ann", "secret")), "401");
}

}  // namespace
}  // namespace esc::http
