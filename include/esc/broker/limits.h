// Tracks the limits that can cause client requests to be rejected on one core. A periodic survey measures the
// usage of each limit and finds its largest contributor. A limit is "near" from kNearPercent of its maximum.
// The results feed the metrics, the server log and the NodeStatus API.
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
  open_transactions,  // this value and the next two follow the order of replica::Participant::Uses
  transaction_event_ids,
  aborted_transactions,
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
inline constexpr std::size_t kLimitCount = 20;

struct LimitUse {
  std::string_view name;  // the label in the metrics
  std::uint64_t used = 0;
  std::uint64_t maximum = 0;  // 0 if the limit does not apply to this core
  std::string largest{};      // the largest contributor, such as "topic orders"; empty unless near
  std::string rejected{};     // the subject of the last rejection; empty if there was none for five minutes
};

class Limits {
 public:
  static constexpr std::uint64_t kNearPercent = 80;

  Limits(obs::LogSource log, obs::Scope& scope);

  // Adds a measurement to the current survey. If a limit applies to each Raft group, the highest usage is
  // kept. `largest` is called only if the limit is near, so it may be slow.
  void measure(Limit limit, std::uint64_t used, std::uint64_t maximum,
               const std::function<std::string()>& largest = {});
  // Counts and logs rejected requests. `subject` names the resource, such as "topic orders".
  void reject(Limit limit, std::string subject, std::uint64_t count = 1);
  // Ends the survey and updates the metrics. Logs each near limit at most once in ten minutes.
  void publish(Nanos now);
  // Returns the limits that were near in the last survey or have recently rejected a request.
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
