#include "fetch_throttle.h"

#include "../members/peers.h"
#include "../raft_group_state.h"

namespace esc::replica {
namespace {

constexpr Nanos kRefreshEvery = 250 * kMillisecond;
constexpr Nanos kClaimEvery = 20 * kMillisecond;
// A fetch whose leader is unreachable or serves another node gives up the slot after this time.
constexpr Nanos kUnansweredMax = 2 * kSecond;
constexpr Nanos kKeepSlotAfterFetch = kSecond;

}  // namespace

void FetchThrottle::refresh_limits(Nanos now) {
  // The first request may precede the limits, and the fetch may then be busy with its files for a while.
  if (holds_slot_ && claimed_ != limits().priority) holds_slot_ = claim(limits().priority, now, INT64_MAX);
  const NodeId leader = group_.log.core().leader();
  if (now < next_refresh_ || leader == NodeId(0)) return;
  if (peers_->queue_service(leader, {kCopyLimitsRequest, 0}, {})) next_refresh_ = now + kRefreshEvery;
}

void FetchThrottle::on_limits(ByteView payload) {
  if (const auto limits = decode_copy_limits(payload)) limits_ = limits;
}

CopyLimits FetchThrottle::limits() const {
  return limits_.value_or(CopyLimits{.bytes_per_second = group_.context.options.copy_bytes_per_second});
}

bool FetchThrottle::claim(CopyPriority priority, Nanos now, Nanos until) {
  claimed_ = priority;
  return group_.context.owner.claim_copy({.direction = CopyDirection::in,
                                          .holder = group_.context.options.id.value(),
                                          .priority = priority,
                                          .now = now,
                                          .until = until});
}

bool FetchThrottle::admit(Nanos now) {
  if (now < not_before_) return false;
  if (unanswered_since_ && now - *unanswered_since_ >= kUnansweredMax) {
    release(now);
    unanswered_since_.reset();
    not_before_ = now + 3 * kClaimEvery;  // long enough for a waiting replica to take the slot
    return false;
  }
  holds_slot_ = claim(limits().priority, now, INT64_MAX);
  if (!holds_slot_) {
    if (!std::exchange(wait_logged_, true))
      group_.context.logger.info("snapshot_waits", {{"group", group_.context.options.id}});
    unanswered_since_.reset();
    not_before_ = now + kClaimEvery;
    return false;
  }
  admitted_at_ = now;
  unanswered_since_ = unanswered_since_.value_or(now);
  return true;
}

void FetchThrottle::on_response(std::size_t bytes) {
  unanswered_since_.reset();
  not_before_ = admitted_at_ + limits().time_for(static_cast<std::uint32_t>(bytes));
}

void FetchThrottle::on_fetch_ended(Nanos now) {
  unanswered_since_.reset();
  wait_logged_ = false;
  holds_slot_ = holds_slot_ && claim(limits().priority, now, now + kKeepSlotAfterFetch);
}

// The lowest priority cannot displace a replica that has taken the slot meanwhile.
void FetchThrottle::release(Nanos now) {
  holds_slot_ = false;
  static_cast<void>(claim(CopyPriority::routine, now, now));
}

}  // namespace esc::replica
