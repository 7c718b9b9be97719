#include "group_parts.h"

#include "members/quarantine.h"

namespace esc::replica {

GroupParts::GroupParts(io::Env env, obs::LogSource logger, const GroupOptions& options,
                       GroupListener& listener, GroupOwner& owner)
    : GroupState({.env = env, .logger = logger, .options = options, .listener = listener, .owner = owner},
                 *this),
      machine(*this),
      waiters(*this),
      leadership(*this),
      checkpointer(*this),
      proposals(*this, checkpointer),
      expiry(*this, proposals, checkpointer),
      compactor(*this, checkpointer, snapshots, source),
      snapshots(*this, {machine, checkpointer, compactor, repair, peers}),
      timekeeper(*this, checkpointer, peers) {
  context.fail = [this](const std::string& what) { fail(what); };
  context.report_damage = [this](std::string_view what) { report_damage(what); };
  context.leave_damaged = [this](const std::string& what) { leave_damaged(what); };
}

std::uint32_t GroupParts::write_segments() {
  const bool urgent = context.shutting_down || context.recovering || log.disk_is_short();
  const std::uint32_t begun =
      segments.do_work(context.now, urgent ? SegmentWriter::Pace::urgent : SegmentWriter::Pace::lazy);
  context.stats.segment_writes += begun;
  return begun;
}

void GroupParts::fail(const std::string& what) {
  if (context.failed) return;
  context.failed = true;
  leading = false;
  context.owner.on_failed(context.options.id, what);
  waiters.fail(Errc::io_error);
}

void GroupParts::report_damage(std::string_view what) {
  ++context.stats.damage_found;
  if (repair != nullptr && !context.failed) repair->found(what);
}

// The mark blocks this core: everything here ends with it, in the same turn, before anybody can be told
// anything else.
void GroupParts::leave_damaged(const std::string& what) {
  if (Status marked = mark_damaged(context.env.files, context.options.data_directory, what); !marked) {
    return fail(what + "; the mark for putting it aside could not be written: " + marked.error().message);
  }
  context.failed = true;
  leading = false;
  context.owner.on_damaged(context.options.id, what);
  waiters.fail(Errc::io_error);
}

void GroupParts::send(const raft::Message& message) {
  if (peers != nullptr) peers->send(message);
}

std::uint64_t GroupParts::pinned_frame() const {
  return peers != nullptr ? peers->pinned_frame() : UINT64_MAX;
}

void GroupParts::on_configuration(const raft::ConfigurationEntry& entry) {
  std::string voters;
  std::string learners;
  for (const NodeId node : entry.configuration.voters) voters += " " + std::to_string(node.value());
  for (const NodeId node : entry.configuration.learners) learners += " " + std::to_string(node.value());
  context.logger.info("group_members",
                      {{"group", context.options.id},
                       {"index", entry.index},
                       {"voters", std::string_view(voters).substr(voters.empty() ? 0 : 1)},
                       {"learners", std::string_view(learners).substr(learners.empty() ? 0 : 1)}});
  // Not only at the end of the turn: an election may begin before.
  if (membership != nullptr && !membership->is_meant()) log.set_electable(false);
}

void GroupParts::on_peer_regressed(NodeId peer) {
  context.logger.error(
      "peer_lost_data",
      {{"group", context.options.id},
       {"node", peer},
       {"what", "it no longer has entries that it had acknowledged as durable"},
       {"next", "it is told so, puts its data of the group aside, and learns them again"},
       {"fix", "unless a copy was put back there: its disk is not to be trusted, replace it"}});
  membership->distrust(peer);
}

void GroupParts::on_contradiction(const raft::Contradiction& found) {
  const auto text = [](const auto& value) { return std::to_string(value.value()); };
  const std::string what =
      found.ours == Term(0) ? "this node leads without entry " + text(found.index) + ", which node " +
                                  text(found.with) + " knows to be committed"
                            : "node " + text(found.with) + " leads with another entry " + text(found.index) +
                                  " (of term " + text(found.theirs) +
                                  ") than the one that is committed here (of term " + text(found.ours) + ")";
  fail("group " + text(context.options.id) + ": " + what +
       ": a majority of the nodes has lost events that were acknowledged, since older copies of their data "
       "were put "
       "back. This node stops, and keeps what it has in " +
       context.options.data_directory +
       ". Decide which node's data count: stop the others, start that one with --force-sole-voter, and the "
       "others "
       "with empty directories");
}

}  // namespace esc::replica
