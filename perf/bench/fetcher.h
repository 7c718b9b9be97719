// A consuming thread: a few connections that share the partitions between them and fetch without pause. What
// to make of the batches is its sink's business: count them, time them, or verify every byte.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cluster.h"
#include "esc/wire/api/fetch.h"
#include "options.h"
#include "workload.h"

namespace esc::bench {

class BatchSink {
 public:
  virtual ~BatchSink() = default;
  // Whole batches in offset order per partition. The first one of a fetch may begin before the offset asked
  // for. `received`: CLOCK_MONOTONIC when the last byte of the answer was read.
  virtual void on_batch(std::uint32_t partition, wire::BatchView batch, Nanos received) = 0;
};

class Fetcher {
 public:
  struct Plan {
    const Options* options = nullptr;
    TopicMap map;
    std::vector<std::int64_t> from;  // first offset per partition
    std::vector<std::int64_t> to;  // run() returns once every partition got there; empty: until request_stop
    std::uint32_t connections = 1;
  };
  Fetcher(Plan plan, BatchSink& sink);
  ~Fetcher();

  [[nodiscard]] Status prepare();
  // Returns an error when the server goes away or answers with one that is not retriable.
  [[nodiscard]] Status run();
  void request_stop() { stop_requested_.store(true, std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t fetches() const { return fetches_; }
  // Next offset to fetch per partition: how far this reader got.
  [[nodiscard]] const std::vector<std::int64_t>& positions() const { return positions_; }

 private:
  struct Channel {
    std::int32_t broker = -1;
    std::unique_ptr<client::BlockingClient> session;
    std::vector<std::uint32_t> partitions;
    std::vector<std::byte> request;
    client::RequestTracker dialogue{kClientId};
    std::size_t rotation = 0;             // first partition of the next request, so that none starves
    std::int32_t session_id = 0;          // 0 without a fetch session
    std::int32_t session_epoch = 0;       // 0 if the next request is a full fetch
    std::vector<std::uint32_t> advanced;  // the partitions that had records in the last response
  };

  [[nodiscard]] bool finished() const;
  [[nodiscard]] bool done(std::uint32_t partition) const;
  // Fills wanted_ and forgotten_ for the channel's next request.
  void select_partitions(const Channel& channel);
  [[nodiscard]] Status ask(Channel& channel);
  [[nodiscard]] Status take(Channel& channel, ByteView frame);
  [[nodiscard]] Status refresh();
  [[nodiscard]] Status stalled() const;
  void deliver(std::uint32_t partition, ByteView records, Nanos received);

  Plan plan_;
  BatchSink& sink_;
  std::vector<std::int64_t> positions_;
  std::vector<std::unique_ptr<Channel>> channels_;
  std::vector<wire::FetchRequest::Partition> wanted_;
  std::vector<std::int32_t> forgotten_;
  int epoll_;
  std::vector<std::byte> memory_;
  Arena arena_;
  bool needs_refresh_ = false;
  Nanos last_progress_ = 0;
  std::uint64_t fetches_ = 0;
  std::atomic<bool> stop_requested_{false};
};

}  // namespace esc::bench
