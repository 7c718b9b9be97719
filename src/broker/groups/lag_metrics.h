// Publishes per-partition consumer lag gauges for the consumer groups coordinated on this core. It measures
// every ten seconds, and measurements never overlap.
//
// Only the first 1,000 pairs of consumer group and partition seen since startup get a series (two gauges).
// Another gauge counts the omitted pairs, and `esctl group lag` has no such limit. A series is not exported
// while its consumer group is deleted or coordinated by another node.
//
// Threading: the broker's core. Registering a series locks the registry's mutex once.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "lag_survey.h"

namespace esc::broker {

class Coordinators;

inline constexpr std::size_t kLagSeriesMax = 1000;

class LagMetrics final : private LagSurvey {
 public:
  LagMetrics(CoreContext& context, peer::Rpc& rpc, Coordinators& coordinators, BufferPool& room,
             obs::Scope& scope);
  void do_work(Nanos now);

 private:
  struct Series {
    obs::Gauge* events = nullptr;
    obs::Gauge* seconds = nullptr;
    bool known = false;  // included in the current measurement
    // Sets the gauges. A value of -1 means unknown.
    void show(std::int64_t lag_events, std::int64_t lag_seconds) const;
  };
  using Key = std::tuple<std::string, std::string, std::int32_t>;  // consumer group, topic, partition

  void collect();
  [[nodiscard]] Series* series_of(const std::string& group, const std::string& topic, std::int32_t index);
  void done() override;

  CoreContext& context_;
  peer::Rpc& rpc_;
  Coordinators& coordinators_;
  BufferPool& room_;
  obs::Scope& scope_;
  obs::Gauge& left_out_;
  std::map<Key, Series> series_;
  std::vector<Series*> asked_;  // the series for each element of `items`
  bool under_way_ = false;
  Nanos next_ = 0;
};

}  // namespace esc::broker
