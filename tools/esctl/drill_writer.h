// The producer of a failover drill. Each partition has one writer, which keeps one small batch in flight and
// stores every acknowledgment.
//
// The writer looks for a new leader every 5 ms, whereas standard clients back off for 100 ms or more. It
// therefore measures the cluster's downtime and not its own backoff.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "cluster_client.h"

namespace esc::esctl {

struct DrillAck {
  std::chrono::steady_clock::time_point at;
  std::int64_t base_offset = 0;
  std::uint64_t first_sequence = 0;
};

// Threading: the writer runs its own thread, and its methods may be called from other threads.
class DrillWriter {
 public:
  static constexpr std::uint32_t kEventsPerBatch = 4;
  static constexpr auto kInterval = std::chrono::milliseconds(2);

  // Starts producing values of the form "<partition> <sequence> <filler>", with consecutive sequences from 0.
  DrillWriter(Bootstrap bootstrap, std::string topic, std::int32_t partition);
  ~DrillWriter() { stop(); }
  DrillWriter(const DrillWriter&) = delete;
  DrillWriter& operator=(const DrillWriter&) = delete;

  void stop();
  // Returns the node that sent the latest acknowledgment, or -1 if there is none yet.
  [[nodiscard]] std::int32_t leader() const { return leader_.load(std::memory_order_relaxed); }
  // Waits for the acknowledgment of a batch that was sent after `since`. Returns false on a timeout.
  [[nodiscard]] bool acknowledged_after(std::chrono::steady_clock::time_point since, Deadline deadline) const;
  // Returns the longest gap between acknowledgments that ended after `since`.
  [[nodiscard]] double longest_gap_ms(std::chrono::steady_clock::time_point since) const;
  // Call this only after stop().
  [[nodiscard]] const std::vector<DrillAck>& acks() const { return acks_; }
  [[nodiscard]] std::string last_error() const;

 private:
  void run();
  void send_one();
  [[nodiscard]] bool connect();
  void remember_error(std::string text);

  const Bootstrap bootstrap_;
  const std::string topic_;
  const std::int32_t partition_;
  std::atomic<bool> stopping_ = false;
  std::atomic<std::int32_t> leader_ = -1;
  // Only the writer's thread uses these members.
  std::optional<Client> client_;
  std::int32_t connected_to_ = -1;
  std::uint64_t sequence_ = 0;

  mutable std::mutex mutex_;
  std::vector<DrillAck> acks_;
  std::vector<std::chrono::steady_clock::time_point> sent_;  // the send time of each entry in acks_
  std::string failure_;
  std::thread thread_;
};

[[nodiscard]] std::string drill_value(std::int32_t partition, std::uint64_t sequence);

}  // namespace esc::esctl
