// The receiving side of replication (Raft 5.3) and of snapshots (7).
#include <algorithm>

#include "esc/base/assert.h"
#include "esc/raft/core.h"

namespace esc::raft {

// Records a message from the leader of the current term.
void Core::follow(const Message& message, Effects& effects) {
  ESC_ASSERT_MSG(role_ != Role::leader, "two leaders in one term");
  if (role_ != Role::follower || leader_ != message.from) {
    become_follower(hard_state_.term, message.from, effects);
  }
  // A log that ends in the leader's term is a prefix of the leader's log (Raft 5.3). After a restart, the
  // driver may have no memory to receive these entries again, and only their commit frees any.
  if (log_.last_term() == hard_state_.term) verified_ = log_.last_index();
  leader_contact_ = now_;
  leader_contact_valid_ = true;
  pre_vote_rounds_ = 0;
  reset_election_deadline();
}

// Returns the highest index that is durable and matches the leader's log. Returns 0 until the term is
// durable, because a node that lost the term in a restart could also acknowledge an earlier leader.
Index Core::durable_for_leader() const {
  if (config_.injected_bug == InjectedBug::ack_before_durable) return verified_;
  if (durable_hard_state_.term != hard_state_.term) return Index(0);
  return std::min(durable_, verified_);
}

void Core::acknowledge(std::uint64_t round, Effects& effects) {
  if (leader_ == NodeId(0)) return;
  AppendReply reply;
  reply.accepted = true;
  reply.received = verified_;
  reply.durable = durable_for_leader();
  reply.round = round;
  send(leader_, hard_state_.term, reply, effects);
  append_reply_pending_ = durable_ < log_.last_index() || durable_hard_state_.term != hard_state_.term;
}

// Reports a Contradiction and returns true if `term` differs from that of the committed entry at `index`.
bool Core::contradicts(const Message& message, Index index, Term term, Effects& effects) const {
  const bool known = index <= commit_ && index >= log_.snapshot_index() && log_.term_at(index) != Term(0);
  if (!known || log_.term_at(index) == term) return false;
  effects.contradiction = Contradiction{message.from, index, log_.term_at(index), term};
  return true;
}

bool Core::caught_up() const {
  if (role_ == Role::leader) return commit_ >= term_start_;
  return leader_ != NodeId(0) && leader_commit_ != Index(0) && commit_ >= leader_commit_ &&
         log_.term_at(commit_) == hard_state_.term;
}

void Core::on_append(const Message& message, const AppendEntries& append, Effects& effects) {
  const Index last = append.prev_index + append.count;
  const bool nonsense = last < append.prev_index || append.entries_term > message.term ||
                        (append.count > 0 && append.entries_term < append.prev_term) ||
                        (append.configuration && append.count != 1);
  if (nonsense) return;
  follow(message, effects);
  if (contradicts(message, append.prev_index, append.prev_term, effects)) return;
  const Index committed = std::min(last, commit_);
  if (committed > append.prev_index &&
      (contradicts(message, append.prev_index.next(), append.entries_term, effects) ||
       contradicts(message, committed, append.entries_term, effects)))
    return;
  leader_commit_ = append.commit;
  // The committed prefix matches by leader completeness, so only later entries need processing.
  if (last <= commit_) return acknowledge(append.round, effects);
  if (append.prev_index < commit_) return accept_entries(message, append, commit_, effects);
  const bool unchecked =
      config_.injected_bug == InjectedBug::prefix_unchecked && append.prev_index <= log_.last_index();
  if (!log_.matches(append.prev_index, append.prev_term) && !unchecked) {
    return reject_append(message, append, effects);
  }
  accept_entries(message, append, append.prev_index, effects);
}

void Core::reject_append(const Message& message, const AppendEntries& append, Effects& effects) {
  AppendReply reply;
  reply.accepted = false;
  reply.received = verified_;
  reply.durable = durable_for_leader();
  reply.rejected_prev = append.prev_index;
  reply.hint_index = log_.last_at_or_below(append.prev_index, append.prev_term);
  reply.hint_term = log_.term_at(reply.hint_index);
  reply.round = append.round;
  send(message.from, hard_state_.term, reply, effects);
}

// Discards the log from here on and starts a new epoch of completions.
void Core::discard_from(Index from, Effects& effects) {
  ESC_ASSERT_MSG(from > commit_, "a leader contradicts a committed entry");
  log_.truncate(from);
  sizes_.truncate(from);
  durable_ = std::min(durable_, from.prev());
  ++epoch_;
  if (configurations_.truncate(from)) configuration_changed(effects);
}

void Core::accept_entries(const Message& message, const AppendEntries& append, Index prev, Effects& effects) {
  const Index last = append.prev_index + append.count;
  const Term term = append.entries_term;
  Index have = prev;
  while (have < last && have < log_.last_index() && log_.term_at(have.next()) == term) {
    have = std::min(last, log_.run_end(have.next()));
  }
  const bool conflict = have < last && have < log_.last_index();
  if (conflict && config_.injected_bug == InjectedBug::conflict_off_by_one) have = have.next();
  if (have < last) {
    if (term < log_.term_at(have)) return;  // invalid, because terms never decrease
    if (append.configuration && configurations_.full())
      return;  // until the driver compacts; it is sent again
    const Index first = have.next();
    const bool truncate = have < log_.last_index();
    if (truncate) discard_from(first, effects);
    log_.append(last, term);
    ESC_ASSERT(append.count > 0);  // `last` lies beyond what is there already
    sizes_.append(last, append.bytes * (last - have) / append.count);
    write({.kind = EntryKind::received,
           .truncate_from = truncate ? first : Index(0),
           .first = first,
           .last = last,
           .term = term},
          effects);
    if (append.configuration) {
      configurations_.append(last, *append.configuration);
      configuration_changed(effects);
    }
    append_reply_pending_ = true;
  }
  verified_ = std::max(verified_, last);
  commit_to(std::min(append.commit, verified_), effects);
  // New entries are acknowledged once durable. Until then, heartbeat replies report their receipt.
  const bool respond_now = have >= last || config_.injected_bug == InjectedBug::ack_before_durable;
  if (respond_now && message.from == leader_) acknowledge(append.round, effects);
}

void Core::on_heartbeat(const Message& message, const Heartbeat& heartbeat, Effects& effects) {
  follow(message, effects);
  leader_commit_ = heartbeat.commit;
  commit_to(std::min(heartbeat.commit, verified_), effects);
  const HeartbeatReply reply{
      .received = verified_, .durable = durable_for_leader(), .round = heartbeat.round};
  send(message.from, hard_state_.term, reply, effects);
}

// Round 0 confirms no read and does not advance the leader's loss detection.
void Core::report_progress(Effects& effects) {
  ESC_ASSERT(effects.has_room());
  if (role_ != Role::follower || leader_ == NodeId(0)) return;
  send(leader_, hard_state_.term, HeartbeatReply{.received = verified_, .durable = durable_for_leader()},
       effects);
}

void Core::on_install_snapshot(const Message& message, const InstallSnapshot& install, Effects& effects) {
  follow(message, effects);
  if (contradicts(message, install.index, install.index_term, effects)) return;
  if (install.index <= std::min(commit_, durable_for_leader())) return acknowledge(0, effects);
  if (install.index <= commit_ || snapshot_fetch_ != Index(0)) return;
  snapshot_fetch_ = install.index;
  effects.snapshot_request = SnapshotRequest{message.from, install.index, install.index_term};
}

bool Core::learn_commit(Index index, Term term, Effects& effects) {
  if (role_ == Role::leader || !log_.matches(index, term)) return false;
  verified_ = std::max(verified_, index);
  commit_to(index, effects);
  return true;
}

void Core::snapshot_done(const SnapshotDone& done, Effects& effects) {
  ESC_ASSERT(effects.has_room());
  snapshot_fetch_ = Index(0);
  if (!done.installed) {
    if (role_ == Role::follower && leader_ != NodeId(0))
      send(leader_, hard_state_.term, SnapshotFailed{}, effects);
    return;
  }
  if (done.index > commit_) {
    if (log_.matches(done.index, done.index_term)) {
      commit_to(done.index, effects);  // the log beyond it stays
    } else {
      log_.reset(done.index, done.index_term);
      sizes_.reset(done.index);
      configurations_ = ConfigurationLog(done.configuration, done.index);
      configuration_changed(effects);
      ++epoch_;
      durable_ = Index(0);  // until the log's reset is on disk
      append_reply_pending_ = true;
      write({.kind = EntryKind::reset,
             .truncate_from = Index(0),
             .first = done.index.next(),
             .last = done.index,
             .term = done.index_term},
            effects);
      commit_to(done.index, effects);
    }
    applied_ = std::max(applied_, done.index);
    verified_ = std::max(verified_, done.index);
  }
  if (role_ == Role::follower && durable_for_leader() >= done.index) acknowledge(0, effects);
  update_deadline();
}

}  // namespace esc::raft
