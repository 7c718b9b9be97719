// Catalog leases ensure that a revoked permission stops working on every node, even an isolated one, and that
// no node deletes records by outdated settings.
//
// The catalog is the metadata that Raft group 0 replicates. A node authorizes clients, applies retention and
// compacts only while it holds a lease, which it requests from that Raft group's leader every second. The
// leader confirms its leadership with a majority and responds with its catalog index. Once the node has
// applied that index, the lease is valid until five seconds after the request was sent.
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
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::controller {

// The lease that this node holds.
class CatalogLease {
 public:
  // The duration of a lease, measured from when the request was sent.
  static constexpr Nanos kLasts = 5 * kSecond;
  // The time after which the leader can be sure that another node's lease has expired. It is longer than
  // kLasts, because the clock rates of two nodes can differ by 18% while chrony adjusts the clocks.
  static constexpr Nanos kOver = 5950 * kMillisecond;
  static constexpr Nanos kAskEvery = kSecond;
  // The interval between lease requests while this node has no valid lease.
  static constexpr Nanos kAskAgainAfter = 200 * kMillisecond;

  [[nodiscard]] bool is_due(Nanos now) const { return now >= ask_at_; }
  // Schedules the next request, after one was sent.
  void asked(Nanos now) { ask_at_ = now + (now < until_ ? kAskEvery : kAskAgainAfter); }
  // Records a response. `asked_at` must not be later than the time at which its request was sent. `newest` is
  // the leader's catalog index when its leadership was confirmed.
  void granted(Nanos asked_at, Index newest) {
    std::erase_if(grants_, [&](const Grant& grant) { return grant.asked_at + kLasts <= asked_at; });
    grants_.push_back({.asked_at = asked_at, .newest = newest});
  }
  // Extends the lease and returns true if its expiry time has changed. A response counts only after this node
  // has applied the catalog index in that response. `known` is the index that this node has applied.
  [[nodiscard]] bool extend(Index known) {
    const Nanos before = until_;
    std::erase_if(grants_, [&](const Grant& grant) {
      if (grant.newest > known) return false;
      until_ = std::max(until_, grant.asked_at + kLasts);
      return true;
    });
    return until_ != before;
  }
  [[nodiscard]] Nanos until() const { return until_; }

 private:
  struct Grant {
    Nanos asked_at = 0;
    Index newest;
  };
  Nanos ask_at_ = 0;
  Nanos until_ = 0;
  std::vector<Grant> grants_;  // the responses whose index this node has not applied yet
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
    return now >= std::min(newest, since) + CatalogLease::kOver;
  }

 private:
  Nanos leads_since_ = 0;
  std::map<NodeId, Nanos> asked_;
};

}  // namespace esc::controller
