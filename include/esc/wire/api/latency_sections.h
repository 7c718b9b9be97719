// The parts of NodeStatus that carry the flight recorder's data. esc/flight/report.h explains the fields, and
// `api`, `stage`, `during` and `event` have the numbers of its enumerations.
#pragma once

#include <cstdint>

#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct SlowQuery {
  std::int64_t from_ms = 0;
  std::int64_t to_ms = INT64_MAX;
  String topic{};  // empty for all topics
  std::int8_t api = 0;
  std::int32_t timelines = 0;

  friend bool operator==(const SlowQuery&, const SlowQuery&) = default;
  static void describe(auto& field, auto& self) {
    field("from_ms", self.from_ms);
    field("to_ms", self.to_ms);
    field("topic", self.topic);
    field("api", self.api);
    field("timelines", self.timelines);
  }
};

struct SlowCause {
  std::int8_t api = 0;
  std::int8_t stage = 0;
  std::int32_t node_id = 0;
  std::int8_t during = 0;
  std::int32_t threshold_us = 0;
  std::int64_t requests = 0;

  static void describe(auto& field, auto& self) {
    field("api", self.api);
    field("stage", self.stage);
    field("node_id", self.node_id);
    field("during", self.during);
    field("threshold_us", self.threshold_us);
    field("requests", self.requests);
  }
};

struct SlowTimeline {
  struct Span {
    std::int8_t stage = 0;
    std::int32_t node_id = 0;
    std::int32_t duration_us = 0;

    static void describe(auto& field, auto& self) {
      field("stage", self.stage);
      field("node_id", self.node_id);
      field("duration_us", self.duration_us);
    }
  };
  struct Overlap {
    std::int8_t event = 0;
    std::int32_t begin_us = 0;
    std::int32_t end_us = 0;
    std::int32_t active_us = 0;

    static void describe(auto& field, auto& self) {
      field("event", self.event);
      field("begin_us", self.begin_us);
      field("end_us", self.end_us);
      field("active_us", self.active_us);
    }
  };

  std::int64_t start_us = 0;
  std::int32_t latency_us = 0;
  std::int32_t before_us = 0;
  SlowCause cause{};  // `requests` is the timeline's weight
  std::int16_t core = 0;
  std::int16_t raft_group = -1;
  std::int32_t bytes = 0;
  Array<std::int32_t> topics{};  // indexes into NodeStatusResponse::slow_topics
  Array<Span> spans{};
  Array<Overlap> events{};

  static void describe(auto& field, auto& self) {
    field("start_us", self.start_us);
    field("latency_us", self.latency_us);
    field("before_us", self.before_us);
    field("cause", self.cause);
    field("core", self.core);
    field("raft_group", self.raft_group);
    field("bytes", self.bytes);
    field("topics", self.topics);
    field("spans", self.spans);
    field("events", self.events);
  }
};

struct LatencyBudget {
  String topic{};  // empty for the node's budget
  std::int64_t budget_us = 0;
  std::int64_t hour_requests = 0;
  std::int64_t hour_over = 0;
  std::int64_t day_requests = 0;
  std::int64_t day_over = 0;

  static void describe(auto& field, auto& self) {
    field("topic", self.topic);
    field("budget_us", self.budget_us);
    field("hour_requests", self.hour_requests);
    field("hour_over", self.hour_over);
    field("day_requests", self.day_requests);
    field("day_over", self.day_over);
  }
};

}  // namespace esc::wire
