// Batches of idempotent producers that were refused for the moment (the leader is new, replicas are missing,
// the disk is full) and will come again. What a producer has sent behind one must not be stored before it: a
// partition takes any sequence of a producer that it does not know for its beginning, and then the first
// batch could never follow. librdkafka ends such a producer for good.
//
// Of a producer that the partition knows the sequences say as much. A client may also give the batch up and
// go on, so nothing is waited for longer than clients wait before they send again.
//
// Threading: the core of the partition's group. Memory: kMax entries.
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

  // Why an earlier batch of this producer was refused, when that one has to come first; none: it has not.
  [[nodiscard]] wire::ErrorCode comes_too_early(PartitionId partition, wire::BatchView batch, Nanos now) {
    if (expected_.empty()) return wire::ErrorCode::none;
    std::erase_if(expected_, [now](const Expected& each) { return now >= each.until; });
    const auto first = find(partition, batch);
    const bool is_behind = first != expected_.end() && first->epoch == batch.producer_epoch() &&
                           follows(batch.base_sequence(), first->sequence);
    return is_behind ? first->rejected : wire::ErrorCode::none;
  }
  // What has become of a batch that did not come too early.
  void evaluated(PartitionId partition, wire::BatchView batch, wire::ErrorCode code, Nanos now) {
    const bool comes_again = code == wire::ErrorCode::not_leader_or_follower ||
                             code == wire::ErrorCode::not_enough_replicas ||
                             code == wire::ErrorCode::request_timed_out;
    if ((expected_.empty() && !comes_again) || !batch.has_producer_id()) return;
    const auto known = find(partition, batch);
    const bool is_older = known != expected_.end() && known->epoch == batch.producer_epoch() &&
                          follows(known->sequence, batch.base_sequence());
    if (!comes_again && is_older) return;  // a repeated one
    if (known != expected_.end()) expected_.erase(known);
    if (!comes_again || expected_.size() == kMax) return;
    expected_.push_back({partition, batch.producer_id(), batch.producer_epoch(), batch.base_sequence(), code,
                         now + kTimeout});
  }

 private:
  // Sequences wrap from 2147483647 to 0.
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
