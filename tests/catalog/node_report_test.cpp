#include "esc/catalog/node_report.h"

#include <gtest/gtest.h>

#include "peer/hex.h"

namespace esc::catalog {
namespace {

NodeReport example_report() {
  return {
      .wall_ms = 1,
      .data_disk = {.total_bytes = 100, .free_bytes = 50},
      .load_percent = {7},
      .replicas =
          {{.group = RaftGroupId(2), .core = CoreId(0), .incarnation = 9, .bytes = 4096, .fence = Fence(4)}},
      .led = {{.group = RaftGroupId(2),
               .term = Term(5),
               .configuration_index = Index(17),
               .members = {{.node = NodeId(3), .incarnation = 9, .voter = true}},
               .in_sync = {NodeId(3)},
               .catalog_index = Index(12),
               .partition_max = PartitionId(8),
               .parent = RaftGroupId(1),
               .origin_settled = true}},
      .catalog_index = Index(13),
      .catalog_term = Term(6),
      .file_factor = 3,
      .lease = LeaseState::held,
      .catalog_fence = Fence(5),
      .file_values = settings::Overrides{{"k", "v"}}};
}

TEST(NodeReport, has_the_documented_bytes) {
  const std::vector<std::byte> bytes = encode_node_report(example_report());
  EXPECT_EQ(peer::hex(bytes),
            "010000000000000064000000000000003200000000000000000000000000000000000000000000000100000007"
            "010000000200000000000000090000000000000000100000000000000100000002000000050000000000000011"
            "00000000000000010000000300000009000000000000000101000000030000000c00000000000000"
            "0800000001000000010d00000000000000060000000000000003"
            "0105000000000000000101000000010000006b01000000760400000000000000");
  EXPECT_EQ(decode_node_report(bytes), example_report());
}

TEST(NodeReport, ignores_appended_fields_and_rejects_missing_ones) {
  std::vector<std::byte> bytes = encode_node_report(example_report());
  const std::size_t of_level_4 = bytes.size() - 32;
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(decode_node_report(ByteView(bytes).first(size)).has_value(), size == of_level_4) << size;
  bytes.push_back(std::byte{1});
  EXPECT_EQ(decode_node_report(bytes), example_report());
}

TEST(NodeReport, rejects_values_that_metadata_cannot_show) {
  const auto accepts = [](Term term, std::vector<NodeId> in_sync) {
    const NodeReport report{.led = {{.term = term, .in_sync = std::move(in_sync)}}};
    return decode_node_report(encode_node_report(report)).has_value();
  };
  EXPECT_TRUE(accepts(Term(INT32_MAX), {}));
  EXPECT_FALSE(accepts(Term(INT32_MAX).next(), {}));
  EXPECT_FALSE(accepts(Term(0), {}));
  EXPECT_FALSE(accepts(Term(1), {NodeId(2), NodeId(2)}));
}

}  // namespace
}  // namespace esc::catalog
