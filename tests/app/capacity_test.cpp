#include "../../src/app/capacity.h"

#include <gtest/gtest.h>

namespace esc::app {
namespace {

topo::Plan plan_with(std::size_t cores, std::uint32_t side_threads = 1) {
  return {.cores = std::vector<topo::CorePlacement>(cores), .side_threads = side_threads};
}

TEST(Capacity, the_requirements_follow_the_configuration) {
  const host::Requirements needs = requirements_of(Config(), plan_with(8));
  EXPECT_EQ(needs.raft_groups, 8u);
  EXPECT_EQ(needs.wal_bytes_per_raft_group, 256 * kMiB);
  EXPECT_EQ(needs.connections_per_core, 10'000u);
  EXPECT_EQ(needs.files_per_core, 2048u);
  EXPECT_EQ(needs.locked_bytes, 192 * kMiB);
  EXPECT_GT(needs.memory_bytes, 256 * kMiB);
  EXPECT_LT(requirements_of(Config(), plan_with(1)).memory_bytes, 256 * kMiB);
}

TEST(Capacity, the_memory_estimate_counts_the_thread_pools) {
  Config config;
  const auto mebibytes = [&](std::uint32_t side_threads) {
    return requirements_of(config, plan_with(4, side_threads)).memory_bytes / kMiB;
  };
  const std::uint64_t without_tls = mebibytes(4);
  EXPECT_EQ(without_tls - mebibytes(1), 3u * 32);
  config.admin.tls = true;
  EXPECT_EQ(mebibytes(4) - without_tls, 4u);
}

}  // namespace
}  // namespace esc::app
