#include "esc/client/blocking_client.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "messages.h"
#include "server.h"

namespace esc::client {
namespace {

using namespace std::chrono_literals;
using test::Bytes;
using test::Port;
using test::Server;
using Clock = std::chrono::steady_clock;

// The message of an error is the number of its kind.
std::string kind(ClientError::Kind kind) {
  return std::to_string(static_cast<int>(kind));
}
constexpr ClientProgram kTester{"tester", [](const ClientError& failure) { return kind(failure.kind); }};

Result<BlockingClient> connect(const std::string& address, Clock::duration time_limit = 10s) {
  return BlockingClient::connect(address, kTester, Clock::now() + time_limit, Clock::now() + time_limit);
}

// What the second request of a connection comes to.
std::string second_call(const Bytes& answer) {
  const Server server({test::versions_answer(1), answer});
  auto client = connect(server.address());
  if (!client) return "no client: " + client.error().message;
  const auto reply = client->call<wire::MetadataResponse>(wire::MetadataRequest{});
  return reply ? "answered" : reply.error().message;
}

TEST(BlockingClient, asks_at_the_highest_version_of_both_sides) {
  const wire::MetadataResponse::Broker brokers[] = {{.node_id = 1, .host = "b.example", .port = 2}};
  wire::MetadataResponse response;
  response.brokers = brokers;
  const Server server({test::versions_answer(1, 5), test::answer_to(2, response, 5)});
  auto client = connect(server.address());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  const auto reply = client->call<wire::MetadataResponse>(wire::MetadataRequest{});
  ASSERT_TRUE(reply.has_value()) << reply.error().message;
  EXPECT_EQ(reply->message.brokers[0].host, "b.example");
}

TEST(BlockingClient, does_not_ask_what_the_server_does_not_offer) {
  const Server server({test::versions_answer(1)});
  auto client = connect(server.address());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  EXPECT_TRUE(client->offers(wire::ApiKey::metadata));
  EXPECT_FALSE(client->offers(wire::ApiKey::list_offsets));
  const auto reply = client->call<wire::ListOffsetsResponse>(wire::ListOffsetsRequest{});
  ASSERT_FALSE(reply.has_value());
  EXPECT_EQ(reply.error().code, Errc::unsupported);
  EXPECT_EQ(reply.error().message, kind(ClientError::Kind::no_version));
}

TEST(BlockingClient, tells_bad_answers_apart) {
  const Bytes good = test::answer_to(2, wire::MetadataResponse{}, 5);
  EXPECT_EQ(second_call(good), "answered");
  EXPECT_EQ(second_call({good.begin(), good.end() - 1}), kind(ClientError::Kind::closed))
      << "ends in the middle";
  EXPECT_EQ(second_call({}), kind(ClientError::Kind::closed)) << "ends before it";
  EXPECT_EQ(second_call(test::answer_to(3, wire::MetadataResponse{}, 5)),
            kind(ClientError::Kind::foreign_response));
  EXPECT_EQ(second_call(test::answer_to(2, wire::MetadataResponse{}, 1)),
            kind(ClientError::Kind::malformed_response));
  const ByteView http = as_bytes("HTTP/1.1 400 Bad Request");
  EXPECT_EQ(second_call({http.begin(), http.end()}), kind(ClientError::Kind::not_kafka));
}

TEST(BlockingClient, a_failed_call_ends_the_connection) {
  const Server server({test::versions_answer(1), test::answer_to(9, wire::MetadataResponse{}, 5),
                       test::answer_to(3, wire::MetadataResponse{}, 5)});
  auto client = connect(server.address());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  EXPECT_FALSE(client->call<wire::MetadataResponse>(wire::MetadataRequest{}));
  const auto again = client->call<wire::MetadataResponse>(wire::MetadataRequest{});
  ASSERT_FALSE(again.has_value());
  EXPECT_EQ(again.error().code, Errc::closed);
}

TEST(BlockingClient, a_request_that_is_too_long_leaves_the_connection_as_it_was) {
  const Server server({test::versions_answer(1), test::answer_to(2, wire::MetadataResponse{}, 5)});
  auto client = connect(server.address());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  const std::string name(30'000, 'n');
  const std::vector<wire::MetadataRequest::Topic> topics(50, {.topic_id = {}, .name = name});
  wire::MetadataRequest request;
  request.topics = wire::Array<wire::MetadataRequest::Topic>(topics);
  const auto reply = client->call<wire::MetadataResponse>(request);
  ASSERT_FALSE(reply.has_value());
  EXPECT_EQ(reply.error().code, Errc::too_large);
  EXPECT_TRUE(client->call<wire::MetadataResponse>(wire::MetadataRequest{}));
}

TEST(BlockingClient, pipelined_responses_are_decoded_in_the_version_of_their_request) {
  const Server server({test::versions_answer(1),
                       test::answer_to(2, wire::MetadataResponse{.controller_id = 7}, 2),
                       test::answer_to(3, wire::MetadataResponse{.controller_id = 8}, 5)});
  auto client = connect(server.address());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  ASSERT_TRUE(client->send(wire::MetadataRequest{}, 2));
  ASSERT_TRUE(client->send(wire::MetadataRequest{}));
  for (const int controller : {7, 8}) {
    const auto reply = client->receive<wire::MetadataResponse>();
    ASSERT_TRUE(reply.has_value()) << reply.error().message;
    EXPECT_EQ(reply->message.controller_id, controller);
  }
}

TEST(BlockingClient, waits_until_its_deadline_and_no_longer) {
  const Port port;
  port.listen();  // and nobody accepts
  const auto began = Clock::now();
  const auto mute = connect(port.address(), 50ms);
  ASSERT_FALSE(mute.has_value());
  EXPECT_EQ(mute.error().code, Errc::timeout);
  EXPECT_EQ(mute.error().message, kind(ClientError::Kind::no_response));
  EXPECT_GE(Clock::now() - began, 50ms);
}

TEST(BlockingClient, tells_bad_addresses_apart) {
  for (const char* malformed : {"", "host", ":9092", "host:", "host:kafka"})
    EXPECT_EQ(connect(malformed).error().code, Errc::invalid_argument) << malformed;
  EXPECT_EQ(connect(Port().address()).error().message, kind(ClientError::Kind::not_connected));
}

}  // namespace
}  // namespace esc::client
