// The topics of the cluster, in the order of their names.
//
// Brokers tell them in parts: all of 100,000 partitions at once would keep a data core from its events for
// more than 20 milliseconds.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "esc/async_client/changes.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"

namespace esc::async_client {

struct TopicRow {
  std::string name;
  bool internal = false;
  std::int32_t partitions = 0;
  std::int32_t replicas = 0;
  std::int32_t without_leader = 0;
  std::int32_t behind = 0;  // partitions that some replica has not all of
};

// One part after the other, as new as the broker that answers.
class TopicWalk {
 public:
  // `from` need not exist.
  explicit TopicWalk(Kafka& kafka, std::string from = {}) : kafka_(kafka), next_(std::move(from)) {}

  // Some topics more; none: that was all.
  [[nodiscard]] Task<Outcome<std::vector<TopicRow>>> next();

 private:
  Kafka& kafka_;
  std::string next_;
  std::int32_t next_partition_ = 0;
  std::vector<TopicRow> begun_;  // at most one, whose other partitions are in the next part
  bool over_ = false;
};

struct TopicRows {
  std::vector<TopicRow> rows;  // by name
  std::int64_t partitions = 0;
  std::chrono::steady_clock::time_point at;  // when they were asked for
};

// All of them, for lists that are looked at again and again: asked for once, then kept a while.
class TopicDirectory {
 public:
  TopicDirectory(Kafka& kafka, const Changes& changes) : kafka_(kafka), changes_(changes) {}

  // Not older than this, unless there are very many, or the cluster does not answer.
  [[nodiscard]] Task<Outcome<std::shared_ptr<const TopicRows>>> topics(Nanos age_max);

 private:
  [[nodiscard]] bool fresh(Nanos age_max) const;
  [[nodiscard]] Task<Outcome<std::shared_ptr<const TopicRows>>> ask();

  Kafka& kafka_;
  const Changes& changes_;
  std::shared_ptr<const TopicRows> last_;
  bool asking_ = false;
};

}  // namespace esc::async_client
