// Continuously fetches records from many partitions, with one long-polling Fetch request for each leader. The
// feed follows leader changes and can pick up new partitions.
//
// Fetching pauses while the buffer is full, so a slow reader uses a bounded amount of memory.
// Threading: the HTTP server's thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "esc/async/alarm.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/names.h"
#include "esc/async_client/read.h"
#include "esc/wire/api/fetch.h"

namespace esc::async_client {

class Feed {
 public:
  static constexpr std::size_t kHeldBytesMax = 1 * kMiB;  // the buffer size; the last fetch may exceed it

  static constexpr std::int32_t kFetchBytes = 256 * 1024;  // for each Fetch request

  struct Options {
    // Selects how the feed resets an out-of-range position. By default, reading continues at the log start
    // offset. If this is true and the position is beyond the end offset, reading continues at the end offset.
    bool restart_at_end = false;
    // If set, the feed also reads partitions that are added to this topic later, from their beginning.
    std::string growing_topic{};
    std::int32_t fetch_bytes = kFetchBytes;
    // Fetching pauses while the buffer holds at least this many bytes. With the value 1, the feed fetches
    // only when the buffer is empty.
    std::size_t held_bytes_max = kHeldBytesMax;
    Isolation isolation = Isolation::read_uncommitted;
  };
  Feed(Kafka& kafka, std::map<PartitionRef, std::int64_t> positions, Options options);
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  // Waits for records and returns up to about `bytes_max` bytes of them. The first record is returned even if
  // it exceeds that limit. The result is empty if the timeout expires.
  [[nodiscard]] Task<std::vector<ReadRecord>> next(Nanos at_most, std::size_t bytes_max);
  // Makes a waiting next() return early.
  void interrupt() { arrived_.ring(); }
  // Returns the offset after the last record that next() returned from each partition. When the buffer is
  // empty, the positions also advance past transaction markers and aborted records.
  [[nodiscard]] const std::map<PartitionRef, std::int64_t>& positions() const { return given_; }
  // Lets a slow reader catch up by discarding the buffer and skipping records. Afterward each position is at
  // most `leave` offsets behind the last known end of its partition. Fetching pauses until the time `until`.
  // Returns the number of skipped offsets.
  std::int64_t rest(std::chrono::steady_clock::time_point until, std::int64_t leave);
  // Returns true if next() has returned all records before these offsets.
  [[nodiscard]] bool past(const std::map<PartitionRef, std::int64_t>& ends) const;
  // Returns true if all of the feed's topics have been deleted.
  [[nodiscard]] bool ended() const { return fetched_.empty(); }
  // Returns true if a broker has denied access to one of the topics.
  [[nodiscard]] bool rejected() const { return !denied_topics_.empty(); }
  // Checks with a broker that the user may still read the prefetched records. Returns false if access is
  // denied or no broker responds.
  [[nodiscard]] Task<bool> may_read_held();

 private:
  using Spots = std::vector<PartitionRef>;

  // Runs one fetch() coroutine for each leader, and restarts them after a leader change or a failure.
  Task<void> steer();
  // Returns the feed's partitions, grouped by the address of their leader. Stops reading deleted topics.
  Task<Outcome<std::map<std::string, Spots>>> leaders();
  Task<void> fetch(std::string address, Spots spots);
  // Sends one Fetch request and buffers its records. Returns false if the leaders must be looked up again.
  Task<Outcome<bool>> fetch_once(const std::string& address, const Spots& spots);
  void take(const PartitionRef& spot, const wire::FetchResponse::Partition& partition);
  // Adds the topic's new partitions to the feed if the topic is Options::growing_topic.
  void grow(const wire::MetadataResponse::Topic& topic);

  Kafka& kafka_;
  const Options options_;
  std::map<PartitionRef, std::int64_t> fetched_;  // the next offset to fetch
  std::map<PartitionRef, std::int64_t> given_;    // see positions()
  std::map<PartitionRef, std::int64_t> ends_;     // the end offsets from the latest responses
  std::chrono::steady_clock::time_point rests_until_{};
  int rests_ = 0;  // counts calls of rest(), so that responses to earlier fetches can be discarded
  std::set<std::string> denied_topics_;
  std::deque<ReadRecord> held_;  // the buffer of fetched records that next() has not returned yet
  std::size_t held_bytes_ = 0;
  async::Alarm arrived_;
  async::Alarm stale_;  // rung when the leaders must be looked up again
  Tasks fetchers_;
  Tasks steering_;  // declared last, so that it is destroyed first
};

}  // namespace esc::async_client
