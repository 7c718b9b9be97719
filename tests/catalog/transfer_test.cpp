#include "esc/catalog/transfer.h"

#include <gtest/gtest.h>

#include <array>

#include "esc/base/fields.h"
#include "esc/base/prng.h"
#include "esc/catalog/layout.h"
#include "peer/hex.h"

namespace esc::catalog {
namespace {

// The catalog of one node, which fetches from others and serves them.
struct TransferNode {
  explicit TransferNode(TransferLimits limits = {.response_bytes = 150, .retained_bytes = 400})
      : sender(limits) {}

  void take(const Update& update) {
    ASSERT_GT(update.index, catalog.applied());
    if (update.is_snapshot) {
      ASSERT_TRUE(catalog.load(update.bytes));
      ++snapshots;
    } else {
      catalog.apply(update.index, update.bytes);
    }
    sender.add(update);
  }
  // Adds one user at every second index.
  void commit(std::size_t name_bytes = 1) {
    const Index index = catalog.applied() + 2;
    take({index,
          encode(command::SetUser{{.name = std::string(name_bytes, 'x') + std::to_string(index.value())}})});
  }
  TransferResponse ask(TransferNode& other) const {
    return other.sender.respond(other.catalog, receiver.request(catalog));
  }
  void receive(const TransferResponse& response) {
    ASSERT_TRUE(receiver.take(catalog, response));
    while (const auto update = receiver.next(catalog.applied())) take(*update);
  }
  int catch_up(TransferNode& other) {
    int requests = 0;
    for (; catalog.applied() < other.catalog.applied() && requests < 10'000; ++requests) receive(ask(other));
    return requests;
  }

  Catalog catalog;
  CatalogSender sender;
  CatalogReceiver receiver;
  int snapshots = 0;
};

TEST(CatalogTransfer, begins_with_a_snapshot_in_parts_and_continues_with_commands) {
  TransferNode source;
  TransferNode node;
  for (int i = 0; i < 30; ++i) source.commit();
  EXPECT_GT(node.catch_up(source), 3);
  source.commit();
  source.commit();
  EXPECT_EQ(node.catch_up(source), 1);
  EXPECT_EQ(node.snapshots, 1);
  EXPECT_EQ(node.catalog.users().size(), 32U);
  EXPECT_EQ(node.ask(source), TransferResponse());
}

TEST(CatalogTransfer, sends_a_snapshot_for_a_large_command_and_for_forgotten_ones) {
  TransferNode source;
  TransferNode node;
  source.commit();
  node.catch_up(source);
  source.commit(200);
  node.catch_up(source);
  EXPECT_EQ(node.snapshots, 2);
  for (int i = 0; i < 20; ++i) source.commit();
  node.catch_up(source);
  EXPECT_EQ(node.snapshots, 3);
}

TEST(CatalogTransfer, finishes_a_snapshot_although_the_catalog_keeps_changing) {
  TransferNode source;
  TransferNode node;
  for (int i = 0; i < 100; ++i) source.commit();
  for (int i = 0; i < 100 && node.snapshots == 0; ++i) {
    node.receive(node.ask(source));
    source.commit();
  }
  EXPECT_EQ(node.snapshots, 1);
}

TEST(CatalogTransfer, never_skips_a_command_with_any_order_of_responses_from_any_node) {
  Prng prng(1);
  std::array<TransferNode, 4> nodes;
  std::vector<TransferResponse> earlier;
  for (int step = 0; step < 4'000; ++step) {
    TransferNode& node = nodes[1 + prng.below(3)];
    if (prng.chance(1, 40)) nodes[0].commit(prng.chance(1, 20) ? 200 : 1);
    if (prng.chance(1, 500)) node = TransferNode();
    if (prng.chance(1, 50)) nodes[0].sender.drop_snapshot();
    earlier.push_back(node.ask(nodes[prng.chance(9, 10) ? 0 : prng.below(4)]));
    node.receive(prng.chance(1, 20) ? earlier[prng.below(earlier.size())] : earlier.back());
    ASSERT_EQ(node.catalog.users().size(), node.catalog.applied().value() / 2) << step;
  }
  for (TransferNode& node : nodes) {
    node.catch_up(nodes[0]);
    EXPECT_EQ(node.catalog.applied(), nodes[0].catalog.applied());
  }
}

TEST(CatalogTransfer, rejects_malformed_content) {
  TransferNode node;
  node.commit();
  EXPECT_FALSE(node.receiver.take(node.catalog, {.previous = Index(2), .commands = {{Index(3), "\xff"}}}));
  EXPECT_FALSE(
      node.receiver.take(node.catalog, {.snapshot = {.index = Index(3), .total_bytes = 1, .bytes = "x"}}));
  EXPECT_EQ(node.receiver.state(), nullptr);
}

TEST(CatalogTransfer, has_the_documented_bytes) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  write_fields(writer, TransferRequest{Index(1), FeatureLevel(4), Index(2), 3});
  EXPECT_EQ(peer::hex(bytes),
            "0100000000000000"
            "0400"
            "0200000000000000"
            "0300000000000000");
  bytes.clear();
  write_fields(
      writer, TransferResponse{Term(1), FeatureLevel(4), Index(2), {{Index(3), "a"}}, {Index(5), 6, 7, "b"}});
  EXPECT_EQ(
      peer::hex(bytes),
      "010000000000000004000200000000000000010000000300000000000000010000006105000000000000000600000000000000"
      "07000000000000000100000062");
}

TEST(Layout, survives_encoding_and_detects_every_changed_byte) {
  const Layout layout{.index = Index(9),
                      .level = FeatureLevel(4),
                      .nodes = {.nodes = {{.node = NodeId(2), .peer_host = "a"}}, .removed = {NodeId(1)}},
                      .placements = {{kCatalogGroup, {.nodes = {NodeId(2)}, .since = Index(7)}}}};
  const std::vector<std::byte> bytes = encode_layout(layout);
  EXPECT_EQ(decode_layout(bytes).value(), layout);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::vector<std::byte> damaged = bytes;
    damaged[i] ^= std::byte{1};
    EXPECT_FALSE(decode_layout(damaged)) << i;
    EXPECT_FALSE(decode_layout(ByteView(bytes).first(i))) << i;
  }
}

}  // namespace
}  // namespace esc::catalog
