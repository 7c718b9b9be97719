// The constructor arguments of raft::Core: the node's id, timeouts, limits and the state recovered from disk.
#pragma once

#include <cstdint>
#include <span>

#include "esc/base/bug_injection.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/raft/configuration.h"
#include "esc/raft/effects.h"

namespace esc::raft {

struct Timeouts {
  Nanos heartbeat_interval = 50 * kMillisecond;
  // Each election timeout is drawn uniformly between these two values. After a message from its leader, a
  // follower rejects vote and pre-vote requests for a time (leader stickiness). That time is
  // election_timeout_min minus half a heartbeat interval. A pre-vote changes no node's term, so a node
  // retries a failed pre-vote after only one or two heartbeat intervals.
  Nanos election_timeout_min = 250 * kMillisecond;
  Nanos election_timeout_max = 400 * kMillisecond;
  // A leader transfers leadership if its disk writes make no progress for this long. 0 disables the check.
  Nanos disk_stall = 300 * kMillisecond;
};

struct Limits {
  std::uint32_t inflight_messages_max = 64;      // per peer, at most Inflight::kCapacity
  std::uint64_t inflight_bytes_max = 16 * kMiB;  // per peer
  std::uint64_t message_bytes_max = 1 * kMiB;    // a larger proposal is sent in its own message
  std::uint32_t message_entries_max = 4096;      //
  // Replaces message_bytes_max for a peer that is catching up.
  std::uint64_t behind_message_bytes_max = 256 * kKiB;
  // When this much data is uncommitted, further proposals fail with Errc::busy.
  std::uint64_t uncommitted_bytes_max = 64 * kMiB;
  // A learner can be promoted to voter only if it lags by at most this many entries.
  std::uint64_t promote_lag_entries_max = 1024;
  // The size assumed for an old entry whose actual size the core no longer tracks.
  std::uint64_t entry_bytes_estimate = 4 * kKiB;
  // Each message counts this much more against a peer's Window, because the peer pads its writes.
  std::uint64_t message_overhead_bytes = kBlockBytes;
};

// Bugs that tests inject to prove that the invariant checkers detect them. Never set in production.
enum class InjectedBug : std::uint8_t {
  none,
  vote_before_durable,     // replies with a vote that is not on disk yet
  ack_before_durable,      // reports and counts received entries as durable
  stale_mark_counted,      // accepts the completion of a write that preceded a log truncation
  old_term_commit,         // commits entries of earlier terms by counting replicas (Raft figure 8)
  conflict_off_by_one,     // keeps the first conflicting entry of a follower
  vote_without_log_check,  // votes for candidates with a shorter log
  prefix_unchecked,        // appends without looking at prev_term
  progress_outlives_disk,  // counts a member's acknowledgments after its disk was replaced
  learner_counted,         // acknowledgments of learners count for commits
  window_ignored,          // sends more entries than the follower has memory for
};

struct Config {
  NodeId node{};           // not 0
  std::uint64_t seed = 1;  // seeds the election timeouts; must differ between nodes and Raft groups
  Timeouts timeouts{};
  Limits limits{};
  BugInjection<InjectedBug> injected_bug;
};

// A run of entries of one term in the log, from `start` to the next run's start or the log's end.
struct TermRun {
  Index start{};
  Term term{};
};

// The durable state that recovery read from disk. The Raft log is (snapshot_index, last_index]. On a new
// node, all values are zero and `configuration` is the bootstrap configuration.
struct Restored {
  HardState hard_state{};
  Index snapshot_index{};  // the log below and at this index is compacted away
  Term snapshot_term{};
  std::span<const TermRun> runs{};  // ascending from snapshot_index + 1; empty if the log is empty
  Index last_index{};               // snapshot_index when the log is empty
  Index commit{};                   // highest known commit index, at least snapshot_index
  Index applied{};                  // at most commit
  // The membership configuration at snapshot_index, or the bootstrap configuration. The list of voters is
  // empty if the node has not yet received a configuration in a log entry or snapshot.
  Configuration configuration{};
  // The configuration entries in the Raft log, in ascending order of index.
  std::span<const ConfigurationEntry> configurations{};
};

}  // namespace esc::raft
