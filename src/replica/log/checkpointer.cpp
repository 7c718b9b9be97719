#include "checkpointer.h"

#include <algorithm>
#include <span>

#include "../raft_group_parts.h"
#include "../snapshot/snapshot_fetch.h"

namespace esc::replica {
namespace {

constexpr Nanos kRetryAfter = kSecond;
constexpr Nanos kDeletedAfter = kSecond;  // checkpoint soon after a deletion, to free its space
// Extra space reserved so that a slightly larger checkpoint still fits on a full disk. Deletions free space
// only after a checkpoint.
constexpr std::uint64_t kSpareBytes = 64 * kKiB;
constexpr std::size_t kReleasesPerIteration = 512;
// More concurrent syncs would delay WAL writes. The limit does not apply during shutdown.
constexpr std::size_t kSyncsWhileServing = 8;

const char* doing(FileSaver::Step step) {
  switch (step) {
    case FileSaver::Step::open: return "creating the checkpoint file";
    case FileSaver::Step::write:
    case FileSaver::Step::truncate:
    case FileSaver::Step::sync:
    case FileSaver::Step::close: return "writing the checkpoint file";
    case FileSaver::Step::rename: return "renaming the checkpoint file";
    case FileSaver::Step::sync_directory: return "syncing the checkpoint's directory";
    case FileSaver::Step::reserve_open:
    case FileSaver::Step::reserve:
    case FileSaver::Step::reserve_close: break;  // never fails
  }
  ESC_UNREACHABLE("step");
}

}  // namespace

Checkpointer::Checkpointer(RaftGroupParts& parts)
    : parts_(parts), saver_(parts.context.env.disk), state_(parts, forgotten_) {}

std::string Checkpointer::path(const std::string& data_directory) {
  return data_directory + "/" + std::string(kFileName);
}

void Checkpointer::recovered(const Checkpoint& checkpoint, Nanos now) {
  covered_ = checkpoint.through;
  has_old_level_ = covered_ > Index(0) && checkpoint.level < kFeatureLevelMin;
  last_ = now;
}

bool Checkpointer::held() const {
  return held_ || (parts_.context.level < kFeatureLevelMin && !hurried_ && !parts_.log.disk_is_short());
}

bool Checkpointer::makes_room(Nanos now) {
  return !idle() || !parts_.segments.idle() || due(now);
}

// Returns the index up to which all entries are in segment files or applied.
Index Checkpointer::settled() {
  settled_cursor_ = std::max(settled_cursor_, parts_.ring.entry_front());
  for (; settled_cursor_ < parts_.applier.next_serial(); ++settled_cursor_) {
    const EntryRecord& record = parts_.ring.entry(settled_cursor_);
    if (parts_.context.is_injected(InjectedBug::checkpoint_past_deferred) && record.partition != nullptr &&
        record.partition->backlog().deferred)
      continue;
    if (!record.settled) return record.index.prev();
  }
  return parts_.commit;
}

// A majority may commit entries that are not yet durable locally. A checkpoint must not cover them.
Index Checkpointer::target() {
  if (parts_.context.is_injected(InjectedBug::checkpoint_past_durable)) return settled();
  return std::min(settled(), parts_.log.core().durable_index());
}

bool Checkpointer::allows_deferral() const {
  if (!parts_.segments.activity().worth_deferring()) return false;
  const bool awaited = covered_ < std::max(deleted_at_, void_before()) ||
                       parts_.partitions.deletion_awaits_checkpoint(covered_) || parts_.snapshots.fetching();
  return !awaited && !disk_full_ && !parts_.segments.disk_full() && !parts_.log.disk_is_short() &&
         parts_.log.wal().live_bytes() < parts_.context.options.wal.bytes_max / 4 * 3;
}

bool Checkpointer::deferred(Nanos now) const {
  // When deferral ends, the deferred batches are written first, so that one checkpoint covers them all.
  if (!allows_deferral()) return parts_.segments.has_deferred() && !parts_.segments.disk_full();
  // Half of the WAL is left for unwritten batches and for the entries that arrive during the checkpoint. A
  // cluster node retains two checkpoint intervals in the other half.
  const std::uint64_t bytes_max = parts_.context.options.wal.bytes_max / (parts_.peers == nullptr ? 2 : 4);
  return !files_changed_ && now - last_ < parts_.segments.activity().delay_max() &&
         parts_.log.bytes_written() - log_bytes_ < bytes_max;
}

bool Checkpointer::blocks_members(Index through) const {
  const raft::ConfigurationLog& configurations = parts_.log.core().configurations();
  return configurations.full() && configurations.next_after(Index(0)) <= through;
}

bool Checkpointer::due(Nanos now) {
  if (held() || parts_.snapshots.holds_state() || parts_.splitter.keeps_checkpoint()) return false;
  if (!idle() || now < retry_at_ || parts_.context.recovering || target() < covered_) return false;
  if (blocks_members(target()) && !parts_.context.shutting_down && now - last_ >= kDeletedAfter) return true;
  if (target() == covered_ && !files_changed_) return false;
  if (parts_.context.shutting_down)
    return (!parts_.ring.has_queued() || parts_.log.disk_is_short()) && parts_.log.wal().in_flight() == 0 &&
           parts_.segments.idle();
  if (hurried_ || (has_old_level_ && parts_.context.level >= kFeatureLevelMin)) return true;
  if (deferred(now)) return false;
  const bool voided = covered_ < void_before() && target() >= void_before();
  return voided || now - last_ >= parts_.context.options.checkpoint_interval ||
         (parts_.partitions.deletion_awaits_checkpoint(covered_) && now - last_ >= kDeletedAfter) ||
         parts_.log.bytes_written() - log_bytes_ >= parts_.context.options.checkpoint_bytes ||
         parts_.log.disk_is_short();
}

std::uint32_t Checkpointer::do_work(Nanos now) {
  switch (phase_) {
    case Phase::idle:
      if (!due(now)) return 0;
      begin(now);
      return 1 + sync_some();
    case Phase::syncing:
      if (error_ != Errc::ok) {
        if (syncs_in_flight_ == 0) give_up(error_, "syncing segment files");
        return 0;
      }
      return sync_some();
    case Phase::saving: return save_some();
    case Phase::file: return 0;
    case Phase::releasing: return release_some();
  }
  ESC_UNREACHABLE("phase");
}

void Checkpointer::begin(Nanos now) {
  started_ = now;
  error_ = Errc::ok;
  target_ = target();
  target_term_ = parts_.log.core().log().term_at(target_);
  log_bytes_ = parts_.log.bytes_written();
  files_changed_ = false;
  list_partitions();
}

bool Checkpointer::save_progress() {
  if (held_ || !idle() || target() < covered_) return false;
  begin(parts_.context.now);
  return true;
}

void Checkpointer::install(Index index, Term term, const raft::Configuration& configuration) {
  ESC_ASSERT(idle());
  installing_ = true;
  started_ = parts_.context.now;
  error_ = Errc::ok;
  target_ = index;
  target_term_ = term;
  checkpoint_.configuration = configuration;
  list_partitions();
  sync_some();
}

// Lists the current partitions. Those created later have no entries at or below the target index.
void Checkpointer::list_partitions() {
  phase_ = Phase::syncing;
  cursor_ = 0;
  listed_ = parts_.partitions.list();
  listed_rewrites_ = rewrites_;
  checkpoint_.partitions.reserve(listed_.size());
}

// Returns the next partition that is not deleted, or null at the end of the list.
Partition* Checkpointer::partition_to_sync() {
  for (; cursor_ < listed_.size(); ++cursor_) {
    if (cursor_ == checkpoint_.partitions.size()) checkpoint_.partitions.emplace_back();
    if (!listed_[cursor_]->deleted()) return listed_[cursor_];
  }
  return nullptr;
}

std::uint32_t Checkpointer::sync_some() {
  std::uint32_t work = 0;
  for (Sync& sync :
       std::span(syncs_).first(parts_.context.shutting_down ? syncs_.size() : kSyncsWhileServing)) {
    if (sync.busy) continue;
    Partition* const next = partition_to_sync();
    if (next == nullptr) break;
    Partition& partition = *next;
    state_.listed(partition.id(), cursor_);
    CheckpointPartition& record = checkpoint_.partitions[cursor_++];
    record.identity = partition.identity();
    record.state.segments.clear();
    partition.log().snapshot(record.state);
    parts_.segments.activity().synced(partition.backlog());
    // Save the rules in effect at the end of the files. Later changes follow `target_` and will be replayed.
    record.identity.set_rolling(partition.log().rolling());
    if (parts_.context.is_injected(InjectedBug::checkpoint_without_sync)) continue;
    sync.busy = true;
    sync.owner = this;
    sync.op.context = &sync;
    sync.op.whole_index = parts_.context.lineage.split.moves(partition.id());
    sync.op.done = [](store::SyncOp& op, Errc code) {
      auto& finished = *static_cast<Sync*>(op.context);
      finished.busy = false;
      finished.owner->on_synced(code);
    };
    ++syncs_in_flight_;
    partition.log().sync(sync.op);
    ++work;
  }
  if (syncs_in_flight_ == 0 && partition_to_sync() == nullptr) take_state();
  return work;
}

void Checkpointer::on_synced(Errc code) {
  --syncs_in_flight_;
  if (code != Errc::ok && code != Errc::not_found && error_ == Errc::ok) error_ = code;
}

// Captures the current state for the checkpoint.
void Checkpointer::take_state() {
  checkpoint_.level = parts_.context.level;
  checkpoint_.upgraded_ms = parts_.upgraded_ms;
  const SavedClock clock = parts_.context.clock.save(parts_.context.now);
  checkpoint_.log_ms = clock.expiry_ms;
  checkpoint_.clock_steps_ms = clock.steps_ms;
  checkpoint_.group = parts_.context.options.id;
  checkpoint_.through = target_;
  checkpoint_.through_term = target_term_;
  checkpoint_.installed = installing_;
  checkpoint_.partition_max = parts_.partitions.highest_id().at(target_);
  checkpoint_.producer_ids = parts_.derived_state.producers().ids_given();
  checkpoint_.branches.clear();
  parts_.derived_state.branches().save(checkpoint_.branches);
  if (!parts_.context.is_injected(InjectedBug::fence_not_in_checkpoint))
    checkpoint_.catalog_fence = parts_.catalog.fence();
  checkpoint_.lineage = parts_.context.lineage;
  if (!installing_) checkpoint_.configuration = parts_.log.core().configurations().in_force_at(target_);
  if (checkpoint_.has_copied_members()) checkpoint_.configuration = parts_.copied_members;
  checkpoint_.partitions.resize(listed_.size());
  phase_ = Phase::saving;
  state_.begin(checkpoint_, listed_, disk_full_ || parts_.segments.disk_full());
}

std::uint32_t Checkpointer::save_some() {
  const std::uint32_t work = state_.do_work();
  if (!state_.done()) return work;
  if (state_.error() != Errc::ok) {
    give_up(state_.error(), "writing the state file");
  } else {
    start_file();
  }
  return 1;
}

void Checkpointer::start_file() {
  phase_ = Phase::file;
  saver_.contents().clear();
  encode_checkpoint(checkpoint_, saver_.contents());
  // Write the event ids first, because the checkpoint records their count.
  parts_.derived_state.ids().files().write(
      [](void* context, Errc code) {
        auto& self = *static_cast<Checkpointer*>(context);
        if (code != Errc::ok) return self.give_up(code, "writing event ids");
        self.write_file();
      },
      this);
}

void Checkpointer::write_file() {
  saver_.save(
      parts_.context.options.data_directory, kFileName,
      [](void* context, Errc code) {
        auto& self = *static_cast<Checkpointer*>(context);
        const bool is_injected =
            code == Errc::no_space && self.parts_.context.is_injected(InjectedBug::full_disk_forgets);
        if (code == Errc::ok || is_injected) return self.finish();
        const bool renaming = self.saver_.step() >= FileSaver::Step::rename;
        self.give_up(code, doing(self.saver_.step()),
                     renaming ? StateSaver::Outcome::unknown : StateSaver::Outcome::not_written);
      },
      this);
}

// Only a full disk is retried. After any other failed write or sync, the kernel may have dropped the dirty
// pages, and only the WAL still has the data.
void Checkpointer::give_up(Errc code, const char* what, StateSaver::Outcome outcome) {
  if (state_.saving()) state_.end(outcome);
  phase_ = Phase::idle;
  installing_ = false;
  if (code == Errc::no_space) {
    disk_full_ = true;
    if (parts_.snapshots.fetching()) parts_.snapshots.fetch()->checkpoint_failed();
    retry_at_ = parts_.context.now + kRetryAfter;
    files_changed_ = true;
    parts_.context.logger.warn("checkpoint_delayed",
                               {{"group", parts_.context.options.id},
                                {"while", what},
                                {"cause", code},
                                {"fix", "free disk space; the WAL grows until a checkpoint succeeds"}});
    return;
  }
  parts_.context.fail(std::string("checkpoint in ") + parts_.context.options.data_directory + ": " + what +
                      " failed (" + std::string(to_string(code)) +
                      "); check the device, then restart the node to replay the write-ahead log");
}

void Checkpointer::finish() {
  phase_ = Phase::releasing;
  cursor_ = 0;
  disk_full_ = hurried_ = false;
  has_old_level_ = checkpoint_.level < kFeatureLevelMin;
  state_.end(StateSaver::Outcome::written);
  parts_.partitions.highest_id().checkpointed(target_);
  if (target_ != covered_) covered_before_ = covered_;
  covered_ = target_;
  saved_rewrites_ = listed_rewrites_;
  for (const ForgottenIds& ids : forgotten_)
    parts_.derived_state.ids().files().remove(ids.partition, ids.generation);
  forgotten_.clear();
  last_ = parts_.context.now;
  ++parts_.context.stats.checkpoints;
  parts_.context.stats.last_checkpoint_duration = parts_.context.now - started_;
  if (installing_) {
    covered_before_ = target_;
  } else {
    Index released = releasable();
    if (target_ >= void_before()) released = std::max(released, void_before());
    parts_.log.release_through(released);
  }
  release_some();
}

// On a full disk, the reserve needs the space of the old state file, so that is removed first.
std::uint32_t Checkpointer::release_some() {
  if (!state_.idle()) return 0;
  if (cursor_ == 0) saver_.reserve(saver_.contents().size() + state_.file_bytes() + kSpareBytes);
  for (const std::size_t end = std::min(cursor_ + kReleasesPerIteration, listed_.size()); cursor_ < end;) {
    Partition& partition = *listed_[cursor_++];
    if (partition.deleted()) continue;
    partition.log().release_removed();
    if (partition.memory().ids != nullptr) partition.memory().ids->window.drop_flushed();
  }
  if (cursor_ < listed_.size()) return 1;
  phase_ = Phase::idle;
  if (std::exchange(installing_, false)) parts_.snapshots.installed();
  return 1;
}

// Returns the index up to which the WAL may be recycled. A cluster node keeps one extra checkpoint interval
// for lagging followers. The leader keeps all that they need, up to `retain_bytes`.
Index Checkpointer::releasable() const {
  if (parts_.peers == nullptr || parts_.log.disk_is_short() || blocks_members(covered_)) return covered_;
  const raft::Core& core = parts_.log.core();
  Index released = covered_before_;
  if (core.is_leader() && parts_.log.wal().live_bytes() < parts_.context.options.retain_bytes) {
    for (const raft::Progress& peer : core.peers()) {
      if (peer.state != raft::ProgressState::regressed) released = std::min(released, peer.match);
    }
    // A member that is fetching a snapshot needs the entries after it.
    released = std::min(released, parts_.source->holds());
  }
  return std::max(released, core.log().snapshot_index());
}

Index Checkpointer::void_before() const {
  return parts_.membership != nullptr ? parts_.membership->void_before() : Index(0);
}

}  // namespace esc::replica
