// Tracks the limits that can cause client requests to be rejected on one core. A periodic survey
// (LimitSurvey) measures how much of each limit is used, and finds the resource, such as a topic, that uses
// the most. A limit is called "near" when its usage is at least kNearPercent percent of the maximum. The
// results appear in the metrics, the server log and the NodeStatus API.
//
// Threading: one core.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/obs/log.h"
#include "esc/obs/metrics.h"

namespace esc::broker {

enum class Limit : std::uint8_t {
  topics,
  partitions,
  consumer_groups,
  consumer_group_members,
  consumer_group_bytes,
  transactional_id_bytes,
  connections,
  open_transactions,  // this value and the next follow the order of replica::Participant::Uses
  transaction_event_ids,
  producers,
  event_ids,
  users,
  acls,
  quotas,
  settings,
  message_bytes,
  request_bytes,
  http_connections,  // this value and the next three follow the order of obs::HttpUsage::Limit
  http_streams,
  http_users,
  http_consumers,
};
inline constexpr std::size_t kLimitCount = 21;

struct LimitUse {
  std::string_view name;  // the label in the metrics
  std::uint64_t used = 0;
  std::uint64_t maximum = 0;  // 0 if the limit does not apply to this core
  // The resource that uses the most, such as "topic orders". It is set only if the limit is near.
  std::string largest{};
  // The resource for which a request was last rejected. It is empty if no request was rejected in the last
  // five minutes.
  std::string rejected{};
};

class Limits {
 public:
  static constexpr std::uint64_t kNearPercent = 80;

  Limits(obs::LogSource log, obs::Scope& scope);

  // Adds a measurement to the current survey. If a limit is measured several times, the highest share of its
  // maximum is kept. The callback `largest` returns the name of the resource that uses the most. A slow
  // callback is acceptable, because it runs only if the limit is near.
  void measure(Limit limit, std::uint64_t used, std::uint64_t maximum,
               const std::function<std::string()>& largest = {});
  // Counts and logs rejected requests. `subject` names the resource, such as "topic orders".
  void reject(Limit limit, std::string subject, std::uint64_t count = 1);
  // Ends the survey and updates the metrics. Logs each near limit at most once in ten minutes.
  void publish(Nanos now);
  // Returns the limits that were near in the last survey, and those that recently caused a request to be
  // rejected.
  [[nodiscard]] std::vector<LimitUse> near() const;

 private:
  struct Row {
    LimitUse published;
    LimitUse measured;
    obs::Gauge* used = nullptr;
    obs::Gauge* maximum = nullptr;
    obs::Counter* rejections = nullptr;
    std::string rejected;  // the subject of the latest rejection since the last survey
    Nanos rejected_at = 0;
    obs::LogLimiter rejection_limiter{.burst = 1};
    obs::LogLimiter limiter{.burst = 1, .interval = 600 * kSecond};
  };

  obs::LogSource log_;
  std::array<Row, kLimitCount> rows_;
};

}  // namespace esc::broker
