#include "raft_group_parts.h"

#include "members/quarantine.h"

namespace esc::replica {

RaftGroupParts::RaftGroupParts(io::Env env, obs::LogSource logger, const RaftGroupOptions& options,
                               RaftGroupObserver& listener, RaftGroupOwner& owner)
    : RaftGroupState({.env = env, .logger = logger, .options = options, .listener = listener, .owner = owner},
                     *this),
      applier(*this),
      waiters(*this),
      leadership(*this),
      checkpointer(*this),
      proposals(*this, checkpointer),
      expiry(*this, proposals, checkpointer),
      compactor(*this, checkpointer, snapshots, source),
      splitter(*this),
      snapshots(*this, {applier, checkpointer, compactor, splitter, repair, peers}),
      follower_reads(*this, snapshots),
      timekeeper(*this, checkpointer, peers) {
  context.fail = [this](const std::string& what) { fail(what); };
  context.report_damage = [this](std::string_view what) { report_damage(what); };
  context.leave_damaged = [this](const std::string& what) { leave_damaged(what); };
}

std::uint32_t RaftGroupParts::write_segments() {
  const bool urgent = context.shutting_down || context.recovering || context.splitting ||
                      log.disk_is_short() || (peers != nullptr && peers->frees_room());
  using Pace = SegmentWriter::Pace;
  const Pace pace = urgent ? Pace::urgent : checkpointer.allows_deferral() ? Pace::deferring : Pace::lazy;
  const std::uint32_t begun = segments.do_work(context.now, pace);
  context.stats.segment_writes += begun;
  return begun;
}

bool RaftGroupParts::disk_full() {
  return segments.disk_full() || checkpointer.disk_full() ||
         (log.disk_is_short() && !checkpointer.makes_room(context.now));
}

void RaftGroupParts::set_leading(bool leads) {
  if (std::exchange(leading, leads) == leads) return;
  if (!leads) return context.state_machines.leadership_lost();
  context.state_machines.leadership_gained(proposals);
}

void RaftGroupParts::report_events() {
  if (context.options.recorder == nullptr) return;
  flight::CoreRecorder& recorder = *context.options.recorder;
  events.election.set(recorder, log.core().leader() == NodeId(0));
  events.checkpoint.set(recorder, !checkpointer.idle());
  events.compaction.set(recorder, !compactor.idle());
  events.note_shortages(recorder, context.stats);
}

void RaftGroupParts::fail(const std::string& what) {
  if (context.failed) return;
  context.failed = true;
  set_leading(false);
  context.owner.on_failed(context.options.id, what);
  waiters.fail(Errc::io_error);
  partitions.notify_waiters(Errc::io_error);
}

void RaftGroupParts::report_damage(std::string_view what) {
  ++context.stats.damage_found;
  if (repair != nullptr && !context.failed) repair->found(what);
}

// Writes the marker synchronously, so that the replica stops before it can send another message.
void RaftGroupParts::leave_damaged(const std::string& what) {
  if (Status marked = mark_damaged(context.env.files, context.options.data_directory, what); !marked) {
    return fail(what + "; the quarantine marker could not be written: " + marked.error().message);
  }
  context.failed = true;
  set_leading(false);
  context.owner.on_damaged(context.options.id, what);
  waiters.fail(Errc::io_error);
  partitions.notify_waiters(Errc::io_error);
}

void RaftGroupParts::send(const raft::Message& message) {
  if (peers != nullptr) peers->send(message);
}

std::uint64_t RaftGroupParts::pinned_frame() const {
  return peers != nullptr ? peers->pinned_frame() : UINT64_MAX;
}

void RaftGroupParts::on_configuration(const raft::ConfigurationEntry& entry) {
  std::string voters;
  std::string learners;
  for (const NodeId node : entry.configuration.voters) voters += " " + std::to_string(node.value());
  for (const NodeId node : entry.configuration.learners) learners += " " + std::to_string(node.value());
  context.logger.info("group_members",
                      {{"group", context.options.id},
                       {"index", entry.index},
                       {"voters", std::string_view(voters).substr(voters.empty() ? 0 : 1)},
                       {"learners", std::string_view(learners).substr(learners.empty() ? 0 : 1)}});
  if (peers != nullptr) peers->choose_dialed_peers();
  // Do this now, because an election could start before the event loop iteration ends.
  if (membership != nullptr && !membership->matches_configuration()) log.set_electable(false);
}

void RaftGroupParts::on_peer_regressed(NodeId peer) {
  context.logger.error(
      "peer_lost_data",
      {{"group", context.options.id},
       {"node", peer},
       {"what", "the node has lost entries that it had acknowledged as durable"},
       {"next", "that node quarantines its data of the Raft group and resynchronizes"},
       {"fix", "replace the disk of that node, unless the node was restored from a backup"}});
  membership->distrust(peer);
}

void RaftGroupParts::on_contradiction(const raft::Contradiction& found) {
  const auto text = [](const auto& value) { return std::to_string(value.value()); };
  const std::string what = found.ours == Term(0)
                               ? "this node is the leader but lacks entry " + text(found.index) +
                                     ", which node " + text(found.with) + " has committed"
                               : "node " + text(found.with) + " is the leader, and its entry " +
                                     text(found.index) + " (term " + text(found.theirs) +
                                     ") differs from the entry committed on this node (term " +
                                     text(found.ours) + ")";
  fail("Raft group " + text(context.options.id) + ": " + what +
       ". A majority of the nodes has lost acknowledged records because older copies of their data were "
       "restored. This node stops and keeps its data in " +
       context.options.data_directory +
       ". Choose the node whose data you want to keep, stop the others, start that node with "
       "--force-sole-voter, and start the others with empty directories");
}

}  // namespace esc::replica
