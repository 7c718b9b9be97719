#include "esc/host/descriptors.h"

#include <gtest/gtest.h>

namespace esc::host {
namespace {

TEST(Descriptors, leave_files_their_share) {
  EXPECT_EQ(connections_of_core(1'000'000, 2, 2048, 10'000), 10'000u);
  EXPECT_EQ(connections_of_core(8192, 1, 2048, 10'000), 8192u - 2048 - 256);
  EXPECT_EQ(connections_of_core(4096, 1, 2048, 10'000), 2048u) << "half, when there are few";
  EXPECT_EQ(connections_of_core(4096, 4, 2048, 10'000), 512u);
  EXPECT_EQ(connections_of_core(4096, 1, 2048, 100), 100u);
}

}  // namespace
}  // namespace esc::host
