#include "recovery.h"

#include <algorithm>
#include <span>
#include <utility>

#include "esc/wire/record_batch.h"
#include "log/readable.h"
#include "members/quarantine.h"
#include "paths.h"

namespace esc::replica {

Status Recovery::run(std::unique_ptr<wal::Log> empty_wal) {
  RaftGroupContext& context = parts_.context;
  const Nanos started = context.now = context.env.clock.now();
  const std::string& directory = context.options.data_directory;
  if (Status status = context.env.files.make_directories(partitions_path(directory)); !status) return status;
  // After a crash between rename and directory sync, the checkpoint is visible but not durable. Sync it
  // before the WAL that it covers is recycled.
  if (Status status = context.env.files.sync_directory(directory); !status) return status;
  if (Status status = load_checkpoint(); !status) return status;
  // The same applies to the removal of the mark that kept a new replica from starting.
  if (empty_wal == nullptr && checkpoint_.through == checkpoint_.lineage.born) {
    if (Status status = context.env.files.sync_directory(parent_path(directory)); !status) return status;
  }

  context.recovering = true;
  parts_.commit = checkpoint_.through;
  last_index_ = checkpoint_.through;
  wal::RecoveryReport report;
  if (empty_wal != nullptr) {
    adopt_empty_log(std::move(empty_wal));
  } else if (Status status = open_log(report); !status) {
    return status;
  }
  // Apply only entries recorded as committed. The rest wait for the leader, or for a sole voter's own no-op.
  const bool all = context.is_injected(InjectedBug::replay_applies_uncommitted);
  if (Status status = commit(all ? last_index_ : std::min(report.commit, last_index_)); !status)
    return status;
  if (Status status = open_membership(report); !status) return status;
  start_core(report);
  parts_.log.reclaim(parts_.ring.frame_bytes_max());
  while (votes_alone() && !parts_.log.has_room_to_lead() && !parts_.segments.idle()) {
    if (Status status = make_room(); !status) return status;
  }
  if (Status status = remove_leftovers(); !status) return status;
  if (Status status = parts_.checkpointer.state().recovered(checkpoint_.state); !status) return status;
  context.recovering = false;

  const Nanos now = context.env.clock.now();
  activate(now);
  context.logger.info("group_recovered", {{"group", context.options.id},
                                          {"checkpoint", checkpoint_.through},
                                          {"last_index", last_index_},
                                          {"commit", parts_.commit},
                                          {"entries_replayed", entries_},
                                          {"partitions", parts_.partitions.list().size()},
                                          {"milliseconds", (now - started) / kMillisecond}});
  return {};
}

// The files of a pending child would look like leftovers.
Status Recovery::remove_leftovers() {
  const RaftGroupContext& context = parts_.context;
  const bool has_child =
      context.lineage.pending == PendingChild::full && !context.is_injected(InjectedBug::start_removes_child);
  parts_.partitions.remove_unclaimed_files(has_child ? context.lineage.split.partitions
                                                     : std::vector<PartitionId>());
  return has_child ? Status() : parts_.derived_state.ids().files().remove_orphan_files(context.env.files);
}

Status Recovery::start_empty(std::unique_ptr<wal::Log> wal) {
  RaftGroupContext& context = parts_.context;
  context.now = context.env.clock.now();
  context.recovering = true;
  parts_.log.open(std::move(wal));
  if (Status status = open_membership({}); !status) return status;
  if (parts_.membership != nullptr) {
    context.logger.info("group_incarnation", {{"group", context.options.id},
                                              {"incarnation", parts_.membership->incarnation()},
                                              {"why", "the Raft group was added or has moved to this node"}});
  }
  start_core({});
  context.recovering = false;
  activate(context.now);
  return {};
}

void Recovery::activate(Nanos now) {
  const WallMs expiry_ms = checkpoint_.log_ms > 0 ? checkpoint_.log_ms : certain_time_;
  parts_.context.clock.begin({newest_time_, expiry_ms, checkpoint_.clock_steps_ms}, now);
  parts_.log.release_through(checkpoint_.through);
  parts_.checkpointer.recovered(checkpoint_, now);
  open_links();
  parts_.timekeeper.do_work(now);
}

Status Recovery::load_checkpoint() {
  RaftGroupContext& context = parts_.context;
  const RaftGroupId group = context.options.id;
  const std::string path = Checkpointer::path(context.options.data_directory);
  auto found = read_checkpoint(context.env.files, path, context.options.level_max);
  if (!found) return std::unexpected(std::move(found.error()));
  if (!*found) return parts_.derived_state.ids().load_files();
  checkpoint_ = std::move(**found);
  if (checkpoint_.group != group) {
    return fail(Errc::invalid_argument, "checkpoint " + path + " belongs to Raft group " +
                                            std::to_string(checkpoint_.group.value()) +
                                            "; check whether directories were mixed up");
  }
  if (checkpoint_.has_copied_members()) parts_.copied_members = std::exchange(checkpoint_.configuration, {});
  checkpoint_.drop_child_partitions();
  context.lineage = checkpoint_.lineage;
  newest_time_ = checkpoint_.log_ms;
  parts_.applier.adopt_level(checkpoint_.level, checkpoint_.upgraded_ms);
  parts_.catalog.adopt_fence(checkpoint_.catalog_fence);
  parts_.partitions.highest_id().raise_to(checkpoint_.partition_max);
  parts_.partitions.highest_id().checkpointed(checkpoint_.through);
  if (Status status = context.state_machines.load(checkpoint_.sections); !status)
    return fail(Errc::unsupported, std::move(status.error().message));  // the checksum was valid
  for (const CheckpointPartition& record : checkpoint_.partitions) {
    const auto partition = parts_.partitions.open(record.identity, record.state);
    if (!partition) return std::unexpected(partition.error());
    context.listener.on_partition(group, **partition);
  }
  parts_.derived_state.producers().raise_ids_given(checkpoint_.producer_ids);
  if (Status status = parts_.derived_state.load(checkpoint_, path); !status) return status;
  return parts_.derived_state.ids().load_files();
}

// --- WAL replay ---

Status Recovery::open_log(wal::RecoveryReport& report) {
  const RaftGroupContext& context = parts_.context;
  const wal::Options& options = context.options.wal;
  auto opened = wal::Log::open(
      context.env.files, context.env.disk, context.env.clock, options, checkpoint_.through,
      [this](const wal::RecoveredFrame& frame) { return replay(frame); }, report);
  if (!opened && checkpoint_.through == Index(0) && opened.error().code == Errc::corruption)
    opened.error().message += "; there is no " + Checkpointer::path(context.options.data_directory);
  if (!opened) return std::unexpected(std::move(opened.error()));
  parts_.log.open(std::move(*opened));
  if (checkpoint_.log_ms == 0 && report.covered_entry) note_time(*report.covered_entry);
  const RaftGroupId group = context.options.id;
  if (report.torn_tail) {
    context.logger.warn("wal_torn_tail",
                        {{"group", group},
                         {"detail", report.torn_detail},
                         {"effect", "an unfinished write that was never acknowledged is ignored"},
                         {"fix", "no action is needed"}});
  }
  if (!report.warning.empty())
    context.logger.warn("wal_warning", {{"group", group}, {"detail", report.warning}});
  if (log_continues(checkpoint_, report)) return check_log(checkpoint_, report, options.directory);
  discard();
  parts_.log.begin_behind(checkpoint_.through, checkpoint_.through_term);
  return {};
}

void Recovery::adopt_empty_log(std::unique_ptr<wal::Log> wal) {
  parts_.log.open(std::move(wal));
  if (checkpoint_.installed) parts_.log.begin_behind(checkpoint_.through, checkpoint_.through_term);
}

void Recovery::note_time(const logfmt::EntryHeader& entry) {
  newest_time_ = std::max(newest_time_, entry.timestamp_ms);
  if ((entry.flags & logfmt::kEntryTimeInDoubt) == 0)
    certain_time_ = std::max(certain_time_, entry.timestamp_ms);
}

Status Recovery::replay(const wal::RecoveredFrame& frame) {
  const RaftGroupOptions& options = parts_.context.options;
  if (frame.kind == wal::RecoveredFrame::Kind::reset) {
    discard();
    last_index_ = std::max(checkpoint_.through, frame.last_index);
    return {};
  }
  if (frame.first_index > last_index_.next()) {
    return fail(Errc::corruption, "the write-ahead log in " + options.wal.directory + " has a gap: index " +
                                      std::to_string(last_index_.value()) + " is followed by " +
                                      std::to_string(frame.first_index.value()) +
                                      "; restore the missing segment file. Nothing was changed");
  }
  if (frame.first_index <= last_index_) truncate(frame.first_index);
  logfmt::EntryReader reader(frame.payload);
  while (const auto entry = reader.next()) {
    const Index index(entry->header.index);
    if (!readable(*entry, options.level_max))
      return fail(Errc::unsupported, rejection_of(*entry, options.id, options.level_max));
    note_time(entry->header);
    if (index <= checkpoint_.through) continue;
    if (runs_.empty() || runs_.back().term != frame.term) runs_.push_back({index, frame.term});
    if (Status status = replay(*entry, frame.term, frame.payload.size() - entry->position); !status)
      return status;
    last_index_ = index;
    ++entries_;
  }
  if (reader.malformed()) {
    return fail(Errc::unsupported,
                "frame " + std::to_string(frame.lsn.value()) + " in " + options.wal.directory +
                    " has a valid checksum but malformed entries; it was written by an incompatible build");
  }
  parts_.log.end_replayed_frame();
  return commit(std::min(frame.commit, last_index_));
}

Status Recovery::replay(const logfmt::EntryView& entry, Term term, std::uint64_t bytes_left) {
  if (Status status = make_room_for(entry); !status) return status;
  parts_.log.replay(entry, term, bytes_left);
  const std::string name = "entry " + std::to_string(entry.header.index);
  if (entry.header.kind == logfmt::EntryKind::configuration) {
    ByteReader reader(entry.body);
    const auto configuration = decode_configuration(reader);
    if (!configuration || configuration->voters.empty())
      return fail(Errc::unsupported, name + " does not contain a valid member list");
    configurations_.push_back({Index(entry.header.index), *configuration});
  }
  if (entry.header.kind == logfmt::EntryKind::batch && !wire::BatchView::parse(entry.body))
    return fail(Errc::unsupported, name + " does not contain a valid record batch");
  return {};
}

// Replay cannot reject an entry, so it may use the ring's reserve, and then the heap.
Status Recovery::make_room_for(const logfmt::EntryView& entry) {
  FrameRing& ring = parts_.ring;
  ReplicatedLog& log = parts_.log;
  const std::uint64_t spare = 2 * std::uint64_t{ring.frame_bytes_max()};
  const bool apart = !ring.fits(entry.header.size);
  if (apart || !ring.open_has_room(entry.header.size)) log.end_replayed_frame();
  const std::uint64_t bytes = logfmt::entry_bytes(entry.header.size);
  const auto has_records = [&] { return ring.entries_free() > 0 && ring.frames_free() > 0; };
  const auto fits = [&] { return apart ? has_records() && log.has_room_apart(bytes) : ring.can_take(bytes); };
  if (!apart && (ring.crowded() || !fits())) log.reclaim(spare);
  while (!fits()) {
    log.end_replayed_frame();
    log.reclaim(spare, 1, 1);
    if (fits()) return {};
    // The ring was larger when these uncommitted entries were written, so the rest goes to the heap.
    if (parts_.segments.idle()) {
      ring.reserve_descriptors(1);
      return {};
    }
    if (Status status = make_room(); !status) return status;
  }
  return {};
}

// Waits for segment writes and reclaims the frames that they settle.
Status Recovery::make_room() {
  RaftGroupContext& context = parts_.context;
  const auto failed = [] {
    return fail(Errc::io_error, "replaying the write-ahead log failed; see the previous message");
  };
  if (context.failed) return failed();
  if (parts_.segments.disk_full()) {
    return fail(Errc::no_space, "the disk of " + context.options.data_directory +
                                    " is full, so the write-ahead log cannot be replayed into segments; free "
                                    "some space, then restart the node. No data is lost");
  }
  pump_();
  if (context.failed) return failed();
  context.now = context.env.clock.now();
  parts_.write_segments();
  parts_.log.reclaim(2 * std::uint64_t{parts_.ring.frame_bytes_max()});
  return {};
}

Status Recovery::commit(Index index) {
  if (index > parts_.commit) parts_.applier.advance(index);
  if (parts_.context.failed)
    return fail(Errc::io_error, "replaying the write-ahead log failed; see the previous message");
  return {};
}

// Removes uncommitted entries that a later leader replaced.
void Recovery::truncate(Index from) {
  from = std::max(from, checkpoint_.through.next());
  parts_.ring.truncate(from);
  while (!runs_.empty() && runs_.back().start >= from) runs_.pop_back();
  while (!configurations_.empty() && configurations_.back().index >= from) configurations_.pop_back();
  last_index_ = from.prev();
}

// Discards the replayed entries because a snapshot replaced them.
void Recovery::discard() {
  parts_.ring.truncate(parts_.commit.next());
  runs_.clear();
  configurations_.clear();
  last_index_ = checkpoint_.through;
}

// --- membership ---

// Establishes the identity (incarnation) of the local data.
Status Recovery::open_membership(const wal::RecoveryReport& report) {
  RaftGroupContext& context = parts_.context;
  if (context.options.peers.empty()) return check_never_member();
  parts_.membership = std::make_unique<Membership>(parts_, parts_.peers);
  parts_.admission = std::make_unique<Admission>(parts_, parts_.leadership, parts_.membership, parts_.peers);
  parts_.repair = std::make_unique<Repair>(parts_, parts_.leadership, parts_.snapshots, parts_.peers);
  const bool blank = checkpoint_.through == Index(0) && checkpoint_.partitions.empty() &&
                     report.last_index == Index(0) && report.reset_index == Index(0) &&
                     report.hard_state == wal::HardState{};
  const auto quarantined = count_quarantined(context.env.files, context.options.data_directory);
  if (!quarantined) return std::unexpected(quarantined.error());
  context.stats.quarantined = *quarantined;
  return parts_.membership->open(
      {.blank = blank,
       .log_created = report.created,
       .quarantined = *quarantined > 0,
       .anonymous = configurations_.empty() && checkpoint_.configuration.incarnations.empty(),
       .last_index = last_index_,
       .term = std::max(report.hard_state.term, checkpoint_.through_term)});
}

// Rejects starting a former cluster member without peers, because it would form its own majority.
Status Recovery::check_never_member() const {
  const RaftGroupContext& context = parts_.context;
  const auto exists = context.env.files.exists(incarnation_path(context.options.data_directory));
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return {};
  return fail(Errc::invalid_argument,
              context.options.data_directory +
                  " belongs to a member of a cluster, but cluster.nodes lists only this node; add the other "
                  "nodes or, if they are permanently lost, see --force-sole-voter in escd(8)");
}

void Recovery::start_core(const wal::RecoveryReport& report) {
  raft::Restored restored;
  restored.hard_state = {report.hard_state.term, report.hard_state.voted_for};
  if (checkpoint_.through_term > restored.hard_state.term)
    restored.hard_state = {checkpoint_.through_term, NodeId(0)};
  restored.snapshot_index = checkpoint_.through;
  restored.snapshot_term = checkpoint_.through_term;
  restored.runs = runs_;
  restored.last_index = last_index_;
  restored.applied = parts_.commit;
  restored.commit = std::max(parts_.commit, parts_.applier.deferred());
  restored.configuration =
      checkpoint_.configuration.voters.empty() ? initial_members() : checkpoint_.configuration;
  std::span<const raft::ConfigurationEntry> configurations = configurations_;
  if (const ForcedReconfiguration reconfiguration =
          parts_.membership != nullptr ? parts_.membership->reconfiguration() : ForcedReconfiguration();
      reconfiguration.state == ForcedReconfiguration::State::taken) {
    // A forced reconfiguration overrides all earlier configuration entries.
    while (!configurations.empty() && configurations.front().index <= reconfiguration.through)
      configurations = configurations.subspan(1);
    if (checkpoint_.through <= reconfiguration.through) restored.configuration = parts_.membership->base();
    if (restored.hard_state.term < reconfiguration.term)
      restored.hard_state = {reconfiguration.term, NodeId(0)};
  }
  restored.configurations = configurations;
  parts_.log.start(restored);
}

// Returns the configuration before the first entry. A node that joined later gets the members from the Raft
// log or a snapshot instead.
raft::Configuration Recovery::initial_members() const {
  const RaftGroupContext& context = parts_.context;
  if (parts_.membership != nullptr && !context.is_injected(InjectedBug::blank_disk_is_member))
    return parts_.membership->base();
  if (!context.options.members.voters.empty()) return context.options.members;
  raft::Configuration alone;
  alone.voters.push_back(context.options.node);
  return alone;
}

// A sole voter has no leader whose commit index could free ring space, so recovery must make room for its
// no-op. Other replicas wait for space at run time, because another leader's no-op may have used the last of
// it.
bool Recovery::votes_alone() const {
  const raft::Configuration& members = parts_.log.core().configurations().in_force_at(parts_.commit);
  return members.voters.size() == 1 && members.voters[0] == parts_.context.options.node;
}

void Recovery::open_links() {
  if (parts_.context.options.peers.empty()) return;
  parts_.peers = std::make_unique<Peers>(parts_);
  parts_.source = std::make_unique<SnapshotSource>(parts_, parts_.checkpointer, parts_.peers);
  // This must precede the first tick, which may start an election.
  parts_.leadership.evaluate_fitness(parts_.context.env.clock.now());
}

}  // namespace esc::replica
