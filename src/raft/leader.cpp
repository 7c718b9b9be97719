// The sending side: heartbeats, pipelined AppendEntries, commit, transfer (Raft 5.3, 5.4; dissertation 3.10).
#include <algorithm>

#include "esc/base/assert.h"
#include "esc/raft/core.h"
#include "esc/raft/quorum.h"

namespace esc::raft {
namespace {

// Messages every input may need besides AppendEntries: a heartbeat to each peer and a few replies.
constexpr std::size_t kMessagesReserved = kPeersMax + 2;
// InstallSnapshot is repeated after this many heartbeat rounds (receivers ignore repetitions).
constexpr std::uint64_t kSnapshotRepeatRounds = 4;
// A peer is stalled if it confirms none of its in-flight entries for this long.
constexpr Nanos kSilence = 20 * kMillisecond;
// The delay after which a heartbeat sends a new commit index if no entries have carried it. It is short
// because clients may query any node for a topic that they have just created.
constexpr Nanos kCommitUpdate = 2 * kMillisecond;

// The voter to which the leader has sent the most entries; null if no voter is being replicated to.
const Progress* voter_furthest_ahead(const auto& peers, const Configuration& configuration) {
  const Progress* best = nullptr;
  for (const Progress& peer : peers) {
    const bool fit = configuration.is_voter(peer.node) && peer.state == ProgressState::replicate;
    if (fit && (best == nullptr || peer.next > best->next)) best = &peer;
  }
  return best;
}

}  // namespace

Progress* Core::find_peer(NodeId node) {
  for (Progress& peer : peers_) {
    if (peer.node == node) return &peer;
  }
  return nullptr;
}

// Updates peers_ to match the configuration. A member keeps its progress unless its incarnation has changed.
void Core::rebuild_peers() {
  const Configuration& configuration = configurations_.current();
  for (std::size_t i = peers_.size(); i-- > 0;) {
    const Progress& peer = peers_[i];
    const bool same = configuration.incarnation_of(peer.node) == peer.incarnation;
    if (!configuration.contains(peer.node) ||
        (!same && config_.injected_bug != InjectedBug::progress_outlives_disk))
      peers_.erase_at(i);
  }
  const auto add = [this, &configuration](NodeId node) {
    if (node == config_.node || find_peer(node) != nullptr) return;
    Progress peer;
    peer.node = node;
    peer.incarnation = configuration.incarnation_of(node);
    peer.next = log_.last_index().next();
    peer.last_contact = now_;
    peers_.push_back(peer);
  };
  for (const NodeId node : configuration.voters) add(node);
  for (const NodeId node : configuration.learners) add(node);
}

void Core::leader_tick(Effects& effects) {
  if (peers_.empty()) {
    unsent_ = false;
    return;
  }
  if (now_ >= quorum_check_after_ && !has_quorum_contact()) {
    // The followers may still receive this leader's heartbeats. Without TimeoutNow their election timeouts
    // would only begin now.
    if (const Progress* successor = voter_furthest_ahead(peers_, configurations_.current()))
      send(successor->node, hard_state_.term, TimeoutNow{}, effects);
    return become_follower(hard_state_.term, NodeId(0), effects);  // CheckQuorum (dissertation 6.2)
  }
  if (transfer_to_ != NodeId(0) && now_ >= transfer_deadline_)
    finish_transfer(TransferOutcome::timed_out, effects);
  if (now_ >= heartbeat_deadline_) {
    transfer_sent_ = false;  // TimeoutNow may have been lost
    broadcast_heartbeat(effects);
  } else if (now_ >= update_deadline_) {
    send_heartbeats(effects);
  }
  check_disk_stall(effects);
  check_transfer(effects);
  send_appends(effects);
}

void Core::broadcast_heartbeat(Effects& effects) {
  ++round_;
  heartbeat_deadline_ = now_ + config_.timeouts.heartbeat_interval;
  send_heartbeats(effects);
}

// Sends heartbeats without starting a new round, so the replies do not advance loss detection.
void Core::send_heartbeats(Effects& effects) {
  update_deadline_ = kNever;
  for (const Progress& peer : peers_) {
    send(peer.node, hard_state_.term, Heartbeat{.commit = commit_, .round = round_}, effects);
  }
}

bool Core::has_quorum_contact() const {
  const Configuration& configuration = configurations_.current();
  std::size_t alive = configuration.is_voter(config_.node) ? 1 : 0;
  for (const Progress& peer : peers_) {
    const bool recent = now_ - peer.last_contact < config_.timeouts.election_timeout_max;
    if (recent && configuration.is_voter(peer.node)) ++alive;
  }
  return alive >= configuration.majority();
}

void Core::send_appends(Effects& effects) {
  unsent_ = false;
  for (Progress& peer : peers_) send_appends_to(peer, effects);
}

void Core::send_appends_to(Progress& peer, Effects& effects) {
  for (;;) {
    if (effects.messages.room() <= kMessagesReserved) {
      unsent_ = true;
      effects.more = true;
      next_deadline_ = 0;
      return;
    }
    if (!send_append(peer, effects)) return;
  }
}

// Returns whether the peer has stalled with entries in flight.
bool Core::is_stalled(const Progress& peer) const {
  return peer.inflight.count() > 0 && now_ - peer.answered >= kSilence;
}

// Returns whether recent replies show that the other voters can commit without this peer.
bool Core::others_suffice(const Progress& peer) const {
  const Configuration& configuration = configurations_.current();
  std::size_t voters = configuration.is_voter(config_.node) && durable_ >= commit_ ? 1 : 0;
  for (const Progress& other : peers_) {
    const bool goes_on =
        other.match >= commit_ && now_ - other.last_contact < 3 * config_.timeouts.heartbeat_interval;
    if (&other != &peer && goes_on && configuration.is_voter(other.node)) ++voters;
  }
  return voters >= configuration.majority();
}

// A stalled peer gets a smaller window, because it must process the whole backlog when it resumes.
bool Core::window_open(const Progress& peer) const {
  const Limits& limits = config_.limits;
  if (peer.inflight.count() >= limits.inflight_messages_max) return false;
  return peer.inflight.bytes() < (is_stalled(peer) ? limits.message_bytes_max : limits.inflight_bytes_max);
}

// Throttles a peer that is catching up and is not needed for the majority, because it competes with new
// proposals for network, CPU and disk. The peer may always have one message in flight, or message_bytes_max
// if no proposal is pending. Beyond that, it gets two entries for each newly committed one.
bool Core::may_send_catch_up(Progress& peer) const {
  if (peer.next > commit_ || !others_suffice(peer)) {
    peer.behind_next = Index(0);
    return true;
  }
  if (peer.behind_next == Index(0)) {
    peer.behind_next = peer.next;
    peer.behind_commit = commit_;
  }
  const std::uint64_t always = commit_ == log_.last_index() ? config_.limits.message_bytes_max : 1;
  return peer.inflight.bytes() < always || peer.next - peer.behind_next < 2 * (commit_ - peer.behind_commit);
}

// Sends one message if the peer's state and window allow it.
bool Core::send_append(Progress& peer, Effects& effects) {
  peer.waits_for_window = false;
  switch (peer.state) {
    case ProgressState::regressed:
    case ProgressState::snapshot: return false;
    case ProgressState::probe:
      if (peer.probe_sent) return false;
      break;
    case ProgressState::replicate:
      if (peer.next > log_.last_index()) return false;
      if (!window_open(peer)) {
        peer.behind_next = Index(0);  // a stalled peer earns no catch-up credit
        return false;
      }
      if (!may_send_catch_up(peer)) return false;
      break;
  }
  if (peer.next.prev() < log_.snapshot_index()) {
    peer.activity_round = round_;
    peer.become_snapshot();
    send(peer.node, hard_state_.term, InstallSnapshot{log_.snapshot_index(), log_.snapshot_term()}, effects);
    return false;
  }
  const std::optional<AppendEntries> append = next_append(peer);
  if (!append) {
    wait_for_window(peer, effects);
    return false;
  }
  peer.activity_round = round_;
  send(peer.node, hard_state_.term, *append, effects);
  if (peer.state == ProgressState::probe) {
    peer.probe_sent = true;
    return false;
  }
  if (peer.inflight.count() == 0) peer.answered = now_;
  peer.next = peer.next + append->count;
  peer.inflight.push(peer.next.prev(), append->bytes);
  peer.commit_sent = std::min(commit_, peer.next.prev());
  return true;
}

std::optional<AppendEntries> Core::next_append(const Progress& peer) const {
  const Limits& limits = config_.limits;
  const Index prev = peer.next.prev();
  AppendEntries append{
      .prev_index = prev, .prev_term = log_.term_at(prev), .commit = commit_, .round = round_};
  if (peer.next > log_.last_index()) return append;
  append.entries_term = log_.term_at(peer.next);
  Index last = log_.run_end(peer.next);
  const Index configuration = configurations_.next_after(prev);
  if (configuration == peer.next) {
    append.configuration = *configurations_.at(configuration);
    last = peer.next;
  } else if (configuration != Index(0)) {
    last = std::min(last, configuration.prev());
  }
  std::uint64_t bytes_max =
      peer.behind_next == Index(0) ? limits.message_bytes_max : limits.behind_message_bytes_max;
  // A probe ignores the window, because the peer may be unable to free memory until the logs match.
  const bool limited = peer.window && peer.state == ProgressState::replicate &&
                       config_.injected_bug != InjectedBug::window_ignored;
  const std::uint64_t used =
      peer.inflight.bytes() + (peer.inflight.count() + 1) * limits.message_overhead_bytes;
  if (limited) {
    bytes_max = std::min(bytes_max, peer.window->bytes - std::min(peer.window->bytes, used));
    if (const Index end = peer.received + peer.window->entries; end > prev) last = std::min(last, end);
  }
  const LogSizes::Range range = sizes_.take(prev, last, bytes_max, limits.message_entries_max);
  const std::uint64_t entries = range.last - std::min(prev, peer.received);
  if (limited && !peer.window->admits(used + range.bytes, entries, peer.inflight.count() == 0))
    return std::nullopt;
  append.count = static_cast<std::uint32_t>(range.last - prev);
  append.bytes = range.bytes;
  return append;
}

// The peer can free only committed entries, and no AppendEntries brings it the commit index during the wait.
void Core::wait_for_window(Progress& peer, Effects& effects) {
  peer.waits_for_window = true;
  const Index commit = std::min(commit_, peer.received);
  if (commit <= peer.commit_sent) return;
  peer.commit_sent = commit;
  send(peer.node, hard_state_.term, Heartbeat{.commit = commit_, .round = round_}, effects);
}

// The peer reports how far its log equals ours, and how much of that is durable.
void Core::advance_match(Progress& peer, Index received, Index durable, Effects& effects) {
  peer.inflight.free_up_to(received);
  if (received > peer.received) {
    peer.received = received;
    peer.answered = now_;
    peer.activity_round = round_;
  }
  if (durable <= peer.match) return;
  peer.match = durable;
  peer.match_round = round_;
  advance_commit(effects);
}

// Raft 5.4.2: only an entry of the current term is committed by counting; earlier ones follow it.
void Core::advance_commit(Effects& effects) {
  const Configuration& configuration = configurations_.current();
  VoterValues reached;
  for (const NodeId voter : configuration.voters) {
    if (voter == config_.node) {
      const bool is_injected = config_.injected_bug == InjectedBug::ack_before_durable;
      reached.push_back((is_injected ? log_.last_index() : durable_).value());
    } else {
      const Progress* peer = find_peer(voter);
      reached.push_back(peer == nullptr ? 0 : peer->match.value());
    }
  }
  if (config_.injected_bug == InjectedBug::learner_counted) {
    for (const NodeId learner : configuration.learners) {
      const Progress* peer = find_peer(learner);
      if (peer != nullptr && !reached.full()) reached.push_back(peer->match.value());
    }
  }
  const Index agreed(majority_value(reached));
  if (agreed <= commit_) return;
  if (agreed < term_start_ && config_.injected_bug != InjectedBug::old_term_commit) return;
  commit_to(agreed, effects);
  update_deadline_ = commit_ == log_.last_index() ? now_ + kCommitUpdate : kNever;
  if (std::ranges::any_of(peers_, &Progress::waits_for_window)) {
    unsent_ = true;
    next_deadline_ = 0;
  }
  step_down_if_removed(effects);
}

// Reports a Contradiction and returns true if a follower claims to match entries that this leader lacks.
bool Core::has_more(NodeId peer, Index received, Effects& effects) const {
  if (received <= log_.last_index()) return false;
  effects.contradiction =
      Contradiction{.with = peer, .index = received, .ours = {}, .theirs = hard_state_.term};
  return true;
}

void Core::on_append_reply(const Message& message, const AppendReply& reply, Effects& effects) {
  if (role_ != Role::leader) return;
  Progress* peer = find_peer(message.from);
  if (peer == nullptr || reply.durable > reply.received) return;
  if (has_more(peer->node, reply.received, effects)) return;
  peer->last_contact = now_;
  if (!reply.accepted) {
    on_append_rejected(*peer, reply, effects);
  } else {
    advance_match(*peer, reply.received, reply.durable, effects);
    if (role_ != Role::leader) return;
    switch (peer->state) {
      case ProgressState::probe: peer->become_replicate(reply.received.next()); break;
      case ProgressState::replicate: peer->next = std::max(peer->next, reply.received.next()); break;
      case ProgressState::snapshot:
        if (reply.received >= log_.snapshot_index()) peer->become_replicate(reply.received.next());
        break;
      case ProgressState::regressed: break;
    }
    if (reply.received == peer->received) peer->window = reply.window;
  }
  check_transfer(effects);
  send_appends_to(*peer, effects);
}

void Core::on_append_rejected(Progress& peer, const AppendReply& reply, Effects& effects) {
  if (peer.state == ProgressState::snapshot || peer.state == ProgressState::regressed) return;
  const Index prev = reply.rejected_prev;
  if (prev < peer.match || prev == Index(0) || prev > log_.last_index()) return;  // stale reply
  if (prev == peer.match) {
    // A request from a later round was sent after the peer acknowledged this index, so the peer lost data.
    if (reply.round > peer.match_round) {
      peer.state = ProgressState::regressed;
      effects.regressed_peer = peer.node;
    }
    return;
  }
  if (peer.state == ProgressState::probe && prev != peer.next.prev()) return;  // earlier probe
  const Index hint = log_.last_at_or_below(std::min(reply.hint_index, prev), reply.hint_term);
  peer.become_probe(std::max(peer.match, std::min(hint, prev.prev())).next());
}

void Core::on_heartbeat_reply(const Message& message, const HeartbeatReply& reply, Effects& effects) {
  if (role_ != Role::leader) return;
  Progress* peer = find_peer(message.from);
  if (peer == nullptr || reply.durable > reply.received) return;
  if (has_more(peer->node, reply.received, effects)) return;
  peer->last_contact = now_;
  peer->round = std::max(peer->round, std::min(reply.round, round_));
  advance_match(*peer, reply.received, reply.durable, effects);
  if (role_ != Role::leader) return;
  switch (peer->state) {
    case ProgressState::probe:
      if (reply.received >= peer->next.prev() && reply.received > Index(0)) {
        peer->become_replicate(reply.received.next());
      } else if (reply.round > peer->activity_round) {
        peer->probe_sent = false;  // a later heartbeat arrived first, so the probe was lost
      }
      break;
    case ProgressState::replicate:
      peer->next = std::max(peer->next, reply.received.next());
      // Two rounds without sending, and what was sent has not arrived: it was lost.
      if (reply.received < peer->next.prev() && reply.round > peer->activity_round + 1) {
        peer->become_probe(std::max(peer->match, reply.received).next());
      }
      break;
    case ProgressState::snapshot:
      if (reply.received >= log_.snapshot_index()) {
        peer->become_replicate(reply.received.next());
      } else if (reply.round >= peer->activity_round + kSnapshotRepeatRounds) {
        peer->become_probe(peer->match.next());
      }
      break;
    case ProgressState::regressed: break;
  }
  if (reply.received == peer->received) peer->window = reply.window;
  confirm_reads(effects);
  check_transfer(effects);
  send_appends_to(*peer, effects);
}

void Core::on_snapshot_failed(const Message& message, Effects& effects) {
  if (role_ != Role::leader) return;
  Progress* peer = find_peer(message.from);
  if (peer == nullptr || peer->state != ProgressState::snapshot) return;
  peer->last_contact = now_;
  // Delay the retry until the next heartbeat round, which sends InstallSnapshot again.
  peer->become_probe(peer->match.next());
  peer->probe_sent = true;
  peer->activity_round = round_;
  update_deadline();
  static_cast<void>(effects);
}

std::expected<void, Errc> Core::transfer_leadership(NodeId to, Effects& effects) {
  ESC_ASSERT(effects.has_room());
  if (role_ != Role::leader) return std::unexpected(Errc::not_leader);
  const Configuration& configuration = configurations_.current();
  if (to == NodeId(0)) {
    const Progress* best = nullptr;
    for (const Progress& peer : peers_) {
      const bool fit = configuration.is_voter(peer.node) && peer.state == ProgressState::replicate &&
                       now_ - peer.last_contact < config_.timeouts.election_timeout_min;
      if (fit && (best == nullptr || peer.received > best->received)) best = &peer;
    }
    if (best == nullptr) return std::unexpected(Errc::invalid_argument);
    to = best->node;
  }
  if (to == config_.node || !configuration.is_voter(to)) return std::unexpected(Errc::invalid_argument);
  if (transfer_to_ != NodeId(0)) return std::unexpected(Errc::busy);
  transfer_to_ = to;
  transfer_sent_ = false;
  transfer_deadline_ = now_ + config_.timeouts.election_timeout_max;
  check_transfer(effects);
  update_deadline();
  return {};
}

// Sends TimeoutNow once the target has the whole log, so that it can win, and all proposals are committed.
// Otherwise clients would retry after a not_leader error and could store their records twice.
void Core::check_transfer(Effects& effects) {
  if (role_ != Role::leader || transfer_to_ == NodeId(0) || transfer_sent_) return;
  const Progress* peer = find_peer(transfer_to_);
  if (peer == nullptr) return finish_transfer(TransferOutcome::aborted, effects);
  if (peer->received < log_.last_index() || commit_ < log_.last_index()) return;
  transfer_sent_ = true;
  send(transfer_to_, hard_state_.term, TimeoutNow{}, effects);
}

void Core::finish_transfer(TransferOutcome outcome, Effects& effects) {
  if (transfer_to_ == NodeId(0)) return;
  effects.transfer = TransferResult{transfer_to_, outcome};
  transfer_to_ = NodeId(0);
  transfer_sent_ = false;
}

// Acknowledgments do not need our own disk, but a leader that cannot write should not lead.
void Core::check_disk_stall(Effects& effects) {
  const Nanos limit = config_.timeouts.disk_stall;
  if (limit == 0 || transfer_to_ != NodeId(0) || durable_ == log_.last_index()) return;
  if (now_ - write_progress_ < limit) return;
  write_progress_ = now_;  // retry a failed transfer after the same interval
  const auto started = transfer_leadership(NodeId(0), effects);
  static_cast<void>(started);  // remain leader if no voter is eligible
}

}  // namespace esc::raft
