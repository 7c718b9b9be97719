#include "esc/shard/read_limit.h"

#include <gtest/gtest.h>

namespace esc::shard {
namespace {

class ReadLimitTest : public ::testing::Test {
 protected:
  // One core writes with the given latency. Returns the factor of another core, which writes nothing.
  std::uint32_t write_for(Nanos duration, std::uint64_t latency_us) {
    for (const Nanos end = now_ + duration; now_ < end;) {
      now_ += ReadLimit::kSampleInterval;
      totals_.count += 10;
      totals_.nanos += 10'000 * latency_us;
      writer_.sample(now_, totals_, slow_at_);
    }
    return reader_.sample(now_, {}, slow_at_);
  }

 private:
  Nanos now_ = 100 * kSecond;
  std::atomic<Nanos> slow_at_{0};
  io::WalWrites totals_;
  ReadLimit writer_;
  ReadLimit reader_;
};

TEST_F(ReadLimitTest, one_slow_sample_lowers_the_limit_of_every_core_and_it_recovers_in_steps) {
  EXPECT_EQ(write_for(0, 0), 32u);
  EXPECT_EQ(write_for(kSecond, 200), 32u);
  EXPECT_EQ(write_for(ReadLimit::kSampleInterval, 500), 1u);
  for (const std::uint32_t factor : {2u, 4u, 8u, 16u, 32u, 32u})
    EXPECT_EQ(write_for(ReadLimit::kStep, 200), factor);
}

TEST_F(ReadLimitTest, a_heavier_write_load_does_not_keep_the_limit_low) {
  write_for(kSecond, 200);
  EXPECT_EQ(write_for(ReadLimit::kStep, 2'000), 1u);
  EXPECT_EQ(write_for(2 * kSecond, 2'000), 32u);
}

TEST_F(ReadLimitTest, latency_that_the_reads_cause_never_becomes_usual) {
  write_for(kSecond, 200);
  std::uint32_t factor = write_for(ReadLimit::kSampleInterval, 500);
  for (int i = 0; i < 10'000; ++i) {
    factor = write_for(ReadLimit::kSampleInterval, 150 + std::uint64_t{50} * factor);
    ASSERT_LE(factor, 8u);
  }
}

}  // namespace
}  // namespace esc::shard
