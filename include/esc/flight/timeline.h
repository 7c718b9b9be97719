// The times that a request collects on the data cores. A time of 0 means that the request skipped the step.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "esc/base/fixed_vector.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::flight {

enum class Api : std::uint8_t { other, produce, fetch };

// Identifies a topic without memory for its name.
using TopicHash = std::uint64_t;
inline constexpr TopicHash kAllTopics = 0;

// FNV-1a. The recorder's files contain these values.
[[nodiscard]] constexpr TopicHash hash_topic(std::string_view name) {
  TopicHash hash = 0xcbf29ce484222325;
  for (const char each : name) hash = (hash ^ static_cast<unsigned char>(each)) * 0x100000001b3;
  return name.empty() ? kAllTopics : hash;
}

// The p99 budget of a topic, or that of the node if `topic` is kAllTopics.
struct Budget {
  TopicHash topic = kAllTopics;
  Nanos limit = 0;  // 0 if there is no budget

  friend auto operator<=>(const Budget&, const Budget&) = default;
  static void describe(auto& fields, auto& self) { fields(self.topic, self.limit); }
};

// The times of the frame that holds a request's last batch.
struct FrameTimes {
  Nanos opened = 0;
  Nanos sealed = 0;
  Nanos submitted = 0;  // to the leader's WAL
  Nanos durable = 0;    // on the leader
  // The follower whose acknowledgment completed the majority, or 0 if the leader's own write did.
  NodeId follower{};
  Nanos sent = 0;            // to that follower
  Nanos follower_write = 0;  // the duration that the follower reported
};

// The times of a Produce request on the core of its slowest Raft group.
struct AppendTimes {
  CoreId core{};
  RaftGroupId group{};
  Nanos reached = 0;
  Nanos released = 0;  // the end of a wait for a transaction or a new partition
  Nanos appended = 0;
  FrameTimes frame{};
  Nanos polled = 0;     // the core's last poll that did not bring the commit
  Nanos committed = 0;  // 0 if the leader stepped down
  NodeId awaited{};     // the last follower for which min.insync.replicas waited
  Nanos finished = 0;
};

struct Timeline {
  static constexpr std::size_t kTopicsMax = 16;

  Api api = Api::other;
  std::uint32_t bytes = 0;
  Nanos first_byte = 0;
  // The latency counts from here. Until then the node waited for the client, or a fetch waited for records.
  Nanos started = 0;
  Nanos dispatched = 0;
  Nanos validated = 0;  // Produce
  AppendTimes append{};
  Nanos gathered = 0;   // all cores have returned their results
  Nanos completed = 0;  // the response was encoded
  Nanos sent = 0;       // the response was passed to the socket
  FixedVector<Budget, kTopicsMax> topics{};

  [[nodiscard]] Nanos latency() const { return sent - started; }
  // Begins the timeline of another request. `waited` is how long its bytes have been waiting for the node.
  void restart(Nanos first_byte_at, Nanos waited, Nanos now) {
    api = Api::other;
    first_byte = first_byte_at;
    started = now - waited;
    dispatched = validated = gathered = completed = append.reached = append.finished = 0;
    topics.clear();
  }
  // If the list is full, a topic with a budget replaces one without.
  void add_topic(const Budget& topic) {
    if (std::ranges::find(topics, topic.topic, &Budget::topic) != topics.end()) return;
    if (!topics.full()) return topics.push_back(topic);
    Budget* const spare = std::ranges::find(topics, 0, &Budget::limit);
    if (topic.limit != 0 && spare != topics.end()) *spare = topic;
  }
};

}  // namespace esc::flight
