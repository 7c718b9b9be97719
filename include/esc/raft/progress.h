// The replication progress and flow control state that a Raft leader keeps for each peer. A "round" is the
// sequence number of a heartbeat broadcast. Peers repeat it in their replies.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/raft/configuration.h"
#include "esc/raft/messages.h"

namespace esc::raft {

// A fixed ring of the messages that the peer has not yet acknowledged, oldest first. It stores the last entry
// index and the size of each message.
class Inflight {
 public:
  static constexpr std::size_t kCapacity = 256;

  void push(Index last, std::uint64_t bytes);
  // Removes the messages that end at or before `index`, which the peer has received.
  void free_up_to(Index index);
  void clear() { head_ = tail_, bytes_ = 0; }
  [[nodiscard]] std::size_t count() const { return tail_ - head_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  struct Sent {
    Index last;
    std::uint64_t bytes = 0;
  };
  std::size_t head_ = 0;
  std::size_t tail_ = 0;
  std::uint64_t bytes_ = 0;
  std::array<Sent, kCapacity> ring_;
};

enum class ProgressState : std::uint8_t {
  probe,      // the leader sends one message at a time until it finds where the logs match
  replicate,  // the logs match, so the leader sends without waiting for each reply
  snapshot,   // the peer needs discarded entries and must install a snapshot
  regressed,  // the peer lost acknowledged entries and must rejoin as a new member
};

struct Progress {
  NodeId node;
  Incarnation incarnation;  // id of the peer's data directory; progress is reset if it changes
  ProgressState state = ProgressState::probe;
  Index match;              // highest matching index that is durable on the peer
  Index received;           // highest index the peer has received (at least match)
  Index next;               // the next index to send
  bool probe_sent = false;  // a probe awaits a reply or the next heartbeat round
  Nanos last_contact = 0;   // time of the peer's last message in this term
  std::uint64_t round = 0;  // newest heartbeat round that the peer acknowledged
  // The last round in which the leader sent entries or the peer confirmed receiving some. The leader uses it
  // to detect lost messages.
  std::uint64_t activity_round = 0;
  std::uint64_t match_round = 0;  // the round in which `match` last advanced
  Inflight inflight;
  // The time at which the peer last confirmed entries or `inflight` became non-empty, whichever is later.
  Nanos answered = 0;
  // The values that `next` and the commit index had when the peer began to catch up on committed entries. The
  // leader uses them to throttle the peer to two entries per newly committed entry. `behind_next` is 0 if the
  // peer is not being throttled.
  Index behind_next;
  Index behind_commit;
  std::optional<Window> window;   // the peer's memory for the entries after `received`, if it reports that
  bool waits_for_window = false;  // the next message does not fit in `window`
  Index commit_sent;              // the commit index that the peer reaches with the messages sent so far

  // Returns true if the peer has responded within the last second.
  [[nodiscard]] bool heard_lately(Nanos now) const { return now - last_contact <= kSecond; }
  // Defines an in-sync replica, for min.insync.replicas, Metadata and the priority of copies.
  [[nodiscard]] bool in_sync(Nanos now) const {
    return state == ProgressState::replicate && heard_lately(now);
  }
  // Returns true if the peer has missed fewer than three heartbeats.
  [[nodiscard]] bool responsive(Nanos now, Nanos heartbeat_interval) const {
    return now - last_contact < 3 * heartbeat_interval;
  }

  void become_probe(Index from);
  void become_replicate(Index from);
  void become_snapshot();
};

}  // namespace esc::raft
