// The Raft consensus core, a deterministic state machine (Ongaro and Ousterhout 2014; Ongaro's dissertation).
//
// The core uses no clock, thread, file or socket. Its caller, the driver (module replica), passes inputs to
// the methods below and performs the I/O that the core requests in Effects (see effects.h). Time comes only
// from tick() and randomness only from Config::seed. The core tracks the term of each index but never sees
// entry contents. After construction, it allocates only when the term changes.
//
// Durability: the leader writes to disk in parallel with sending. A vote (including the node's own), a term
// or an entry counts only after the driver has passed its WriteMark to persisted(). The core holds back
// messages that depend on a write until then, so the driver may send all of Effects::messages immediately.
//
// The core is not thread-safe. Calls can fail with not_leader, busy (retry later), invalid_argument or
// too_large. A violated Raft invariant aborts the process.
#pragma once

#include <cstdint>
#include <expected>
#include <limits>

#include "esc/base/ids.h"
#include "esc/base/prng.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/raft/config.h"
#include "esc/raft/configuration.h"
#include "esc/raft/effects.h"
#include "esc/raft/log_sizes.h"
#include "esc/raft/messages.h"
#include "esc/raft/progress.h"
#include "esc/raft/term_runs.h"

namespace esc::raft {

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

struct Proposal {
  std::uint32_t count = 1;  // entries, at least 1
  std::uint64_t bytes = 0;  // total size of the entries on the wire
};

// The result of a snapshot fetch. If `installed` is true, the state through `index` is durable on this node.
struct SnapshotDone {
  bool installed = false;
  Index index{};
  Term index_term{};
  Configuration configuration{};  // in force at index
};

class Core {
 public:
  Core(const Config& config, const Restored& restored);

  // --- inputs ---------------------------------------------------------------------------------

  // Advances the time, which must never decrease. Call it no later than next_deadline(), and before the other
  // inputs of an event loop iteration. The first call starts the timers, and a sole voter campaigns
  // immediately. A late call means that the process was paused, and messages from peers may be waiting. The
  // core then extends its timeouts, so that those messages are processed first.
  void tick(Nanos now, Effects& effects);

  // Processes a message from a peer. For AppendEntries, the driver must keep the entry bytes until it has
  // processed Effects::log_writes. The driver therefore processes and clears Effects after each message that
  // carries entries.
  void message(const Message& message, Effects& effects);

  // Appends entries on the leader and returns the index of the first. The driver keeps their bytes. Fails
  // with busy if too much data is uncommitted or a leadership transfer is in progress.
  [[nodiscard]] std::expected<Index, Errc> propose(Proposal proposal, Effects& effects);

  // Appends one configuration entry. Fails with busy until both the previous change and this term's no-op
  // (the leader's first entry) are committed. Also fails with busy if the change promotes a learner that lags
  // too far.
  [[nodiscard]] std::expected<Index, Errc> propose_configuration(ConfigurationChange what, Effects& effects);

  // Reports that the write identified by `mark` and all earlier writes are durable. The driver does not have
  // to report every mark. The core ignores a mark that is outdated. A mark is valid only for the Core that
  // issued it.
  void persisted(const WriteMark& mark, Effects& effects);

  // Reports that entries through `index` (at most the commit index) have been applied.
  void applied(Index index);

  // Reports that the driver has discarded entries through `index` (at most the applied index). Peers that
  // lack them will need a snapshot.
  void compacted(Index index);

  void snapshot_done(const SnapshotDone& done, Effects& effects);

  // Requests an index at which a linearizable read may be served (dissertation 6.4). The result appears in
  // Effects::reads, immediately for a sole voter. Fails with busy if this term's no-op is not committed yet
  // or kReadsMax requests are pending.
  [[nodiscard]] std::expected<void, Errc> read_index(std::uint64_t request, Effects& effects);

  // Transfers leadership to a voter, or to the voter with the longest log if `to` is 0. The core rejects
  // proposals until it reports the outcome in Effects::transfer.
  [[nodiscard]] std::expected<void, Errc> transfer_leadership(NodeId to, Effects& effects);

  // Reports a closed connection (RST or FIN). If the peer was the leader, a pre-vote starts immediately.
  void peer_unreachable(NodeId peer, Effects& effects);
  // Sets whether the node may stand for election. The driver passes false if, for example, the local Raft log
  // may be incomplete. A node that is not electable still acts as a follower and votes.
  void set_electable(bool electable) { electable_ = electable; }

  // Makes the next tick start a pre-vote, unless this node knows a leader or is a candidate.
  void hurry_election();

  // Commits the entry that a snapshot shows as committed, if the Raft log has it. Returns false otherwise.
  [[nodiscard]] bool learn_commit(Index index, Term term, Effects& effects);
  // Reports a new connection to a peer. Messages that were in flight to it are considered lost.
  void peer_connected(NodeId peer, Effects& effects);
  // Sends the leader an unsolicited HeartbeatReply, to which the driver adds a Window that has grown.
  void report_progress(Effects& effects);

  // --- observers ------------------------------------------------------------------------------

  [[nodiscard]] Nanos next_deadline() const { return next_deadline_; }
  [[nodiscard]] NodeId node() const { return config_.node; }
  [[nodiscard]] const Timeouts& timeouts() const { return config_.timeouts; }
  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] bool is_leader() const { return role_ == Role::leader; }
  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] Term term() const { return hard_state_.term; }
  [[nodiscard]] HardState hard_state() const { return hard_state_; }
  [[nodiscard]] HardState durable_hard_state() const { return durable_hard_state_; }
  [[nodiscard]] Index commit_index() const { return commit_; }
  [[nodiscard]] Index applied_index() const { return applied_; }
  [[nodiscard]] Index last_index() const { return log_.last_index(); }
  [[nodiscard]] Index durable_index() const { return durable_; }
  [[nodiscard]] const TermRuns& log() const { return log_; }
  [[nodiscard]] const Configuration& configuration() const { return configurations_.current(); }
  [[nodiscard]] const ConfigurationLog& configurations() const { return configurations_; }
  // Returns the replication progress of each other member. Empty unless this node is the leader.
  [[nodiscard]] const FixedVector<Progress, kPeersMax>& peers() const { return peers_; }
  // Returns true if this node knows that an entry of the current term is committed. On a follower, the commit
  // index must also have reached the latest commit index received from the leader.
  [[nodiscard]] bool caught_up() const;
  // Returns the mark that covers all writes requested so far.
  [[nodiscard]] WriteMark mark() const;

 private:
  // elections (election.cpp)
  void become_follower(Term term, NodeId leader, Effects& effects);
  void start_pre_vote(Effects& effects);
  void start_campaign(bool transfer, Effects& effects);
  void request_votes(bool pre_vote, bool transfer, Effects& effects);
  void become_leader(Effects& effects);
  void on_vote_request(const Message& message, const VoteRequest& request, Effects& effects);
  void on_vote_reply(const Message& message, const VoteReply& reply, Effects& effects);
  void on_timeout_now(const Message& message, Effects& effects);
  void count_votes(Effects& effects);
  void on_own_state_durable(Effects& effects);
  void step_down_if_removed(Effects& effects);
  [[nodiscard]] bool hears_leader() const;
  [[nodiscard]] bool log_is_current(Index last_index, Term last_term) const;
  [[nodiscard]] bool may_campaign() const;
  void reset_election_deadline();

  // following (follower.cpp)
  void on_append(const Message& message, const AppendEntries& append, Effects& effects);
  void on_heartbeat(const Message& message, const Heartbeat& heartbeat, Effects& effects);
  void on_install_snapshot(const Message& message, const InstallSnapshot& install, Effects& effects);
  void accept_entries(const Message& message, const AppendEntries& append, Index prev, Effects& effects);
  void reject_append(const Message& message, const AppendEntries& append, Effects& effects);
  void acknowledge(std::uint64_t round, Effects& effects);
  void discard_from(Index from, Effects& effects);
  void follow(const Message& message, Effects& effects);
  [[nodiscard]] bool contradicts(const Message& message, Index index, Term term, Effects& effects) const;
  [[nodiscard]] Index durable_for_leader() const;

  // leading (leader.cpp)
  void on_append_reply(const Message& message, const AppendReply& reply, Effects& effects);
  void on_heartbeat_reply(const Message& message, const HeartbeatReply& reply, Effects& effects);
  void on_append_rejected(Progress& peer, const AppendReply& reply, Effects& effects);
  void on_snapshot_failed(const Message& message, Effects& effects);
  void leader_tick(Effects& effects);
  void broadcast_heartbeat(Effects& effects);
  void send_heartbeats(Effects& effects);
  void send_appends(Effects& effects);
  void send_appends_to(Progress& peer, Effects& effects);
  [[nodiscard]] bool send_append(Progress& peer, Effects& effects);
  // Returns the peer's next message, or nullopt if that message must wait for the peer's Window.
  [[nodiscard]] std::optional<AppendEntries> next_append(const Progress& peer) const;
  void wait_for_window(Progress& peer, Effects& effects);
  // Returns true if the peer has stalled with entries in flight.
  [[nodiscard]] bool is_stalled(const Progress& peer) const;
  // Returns true if the other voters can commit without this peer.
  [[nodiscard]] bool others_suffice(const Progress& peer) const;
  [[nodiscard]] bool window_open(const Progress& peer) const;
  // Returns false if the peer is catching up and must be throttled in favor of new proposals.
  [[nodiscard]] bool may_send_catch_up(Progress& peer) const;
  void advance_match(Progress& peer, Index received, Index durable, Effects& effects);
  void advance_commit(Effects& effects);
  // Reports a Contradiction and returns true if the peer acknowledges entries that this leader lacks.
  [[nodiscard]] bool has_more(NodeId peer, Index received, Effects& effects) const;
  void rebuild_peers();
  [[nodiscard]] bool has_quorum_contact() const;
  [[nodiscard]] Progress* find_peer(NodeId node);
  void check_transfer(Effects& effects);
  void finish_transfer(TransferOutcome outcome, Effects& effects);
  void check_disk_stall(Effects& effects);

  // reads (read_index.cpp)
  void confirm_reads(Effects& effects);
  void fail_reads(Effects& effects);
  [[nodiscard]] std::uint64_t confirmed_round() const;

  // shared (core.cpp)
  void set_hard_state(HardState state, Effects& effects);
  Index append_own(EntryKind kind, std::uint32_t count, std::uint64_t bytes, Effects& effects);
  void write(const LogWrite& write, Effects& effects);
  void commit_to(Index index, Effects& effects);
  void configuration_changed(Effects& effects);
  void announce_leadership(bool stepped_down, Effects& effects);
  void send(NodeId to, Term term, const Payload& payload, Effects& effects);
  void update_deadline();
  // Extends the timeouts after the process was paused for the duration `late`.
  void extend_timeouts_after_pause(Nanos late);
  [[nodiscard]] bool sole_voter() const;
  [[nodiscard]] bool all_durable() const;
  void on_stale(const Message& message, Effects& effects);

  static constexpr Nanos kNever = std::numeric_limits<Nanos>::max() / 2;

  Config config_;
  Prng prng_;
  Nanos now_ = 0;
  bool started_ = false;
  Nanos next_deadline_ = 0;  // 0 requests a tick as soon as possible

  HardState hard_state_;
  HardState durable_hard_state_;
  TermRuns log_;
  LogSizes sizes_;
  ConfigurationLog configurations_;
  std::uint64_t epoch_ = 0;  // counts truncations
  Index durable_;
  Index commit_;
  Index applied_;

  Role role_ = Role::follower;
  NodeId leader_;

  // follower and candidates
  Nanos election_timeout_ = 0;  // drawn once per term and role change
  Nanos election_deadline_ = 0;
  Nanos leader_contact_ = 0;  // time of the leader's last message
  bool leader_contact_valid_ = false;
  bool pause_forgiven_ = false;  // this timeout was already extended after a pause
  Index verified_;               // the local log matches the current leader's log up to this index
  Index leader_commit_;          // leader's last reported commit index, or 0
  // The candidate that was granted this node's vote. The reply is sent once the vote is durable.
  NodeId vote_reply_pending_;
  bool append_reply_pending_ = false;         // an AppendReply is held back until a write is durable
  Index snapshot_fetch_;                      // minimum index of the snapshot being fetched, or 0
  FixedVector<NodeId, kVotersMax> granted_;   // other nodes that voted for this node
  FixedVector<NodeId, kVotersMax> rejected_;  // nodes that rejected the current pre-vote
  bool electable_ = true;
  std::uint32_t pre_vote_rounds_ = 0;  // pre-vote attempts since the last message from a leader
  bool campaign_is_transfer_ = false;
  // True once the vote requests were sent. They are held back until this node's own vote is durable.
  bool votes_requested_ = false;

  // leader
  Index term_start_;  // index of this term's no-op
  FixedVector<Progress, kPeersMax> peers_;
  bool unsent_ = false;  // the next tick has messages to send
  Nanos heartbeat_deadline_ = 0;
  // The time at which an extra heartbeat sends the new commit index to the followers. It is set when the
  // whole Raft log is committed, because no AppendEntries may follow.
  Nanos update_deadline_ = kNever;
  Nanos quorum_check_after_ = 0;
  Nanos write_progress_ = 0;  // when our own disk last made progress or had nothing to do
  NodeId transfer_to_;
  Nanos transfer_deadline_ = 0;
  bool transfer_sent_ = false;

  // reads, oldest first
  struct Read {
    std::uint64_t request = 0;
    std::uint64_t round = 0;  // heartbeat round that a majority must acknowledge
    Index index;
  };
  std::uint64_t round_ = 0;  // sequence number of the latest heartbeat broadcast
  FixedVector<Read, kReadsMax> reads_;
};

}  // namespace esc::raft
