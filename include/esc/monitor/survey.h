// Periodically measures the cluster's nodes, topics and consumer groups in the background. The console uses
// the results for its 24-hour history, its list of problems, and sorting by size or lag.
//
// The survey sends its requests as the node itself, so it sees every topic and consumer group. The accessors
// therefore take the permissions of the caller (the user who made an HTTP request) and hide the resources
// that this user may not see.
//
// Threading: the HTTP server's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/async_client/groups.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/sizes.h"
#include "esc/base/wall_clock.h"
#include "esc/monitor/load_meter.h"
#include "esc/monitor/local_node.h"
#include "esc/monitor/names.h"
#include "esc/monitor/permissions.h"
#include "esc/monitor/series.h"
#include "esc/monitor/state.h"
#include "esc/ops/history.h"

namespace esc::monitor {

struct TopicFacts {
  std::chrono::steady_clock::time_point at{};  // when the end offsets were requested
  std::int64_t events = 0;                     // the number of retained offsets
  std::int64_t end = 0;                        // the sum of the partitions' end offsets
  std::int64_t bytes = -1;                     // the size on one node; -1 if unknown
  double events_per_second = -1;
  std::int64_t abort_markers = 0;
  std::optional<std::chrono::steady_clock::time_point> grew_at{};  // when `end` last increased
  std::optional<async_client::TopicGrowth> growth{};
  std::chrono::steady_clock::time_point growth_at{};  // when `growth` was estimated
  std::map<std::int32_t, std::int64_t> partition_bytes{};

  // Returns the estimated growth, or -1 if it is unknown.
  [[nodiscard]] double bytes_per_day() const;
};

// The measurements of a topic that a caller may see. A value is -1 if it is unknown or hidden.
struct TopicFigures {
  std::int64_t events = -1;
  double events_per_second = -1;
  std::int64_t bytes = -1;
  double bytes_per_day = -1;
  bool growth_partial = false;  // see async_client::TopicGrowth
  std::int64_t abort_markers = 0;
  const std::map<std::int32_t, std::int64_t>* partition_bytes = nullptr;  // valid until the next co_await
};

// A partition in which a consumer group's position is the first offset of an open transaction.
struct BlockedPartition {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t producer_id = -1;
  WallMs since = 0;  // when this node first observed it
};

// The lag of a consumer group on one topic.
struct TopicLag {
  std::int64_t lag_events = 0;
  std::int64_t lag_ms = -1;  // the maximum over the partitions; -1 if unknown
  // The partitions that have lag but are not assigned to any member, although the consumer group is active.
  std::vector<std::int32_t> unread{};
  std::int64_t unread_ms = -1;                // the maximum lag over the `unread` partitions
  std::optional<BlockedPartition> blocked{};  // the partition that has been blocked for the longest time
};

struct ConsumerGroupFacts {
  struct Look {
    WallMs at = 0;
    std::int64_t lag_events = 0;
  };
  std::string state{};
  std::int64_t lag_events = 0;
  std::int64_t lag_ms = -1;  // the maximum over the partitions; -1 if unknown
  int members = -1;          // -1 if unknown
  std::map<std::string, TopicLag> topics{};
  std::deque<Look> looks{};  // lag samples of the last ten minutes, oldest first
  // The start of the period in which no topic has been removed from `topics`. The history stores the consumer
  // group's total lag over all of its topics. A total from before this time may include a topic that is no
  // longer listed here, so the caller's permission for that topic cannot be checked. Older totals are
  // therefore shown only to callers that may describe all topics. The field is reset to nullopt when
  // take_lag() or retain_topics() removes a topic.
  std::optional<WallMs> same_topics_since{};
  bool muted = false;

  [[nodiscard]] bool has_members() const { return state != "Empty" && state != "Dead"; }
  // Replaces the stored lag values with those in `lag`. `group` provides the current assignment of partitions
  // to members. If `group` is null, the assignment is assumed to be unchanged.
  void take_lag(const wire::GroupLagResponse& lag, const async_client::DescribedGroup* group,
                WallMs now = wall_ms());
  // Removes all topics that are not in `visible`, and all values that would reveal the lag on them.
  void retain_topics(const std::set<std::string>& visible);
};

class Survey {
 public:
  static constexpr std::int64_t kLooksMs = 600'000;  // how long ConsumerGroupFacts::looks keeps a sample

  // Both arguments must outlive the survey. It measures nothing if `options.history` is null.
  Survey(Kafka& nodes, const LocalNode& options);
  Survey(const Survey&) = delete;
  Survey& operator=(const Survey&) = delete;

  [[nodiscard]] TopicFigures topic(const std::string& name, const Permissions& permissions) const;
  // Returns the measurements of a consumer group. Returns nullopt if the caller may not see the consumer
  // group, or if it has not been measured yet.
  [[nodiscard]] std::optional<ConsumerGroupFacts> group(const std::string& name,
                                                        const Permissions& permissions) const;
  [[nodiscard]] std::map<std::string, ConsumerGroupFacts> groups(const Permissions& permissions) const;
  // Shows a change of wire::kMutedSetting immediately, instead of after the next measurement.
  void note_muted(const std::string& name, bool muted);
  [[nodiscard]] const LoadMeter& load() const { return load_; }
  // Returns true if the last check found a transaction that was open for longer than kLongTransactionMs.
  [[nodiscard]] bool has_long_transactions() const { return has_long_transactions_; }
  // Returns the ids of all nodes, including those that do not respond.
  [[nodiscard]] std::vector<std::int32_t> nodes() const;
  // Returns null if this node keeps no history.
  [[nodiscard]] const ops::History* history() const { return history_.get(); }

  // Returns true if another node's history should be fetched and passed to take_over(), to fill in the
  // minutes during which this node was down. It returns true at most once a minute, and never after
  // take_over() has succeeded.
  [[nodiscard]] bool has_gaps();
  // The HTTP request target that returns a node's whole history, with one value per minute.
  static constexpr std::string_view kOfAllMinutes = "/api/history?points=1440";
  // Fills the minutes that are missing from this node's history. `history` is another node's response to
  // kOfAllMinutes.
  void take_over(std::string_view history);

 private:
  using Clock = std::chrono::steady_clock;
  using Numbers = std::vector<ops::History::Number>;

  Task<void> watch_nodes();
  // Adds a chart annotation (History::Mark) for each new leader and each node that went down or came back.
  void note_marks(const std::vector<State::RaftGroup>& groups);
  // Adds the mark unless the history has one for the same change within a few seconds. The times need not be
  // equal, because take_over() imports marks that another node observed slightly earlier or later.
  void note(const ops::History::Mark& mark);
  void record();
  void add_nodes(std::vector<Measurement>& measured) const;
  [[nodiscard]] std::size_t displaced() const;
  void add_groups(std::vector<Measurement>& measured) const;
  void add_topics(std::vector<Measurement>& measured) const;

  Task<void> watch_groups();
  [[nodiscard]] Task<Outcome<void>> measure_groups();
  Task<void> watch_transactions();
  Task<void> watch_topics();
  // Measures the topics and returns their total number of partitions.
  [[nodiscard]] Task<Outcome<std::int64_t>> measure_topics();
  Task<void> measure_growth(std::map<async_client::PartitionRef, async_client::Size> sizes);
  // Returns the nodes to ask so that every partition is covered.
  [[nodiscard]] std::vector<async_client::Place> nodes_with_data() const;
  [[nodiscard]] Task<Outcome<void>> measure_bytes();
  Task<void> count_abort_markers();

  Kafka& nodes_;  // a client with the node's own identity
  const std::shared_ptr<ops::History> history_;
  State state_;
  LoadMeter load_;
  std::int64_t tick_ = -1;                             // the tick of the last poll
  std::map<std::string, Clock::time_point> muted_at_;  // the recent calls of note_muted()
  bool caught_up_ = false;                             // true after take_over() has succeeded
  bool groups_measured_ = false;  // false if the last measurement failed, so that the lag is out of date
  bool has_long_transactions_ = false;
  Clock::time_point asked_others_{};                        // when has_gaps() last returned true
  std::map<std::int32_t, bool> responded_;                  // whether each node responded last time
  std::vector<std::pair<std::int32_t, std::int64_t>> led_;  // each Raft group's last leader and term
  std::map<std::string, ConsumerGroupFacts> groups_;
  std::map<std::string, TopicFacts> topics_;
  Tasks running_;  // declared last, so that the coroutines are destroyed first
};

}  // namespace esc::monitor
