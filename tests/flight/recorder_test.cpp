#include "esc/flight/recorder.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "../../src/flight/archive.h"
#include "../../src/flight/metrics.h"
#include "timelines.h"

namespace esc::flight {
namespace {

struct FlightFiles : testing::Test {
  void TearDown() override {
    recorder.reset();
    std::filesystem::remove_all(directory);
  }
  void restart() {
    recorder.reset();
    recorder = std::make_unique<Recorder>(RecorderOptions{.node = NodeId(2), .directory = directory},
                                          logger.source("test"), scope);
  }
  // Records a request that has just ended, under a node budget of 8 ms.
  void record(Nanos latency, std::string_view topic) const {
    const Nanos now = std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
    Timeline timeline = on_disk(latency, now - latency);
    timeline.add_topic({hash_topic(topic), 0});
    recorder->core(CoreId(0)).record(timeline, 8 * kMillisecond);
  }
  [[nodiscard]] std::uint64_t slow(const Query& query = {}) const {
    const auto findings = summarize(recorder->report(query));
    return findings.empty() ? 0 : findings[0].total;
  }
  [[nodiscard]] std::vector<std::uint64_t> saved_ids() const {
    std::vector<std::uint64_t> ids;
    Archive(directory).read(0, INT64_MAX, [&](const Block& block) { ids.push_back(block.id); });
    return ids;
  }
  static bool eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 6000 && !holds(); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return holds();
  }

  std::string directory = testing::TempDir() + "esc-flight-" + std::to_string(::getpid());
  obs::Logger logger{{}};
  obs::Registry registry;
  obs::Scope& scope = registry.scope();
  std::unique_ptr<Recorder> recorder;
};

TEST_F(FlightFiles, requests_and_budget_use_survive_a_restart) {
  restart();
  for (Nanos ms = 1; ms <= 12; ++ms) record(ms * kMillisecond, ms == 9 ? "orders" : "logs");
  restart();
  EXPECT_EQ(slow(), 4U);
  EXPECT_EQ(slow({.topic = hash_topic("orders")}), 1U);
  EXPECT_EQ(slow({.api = Api::fetch}), 0U);
  EXPECT_EQ(slow({.to = 1000}), 0U);
  EXPECT_EQ(recorder->report({.requests = 1}).requests.at(0).latency_us, 12'000);
  EXPECT_EQ(registry.counter_total("esc_slow_requests_total"), 4U);
  recorder->set_budgets({{.topic = "", .limit = 8 * kMillisecond}});
  EXPECT_TRUE(eventually([&] { return recorder->budgets()[0].day == BudgetCount{12, 4}; }));
  EXPECT_EQ(registry.gauge_max("esc_latency_budget_requests_over"), 4);
  recorder->set_budgets({});
  EXPECT_EQ(registry.gauge_max("esc_latency_budget_requests_over"), obs::Gauge::kUnknown);
}

TEST_F(FlightFiles, a_request_counts_once_before_and_after_it_is_saved) {
  restart();
  record(kSecond, "orders");
  recorder->core(CoreId(0)).flush();
  ASSERT_TRUE(eventually([&] { return slow() > 0; }));
  EXPECT_TRUE(eventually([&] {
    EXPECT_EQ(slow(), 1U);
    return !saved_ids().empty();
  }));
}

TEST_F(FlightFiles, the_recording_begins_later_when_files_are_removed) {
  restart();
  const WallMs started = recorder->report({}).recorded_since;
  record(kSecond, "orders");
  recorder->core(CoreId(0)).flush();
  ASSERT_TRUE(eventually([&] { return !saved_ids().empty(); }));
  EXPECT_EQ(recorder->report({}).recorded_since, started);
  std::filesystem::remove_all(directory);
  EXPECT_TRUE(eventually([&] { return recorder->report({}).recorded_since > started; }));
}

TEST_F(FlightFiles, the_metrics_of_budgets_use_bounded_memory) {
  Metrics metrics(scope);
  const auto show = [&](std::size_t topic) {
    metrics.show(std::vector<BudgetUse>{{.topic = std::to_string(topic), .limit = kMicrosecond}});
  };
  for (std::size_t topic = 0; topic <= Metrics::kTopicsMax; ++topic) show(topic);
  EXPECT_EQ(registry.gauge_max("esc_latency_budget_microseconds"), obs::Gauge::kUnknown);
  show(Metrics::kTopicsMax - 1);
  EXPECT_EQ(registry.gauge_max("esc_latency_budget_microseconds"), 1);
}

TEST_F(FlightFiles, the_oldest_files_are_removed_at_the_size_limit) {
  Archive archive(directory, 96 * kKiB);
  for (std::uint64_t id = 0; id < 1000; ++id)
    ASSERT_TRUE(archive.append({.id = id, .at = 1, .requests = std::vector<RecordedRequest>(5)}));
  std::uint64_t bytes = 0;
  for (const auto& file : std::filesystem::directory_iterator(directory)) bytes += file.file_size();
  EXPECT_LE(bytes, 96 * kKiB);
  EXPECT_GT(bytes, 90 * kKiB);
  EXPECT_EQ(saved_ids().back(), 999U);
  EXPECT_EQ(saved_ids().front(), 1000 - saved_ids().size());
}

TEST_F(FlightFiles, damage_costs_only_the_rest_of_its_file) {
  Archive first(directory);
  ASSERT_TRUE(first.append({.id = 1, .at = 1}) && first.append({.id = 2, .at = 1}));
  ASSERT_TRUE(Archive(directory).append({.id = 3, .at = 1}));
  const std::string path = directory + "/1.flight";
  for (auto at = std::filesystem::file_size(path), half = at / 2; at-- > half;) {
    std::fstream(path).seekp(static_cast<std::streamoff>(at)).put('\x7f');
    EXPECT_EQ(saved_ids(), (std::vector<std::uint64_t>{1, 3}));
    std::filesystem::resize_file(path, at);
    EXPECT_EQ(saved_ids(), (std::vector<std::uint64_t>{1, 3}));
  }
}

TEST_F(FlightFiles, saving_resumes_after_an_error) {
  std::ofstream(directory).put('x');
  Archive archive(directory);
  EXPECT_FALSE(archive.append({.id = 1, .at = 1}));
  std::filesystem::remove(directory);
  EXPECT_TRUE(archive.append({.id = 1, .at = 1}));
  EXPECT_EQ(saved_ids(), std::vector<std::uint64_t>{1});
}

}  // namespace
}  // namespace esc::flight
