// What this node measures of the whole cluster, whether anybody looks or not: for a day of history, for what
// needs somebody, and for long lists in the order of their numbers.
//
// It asks as the node itself. Its accessors for topics and consumer groups therefore filter by the caller's
// permissions.
// Threading: the server's thread.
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
#include "esc/client/growth.h"
#include "esc/monitor/local_node.h"
#include "esc/monitor/names.h"
#include "esc/monitor/permissions.h"
#include "esc/monitor/state.h"
#include "esc/ops/history.h"

namespace esc::monitor {

struct TopicFacts {
  std::chrono::steady_clock::time_point at{};  // when its ends were asked for
  std::int64_t events = 0;                     // offsets that are there
  std::int64_t end = 0;                        // sum of the ends: grows with every event
  std::int64_t bytes = -1;                     // on one node; -1: not known
  double events_per_second = -1;
  std::optional<client::GrowthEstimate> growth{};
  std::chrono::steady_clock::time_point growth_at{};  // when it was estimated
  std::map<std::int32_t, std::int64_t> partition_bytes{};

  // -1: not known.
  [[nodiscard]] double bytes_per_day() const;
};

// The measurements of a topic that a caller may see. A value is -1 if it is unknown or hidden.
struct TopicFigures {
  std::int64_t events = -1;
  double events_per_second = -1;
  std::int64_t bytes = -1;
  double bytes_per_day = -1;
  const std::map<std::int32_t, std::int64_t>* partition_bytes = nullptr;  // valid until the next co_await
};

// How far a group is behind on a topic.
struct TopicLag {
  std::int64_t lag_events = 0;
  std::int64_t lag_ms = -1;            // of the latest; -1: not known
  std::vector<std::int32_t> unread{};  // partitions with events that no member has, while others are read
  std::int64_t unread_ms = -1;         // as lag_ms, of these
};

struct ConsumerGroupFacts {
  struct Look {
    WallMs at = 0;
    std::int64_t lag_events = 0;
  };
  std::string state{};
  std::int64_t lag_events = 0;
  std::int64_t lag_ms = -1;  // of the latest; -1: not known
  int members = -1;          // not known
  std::map<std::string, TopicLag> topics{};
  std::deque<Look> looks{};  // of the last ten minutes, the oldest first
  // The recorded lag has included no topics but the current ones since this time. Empty: it includes others.
  std::optional<WallMs> same_topics_since{};

  [[nodiscard]] bool has_members() const { return state != "Empty" && state != "Dead"; }
  // How far it is behind, by the topics in the answer. Without its members those that they lacked last count.
  void take_lag(const wire::GroupLagResponse& lag, const async_client::DescribedGroup* group);
  // For a user who may see these topics only: nothing tells how far it is behind on others.
  void leave_topics(const std::set<std::string>& visible);
};

class Survey {
 public:
  static constexpr std::int64_t kLooksMs = 600'000;

  // Both outlive it. Without a history in the options it measures nothing.
  Survey(Kafka& nodes, const LocalNode& options);
  Survey(const Survey&) = delete;
  Survey& operator=(const Survey&) = delete;

  [[nodiscard]] TopicFigures topic(const std::string& name, const Permissions& permissions) const;
  // Returns nothing if the consumer group is hidden, or has not been measured yet.
  [[nodiscard]] std::optional<ConsumerGroupFacts> group(const std::string& name,
                                                        const Permissions& permissions) const;
  [[nodiscard]] std::map<std::string, ConsumerGroupFacts> groups(const Permissions& permissions) const;
  // One was open for longer than kLongTransactionMs when it looked last.
  [[nodiscard]] bool has_long_transactions() const { return has_long_transactions_; }
  // Of the cluster, also those that do not answer.
  [[nodiscard]] std::vector<std::int32_t> nodes() const;
  // Null: there is none.
  [[nodiscard]] const ops::History* history() const { return history_.get(); }

  // Whether another node may have what this one has missed while it was down. True once in a minute, until
  // take_over() was content.
  [[nodiscard]] bool has_gaps();
  // The minutes that are missing here, out of what another node answers to kOfAllMinutes.
  static constexpr std::string_view kOfAllMinutes = "/api/history?points=1440";
  void take_over(std::string_view history);

  // Kinds of marks in the history.
  static constexpr std::int32_t kElection = 1;
  static constexpr std::int32_t kLost = 2;
  static constexpr std::int32_t kBack = 3;
  // Names of its series.
  [[nodiscard]] static std::string of_node(std::int32_t node, std::string_view what);
  [[nodiscard]] static std::string of_group(std::string_view group, std::string_view what);
  [[nodiscard]] static std::string of_topic(std::string_view topic, std::string_view what);

 private:
  using Clock = std::chrono::steady_clock;
  using Numbers = std::vector<ops::History::Number>;
  // Counters when a minute began.
  struct Begin {
    std::int64_t minute = -1;
    Clock::time_point at{};
    std::int64_t records = -1;
    std::map<std::int32_t, std::vector<std::int64_t>> waits{};  // by node
  };

  Task<void> watch_nodes();
  void note_marks(const std::vector<State::RaftGroup>& groups);
  // Unless it is there already: two nodes see the same a little apart.
  void note(const ops::History::Mark& mark);
  void record(const std::vector<State::RaftGroup>& groups);
  void add_nodes(const std::vector<State::RaftGroup>& groups, Numbers& numbers) const;
  void add_groups(Numbers& numbers) const;
  void add_topics(Numbers& numbers) const;

  Task<void> watch_groups();
  [[nodiscard]] Task<Outcome<void>> measure_groups();
  Task<void> watch_transactions();
  Task<void> watch_topics();
  // Returns how many partitions there are.
  [[nodiscard]] Task<Outcome<std::int64_t>> measure_topics();
  Task<void> measure_growth(std::map<async_client::PartitionRef, async_client::Size> sizes);
  [[nodiscard]] Task<Outcome<void>> measure_bytes();

  Kafka& nodes_;
  const std::shared_ptr<ops::History> history_;
  State state_;
  Begin begin_;
  bool caught_up_ = false;
  bool has_long_transactions_ = false;
  Clock::time_point asked_others_{};
  std::map<std::int32_t, bool> responded_;                  // by node, last time
  std::vector<std::pair<std::int32_t, std::int64_t>> led_;  // leader and term by Raft group, last time
  std::map<std::string, ConsumerGroupFacts> groups_;
  std::map<std::string, TopicFacts> topics_;
  Tasks running_;  // end first
};

}  // namespace esc::monitor
