#include "esc/search/scan_throttle.h"

#include <gtest/gtest.h>

#include <optional>

namespace esc::search {
namespace {

constexpr Nanos kWork = 2 * kMillisecond;

TEST(ScanThrottle, lets_a_reader_go_on_while_nobody_produces) {
  obs::Registry metrics;
  metrics.scope().histogram("esc_log_write_seconds", "", obs::Unit::nanoseconds_as_seconds);
  ScanThrottle scan_throttle(&metrics);
  ScanThrottle::Reader reader(scan_throttle);
  EXPECT_EQ(reader.rest_after(kWork, 8), 0);
}

TEST(ScanThrottle, leaves_half_of_the_time_to_producers_however_many_read) {
  obs::Registry metrics;
  obs::Histogram& writes =
      metrics.scope().histogram("esc_log_write_seconds", "", obs::Unit::nanoseconds_as_seconds);
  ScanThrottle scan_throttle(&metrics);
  ScanThrottle::Reader reader(scan_throttle);
  const auto rest = [&](std::size_t side_by_side) {
    writes.record(1);  // somebody produces all the time
    return reader.rest_after(kWork, side_by_side);
  };
  EXPECT_EQ(rest(1), kWork);
  std::optional<ScanThrottle::Reader> other(std::in_place, scan_throttle);
  EXPECT_EQ(rest(1), 3 * kWork) << "each has a quarter";
  other.reset();
  EXPECT_EQ(rest(2), 3 * kWork) << "so have two parts of one";
}

}  // namespace
}  // namespace esc::search
