#include "../../src/broker/admin/address_reporter.h"
#include "../../src/controller/node_addresses.h"

#include <gtest/gtest.h>

namespace esc::broker {
namespace {

// Node N lives at 10.0.0.N.
NodeRecord living(std::uint32_t id, std::uint32_t at) {
  const std::string host = "10.0.0." + std::to_string(at);
  return {.node = NodeId(id), .host = host, .port = 9092, .peer_host = host, .peer_port = 9192};
}

TEST(AddressReporter, a_rack_of_the_file_replaces_the_recorded_one_and_no_rack_keeps_it) {
  NodeRecord own = living(1, 1);
  NodeList list{.nodes = {own, living(2, 2)}, .removed = {}};
  list.nodes[0].rack = list.nodes[1].rack = "added";
  const AddressReporter::View view{.now = kSecond, .leader = NodeId(2), .list = &list};
  EXPECT_TRUE(AddressReporter(own).next_update(view).empty());
  own.rack = "configured";
  controller::NodeAddresses leader(living(2, 2));
  leader.on_report(NodeId(1), AddressReporter(own).next_update(view));
  EXPECT_TRUE(leader.settle(list, [](NodeId) { return true; }).empty());
  EXPECT_EQ(list.nodes[0].rack, "configured");
  EXPECT_EQ(list.nodes[1].rack, "added");
  EXPECT_TRUE(AddressReporter(own).next_update(view).empty());
}

TEST(AddressReporter, reports_until_the_node_list_has_the_addresses) {
  AddressReporter homes(living(1, 1));
  NodeList list{.nodes = {living(1, 9), living(2, 2), living(3, 3)}, .removed = {}};
  AddressReporter::View view{.now = kSecond, .leader = NodeId(2), .list = &list};
  const auto next_update = homes.next_update(view);
  ASSERT_FALSE(next_update.empty());
  EXPECT_TRUE(homes.next_update(view).empty()) << "not in every turn";
  homes.on_send_failed();
  EXPECT_EQ(homes.next_update(view), next_update);
  view.leader = NodeId(3);
  EXPECT_EQ(homes.next_update(view), next_update) << "another leader has not heard it";
  view.now += kSecond;
  EXPECT_EQ(homes.next_update(view), next_update);
  list.nodes[0] = living(1, 1);
  view.now += kSecond;
  EXPECT_TRUE(homes.next_update(view).empty());
  // Without a list only the leader knows what its file says.
  const NodeList none;
  view.list = &none;
  view.now += kSecond;
  EXPECT_FALSE(homes.next_update(view).empty());
  controller::NodeAddresses leader(living(2, 2));
  leader.on_report(NodeId(1), next_update);
  NodeList remembered{.nodes = {living(1, 9), living(2, 2)}, .removed = {}};
  EXPECT_TRUE(leader.settle(remembered, [](NodeId) { return true; }).empty());
  EXPECT_EQ(remembered.nodes[0], living(1, 1));
}

}  // namespace
}  // namespace esc::broker
