// Records of many partitions as they come: one long poll at each node that leads some of them.
//
// What nobody takes is held up to a limit, and then no more is fetched: a slow reader costs one bounded
// buffer. Leaders may change, topics may grow. Threading: the server's thread.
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
  static constexpr std::size_t kHeldBytesMax = 1 * kMiB;  // the last fetch may go over it by its own size

  static constexpr std::int32_t kFetchBytes = 256 * 1024;  // at a time

  struct Options {
    // Where an offset leads that the log has not any more, or not yet.
    bool restart_at_end = false;
    // A whole topic: partitions that it gets meanwhile are read from their beginning.
    std::string growing_topic{};
    std::int32_t fetch_bytes = kFetchBytes;
    std::size_t held_bytes_max = kHeldBytesMax;  // 1: nothing is fetched ahead
    Isolation isolation = Isolation::read_uncommitted;
  };
  Feed(Kafka& kafka, std::map<PartitionRef, std::int64_t> positions, Options options);
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  // At least one record, or none when the time is up. At most about `bytes_max`, but one.
  [[nodiscard]] Task<std::vector<ReadRecord>> next(Nanos at_most, std::size_t bytes_max);
  // next() gives what there is.
  void interrupt() { arrived_.ring(); }
  // Behind what next() has given; once it has given all, also behind markers and aborted records.
  [[nodiscard]] const std::map<PartitionRef, std::int64_t>& positions() const { return given_; }
  // Passes over what the brokers had when they answered last, but for the newest `leave` of each partition,
  // and asks them for nothing until then. Returns how many events that were.
  std::int64_t rest(std::chrono::steady_clock::time_point until, std::int64_t leave);
  // All that was there at these ends has been given.
  [[nodiscard]] bool past(const std::map<PartitionRef, std::int64_t>& ends) const;
  // The topics are gone.
  [[nodiscard]] bool ended() const { return fetched_.empty(); }
  // The user may not read a topic, or not any more.
  [[nodiscard]] bool rejected() const { return !denied_topics_.empty(); }
  // Asks a broker whether the user may still read the prefetched records. Also false if no broker responds.
  [[nodiscard]] Task<bool> may_read_held();

 private:
  using Spots = std::vector<PartitionRef>;

  Task<void> steer();
  Task<Outcome<std::map<std::string, Spots>>> leaders();
  Task<void> fetch(std::string address, Spots spots);
  Task<Outcome<bool>> fetch_once(const std::string& address, const Spots& spots);
  void take(const PartitionRef& spot, const wire::FetchResponse::Partition& partition);
  void grow(const wire::MetadataResponse::Topic& topic);

  Kafka& kafka_;
  const Options options_;
  std::map<PartitionRef, std::int64_t> fetched_;  // behind what was fetched
  std::map<PartitionRef, std::int64_t> given_;
  std::map<PartitionRef, std::int64_t> ends_;  // as the brokers have told
  std::chrono::steady_clock::time_point rests_until_{};
  int rests_ = 0;
  std::set<std::string> denied_topics_;
  std::deque<ReadRecord> held_;
  std::size_t held_bytes_ = 0;
  async::Alarm arrived_;
  async::Alarm stale_;  // somebody else leads now
  Tasks fetchers_;
  Tasks steering_;  // ends first
};

}  // namespace esc::async_client
