#include "../../src/app/capacity.h"

#include <gtest/gtest.h>

namespace esc::app {
namespace {

TEST(Capacity, only_a_wal_disk_that_needs_flushes_gets_advice) {
  topo::MemberDisk disk{.name = "sda", .stack = "md0 (raid0)", .cache = topo::WriteCache::without_fua};
  const Finding finding = evaluate_disk(disk, true);
  EXPECT_EQ(finding.grade, Grade::advice);
  EXPECT_TRUE(finding.says.starts_with("sda in md0 (raid0) has a volatile write cache and no FUA"));
  EXPECT_EQ(evaluate_disk(disk, false).grade, Grade::good);
  for (const auto cache :
       {topo::WriteCache::unknown, topo::WriteCache::write_through, topo::WriteCache::with_fua}) {
    disk.cache = cache;
    EXPECT_EQ(evaluate_disk(disk, true).grade, Grade::good);
  }
}

}  // namespace
}  // namespace esc::app
