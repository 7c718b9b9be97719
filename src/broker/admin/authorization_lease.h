// Authorization leases ensure that a revoked permission stops working on every node, even an isolated one.
//
// Users and ACLs are stored in the catalog, the metadata that Raft group 0 replicates. A node uses its copy
// only while it holds a lease, which it requests from that Raft group's leader every second. The leader
// confirms its leadership with a majority and responds with its catalog index. Once the node has applied that
// index, the lease is valid until five seconds after the request was sent.
//
// A node that misses a revocation therefore loses its lease by a time that the leader can compute. The leader
// acknowledges the revocation only when every node has applied it or lost its lease.
// tests/broker/revocation_model_test.cpp checks every interleaving.
//
// Threading: the core of Raft group 0. The classes do no I/O. All times are io::Clock::since_boot().
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

// The lease that this node holds.
class AuthorizationLease {
 public:
  // The duration of a lease, measured from when the request was sent.
  static constexpr Nanos kLasts = 5 * kSecond;
  // The time after which the leader can be sure that another node's lease has expired. It is longer than
  // kLasts, because the clock rates of two nodes can differ by 18% while chrony adjusts the clocks.
  static constexpr Nanos kOver = 5950 * kMillisecond;
  static constexpr Nanos kAskEvery = kSecond;
  // The interval between lease requests while this node has no valid lease.
  static constexpr Nanos kAskAgainAfter = 200 * kMillisecond;
  static constexpr std::size_t kPendingLeaseRequestsMax = 16;  // the limit of pending lease requests

  // Each request carries a number, its tag, which the response repeats. The first tag is `tags_from` + 1.
  // Choose `tags_from` so that no tag from before a restart is reused, because an old response may still
  // arrive.
  explicit AuthorizationLease(std::uint64_t tags_from) : last_tag_(tags_from) {}

  [[nodiscard]] bool is_due(Nanos now) const { return now >= ask_at_; }
  // Returns the tag for the next request.
  [[nodiscard]] std::uint64_t next_tag() const { return last_tag_ + 1; }
  // Registers a request that was sent. `now` must not be later than the actual send time, because the lease
  // is measured from `now`.
  void asked(Nanos now) {
    if (lease_requests_.size() == kPendingLeaseRequestsMax) lease_requests_.erase(lease_requests_.begin());
    lease_requests_.push_back({.tag = ++last_tag_, .asked_at = now, .newest = {}});
    ask_at_ = now + (now < until_ ? kAskEvery : kAskAgainAfter);
  }
  // Records a response. `newest` is the leader's catalog index when its leadership was confirmed.
  // `counts_from` is used only by an injected bug.
  void answered(std::uint64_t tag, Index newest, std::optional<Nanos> counts_from = {}) {
    const auto lease_request = std::ranges::find(lease_requests_, tag, &LeaseRequest::tag);
    if (lease_request == lease_requests_.end()) return;
    lease_request->newest = newest;
    lease_request->asked_at = counts_from.value_or(lease_request->asked_at);
  }
  // Extends the lease and returns true if its expiry time has changed. A response counts only after this node
  // has applied the catalog index in that response. `known` is the index that this node has applied.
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

// Tracks the leases of the other nodes, on the leader of Raft group 0.
class GivenLeases {
 public:
  // Stores the time at which this node became the leader. The previous leader may have granted leases to any
  // node until that time.
  void begin_term(Nanos now) { leads_since_ = now; }
  void asked_by(NodeId node, Nanos now) { asked_[node] = now; }
  // Returns true if all leases that `node` obtained before the time `since` have expired. For a revocation,
  // pass a time at which the revocation was already committed.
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
