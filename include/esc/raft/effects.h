// The output of raft::Core: the writes, messages and notifications that its caller (the driver) must process.
// The driver owns and reuses one Effects object, which never allocates.
//
// Effects accumulate until clear(). The driver may give the core an input only while has_room() is true. In
// each event loop iteration, the driver:
// 1. starts writing `hard_state` and then `log_writes` in order, and saves `mark` with the write;
// 2. sends `messages` without waiting for the writes;
// 3. processes the other fields and calls clear().
//
// When the write and all earlier ones are durable, the driver passes the mark to Core::persisted(). It does
// so immediately if the WAL has nothing to write because a snapshot installation already covered it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "esc/base/fixed_vector.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/raft/messages.h"

namespace esc::raft {

inline constexpr std::size_t kMessagesMax = 64;   // capacity of one Effects
inline constexpr std::size_t kLogWritesMax = 32;  //
inline constexpr std::size_t kReadsMax = 64;      // pending ReadIndex requests at the core
inline constexpr std::size_t kReadResponsesMax = 2 * kReadsMax;

// Raft's persistent state other than the log (Raft figure 2). `vote` is 0 if the node has not voted in
// `term`.
struct HardState {
  Term term{};
  NodeId vote{};
  friend bool operator==(const HardState&, const HardState&) = default;
};

// Identifies a point in the sequence of disk writes. It holds the hard state and the index and term of the
// last entry at that point. `epoch` counts the truncations of the Raft log. The core uses it to recognize a
// write from before a truncation, even if an entry with the same index and term was appended again.
struct WriteMark {
  HardState hard_state{};
  Index index{};
  Term term{};
  std::uint64_t epoch = 0;
};

enum class EntryKind : std::uint8_t {
  proposal,       // from Core::propose; the driver has the bytes
  noop,           // a new leader's first entry; the driver writes an empty entry
  configuration,  // from Core::propose_configuration; the driver encodes Effects::configuration
  // The entries come from the AppendEntries that the core has just processed. The driver skips those before
  // LogWrite::first.
  received,
  // A snapshot was installed. The driver discards the whole Raft log, which then continues at
  // LogWrite::first. LogWrite::last is first - 1.
  reset,
};

// A request to append the entries first..last, all of `term`. If `truncate_from` is not 0, the driver first
// discards the entries at and above it. Consecutive proposals are merged into one LogWrite.
struct LogWrite {
  EntryKind kind = EntryKind::proposal;
  Index truncate_from{};
  Index first{};
  Index last{};
  Term term{};
};

struct ReadResult {
  std::uint64_t request = 0;
  Errc code = Errc::ok;  // not_leader if leadership was lost before the read was confirmed
  Index index{};         // serve the read once this index is applied
};

// Reports a change of the leader, the term or this node's leadership. Effects keeps only the latest change.
struct LeadershipChange {
  Term term{};
  NodeId leader{};            // 0 if unknown
  bool is_leader = false;     // this node is the leader of `term`
  bool stepped_down = false;  // this node has just lost leadership
  // The index of the leader's first entry in `term`, valid only if is_leader is true. The driver may assign
  // partition offsets once it has applied this entry.
  Index noop_index{};
};

enum class TransferOutcome : std::uint8_t { done, timed_out, aborted };
struct TransferResult {
  NodeId to{};
  TransferOutcome outcome = TransferOutcome::done;
};

// Requests a snapshot because the leader has discarded entries that this node needs. The driver fetches a
// snapshot at `index` or later and calls Core::snapshot_done(). The request is not repeated during a fetch.
struct SnapshotRequest {
  NodeId from{};
  Index index{};
  Term index_term{};
};

// A fatal safety violation. The leader lacks an entry that a follower knows to be committed, or has a
// different entry at that index. This means that a majority lost acknowledged data, and the driver must stop.
struct Contradiction {
  NodeId with{};  // the other node involved (a follower if this node leads, otherwise the leader)
  Index index{};
  Term ours{};  // the entry's term on this node, or 0 if the entry is missing
  Term theirs{};
};

struct Effects {
  std::optional<HardState> hard_state{};
  FixedVector<LogWrite, kLogWritesMax> log_writes;
  std::optional<WriteMark> mark{};  // set if and only if there is a hard state or log write
  FixedVector<Message, kMessagesMax> messages;
  // The new commit index. It can exceed the local durable index, because the other nodes can form a majority
  // without this one. The driver may apply the committed entries and respond to clients, but a checkpoint
  // must never go past Core::durable_index().
  std::optional<Index> commit{};
  FixedVector<ReadResult, kReadResponsesMax> reads;
  std::optional<LeadershipChange> leadership{};
  std::optional<TransferResult> transfer{};
  std::optional<SnapshotRequest> snapshot_request{};
  std::optional<ConfigurationEntry> configuration{};  // the new configuration, possibly uncommitted
  // A peer that acknowledged entries as durable and has since lost them, or 0. The leader sends no more
  // entries to this peer until the peer rejoins as a new member.
  NodeId regressed_peer{};
  std::optional<Contradiction> contradiction{};
  // True if `messages` ran out of room. Call clear(), then Core::tick() with the same time, to get the rest.
  bool more = false;

  // Returns whether the core may receive one more input before clear().
  [[nodiscard]] bool has_room() const {
    return messages.room() >= 2 * kPeersMax + 2 && log_writes.room() >= 4 && reads.room() >= kReadsMax;
  }
  void clear() {
    hard_state.reset();
    log_writes.clear();
    mark.reset();
    messages.clear();
    commit.reset();
    reads.clear();
    leadership.reset();
    transfer.reset();
    snapshot_request.reset();
    configuration.reset();
    regressed_peer = NodeId(0);
    contradiction.reset();
    more = false;
  }
};

}  // namespace esc::raft
