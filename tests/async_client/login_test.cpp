// How a node's HTTP services come in at brokers, over sockets, with the login that brokers have.
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>
#include <utility>

#include "door.h"
#include "esc/async_client/kafka.h"
#include "tls/certificate.h"

namespace esc::async_client {
namespace {

using test::Acceptor;
using test::kSecret;
using wire::ErrorCode;

constexpr std::string_view kOtherSecret = "the secret of another cluster";

Task<void> knock(Kafka& kafka, std::string address, std::string& outcome) {
  const auto lease = co_await kafka.connect(std::move(address));
  outcome = lease ? "open" : lease.error().message;
}

// "open", or why not.
std::string outcome_at(const Acceptor& door, Connector& connector, const Caller& caller = {}) {
  Kafka kafka(connector, caller);
  std::string outcome;
  Tasks tasks;
  tasks.run(knock(kafka, door.address(), outcome));
  connector.context().restart();
  connector.context().run();
  return outcome;
}

ConnectorOptions node_with(std::string_view secret, std::string_view previous = {}, bool tls = false) {
  return {.secret = std::string(secret), .previous_secret = std::string(previous), .tls = tls};
}

std::string outcome_at(const Acceptor& door, const ConnectorOptions& options,
                       const std::string& acts_for = {}) {
  boost::asio::io_context context;
  Connector connector(context, options);
  return outcome_at(door, connector, {.user = acts_for});
}

// The certificate is self-signed, so a client can trust the server only by the key.
std::unique_ptr<tls::Credentials> credentials_with(std::string_view secret,
                                                   tls::KeyUse use = tls::KeyUse::internal_clients) {
  auto credentials = std::make_unique<tls::Credentials>(std::make_shared<tls::LinkKeys>(secret, "", use));
  const tls::test::Pem pem = tls::test::make_certificate();
  EXPECT_TRUE(credentials->use(pem.certificate, pem.key));
  return credentials;
}

TEST(Authentication, a_connection_comes_in_by_the_secret_of_the_cluster) {
  Acceptor door(kSecret);
  EXPECT_EQ(outcome_at(door, node_with(kSecret)), "open");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Authentication, a_node_says_for_whom_it_acts) {
  Acceptor door(kSecret);
  EXPECT_EQ(outcome_at(door, node_with(kSecret), "ann"), "open");
  EXPECT_EQ(door.acted_for(), "ann");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Authentication, a_connection_is_reused_only_for_the_same_user_and_address) {
  Acceptor door(kSecret);
  boost::asio::io_context context;
  const auto pool = std::make_shared<LinkPool>();
  Connector connector(context, node_with(kSecret));
  const auto logins_after = [&](const std::string& user, const std::string& host) {
    Kafka kafka(connector, {user, host}, pool);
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

TEST(Authentication, another_secret_is_refused_and_named_as_the_cause) {
  Acceptor door(kOtherSecret);
  const std::string outcome = outcome_at(door, node_with(kSecret));
  EXPECT_NE(outcome.find(door.address()), std::string::npos) << outcome;
  EXPECT_NE(outcome.find("the same cluster.secret"), std::string::npos) << outcome;
  EXPECT_EQ(door.node_logins(), 0);
}

TEST(Authentication, while_the_secret_changes_a_node_with_the_one_before_lets_in) {
  Acceptor door(kOtherSecret);
  EXPECT_EQ(outcome_at(door, node_with(kSecret, kOtherSecret)), "open");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Authentication, nodes_of_older_releases_need_none) {
  for (const std::optional<ErrorCode> answer :
       {std::optional(ErrorCode::illegal_sasl_state), std::optional(ErrorCode::unsupported_sasl_mechanism),
        std::optional<ErrorCode>()}) {
    Acceptor door(kSecret, answer);
    EXPECT_EQ(outcome_at(door, node_with(kSecret)), "open");
    EXPECT_EQ(door.node_logins(), 0);
  }
}

TEST(Authentication, nodes_connect_whether_or_not_each_has_tls_and_declare_plaintext) {
  const auto credentials = credentials_with(kSecret);
  for (const bool server_tls : {false, true}) {
    for (const bool client_tls : {false, true}) {
      Acceptor door(kSecret, ErrorCode::none, server_tls ? credentials.get() : nullptr);
      boost::asio::io_context context;
      Connector connector(context, node_with(kSecret, {}, client_tls));
      for (int i = 0; i < 3; ++i) EXPECT_EQ(outcome_at(door, connector), "open");
      EXPECT_EQ(door.node_logins(), 3);
      EXPECT_EQ(door.declared_plaintext(), !server_tls);
      EXPECT_EQ(door.accepted(), server_tls == client_tls ? 3 : 4) << "only the first attempt may fail";
    }
  }
}

TEST(Authentication, tls_falls_back_to_the_previous_secret) {
  const auto credentials = credentials_with(kOtherSecret);
  Acceptor door(kOtherSecret, ErrorCode::none, credentials.get());
  EXPECT_EQ(outcome_at(door, node_with(kSecret, kOtherSecret, true)), "open");
  EXPECT_EQ(door.node_logins(), 1);
}

TEST(Authentication, a_tls_server_without_the_key_gets_no_request) {
  for (const auto& credentials :
       {credentials_with(kOtherSecret), credentials_with(kSecret, tls::KeyUse::peer_links)}) {
    Acceptor door(kSecret, ErrorCode::none, credentials.get());
    const std::string outcome = outcome_at(door, node_with(kSecret, {}, true));
    EXPECT_NE(outcome.find("the same cluster.secret"), std::string::npos) << outcome;
    EXPECT_EQ(door.node_logins(), 0);
    EXPECT_EQ(door.accepted(), 1);
  }
}

TEST(Authentication, a_node_with_tls_rejects_a_plaintext_server_that_skips_scram) {
  Acceptor door(kOtherSecret, std::nullopt);
  const std::string outcome = outcome_at(door, node_with(kSecret, {}, true));
  EXPECT_NE(outcome.find("does not offer SCRAM"), std::string::npos) << outcome;
}

}  // namespace
}  // namespace esc::async_client
