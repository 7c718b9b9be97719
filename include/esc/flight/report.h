// What the flight recorder reports about past requests and about latency budgets.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "esc/flight/names.h"
#include "esc/flight/timeline.h"

namespace esc::flight {

// Requests of equal causes are counted together.
struct Cause {
  Api api = Api::produce;
  Stage stage = Stage::queue;
  std::int32_t node = 0;       // the node to which the stage refers
  Event during = Event::none;  // background work of that node that ran for most of the request
  std::int32_t threshold_us = 0;

  friend auto operator<=>(const Cause&, const Cause&) = default;
  static void describe(auto& fields, auto& self) {
    fields(self.api, self.stage, self.node, self.during, self.threshold_us);
  }
};

// The spans of a request follow each other without gaps, and their sum is its latency.
struct Span {
  Stage stage = Stage::queue;
  std::int32_t node = 0;
  std::int32_t duration_us = 0;

  friend bool operator==(const Span&, const Span&) = default;
  static void describe(auto& fields, auto& self) { fields(self.stage, self.node, self.duration_us); }
};

// The events of one kind during a request. The times count from the request's start.
struct Overlap {
  Event event = Event::none;
  std::int32_t begin_us = 0;
  std::int32_t end_us = 0;
  std::int32_t active_us = 0;  // the part of that range that the events took

  friend bool operator==(const Overlap&, const Overlap&) = default;
  static void describe(auto& fields, auto& self) {
    fields(self.event, self.begin_us, self.end_us, self.active_us);
  }
};

struct RecordedRequest {
  std::int64_t start_us = 0;  // since the Unix epoch, by the node's clock
  std::int32_t latency_us = 0;
  std::int32_t before_us = 0;  // from the first byte to the start: the upload, or a fetch's wait for records
  // The number of slow requests for which this one stands. It is 0 if the request was kept only as the
  // slowest of its second.
  std::uint32_t weight = 0;
  Cause cause{};
  std::int32_t node = 0;
  std::int16_t core = 0;         // of the connection
  std::int16_t raft_group = -1;  // -1 if the request appended nothing
  std::uint32_t bytes = 0;       // of a Produce request or a Fetch response
  std::vector<TopicHash> topics{};
  std::vector<Span> spans{};
  std::vector<Overlap> events{};

  [[nodiscard]] WallMs end_ms() const { return (start_us + latency_us) / 1000; }
  friend bool operator==(const RecordedRequest&, const RecordedRequest&) = default;
  static void describe(auto& fields, auto& self) {
    fields(self.start_us, self.latency_us, self.before_us, self.weight, self.cause, self.node, self.core,
           self.raft_group, self.bytes, self.topics, self.spans, self.events);
  }
};

// Selects the requests that ended in [from, to).
struct Query {
  static constexpr std::uint32_t kRequestsMax = 2000;

  WallMs from = 0;
  WallMs to = INT64_MAX;
  TopicHash topic = kAllTopics;
  Api api = Api::other;         // `other` selects Produce and Fetch
  std::uint32_t requests = 20;  // the number of timelines
};

struct Report {
  std::map<Cause, std::uint64_t> causes;  // the number of slow requests
  std::vector<RecordedRequest> requests;  // the slowest first; some may be below their threshold
  WallMs recorded_since = 0;              // the recorder knows nothing about earlier times

  // Adds the report of another node, and keeps the slowest `requests_max` timelines.
  void merge(Report other, std::size_t requests_max);
  void keep_slowest(std::size_t requests_max);
};

// The slow requests of one API that waited for the same thing.
struct Finding {
  Api api = Api::produce;
  Stage stage = Stage::queue;
  std::int32_t node = 0;
  std::uint64_t requests = 0;
  std::uint64_t total = 0;     // all slow requests of the API
  Event during = Event::none;  // set if it applies to at least half of `requests`
  std::string sentence{};      // "73 % of 412 requests over 5 ms waited for the disk of node 2"
};
// Returns the findings for Produce and then those for Fetch, each with the most frequent first.
[[nodiscard]] std::vector<Finding> summarize(const Report& report);

struct BudgetCount {
  std::uint64_t requests = 0;
  std::uint64_t over = 0;

  // A p99 budget holds while at most 1 % of the requests are over it.
  [[nodiscard]] bool holds() const { return over * 100 <= requests; }
  BudgetCount& operator+=(const BudgetCount& other) {
    requests += other.requests;
    over += other.over;
    return *this;
  }
  friend bool operator==(const BudgetCount&, const BudgetCount&) = default;
  static void describe(auto& fields, auto& self) { fields(self.requests, self.over); }
};

inline constexpr std::size_t kTopicBudgetsMax = 100;

// One node's Produce requests under a budget. Requests under another limit do not count.
struct BudgetUse {
  std::string topic;  // empty for the node's budget
  Nanos limit = 0;
  BudgetCount hour{};
  BudgetCount day{};
};

}  // namespace esc::flight
