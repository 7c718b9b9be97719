#include "esc/async_client/look_back.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "esc/async_client/feed.h"
#include "esc/async_client/points.h"

namespace esc::async_client {

namespace {

constexpr std::int64_t kWindowGrows = 4;  // growth factor
constexpr std::size_t kChunkAtOnce = 256 * 1024;
constexpr Nanos kReadPause = 50 * kMillisecond;
constexpr Nanos kSilenceBefore = 10 * kSecond;  // without progress, assume that a leader is missing

using Take = std::function<void(ReadRecord&)>;

// Calls `take` for each record in the range [from, to) of each partition.
Task<Outcome<void>> read_between(Kafka& kafka, const Offsets& from, const Offsets& to, Isolation isolation,
                                 const Take& take) {
  Feed feed(kafka, from, {.isolation = isolation});
  auto heard = std::chrono::steady_clock::now();
  while (!feed.ended() && !feed.past(to)) {
    std::vector<ReadRecord> records = co_await feed.next(kReadPause, kChunkAtOnce);
    const auto now = std::chrono::steady_clock::now();
    if (!records.empty()) heard = now;
    if (now > heard + std::chrono::nanoseconds(kSilenceBefore))
      co_return reject(503, 50302, "some partitions are temporarily unavailable: try again");
    for (ReadRecord& record : records) {
      const auto end = to.find({record.topic, record.partition});
      if (end != to.end() && record.offset < end->second) take(record);
    }
  }
  co_return Outcome<void>();
}

// Returns the start of the window of `size` offsets before `to`. Omits partitions that have no earlier
// offsets.
Offsets window_before(const Offsets& to, const Offsets& firsts, std::int64_t size) {
  Offsets from;
  for (const auto& [spot, end] : to) {
    const auto first = firsts.find(spot);
    if (first != firsts.end() && first->second < end) from[spot] = std::max(first->second, end - size);
  }
  return from;
}

}  // namespace

Task<Outcome<Offsets>> begin_of_last(Kafka& kafka, const std::string& topic, const Offsets& ends,
                                     std::int64_t count, Isolation isolation) {
  const auto firsts = co_await offsets_of(kafka, topic, kPartitionStart, ends);
  if (!firsts) co_return std::unexpected(firsts.error());
  Offsets begins = ends;
  Offsets to = ends;
  std::map<PartitionRef, std::int64_t> left;  // the number of records still to find
  for (const auto& [spot, end] : ends) left[spot] = count;
  // Read backward in windows of increasing size.
  for (std::int64_t size = count; !to.empty(); size *= kWindowGrows) {
    const Offsets from = window_before(to, *firsts, size);
    std::map<PartitionRef, std::deque<std::int64_t>> offsets;  // the last record offsets in each window
    const Take take = [&](ReadRecord& record) {
      const PartitionRef spot{record.topic, record.partition};
      auto& last = offsets[spot];
      last.push_back(record.offset);
      if (std::cmp_greater(last.size(), left[spot])) last.pop_front();
    };
    const auto read = co_await read_between(kafka, from, to, isolation, take);
    if (!read) co_return std::unexpected(read.error());
    to.clear();
    for (const auto& [spot, offset] : from) {
      const auto& last = offsets[spot];
      left[spot] -= static_cast<std::int64_t>(last.size());
      begins[spot] = left[spot] == 0 && !last.empty() ? last.front() : offset;
      if (left[spot] > 0) to[spot] = offset;
    }
  }
  co_return std::move(begins);
}

}  // namespace esc::async_client
