// The messages exchanged within a Raft group. They hold only metadata. For example, AppendEntries specifies
// an index range, and the caller of raft::Core attaches the entries from the WAL and encodes the message.
//
// A message may be sent as soon as the core emits it, because any vote or durable index in it is already on
// disk.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "esc/base/ids.h"
#include "esc/raft/configuration.h"

namespace esc::raft {

// Replicates entries (Raft section 5.3). All entries in a message have the same term, so an index range and
// one term describe them. A configuration entry is sent in a message of its own. That message includes the
// configuration, because the receiving core must apply it.
struct AppendEntries {
  Index prev_index{};   // the entries are prev_index + 1 .. prev_index + count
  Term prev_term{};     //
  Term entries_term{};  // meaningless when count is 0
  // The number of entries. A message without entries only checks whether the logs match at prev_index.
  std::uint32_t count = 0;
  std::uint64_t bytes = 0;  // total size of the entries; estimated for old entries
  Index commit{};           // the leader's commit index
  std::uint64_t round = 0;  // The leader's current round (see Heartbeat). The reply repeats it.
  std::optional<Configuration> configuration{};  // set for a configuration entry (count is 1)
};

// A follower's receive window: the memory that it has for the entries after the reply's `received` index
// (decision 0051). The follower's driver adds it to replies. A reply without a window imposes no limit.
struct Window {
  std::uint64_t bytes = 0;
  std::uint32_t entries = 0;
  // True if the follower is short of memory, is freeing some, and will report when it has finished.
  bool freeing = false;

  // Returns true if the leader may send a message, given the totals that would then be in flight. `alone`
  // means that no other message is in flight. Such a message may exceed a window that is not going to grow.
  [[nodiscard]] bool admits(std::uint64_t total_bytes, std::uint64_t total_entries, bool alone) const {
    return (total_bytes <= bytes && total_entries <= entries) || (alone && !freeing);
  }
  friend bool operator==(const Window&, const Window&) = default;
};

// The response to AppendEntries. A follower sends it when the entries are durable, or immediately if it
// rejects them or has nothing to write.
struct AppendReply {
  bool accepted = false;
  Index received{};  // the follower's log matches the leader's log up to this index
  // The highest matching index that is durable on the follower. The leader computes the commit index from it.
  Index durable{};
  Index rejected_prev{};    // on rejection, the prev_index that did not match
  Index hint_index{};       // on rejection, the leader retries at or below this index
  Term hint_term{};         // follower's term at hint_index; lets the leader skip whole terms
  std::uint64_t round = 0;  // the request's round, or 0 if a disk completion triggered the reply
  std::optional<Window> window{};
  // The time from the arrival of the entries at `durable` until they were durable, or 0 if it is not
  // reported. Only the flight recorder uses it.
  std::uint32_t write_us = 0;
};

// Heartbeats and their replies never wait for the disk. `round` is the sequence number of the leader's
// heartbeat broadcast, and the reply repeats it. The leader uses the number to confirm reads (ReadIndex) and
// to detect lost messages.
struct Heartbeat {
  Index commit{};
  std::uint64_t round = 0;
};
struct HeartbeatReply {
  Index received{};
  Index durable{};
  std::uint64_t round = 0;
  std::optional<Window> window{};
};

// Requests a vote (Raft section 5.2) or a pre-vote (dissertation 9.6). A pre-vote checks whether the receiver
// would vote for the sender in Message::term, without changing any node's term.
struct VoteRequest {
  bool pre_vote = false;
  // True if a leadership transfer (TimeoutNow) started this election. The receiver may then vote even if it
  // has recently received a message from the leader.
  bool transfer = false;
  Index last_index{};
  Term last_term{};
};
struct VoteReply {
  bool pre_vote = false;
  bool granted = false;
};

// Instructs the target of a leadership transfer to start an election immediately (dissertation 3.10).
struct TimeoutNow {};

// Instructs a follower to fetch a snapshot at `index` or later, because the leader has discarded the earlier
// entries. The transfer happens outside raft::Core. The leader repeats the message until it gets a response.
struct InstallSnapshot {
  Index index{};
  Term index_term{};
};
// Reports a failed snapshot fetch, after which the leader probes and retries. A follower reports success with
// an accepted AppendReply.
struct SnapshotFailed {};

using Payload = std::variant<AppendEntries, AppendReply, Heartbeat, HeartbeatReply, VoteRequest, VoteReply,
                             TimeoutNow, InstallSnapshot, SnapshotFailed>;

struct Message {
  NodeId from{};
  NodeId to{};
  Term term{};  // the sender's term, or the proposed term in a pre-vote request or grant
  Payload payload{};
};

}  // namespace esc::raft
