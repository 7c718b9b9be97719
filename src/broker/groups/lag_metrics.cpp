#include "lag_metrics.h"

#include "coordinators.h"

namespace esc::broker {
namespace {

constexpr Nanos kInterval = 10 * kSecond;
// Larger batches are not read, so their time lag is unknown.
constexpr std::size_t kLagBatchBytesMax = 256 * 1024;
constexpr std::int64_t kMsPerSecond = 1000;

}  // namespace

LagMetrics::LagMetrics(CoreContext& context, peer::Rpc& rpc, Coordinators& coordinators, BufferPool& room,
                       obs::Scope& scope)
    : context_(context),
      rpc_(rpc),
      coordinators_(coordinators),
      room_(room),
      scope_(scope),
      left_out_(scope.gauge(
          "esc_consumer_group_lag_left_out",
          "Consumer group partitions that have no lag series because of the limit of 1,000 per core.")) {}

void LagMetrics::do_work(Nanos now) {
  if (under_way_ || now < next_) return;
  const bool first = next_ == 0;
  next_ = now + kInterval;
  if (first) return;
  under_way_ = true;
  collect();
  if (items.empty()) return done();
  measure(context_, rpc_, room_, kLagBatchBytesMax);
}

// Lists the partitions of the consumer groups that are coordinated here.
void LagMetrics::collect() {
  items.clear();
  asked_.clear();
  for (auto& [key, series] : series_) series.known = false;
  std::int64_t left_out = 0;
  for (const replica::RaftGroup* const raft_group : context_.local_groups()) {
    if (!raft_group->leading()) continue;
    for (const auto& [group, stored] : coordinators_.of(raft_group->id()).state().groups()) {
      for (LagItem& item : lag_items(context_, stored)) {
        Series* const series = series_of(group, item.topic, item.index);
        if (series == nullptr) {
          ++left_out;
          continue;
        }
        series->known = true;
        asked_.push_back(series);
        items.push_back(std::move(item));
      }
    }
  }
  left_out_.set(left_out);
}

LagMetrics::Series* LagMetrics::series_of(const std::string& group, const std::string& topic,
                                          std::int32_t index) {
  const auto found = series_.find(std::tie(group, topic, index));
  if (found != series_.end()) return &found->second;
  if (series_.size() == kLagSeriesMax) return nullptr;
  const obs::Labels labels = {{"group", group}, {"topic", topic}, {"partition", std::to_string(index)}};
  Series& series = series_[Key(group, topic, index)];
  series.events = &scope_.gauge(
      "esc_consumer_group_lag_events",
      "Consumer lag in records, from the committed offset to the end of the partition.", labels);
  series.seconds =
      &scope_.gauge("esc_consumer_group_lag_seconds",
                    "Consumer lag in seconds, as the age of the first unconsumed record.", labels);
  series.show(-1, -1);
  return &series;
}

void LagMetrics::Series::show(std::int64_t lag_events, std::int64_t lag_seconds) const {
  lag_events < 0 ? events->set_unknown() : events->set(lag_events);
  lag_seconds < 0 ? seconds->set_unknown() : seconds->set(lag_seconds);
}

void LagMetrics::done() {
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::int64_t ms = items[i].lag_ms;
    asked_[i]->show(items[i].lag_events, ms < 0 ? -1 : (ms + kMsPerSecond - 1) / kMsPerSecond);
  }
  for (auto& [key, series] : series_) {
    if (!series.known) series.show(-1, -1);
  }
  under_way_ = false;
}

}  // namespace esc::broker
