#include "esc/replica/raft_group.h"

#include <algorithm>

#include "commands.h"
#include "esc/replica/forced_reconfiguration.h"
#include "members/incarnation_file.h"
#include "members/placement_rules.h"
#include "members/quarantine.h"
#include "paths.h"
#include "raft_group_parts.h"
#include "recovery.h"
#include "snapshot/snapshot_fetch.h"

namespace esc::replica {
namespace {

// Quarantines data that was marked as damaged before the restart.
Status quarantine_damaged(io::Files& files, obs::LogSource log, const RaftGroupOptions& options) {
  auto moved = quarantine_if_marked(files, options.data_directory, options.wal.directory);
  if (!moved) return std::unexpected(std::move(moved.error()));
  if (!*moved) return {};
  if (options.replica_injected_bug == InjectedBug::damage_keeps_incarnation) {
    if (auto kept = io::read_whole_file(files, incarnation_path((*moved)->data), kIncarnationFileBytesMax)) {
      static_cast<void>(files.make_directories(options.data_directory));
      static_cast<void>(io::write_file_atomically(files, incarnation_path(options.data_directory), *kept));
    }
  }
  log.warn("group_put_aside", {{"group", options.id},
                               {"cause", std::string_view((*moved)->cause)},
                               {"moved_to", std::string_view((*moved)->data)},
                               {"log_moved_to", std::string_view((*moved)->wal)},
                               {"next",
                                "the replica starts empty; the leader adds it as a learner, resynchronizes "
                                "it and promotes it to voter"},
                               {"fix",
                                "check the disk (SMART, dmesg); remove the quarantined directories when "
                                "esctl cluster status is healthy again"}});
  return {};
}

}  // namespace

Result<std::unique_ptr<RaftGroup>> RaftGroup::open(io::Env env, obs::LogSource log,
                                                   const RaftGroupOptions& options,
                                                   RaftGroupObserver& listener, RaftGroupOwner& owner,
                                                   const std::function<void()>& pump,
                                                   std::unique_ptr<wal::Log> empty_wal) {
  if (Status status = quarantine_damaged(env.files, log, options); !status)
    return std::unexpected(std::move(status.error()));
  auto parts = std::make_unique<RaftGroupParts>(env, log, options, listener, owner);
  Status status = Recovery(*parts, pump).run(std::move(empty_wal));
  if (status) return std::unique_ptr<RaftGroup>(new RaftGroup(std::move(parts)));
  // Forced reconfiguration leaves no peer to resynchronize from. (A joined node lists peers but no voters.)
  if (status.error().code == Errc::corruption && options.peers.size() >= 2 &&
      !reconfiguration_is_requested(env.files, options.data_directory)) {
    // The peers have intact copies. The upper layers restart too, which discards the state replayed so far.
    if (Status marked = mark_damaged(env.files, options.data_directory, status.error().message); !marked) {
      status.error().message += "; the quarantine marker could not be written: " + marked.error().message;
    } else {
      owner.on_damaged(options.id, status.error().message);
    }
  }
  return std::unexpected(std::move(status.error()));
}

Result<std::unique_ptr<RaftGroup>> RaftGroup::open_new(io::Env env, obs::LogSource log,
                                                       const RaftGroupOptions& options,
                                                       RaftGroupObserver& listener, RaftGroupOwner& owner,
                                                       std::unique_ptr<wal::Log> wal) {
  auto parts = std::make_unique<RaftGroupParts>(env, log, options, listener, owner);
  if (Status status = Recovery(*parts, {}).start_empty(std::move(wal)); !status)
    return std::unexpected(std::move(status.error()));
  return std::unique_ptr<RaftGroup>(new RaftGroup(std::move(parts)));
}

RaftGroup::RaftGroup(std::unique_ptr<RaftGroupParts> parts) : parts_(std::move(parts)) {}
RaftGroup::~RaftGroup() = default;

// --- event loop ---

std::uint32_t RaftGroup::do_work(Nanos now) {
  RaftGroupParts& parts = *parts_;
  const bool& failed = parts.context.failed;
  parts.context.now = now;
  if (failed) return 0;
  std::uint32_t work = parts.log.do_disk_work(now);
  if (failed) return 1;
  parts.log.tick(now);
  parts.timekeeper.do_work(now);
  parts.leadership.raise_old_level();
  work += parts.log.submit(now);
  work += parts.write_segments();
  parts.log.reclaim_apart();
  work += parts.splitter.do_work(now);
  work += parts.checkpointer.do_work(now);
  work += parts.expiry.do_work(now, parts.timekeeper.time_is_settled());
  work += parts.compactor.do_work(now);
  parts.partitions.destroy_deleted(parts.checkpointer.covered());
  parts.report_events();
  if (parts.peers == nullptr) return work;
  parts.peers->connect_to_all_configured();
  work += parts.snapshots.do_work(now);
  parts.follower_reads.update(now);
  parts.leadership.evaluate_fitness(now);
  work += parts.membership->do_work(now);
  work += parts.admission->do_work(now);
  work += parts.repair->do_work(now);
  if (failed) return work;
  parts.leadership.balance(now);
  return work + parts.peers->do_work(now);
}

Nanos RaftGroup::next_deadline() const {
  const RaftGroupParts& parts = *parts_;
  const Nanos now = parts.context.now;
  const Nanos soon = now + kMillisecond;
  Nanos deadline = std::min(now + kSecond, parts.log.next_deadline());
  deadline = std::min(deadline, std::max(parts.snapshots.next_deadline(), soon));
  deadline = std::min(deadline, std::max(parts.compactor.next_deadline(), soon));
  deadline = std::min(deadline, parts.splitter.next_deadline());
  if (parts.segments.unwritten_bytes() > 0) deadline = std::min(deadline, now + 20 * kMillisecond);
  if (parts.peers != nullptr) deadline = std::min(deadline, parts.peers->next_deadline());
  return deadline;
}

// Proposed entries are still written. Entries that cannot be proposed are discarded.
void RaftGroup::begin_shutdown() {
  if (parts_->context.shutting_down) return;
  if (!parts_->log.seal()) parts_->leadership.lose();
  if (parts_->peers != nullptr) parts_->peers->shutdown();
  parts_->context.shutting_down = true;
}

bool RaftGroup::stopped() const {
  const RaftGroupParts& parts = *parts_;
  if (parts.context.failed) return true;
  if (!parts.derived_state.ids().files().idle() || !parts.compactor.idle() || !parts.snapshots.quiet())
    return false;
  if (parts.peers != nullptr && !parts.peers->stopped()) return false;
  if (parts.membership != nullptr && !parts.membership->idle()) return false;
  // Frames that do not fit in the WAL were never acknowledged, so the replica may stop without them.
  if (!parts.context.shutting_down || (parts.ring.has_queued() && !parts.log.disk_is_short()) ||
      !parts.log.wal().idle() || parts.segments.writing() || !parts.checkpointer.idle())
    return false;
  // Data that did not fit on the full disk is still in the WAL, and the next start replays it.
  if (parts.segments.disk_full() || parts.checkpointer.disk_full()) return true;
  // There is no final checkpoint during a snapshot fetch (the files are ahead of the Raft log), with
  // keep_whole_log(), or while the child of a split needs the previous one.
  const Index last = std::min(parts.commit, parts.log.core().durable_index());
  const bool checkpointed = parts.snapshots.holds_state() || parts.checkpointer.held() ||
                            parts.splitter.keeps_checkpoint() || parts.checkpointer.covered() == last;
  return parts.segments.idle() && checkpointed;
}

void RaftGroup::begin_close() {
  ESC_ASSERT(!core().is_leader() && parts_->peers != nullptr);
  begin_shutdown();
  parts_->partitions.notify_waiters(Errc::not_leader);
}

// Unlike the end of the process, this must also wait for reads and release what the replica holds in the
// node.
bool RaftGroup::try_close() {
  RaftGroupParts& parts = *parts_;
  const SnapshotFetch* const fetch = parts.snapshots.fetch();
  if (parts.context.failed || !stopped() || parts.source->busy() || (fetch != nullptr && !fetch->quiet()) ||
      !parts.partitions.idle())
    return false;
  if (parts.snapshots.throttle().holds_slot()) parts.snapshots.throttle().release(parts.context.now);
  if (parts.context.options.recorder != nullptr) parts.events.end_all(*parts.context.options.recorder);
  return true;
}

// --- proposals ---

Errc RaftGroup::accepting() const {
  return parts_->proposals.accepting();
}

bool RaftGroup::disk_full() const {
  return parts_->disk_full();
}

std::expected<Appended, Errc> RaftGroup::append_batch(Partition& partition, ByteView batch,
                                                      const BatchIds& ids,
                                                      std::optional<WallMs> max_timestamp,
                                                      const txn::Writer* writer) {
  return parts_->proposals.append_batch(partition, batch, ids, max_timestamp, writer);
}

bool RaftGroup::holds_up(const Partition& partition, const BatchIds& ids, const txn::Writer* writer) const {
  return parts_->proposals.waits_for_transaction(partition, ids, writer) != Errc::ok;
}

Participant& RaftGroup::participant() {
  return parts_->participant;
}

std::expected<Index, Errc> RaftGroup::append_command(logfmt::EntryKind kind, PartitionId partition,
                                                     ByteView body) {
  return parts_->proposals.append_command(kind, partition, body);
}

std::expected<Index, Errc> RaftGroup::create_partition(const PartitionIdentity& identity) {
  return append_command(logfmt::EntryKind::partition_create, identity.id, encode_identity(identity));
}

std::expected<Index, Errc> RaftGroup::delete_partition(PartitionId id) {
  return append_command(logfmt::EntryKind::partition_delete, id, {});
}

std::expected<Index, Errc> RaftGroup::propose_rolling(PartitionId id, const store::RollRules& rules) {
  return append_command(logfmt::EntryKind::partition_config, id, encode_fields(rules));
}

std::expected<Index, Errc> RaftGroup::propose_log_start(PartitionId id, Offset start) {
  return parts_->proposals.set_log_start(id, start);
}

std::expected<std::int64_t, Errc> RaftGroup::take_producer_id() {
  return parts_->proposals.take_producer_id();
}

std::expected<Index, Errc> RaftGroup::propose_mirror_state(PartitionId id, const MirrorState& wanted) {
  return parts_->mirroring.propose_mirror_state(id, wanted);
}

std::expected<Index, Errc> RaftGroup::append_copy(Partition& partition, const CopyChange& change) {
  return parts_->mirroring.append_copy(partition, change);
}

std::expected<Index, Errc> RaftGroup::skip_foreign_producer_ids() {
  return parts_->proposals.skip_foreign_producer_ids();
}

void RaftGroup::raise_level(FeatureLevel level) {
  if (leading()) parts_->proposals.raise_level(level);
}

FeatureLevel RaftGroup::level() const {
  return parts_->context.level;
}

FeatureLevel RaftGroup::begun_at() const {
  return parts_->applier.begun_at();
}

void RaftGroup::keep_whole_log(bool keep) {
  parts_->checkpointer.hold(keep);
}

void RaftGroup::expect(CommitWaiter& waiter, Index index) const {
  if (waiter.index == Index(0)) waiter.term = term();
  waiter.index = std::max(waiter.index, index);
}

void RaftGroup::wait_committed(CommitWaiter& waiter) {
  parts_->waiters.wait_committed(waiter);
}

flight::FrameTimes RaftGroup::frame_times(Index index) const {
  flight::FrameTimes times = parts_->log.timing().of(index);
  if (times.follower != NodeId(0)) times.sent = parts_->peers->sent_at(times.follower, index);
  return times;
}

void RaftGroup::confirm_leadership(CommitWaiter& waiter) {
  parts_->waiters.confirm_leadership(waiter);
}

// --- members ---

void RaftGroup::accept(const peer::Hello& hello, io::AcceptedSocket socket) {
  ESC_ASSERT(parts_->peers != nullptr);
  parts_->peers->accept(hello, socket);
}

bool RaftGroup::send_service(NodeId to, peer::Service service, ByteView payload) {
  return parts_->peers != nullptr && parts_->peers->queue_service(to, service, payload);
}

void RaftGroup::set_nodes(const NodeList& nodes) {
  if (parts_->peers != nullptr) parts_->peers->set_nodes(nodes);
}

void RaftGroup::set_placement(const Placement& placement) {
  if (parts_->peers != nullptr) parts_->peers->set_placement(placement);
}

void RaftGroup::confirm_placement(Term term) {
  if (parts_->admission != nullptr) parts_->admission->confirm_placement(term);
}

bool RaftGroup::awaits_placement() const {
  return parts_->admission != nullptr && parts_->admission->awaits_placement();
}

bool RaftGroup::obsolete() const {
  if (parts_->peers == nullptr || parts_->context.failed || core().is_leader() || parts_->splitter.busy())
    return false;
  const Placement& placement = parts_->peers->placement();
  if (parts_->context.is_injected(InjectedBug::placement_alone_deletes))
    return !placement.includes(core().node());
  // The leader rejects a former member whose configuration has no member in common with its own. If the Raft
  // group returns to this node, the replica must therefore begin again.
  constexpr Nanos kLeftBehindAfter = 3 * kSecond;
  const bool unwanted =
      placement.includes(core().node())
          ? core().last_index() > Index(0) && parts_->peers->leaderless_for() > kLeftBehindAfter
          : !placement.moving();
  if (parts_->context.is_injected(InjectedBug::old_report_deletes))
    return !placement.includes(core().node()) &&
           std::ranges::count(placement.settled.incarnations, incarnation().value()) == 0;
  return unwanted && is_dispensable(core(), incarnation(), placement);
}

bool RaftGroup::abandoned() const {
  return parts_->peers != nullptr && was_abandoned(core(), parts_->peers->placement().settled);
}

void RaftGroup::set_initial_voters(const raft::Configuration& members) {
  if (parts_->membership != nullptr && parts_->membership->set_initial_voters(members))
    parts_->timekeeper.read_clocks_soon();
}

bool RaftGroup::linked(NodeId node) const {
  return parts_->peers != nullptr && parts_->peers->up(node);
}

FeatureLevel RaftGroup::level_max(NodeId node) const {
  if (node == parts_->context.options.node) return parts_->context.options.level_max;
  return parts_->peers != nullptr ? parts_->peers->level_max(node) : FeatureLevel(0);
}

raft::Incarnation RaftGroup::incarnation() const {
  return parts_->membership != nullptr ? parts_->membership->incarnation() : raft::Incarnation(0);
}

bool RaftGroup::may_count(NodeId node) const {
  const raft::Core& core = parts_->log.core();
  if (core.leader() == NodeId(0) || core.configuration().voters.empty())
    return parts_->membership == nullptr || parts_->membership->group_has_started();
  return core.configuration().contains(node) || core.configurations().current_index() > core.commit_index();
}

void RaftGroup::set_preferred_leader(NodeId node) {
  parts_->leadership.set_preferred(node);
}

NodeId RaftGroup::preferred_leader() const {
  return parts_->leadership.preferred();
}

void RaftGroup::set_copy_rate(std::uint64_t bytes_per_second) {
  parts_->context.options.copy_bytes_per_second = bytes_per_second;
}

void RaftGroup::hurry_balance() {
  parts_->leadership.hurry();
}

void RaftGroup::set_catalog_state(const CatalogState& state) {
  parts_->catalog.set_state(state);
  if (parts_->peers != nullptr && state.level >= kFeatureLevelMin)
    parts_->peers->set_version_min(kFeatureLevelMin);
  parts_->leadership.committed(parts_->commit);
}

Fence RaftGroup::catalog_fence() const {
  return parts_->catalog.fence();
}

bool RaftGroup::reached_catalog_fence() const {
  return parts_->catalog.reached_fence();
}

bool RaftGroup::propose_catalog_fence() {
  return parts_->proposals.propose_catalog_fence();
}

void RaftGroup::begin_handover() {
  parts_->leadership.begin_handover();
}

bool RaftGroup::handed_over() const {
  return parts_->leadership.handed_over();
}

// --- splits ---

void RaftGroup::prepare_split(RaftGroupId child) {
  parts_->splitter.prepare(child);
}

bool RaftGroup::propose_split(RaftGroupId child, std::span<const PartitionId> partitions) {
  return parts_->splitter.propose(child, partitions);
}

std::optional<ChildOrigin> RaftGroup::pending_child() const {
  return parts_->splitter.pending_child();
}

void RaftGroup::child_created() {
  parts_->splitter.child_created();
}

bool RaftGroup::has_split_off(RaftGroupId child) const {
  return parts_->context.lineage.split.child >= child && !parts_->splitter.busy();
}

void RaftGroup::set_splits_finished_below(RaftGroupId child) {
  parts_->context.splits_finished_below = child;
}

void RaftGroup::campaign() {
  parts_->splitter.campaign();
}

RaftGroupId RaftGroup::parent() const {
  const std::vector<RaftGroupId>& ancestors = parts_->context.lineage.ancestors;
  return ancestors.empty() ? id() : ancestors.back();
}

bool RaftGroup::origin_settled() const {
  return parts_->splitter.origin_settled();
}

bool RaftGroup::has_consistent_branches() const {
  return parts_->derived_state.branches().is_consistent();
}

// --- reading ---

Partition* RaftGroup::find(PartitionId id) const {
  return parts_->partitions.find(id);
}

const std::vector<Partition*>& RaftGroup::partitions() const {
  return parts_->partitions.list();
}

PartitionId RaftGroup::partition_max() const {
  return parts_->partitions.highest_id().now();
}

bool RaftGroup::serves_as_follower() const {
  return parts_->follower_reads.allowed();
}

bool RaftGroup::knows_log_ends() const {
  return leading() && !parts_->context.splitting;
}

bool RaftGroup::can_serve_reads(const raft::Progress& peer) const {
  return parts_->follower_reads.allowed_at(peer);
}

// The child may already append to a partition that is leaving.
PartitionReader RaftGroup::reader(PartitionId id) const {
  Partition* const partition = find(id);
  return {*parts_, partition != nullptr && !partition->leaving() ? partition : nullptr};
}

bool RaftGroup::in_tail_cache(const Partition& partition, Offset offset) const {
  return parts_->tail_cache.has(partition, offset);
}

TailCacheRead RaftGroup::read_tail_cache(const Partition& partition, Offset offset, ByteSpan into,
                                         Offset until) const {
  return parts_->tail_cache.read(partition, offset, into, until);
}

EpochEnd RaftGroup::end_of_epoch(const Partition& partition, std::int32_t epoch) const {
  return partition.end_of_epoch(epoch, static_cast<std::int32_t>(term().value()));
}

std::uint32_t RaftGroup::producers() const {
  return parts_->derived_state.producers().table().size();
}

ProducerUse RaftGroup::producer_use() {
  return parts_->derived_state.producers().use();
}

bool RaftGroup::knows_producer(PartitionId partition, std::int64_t producer) const {
  return parts_->derived_state.producers().knows({partition, producer});
}

std::vector<ProducerInfo> RaftGroup::producers_of(const Partition& partition) const {
  std::vector<ProducerInfo> producers = parts_->derived_state.producers().of(partition.id());
  for (const OpenTransaction& open : partition.memory().transactions.open) {
    const auto known = std::ranges::find(producers, open.owner.producer, &ProducerInfo::id);
    (known != producers.end() ? *known : producers.emplace_back(open.owner.producer, open.owner.epoch))
        .open_since = open.first;
  }
  return producers;
}

std::uint64_t RaftGroup::event_ids_used(const Partition& partition, std::int64_t window_ms) const {
  const PartitionIds* const ids = partition.memory().ids.get();
  return ids == nullptr ? 0 : ids->used(parts_->context.time(), window_ms);
}

Offset RaftGroup::first_event_id(const Partition& partition, std::int64_t window_ms) const {
  const PartitionIds* const ids = partition.memory().ids.get();
  return ids == nullptr ? Offset(-1) : ids->window.first_offset_at(parts_->context.time(), window_ms);
}

EventIdStats RaftGroup::event_id_stats() const {
  return parts_->derived_state.ids().stats();
}

void RaftGroup::report_damage(std::string_view what) {
  parts_->context.report_damage(what);
}

// --- status ---

RaftGroupId RaftGroup::id() const {
  return parts_->context.options.id;
}

bool RaftGroup::leading() const {
  return parts_->leading;
}

NodeId RaftGroup::leader() const {
  return core().leader();
}

bool RaftGroup::failed() const {
  return parts_->context.failed;
}

Term RaftGroup::term() const {
  return core().term();
}

Index RaftGroup::commit_index() const {
  return parts_->commit;
}

bool RaftGroup::caught_up() const {
  return parts_->caught_up();
}

std::uint64_t RaftGroup::newest_start(NodeId node) const {
  return parts_->membership == nullptr ? 0 : parts_->membership->newest_start(node);
}

WallMs RaftGroup::time() const {
  return parts_->context.expiry_time();
}

std::optional<ExpiryPause> RaftGroup::expiry_pause() const {
  return parts_->context.clock.pause(parts_->context.env.clock.now());
}

const RaftGroupStats& RaftGroup::stats() const {
  return parts_->context.stats;
}

const RaftGroupOptions& RaftGroup::options() const {
  return parts_->context.options;
}

const peer::LinkOptions* RaftGroup::link_options() const {
  return parts_->peers == nullptr ? nullptr : &parts_->peers->link_options();
}

const wal::Log& RaftGroup::wal() const {
  return parts_->log.wal();
}

const raft::Core& RaftGroup::core() const {
  return parts_->log.core();
}

const FrameRing& RaftGroup::ring() const {
  return parts_->ring;
}

}  // namespace esc::replica
