#include "esc/client/blocking_cluster.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "messages.h"
#include "server.h"

namespace esc::client {
namespace {

using namespace std::chrono_literals;
using test::Bytes;
using test::Port;
using test::Server;
using Clock = std::chrono::steady_clock;

constexpr std::int16_t kVersion = 5;
constexpr ClientProgram kAddressTester{"tester", [](const ClientError& failure) { return failure.address; }};

// What a node tells of a topic with one partition; the answer to this request of a connection.
Bytes told(std::int32_t controller, std::int32_t leader, std::int32_t request = 2) {
  const wire::MetadataResponse::Broker brokers[] = {{.node_id = 1, .host = "a", .port = 1},
                                                    {.node_id = 2, .host = "b", .port = 2}};
  const wire::MetadataResponse::Partition partitions[] = {{.partition_index = 0, .leader_id = leader}};
  wire::MetadataResponse::Topic topic;
  topic.name = "orders";
  topic.partitions = partitions;
  wire::MetadataResponse metadata;
  metadata.brokers = brokers;
  metadata.controller_id = controller;
  metadata.topics = {&topic, 1};
  return test::answer_to(request, metadata, kVersion);
}

Deadline soon() {
  return Clock::now() + 10s;
}

TEST(BlockingCluster, a_dead_node_and_one_without_a_controller_are_passed_over) {
  const Port dead;
  const Server lost({test::versions_answer(1, kVersion), told(-1, -1)});
  const Server sound({test::versions_answer(1, kVersion), told(2, 1)});
  BlockingCluster cluster({dead.address(), lost.address(), sound.address()}, kAddressTester);
  const auto client = cluster.any(soon());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  EXPECT_EQ(client->address(), sound.address());
}

TEST(BlockingCluster, a_node_without_a_controller_is_better_than_none) {
  const Server lost({test::versions_answer(1, kVersion), told(-1, -1)});
  const Port dead;
  BlockingCluster cluster({lost.address(), dead.address()}, kAddressTester);
  const auto client = cluster.any(soon());
  ASSERT_TRUE(client.has_value()) << client.error().message;
  EXPECT_EQ(client->address(), lost.address());
}

TEST(BlockingCluster, says_why_no_node_can_be_asked) {
  const Port dead;
  BlockingCluster cluster({dead.address()}, kAddressTester);
  const auto client = cluster.any(soon());
  ASSERT_FALSE(client.has_value());
  EXPECT_EQ(client.error().message, dead.address());
  EXPECT_EQ(client.error().code, Errc::closed);
}

TEST(BlockingCluster, a_leader_that_one_node_does_not_reach_is_found_by_the_next) {
  const Server first({test::versions_answer(1, kVersion), told(2, -1), told(2, -1, 3)});
  const Server second({test::versions_answer(1, kVersion), told(2, 1)});
  BlockingCluster cluster({first.address(), second.address()}, kAddressTester);
  const auto topic = cluster.find_topic("orders", soon(), BlockingCluster::View::of_all);
  ASSERT_TRUE(topic.has_value()) << topic.error().message;
  ASSERT_NE(topic->leader(0), nullptr);
  EXPECT_EQ(topic->leader(0)->address, "a:1");
}

TEST(BlockingCluster, one_node_is_enough_for_who_does_not_want_to_wait) {
  const Server first({test::versions_answer(1, kVersion), told(2, -1), told(2, -1, 3)});
  const Port dead;
  BlockingCluster cluster({first.address(), dead.address()}, kAddressTester);
  const auto topic = cluster.find_topic("orders", soon(), BlockingCluster::View::of_one);
  ASSERT_TRUE(topic.has_value()) << topic.error().message;
  EXPECT_EQ(topic->leaders, (std::vector<std::int32_t>{-1}));
}

}  // namespace
}  // namespace esc::client
