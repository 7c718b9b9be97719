#include "../../src/controller/node_addresses.h"

#include <gtest/gtest.h>

#include <set>

#include "esc/base/fields.h"

namespace esc::controller {
namespace {

// Node N lives at 10.0.0.N.
NodeRecord living(std::uint32_t id, std::uint32_t at) {
  const std::string host = "10.0.0." + std::to_string(at);
  return {.node = NodeId(id), .host = host, .port = 9092, .peer_host = host, .peer_port = 9192};
}

struct Homes : testing::Test {
  void notify(const NodeRecord& home) {
    std::vector<std::byte> payload;
    ByteWriter writer(payload);
    write_fields(writer, NodeList{.nodes = {home}, .removed = {}});
    homes.on_report(home.node, payload);
  }
  // By node, the last part of where it lives.
  std::string settled() {
    NodeList after = list;
    rejected.clear();
    for (const auto& each : homes.settle(after, [&](NodeId node) { return here.contains(node); }))
      rejected += std::to_string(each.node.value()) + ": " + each.why + "; ";
    std::string text;
    for (const NodeRecord& node : after.nodes) text += node.host.substr(7) + " ";
    return text;
  }
  NodeAddresses homes{living(1, 1)};
  NodeList list{.nodes = {living(1, 1), living(2, 2), living(3, 3)}, .removed = {}};
  std::set<NodeId> here{NodeId(1), NodeId(2), NodeId(3)};
  std::string rejected;
};

TEST_F(Homes, follow_what_each_node_says_of_itself) {
  EXPECT_EQ(settled(), "1 2 3 ");
  notify(living(2, 7));
  EXPECT_EQ(settled(), "1 7 3 ");
  EXPECT_EQ(rejected, "");
  homes.on_report(NodeId(3), {});
  std::vector<std::byte> of_another;
  ByteWriter writer(of_another);
  write_fields(writer, NodeList{.nodes = {living(2, 8)}, .removed = {}});
  homes.on_report(NodeId(3), of_another);
  EXPECT_EQ(settled(), "1 7 3 ") << "nobody speaks for another";
  list.nodes[0] = living(1, 9);
  EXPECT_EQ(settled(), "1 7 3 ") << "the leader has moved, too";
}

TEST_F(Homes, of_those_who_are_away_count_as_remembered) {
  notify(living(2, 7));
  here.erase(NodeId(2));
  EXPECT_EQ(settled(), "1 2 3 ");
}

TEST_F(Homes, an_address_of_another_node_is_refused) {
  notify(living(2, 3));
  EXPECT_EQ(settled(), "1 2 3 ");
  EXPECT_NE(rejected.find(
                "2: the node's configuration file has the address 10.0.0.3:9092, which node 3 already uses"),
            std::string::npos)
      << rejected;
  here.erase(NodeId(3));
  EXPECT_EQ(settled(), "1 3 3 ") << "it may have moved, and tells when it is back";
}

TEST_F(Homes, two_nodes_may_change_places_and_who_is_refused_stays_in_the_way) {
  notify(living(2, 3));
  notify(living(3, 2));
  EXPECT_EQ(settled(), "1 3 2 ");
  notify(living(3, 1));  // where the leader lives
  EXPECT_EQ(settled(), "1 2 3 ");
  EXPECT_NE(rejected.find("3: "), std::string::npos) << rejected;
  EXPECT_NE(rejected.find("2: "), std::string::npos) << rejected;
}

TEST_F(Homes, nobody_can_connect_to_every_address_and_old_nodes_know_no_names) {
  NodeRecord anywhere = living(2, 2);
  anywhere.host = "0.0.0.0";
  notify(anywhere);
  EXPECT_EQ(settled(), "1 2 3 ");
  EXPECT_NE(rejected, "");
  NodeRecord named = living(2, 7);
  named.peer_host = "events-2";
  notify(named);
  EXPECT_EQ(settled(), "1 7 3 ");
}

}  // namespace
}  // namespace esc::controller
