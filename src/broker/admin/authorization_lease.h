// How a revoked right ends, at a node that is cut off as well.
//
// A node goes by the users and rules that it knows only while it has a lease. It asks the leader of group 0
// for one every second. The answer comes when a majority has confirmed that leader, and tells up to where the
// node must know the catalog; then the lease lasts for five seconds, from the question. So a node that does
// not hear of a change stops soon after that was committed, and the leader knows by when: until then it keeps
// back the answer to the change. tests/broker/revocation_model_test.cpp tries every order of events.
//
// Pure. Threading: the core of group 0. All times are io::Clock::since_boot().
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

// Of this node.
class AuthorizationLease {
 public:
  static constexpr Nanos kLasts = 5 * kSecond;
  // The same by the clock of any other node: while chrony sets clocks right they may differ by 18 %.
  static constexpr Nanos kOver = 5950 * kMillisecond;
  static constexpr Nanos kAskEvery = kSecond;
  static constexpr Nanos kAskAgainAfter = 200 * kMillisecond;  // while there is none
  static constexpr std::size_t kForwardedRequestsMax = 16;     // without an answer that counts

  // Tags of a process must not be those of the one before it: an answer to that may still come.
  explicit AuthorizationLease(std::uint64_t tags_from) : last_tag_(tags_from) {}

  [[nodiscard]] bool is_due(Nanos now) const { return now >= ask_at_; }
  // That the next question has.
  [[nodiscard]] std::uint64_t next_tag() const { return last_tag_ + 1; }
  // It has been sent, not before `now`.
  void asked(Nanos now) {
    if (lease_requests_.size() == kForwardedRequestsMax) lease_requests_.erase(lease_requests_.begin());
    lease_requests_.push_back({.tag = ++last_tag_, .asked_at = now, .newest = {}});
    ask_at_ = now + (now < until_ ? kAskEvery : kAskAgainAfter);
  }
  // The answer: the newest change of the catalog when the leader was confirmed. `counts_from` is for a
  // planted bug.
  void answered(std::uint64_t tag, Index newest, std::optional<Nanos> counts_from = {}) {
    const auto lease_request = std::ranges::find(lease_requests_, tag, &LeaseRequest::tag);
    if (lease_request == lease_requests_.end()) return;
    lease_request->newest = newest;
    lease_request->asked_at = counts_from.value_or(lease_request->asked_at);
  }
  // The catalog is known up to here. True: the lease lasts longer now.
  [[nodiscard]] bool extend(Index known) {
    const Nanos before = until_;
    std::erase_if(lease_requests_, [&](const LeaseRequest& lease_request) {
      if (!lease_request.newest || *lease_request.newest > known) return false;
      until_ = std::max(until_, lease_request.asked_at + kLasts);
      return true;
    });
    return until_ != before;
  }
  [[nodiscard]] Nanos until() const { return until_; }

 private:
  struct LeaseRequest {
    std::uint64_t tag = 0;
    Nanos asked_at = 0;
    std::optional<Index> newest;
  };
  std::uint64_t last_tag_;
  Nanos ask_at_ = 0;
  Nanos until_ = 0;
  std::vector<LeaseRequest> lease_requests_;
};

// Of the others, at the node that leads group 0.
class GivenLeases {
 public:
  // Nobody tells the new leader what the one before it has given.
  void begin_term(Nanos now) { leads_since_ = now; }
  void asked_by(NodeId node, Nanos now) { asked_[node] = now; }
  // Whether the node has no lease from before a change that was committed by `since`.
  [[nodiscard]] bool are_over(NodeId node, Nanos since, Nanos now) const {
    const auto asked = asked_.find(node);
    const Nanos newest = std::max(leads_since_, asked == asked_.end() ? 0 : asked->second);
    return now >= std::min(newest, since) + AuthorizationLease::kOver;
  }

 private:
  Nanos leads_since_ = 0;
  std::map<NodeId, Nanos> asked_;
};

}  // namespace esc::broker
