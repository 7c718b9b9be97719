// Lists the cluster's topics, sorted by name.
//
// The list is fetched in pages, because describing 100,000 partitions in one response would block a broker's
// event loop for more than 20 milliseconds.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/changes.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"

namespace esc::async_client {

// Returns true for the topics that esctl and the console hide by default.
[[nodiscard]] inline bool has_internal_name(std::string_view topic) {
  return topic.starts_with("__");
}

struct TopicRow {
  std::string name;
  bool internal = false;
  std::int32_t partitions = 0;
  std::int32_t replicas = 0;
  std::int32_t without_leader = 0;
  std::int32_t behind = 0;  // the number of under-replicated partitions
};

// Iterates over the topics page by page, without caching.
class TopicWalk {
 public:
  // Starts at the topic name `from`, which need not exist.
  explicit TopicWalk(Kafka& kafka, std::string from = {}) : kafka_(kafka), next_(std::move(from)) {}

  // Returns the next topics, or an empty vector at the end.
  [[nodiscard]] Task<Outcome<std::vector<TopicRow>>> next();

 private:
  Kafka& kafka_;
  std::string next_;
  std::int32_t next_partition_ = 0;
  std::vector<TopicRow> begun_;  // the topic whose partitions continue on the next page, if any
  bool over_ = false;
};

struct TopicRows {
  std::vector<TopicRow> rows;  // sorted by name
  std::int64_t partitions = 0;
  // The topics with internal names, which `rows` and `partitions` include.
  std::int64_t internal_topics = 0;
  std::int64_t internal_partitions = 0;
  std::chrono::steady_clock::time_point at;  // when the list was requested
};

// Caches the complete topic list for clients that poll it.
class TopicDirectory {
 public:
  TopicDirectory(Kafka& kafka, const Changes& changes) : kafka_(kafka), changes_(changes) {}

  // Returns the cached list, and first refreshes it if it is older than `age_max`. An older list may be
  // returned if the cluster has very many partitions or does not respond.
  [[nodiscard]] Task<Outcome<std::shared_ptr<const TopicRows>>> topics(Nanos age_max);
  // Works like topics(), but leaves a slow refresh to the background. Returns null if there is no list yet.
  [[nodiscard]] Task<std::shared_ptr<const TopicRows>> available_topics(Nanos age_max);

 private:
  [[nodiscard]] bool fresh(Nanos age_max) const;
  [[nodiscard]] Task<Outcome<std::shared_ptr<const TopicRows>>> ask();
  [[nodiscard]] Task<void> refresh(Nanos age_max);

  Kafka& kafka_;
  const Changes& changes_;
  std::shared_ptr<const TopicRows> last_;
  // Requests that have waited for a failed refresh share its error, instead of timing out one after another.
  Outcome<std::shared_ptr<const TopicRows>> failure_;
  std::chrono::steady_clock::time_point failed_at_;
  bool asking_ = false;
  std::chrono::steady_clock::time_point background_began_;
  async::Tasks background_;
};

}  // namespace esc::async_client
