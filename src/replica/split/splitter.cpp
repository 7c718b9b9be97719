#include "splitter.h"

#include "../raft_group_parts.h"
#include "../snapshot/snapshot_messages.h"
#include "esc/base/fields.h"

namespace esc::replica {
namespace {

constexpr Nanos kPreparedInterval = 20 * kMillisecond;
// The child's first candidate repeats its pre-vote at this interval, because the other replicas open later.
constexpr Nanos kCampaignInterval = 5 * kMillisecond;
constexpr Nanos kCampaignDuration = kSecond;

}  // namespace

// --- proposing ---

// An early checkpoint leaves little to sync while the partitions are paused.
void Splitter::prepare(RaftGroupId child) {
  if (std::exchange(prepared_, child) != child) parts_.checkpointer.hurry();
}

bool Splitter::majority_prepared(RaftGroupId child) const {
  const raft::Configuration& members = parts_.log.core().configuration();
  const auto others = std::ranges::count_if(
      prepared_at_, [&](const auto& each) { return each.second == child && members.is_voter(each.first); });
  return prepared_ == child && parts_.checkpointer.idle() &&
         std::cmp_greater_equal(others + 1, members.majority());
}

bool Splitter::propose(RaftGroupId child, std::span<const PartitionId> partitions) {
  const raft::Core& core = parts_.log.core();
  if (child <= std::max(proposed_, parts_.context.lineage.split.child) || busy() ||
      !majority_prepared(child) || core.configurations().current_index() > core.commit_index() ||
      parts_.disk_full())
    return false;
  SplitEntry entry{.child = child};
  for (const NodeId voter : core.configuration().voters)
    entry.voters.push_back({voter, core.configuration().incarnation_of(voter)});
  std::ranges::copy_if(partitions, std::back_inserter(entry.partitions),
                       [this](PartitionId id) { return parts_.partitions.find(id) != nullptr; });
  if (!parts_.proposals.append_command(logfmt::EntryKind::split, PartitionId(0), encode_fields(entry)))
    return false;
  proposed_ = child;
  if (parts_.context.is_injected(InjectedBug::appends_after_split)) return true;
  for (const PartitionId id : entry.partitions) {
    Partition& partition = *parts_.partitions.find(id);
    partition.set_leaving(true);
    partition.notify(0, Errc::not_leader);
  }
  return true;
}

// The next leader applies or discards the entry before it appends anything.
void Splitter::lose_leadership() {
  if (std::exchange(proposed_, RaftGroupId(0)) == RaftGroupId(0)) return;
  for (Partition* const partition : parts_.partitions.list()) partition->set_leaving(false);
}

// --- applying ---

void Splitter::begin() {
  parts_.context.splitting = draining_ = true;
  began_at_ = parts_.context.now;
  // Fetch sessions inspect the partitions again. Waiting fetches get no error, because the pause is short.
  parts_.partitions.notify_waiters(Errc::ok);
}

bool Splitter::is_drained() const {
  const RaftGroupContext& context = parts_.context;
  return context.lineage.pending == PendingChild::none && !context.shutting_down && parts_.segments.idle() &&
         parts_.checkpointer.idle() && parts_.compactor.idle() && !parts_.log.resetting() &&
         parts_.log.core().durable_index() > parts_.commit;
}

void Splitter::apply() {
  const EntryRecord& record = parts_.ring.entry(parts_.applier.next_serial());
  ESC_ASSERT(record.kind == logfmt::EntryKind::split && record.index == parts_.commit.next());
  Lineage& lineage = parts_.context.lineage;
  ByteReader reader(ByteView(record.body, record.body_bytes));
  lineage.split = read_fields<SplitEntry>(reader);
  ESC_ASSERT_MSG(reader.at_end(), "a committed split entry cannot be decoded");
  lineage.split_index = record.index;
  lineage.split_term = parts_.log.core().log().term_at(record.index);
  parts_.applier.pass_split();

  // An abandoned snapshot from after the split has deleted the partitions.
  const bool has_all = std::ranges::all_of(lineage.split.partitions, [this](PartitionId id) {
    return parts_.partitions.find(id) != nullptr && !parts_.partitions.is_being_deleted(id);
  });
  const bool is_full = has_all || parts_.context.is_injected(InjectedBug::missing_partitions_unnoticed);
  if (is_voter_of_split()) lineage.pending = is_full ? PendingChild::full : PendingChild::empty;
  if (lineage.pending != PendingChild::full) {
    for (const PartitionId id : std::exchange(lineage.split.partitions, {}))
      parts_.applier.delete_partition(id, lineage.split_index);
  }
  draining_ = false;
  parts_.checkpointer.hurry();
}

// A forced reconfiguration changes the incarnation, but the replica may have the only copy of the records.
bool Splitter::is_voter_of_split() const {
  const Lineage& lineage = parts_.context.lineage;
  const raft::Incarnation listed = lineage.split.incarnation_of(parts_.context.options.node);
  return listed == parts_.membership->incarnation() ||
         (listed != raft::Incarnation(0) && lineage.split_index < parts_.membership->void_before());
}

void Splitter::resume() {
  RaftGroupContext& context = parts_.context;
  for (const PartitionId id : context.lineage.split.partitions)
    parts_.applier.delete_partition(id, std::nullopt);
  context.splitting = false;
  context.logger.info("group_split", {{"group", context.options.id},
                                      {"child", context.lineage.split.child},
                                      {"index", context.lineage.split_index},
                                      {"partitions", context.lineage.split.partitions.size()},
                                      {"milliseconds", (context.now - began_at_) / kMillisecond}});
  parts_.waiters.committed(parts_.commit);
  parts_.applier.apply_deferred();
}

std::optional<ChildOrigin> Splitter::pending_child() const {
  const Lineage& lineage = parts_.context.lineage;
  if (lineage.pending == PendingChild::none || (parts_.context.splitting && !draining_)) return std::nullopt;
  // An empty child must not wait for the checkpoint. A snapshot that has failed would never get another try.
  const bool has_data = lineage.pending == PendingChild::full;
  if (has_data && (parts_.checkpointer.covered() < lineage.split_index ||
                   parts_.partitions.uses_files_of_child() || !parts_.derived_state.ids().files().idle()))
    return std::nullopt;
  raft::Incarnation incarnation = lineage.split.incarnation_of(parts_.context.options.node);
  if (!has_data && parts_.context.is_injected(InjectedBug::empty_child_has_new_incarnation))
    incarnation = raft::Incarnation(incarnation.value() + 1);
  return ChildOrigin{.child = lineage.split.child, .incarnation = incarnation, .has_data = has_data};
}

void Splitter::child_created() {
  Lineage& lineage = parts_.context.lineage;
  lineage.pending = PendingChild::none;
  lineage.split.partitions = {};
  parts_.checkpointer.files_changed();
}

bool Splitter::busy() const {
  return parts_.context.splitting || parts_.context.lineage.pending != PendingChild::none;
}

bool Splitter::keeps_checkpoint() const {
  const Lineage& lineage = parts_.context.lineage;
  return lineage.pending == PendingChild::full && parts_.checkpointer.covered() >= lineage.split_index &&
         !parts_.context.is_injected(InjectedBug::checkpoint_before_child);
}

// --- snapshots ---

bool Splitter::precedes(const Checkpoint& snapshot) {
  if (parts_.context.is_injected(InjectedBug::snapshot_skips_split)) return busy();
  const Lineage& theirs = snapshot.lineage;
  return busy() || (theirs.split_index > parts_.commit &&
                    parts_.log.learn_commit(theirs.split_index, theirs.split_term));
}

void Splitter::install(const Checkpoint& snapshot) {
  Lineage& lineage = parts_.context.lineage;
  const bool skips_split = snapshot.lineage.split_index > lineage.split_index;
  lineage = snapshot.lineage;
  lineage.split.partitions = {};
  lineage.pending = skips_split && is_voter_of_split() ? PendingChild::empty : PendingChild::none;
}

// --- the child ---

void Splitter::campaign() {
  campaign_until_ = parts_.context.now + kCampaignDuration;
}

bool Splitter::origin_settled() const {
  if (!parts_.context.is_new_child() || parts_.context.is_injected(InjectedBug::split_finishes_early))
    return true;
  const raft::Core& core = parts_.log.core();
  const Index born = parts_.context.lineage.born;
  const auto has_data = [&](const raft::Progress& peer) {
    return peer.match >= born || !core.configuration().is_voter(peer.node) ||
           parts_.context.is_injected(InjectedBug::split_finished_by_majority);
  };
  return parts_.leading && core.configurations().current_index() <= core.commit_index() &&
         std::ranges::all_of(core.peers(), has_data) && parts_.participant.has_joined_all_before(born);
}

// --- event loop ---

std::uint32_t Splitter::do_work(Nanos now) {
  const RaftGroupContext& context = parts_.context;
  if (context.splitting) {
    if (draining_
            ? !is_drained()
            : parts_.checkpointer.covered() < context.lineage.split_index || !parts_.checkpointer.idle())
      return 0;
    draining_ ? apply() : resume();
    return 1;
  }
  if (now < next_step_) return 0;
  const raft::Core& core = parts_.log.core();
  if (now < campaign_until_ && core.last_index() == context.lineage.born &&
      core.term() == core.log().last_term()) {
    next_step_ = now + kCampaignInterval;
    parts_.log.hurry_election();
    return 1;
  }
  if (prepared_ <= context.lineage.split.child || core.is_leader() || !parts_.checkpointer.idle()) return 0;
  next_step_ = now + kPreparedInterval;
  return parts_.peers->queue_service(core.leader(), {kSplitPrepared, prepared_.value()}, {}) ? 1 : 0;
}

Nanos Splitter::next_deadline() const {
  return parts_.context.now < campaign_until_ ? parts_.context.now + kCampaignInterval : INT64_MAX;
}

}  // namespace esc::replica
