#include "expected_batches.h"

namespace esc::broker {
namespace {

// A client sends the batches of one attempt within this time. A later batch with a higher sequence means that
// the client has given up the expected one.
constexpr Nanos kAttemptTime = 2 * kSecond;
// A full table keeps an entry for this long, which exceeds the default retry backoff of clients.
constexpr Nanos kKeptFor = 5 * kSecond;

// Returns true if `sequence` comes after `other`. Sequence numbers wrap from 2147483647 to 0.
bool follows(std::int32_t sequence, std::int32_t other) {
  const std::uint32_t distance =
      (static_cast<std::uint32_t>(sequence) - static_cast<std::uint32_t>(other)) & std::uint32_t{INT32_MAX};
  return distance != 0 && distance < (std::uint32_t{1} << 30);
}

}  // namespace

bool ExpectedBatches::admits(PartitionId partition, wire::BatchView batch, Nanos unseen_at, Nanos now) {
  const std::pair key(partition, batch.producer_id());
  const Expected arrived{batch.producer_epoch(), batch.base_sequence(), now};
  const auto found = expected_.find(key);
  if (found == expected_.end()) {
    if (arrived.sequence != 0 && make_room(now)) expected_.emplace(key, arrived);
    return arrived.sequence == 0;
  }
  const Expected before = found->second;
  const bool same_epoch = arrived.epoch == before.epoch;
  if (same_epoch && follows(arrived.sequence, before.sequence) && now - before.seen_at < kAttemptTime)
    return false;
  found->second = arrived;
  return arrived.sequence == 0 ||
         (same_epoch && arrived.sequence == before.sequence && unseen_at < before.seen_at);
}

bool ExpectedBatches::make_room(Nanos now) {
  if (expected_.size() >= size_max_ && now >= next_sweep_) {
    next_sweep_ = now + kSecond;
    std::erase_if(expected_, [now](const auto& each) { return now - each.second.seen_at >= kKeptFor; });
  }
  return expected_.size() < size_max_;
}

}  // namespace esc::broker
