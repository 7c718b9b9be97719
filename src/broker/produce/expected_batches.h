// Preserves the order of an idempotent producer's batches after a retriable error (a new leader, missing
// replicas or a full disk).
//
// If a partition has no state for a producer yet, it accepts any sequence number from that producer. Suppose
// that the producer's first batch is rejected and its second batch is stored. The retry of the first batch is
// then out of order, which is a fatal error in librdkafka. This class remembers the rejected batch, so that
// later batches are rejected too until the retry arrives. Once the partition has state for the producer, the
// normal sequence check is enough.
//
// The client might never retry, so an entry expires after kTimeout. That is longer than the clients' retry
// backoff.
//
// Threading: the core of the partition's Raft group. Memory: at most kMax entries.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/wire/error_code.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {

class ExpectedBatches {
 public:
  static constexpr Nanos kTimeout = 2 * kSecond;
  static constexpr std::size_t kMax = 1'000;

  // Returns the error of an earlier batch that the producer must resend first, or NONE if there is no such
  // batch.
  [[nodiscard]] wire::ErrorCode comes_too_early(PartitionId partition, wire::BatchView batch, Nanos now) {
    if (expected_.empty()) return wire::ErrorCode::none;
    std::erase_if(expected_, [now](const Expected& each) { return now >= each.until; });
    const auto first = find(partition, batch);
    const bool is_behind = first != expected_.end() && first->epoch == batch.producer_epoch() &&
                           follows(batch.base_sequence(), first->sequence);
    return is_behind ? first->rejected : wire::ErrorCode::none;
  }
  // Records the result of an attempt to append the batch.
  void evaluated(PartitionId partition, wire::BatchView batch, wire::ErrorCode code, Nanos now) {
    const bool comes_again = code == wire::ErrorCode::not_leader_or_follower ||
                             code == wire::ErrorCode::not_enough_replicas ||
                             code == wire::ErrorCode::request_timed_out;
    if ((expected_.empty() && !comes_again) || !batch.has_producer_id()) return;
    const auto known = find(partition, batch);
    const bool is_older = known != expected_.end() && known->epoch == batch.producer_epoch() &&
                          follows(known->sequence, batch.base_sequence());
    if (!comes_again && is_older) return;  // a duplicate of an older batch
    if (known != expected_.end()) expected_.erase(known);
    if (!comes_again || expected_.size() == kMax) return;
    expected_.push_back({partition, batch.producer_id(), batch.producer_epoch(), batch.base_sequence(), code,
                         now + kTimeout});
  }

 private:
  // Returns true if `sequence` comes after `other`. Sequence numbers wrap from 2147483647 to 0.
  [[nodiscard]] static bool follows(std::int32_t sequence, std::int32_t other) {
    const std::uint32_t distance =
        (static_cast<std::uint32_t>(sequence) - static_cast<std::uint32_t>(other)) &
        std::uint32_t{std::numeric_limits<std::int32_t>::max()};
    return distance != 0 && distance < (std::uint32_t{1} << 30);
  }
  struct Expected {
    PartitionId partition;
    std::int64_t producer = 0;
    std::int16_t epoch = 0;
    std::int32_t sequence = 0;
    wire::ErrorCode rejected = wire::ErrorCode::none;
    Nanos until = 0;
  };
  [[nodiscard]] std::vector<Expected>::iterator find(PartitionId partition, wire::BatchView batch) {
    return std::ranges::find_if(expected_, [&](const Expected& each) {
      return each.partition == partition && each.producer == batch.producer_id();
    });
  }

  std::vector<Expected> expected_;
};

}  // namespace esc::broker
