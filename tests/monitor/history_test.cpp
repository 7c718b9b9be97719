// The path from NodeStatus responses to the data of a chart.
#include <gtest/gtest.h>

#include <cmath>

#include "esc/monitor/chart_data.h"
#include "esc/monitor/http_address.h"
#include "esc/monitor/load_meter.h"

namespace esc::monitor {
namespace {

using ops::History;
using ops::RecentHistory;

constexpr std::int64_t kChartMinute = 29'000'000;
constexpr std::int64_t kChartTick = kChartMinute * History::kTicksPerMinute;

void record_rate(History& history, std::int64_t tick, double rate) {
  record_tick(history, kChartTick + tick,
              {{topic_series("t", "events_per_second"), rate, Aggregation::mean}});
}

// Returns the chart of the minute before this tick, with a step of ten seconds.
ChartData chart_before(const History& history, std::int64_t tick) {
  return {history, TimeAxis::finest(1, 6, (kChartTick + tick) * RecentHistory::kTickMs)};
}

TEST(Chart, the_first_minute_has_a_curve_with_gaps_and_a_mean) {
  History history;
  record_rate(history, 2, 10);
  record_rate(history, 3, 30);
  record_rate(history, 11, 80);
  EXPECT_EQ(chart_before(history, 12).topic("t")["events_per_second"].dump(),
            "[null,20.0,null,null,null,80.0]");
  EXPECT_EQ(history.read(topic_series("t", "events_per_second"), kChartMinute, 1)[0], 40);
}

TEST(Chart, minutes_from_before_a_restart_fill_a_short_range) {
  History history;
  history.record(kChartMinute - 1, {{topic_series("t", "events_per_second"), 7}});
  record_rate(history, 4, 10);
  const ChartData chart = chart_before(history, 6);
  Json points = chart.topic("t")["events_per_second"];
  EXPECT_EQ(points.dump(), "[7.0,7.0,7.0,null,null,10.0]");
  chart.hide(points, (kChartMinute - 1) * History::kMinuteMs + 1);
  EXPECT_EQ(points.dump(), "[null,null,null,null,null,10.0]");
}

TEST(Chart, the_step_grows_with_the_range) {
  for (const auto& [minutes, step_ms] : {std::pair(10, 5'000), {60, 15'000}, {61, 60'000}, {1440, 300'000}}) {
    const TimeAxis axis = TimeAxis::finest(minutes, 288, kChartMinute * History::kMinuteMs);
    EXPECT_EQ(axis.step_ms, step_ms);
    EXPECT_EQ(axis.points * axis.step_ms, minutes * History::kMinuteMs);
  }
}

TEST(RecentTicks, old_values_do_not_reappear_after_an_hour_or_a_clock_change) {
  RecentHistory recent;
  recent.record(1000, "a", 1);
  recent.record(1001 + RecentHistory::kTicks, "a", 2);
  EXPECT_EQ(aggregate(recent.read("a", 0, 3000), Aggregation::sum), 2);
  recent.record(1100, "a", 4);
  EXPECT_EQ(aggregate(recent.read("a", 0, 3000), Aggregation::sum), 4);
}

TEST(RecentTicks, a_full_store_drops_the_series_that_ended_first) {
  RecentHistory recent;
  recent.record(1, "ended", 1);
  for (std::size_t i = 0; i < RecentHistory::kSeriesMax; ++i) recent.record(2, std::to_string(i), 1);
  EXPECT_FALSE(recent.first_tick("ended"));
  EXPECT_EQ(recent.first_tick("0"), 2);
}

class TwoNodes : public testing::Test {
 protected:
  // Each node receives 100 records and 2,000 bytes per second, and uses half a CPU.
  static wire::NodeStatusResponse after(std::int64_t seconds) {
    return {.uptime_ms = seconds * 1000,
            .produced_records = seconds * 100,
            .produced_bytes = seconds * 2000,
            .cpu_us = seconds * 500'000};
  }
  void poll(std::int64_t second, const wire::NodeStatusResponse& other) {
    const wire::NodeStatusResponse own = after(second);
    meter_.update({{.id = 1, .status = &own}, {.id = 2, .status = &other}}, {{.leader = 1}});
  }
  LoadMeter meter_;
};

TEST_F(TwoNodes, rates_add_up_and_a_restart_leaves_a_gap) {
  poll(10, after(50));
  EXPECT_TRUE(std::isnan(meter_.cluster().of("events_per_second")));
  poll(15, after(55));
  EXPECT_EQ(meter_.cluster().of("events_per_second"), 200);
  EXPECT_EQ(meter_.cluster().of("bytes_in_per_second"), 4000);
  EXPECT_EQ(meter_.node(2).of("cpu_percent"), 50);
  poll(20, after(1));
  EXPECT_TRUE(std::isnan(meter_.node(2).of("cpu_percent")));
  EXPECT_EQ(meter_.cluster().of("events_per_second"), 100);
}

TEST(HttpAddress, is_one_that_the_kafka_clients_can_reach) {
  EXPECT_EQ(reachable_http_address("0.0.0.0:9644", "b.example:9092"), "b.example:9644");
  EXPECT_EQ(reachable_http_address("127.0.0.1:9644", "localhost:9092"), "127.0.0.1:9644");
  EXPECT_EQ(reachable_http_address("127.0.0.1:9644", "b.example:9092"), "");
  EXPECT_EQ(reachable_http_address("", "b.example:9092"), "");
}

}  // namespace
}  // namespace esc::monitor
