#include "esc/client/cluster.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

namespace esc::client {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;
using Addresses = std::vector<std::string>;
using Broker = wire::MetadataResponse::Broker;
using Partition = wire::MetadataResponse::Partition;

constexpr std::array<Broker, 3> kBrokers = {{{.node_id = 1, .host = "a", .port = 9092},
                                             {.node_id = 2, .host = "b", .port = 9092},
                                             {.node_id = 3, .host = "::1", .port = 9094}}};
constexpr Contacts::Time kNow{};

wire::MetadataResponse metadata_with(std::span<const Broker> brokers, std::int32_t controller = 2) {
  wire::MetadataResponse metadata;
  metadata.brokers = {brokers.data(), brokers.size()};
  metadata.controller_id = controller;
  return metadata;
}

TopicMap map_with(std::vector<std::int32_t> leaders, std::span<const Broker> brokers = kBrokers) {
  std::vector<Partition> partitions;
  for (std::size_t i = leaders.size(); i-- > 0;)  // in no order, as some servers do it
    partitions.push_back({.partition_index = static_cast<std::int32_t>(i), .leader_id = leaders[i]});
  wire::MetadataResponse::Topic topic;
  topic.name = "orders";
  topic.partitions = partitions;
  return map_of(metadata_with(brokers), topic);
}

std::string leader_of(const TopicMap& map, std::int32_t partition) {
  const Node* const leader = map.leader(partition);
  return leader == nullptr ? "nobody" : leader->address;
}

TEST(Cluster, an_address_of_ipv6_has_brackets) {
  EXPECT_EQ(address_text("::1", 9092), "[::1]:9092");
  EXPECT_EQ(address_text("[::1]", 9092), "[::1]:9092");
  EXPECT_EQ(address_text("node-1.example", 9092), "node-1.example:9092");
}

TEST(Cluster, the_controller_is_a_node_of_the_metadata_or_nobody) {
  const wire::MetadataResponse metadata = metadata_with(kBrokers);
  EXPECT_EQ(address_in(metadata, metadata.controller_id), "b:9092");
  EXPECT_EQ(address_in(metadata, -1), "");
}

TEST(Cluster, a_topic_tells_who_leads_each_partition) {
  const TopicMap map = map_with({3, 1, -1, 7});
  EXPECT_EQ(leader_of(map, 0), "[::1]:9094");
  EXPECT_EQ(leader_of(map, 1), "a:9092");
  EXPECT_EQ(leader_of(map, 2), "nobody") << "there is no leader right now";
  EXPECT_EQ(leader_of(map, 3), "nobody") << "the metadata do not have that node";
  EXPECT_EQ(leader_of(map, 4), "nobody") << "there is no such partition";
  EXPECT_EQ(leader_of(map, -1), "nobody");
}

TEST(Cluster, a_topic_is_complete_when_every_partition_can_be_reached) {
  EXPECT_TRUE(map_with({1, 2}).complete());
  EXPECT_FALSE(map_with({1, -1}).complete());
  EXPECT_FALSE(map_with({1, 7}).complete());
  EXPECT_FALSE(map_with({}).complete());
}

TEST(Cluster, a_partition_with_a_number_that_cannot_be_is_left_out) {
  const Partition partitions[] = {{.partition_index = 5, .leader_id = 1},
                                  {.partition_index = -1, .leader_id = 1}};
  wire::MetadataResponse::Topic topic;
  topic.partitions = partitions;
  EXPECT_EQ(map_of(metadata_with(kBrokers), topic).leaders, (std::vector<std::int32_t>{-1, -1}));
}

TEST(Cluster, leaders_that_one_node_does_not_reach_are_told_by_another) {
  TopicMap map = map_with({1, -1, -1}, std::span(kBrokers).first(1));
  map.add(map_with({2, 2, -1}));
  EXPECT_EQ(leader_of(map, 0), "a:9092") << "what is known stays";
  EXPECT_EQ(leader_of(map, 1), "b:9092");
  EXPECT_EQ(leader_of(map, 2), "nobody");
  map.add(map_with({3, 3}));
  EXPECT_EQ(leader_of(map, 2), "nobody") << "that was another topic";
}

TEST(Cluster, old_and_new_brokers_name_the_coordinator) {
  wire::FindCoordinatorResponse old;
  old.host = "a";
  old.port = 1;
  EXPECT_EQ(coordinator_in(old).address, "a:1");
  const wire::FindCoordinatorResponse::Coordinator told[] = {{.host = "b", .port = 2}};
  wire::FindCoordinatorResponse answer;
  answer.coordinators = told;
  EXPECT_EQ(coordinator_in(answer).address, "b:2");
}

TEST(Cluster, without_a_coordinator_the_answer_says_why) {
  const wire::FindCoordinatorResponse::Coordinator told[] = {
      {.host = "", .port = -1, .error_code = ErrorCode::coordinator_not_available}};
  wire::FindCoordinatorResponse answer;
  answer.coordinators = told;
  EXPECT_EQ(coordinator_in(answer).error, ErrorCode::coordinator_not_available);
  EXPECT_EQ(coordinator_in(answer).address, "");
}

TEST(Contacts, those_that_the_user_names_come_before_those_that_metadata_name) {
  Contacts contacts;
  contacts.update_from_metadata(metadata_with(kBrokers));
  const Addresses first = {"x:1", "b:9092"};
  EXPECT_EQ(contacts.in_order(first, kNow), (Addresses{"x:1", "b:9092", "[::1]:9094", "a:9092"}));
}

TEST(Contacts, a_node_that_is_cut_off_names_itself_only_and_the_others_stay) {
  Contacts contacts;
  contacts.update_from_metadata(metadata_with(kBrokers));
  contacts.update_from_metadata(metadata_with(std::span(kBrokers).first(1)));
  EXPECT_EQ(contacts.in_order({}, kNow), (Addresses{"a:9092", "[::1]:9094", "b:9092"}));
}

TEST(Contacts, who_does_not_answer_comes_last_for_a_moment) {
  Contacts contacts;
  const Addresses first = {"a:1", "b:1", "c:1"};
  contacts.avoid("a:1", kNow);
  EXPECT_EQ(contacts.in_order(first, kNow), (Addresses{"b:1", "c:1", "a:1"}));
  contacts.avoid("b:1", kNow + 500ms);
  EXPECT_EQ(contacts.in_order(first, kNow + 500ms), (Addresses{"c:1", "a:1", "b:1"}));
  EXPECT_EQ(contacts.in_order(first, kNow + Contacts::kAvoided), (Addresses{"a:1", "c:1", "b:1"}));
  EXPECT_EQ(contacts.in_order(first, kNow + 2 * Contacts::kAvoided), first);
}

TEST(Contacts, so_many_nodes_are_remembered) {
  Contacts contacts;
  std::vector<Broker> brokers;
  for (std::int32_t i = 0; i < 100; ++i) brokers.push_back({.node_id = i, .host = "a", .port = i});
  contacts.update_from_metadata(metadata_with(brokers));
  const Addresses known = contacts.in_order({}, kNow);
  EXPECT_EQ(known.size(), Contacts::kNodesMax);
  EXPECT_EQ(known.front(), "a:99");
}

}  // namespace
}  // namespace esc::client
