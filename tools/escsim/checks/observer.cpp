#include "observer.h"

#include <algorithm>
#include <utility>

#include "esc/base/crc32c.h"
#include "esc/wire/record_batch.h"
#include "world/config_files.h"
#include "world/host.h"

namespace esc::escsim {
namespace {

// Returns the checksum of a Raft log entry, or nullopt if the ring does not hold it.
std::optional<std::uint32_t> checksum_of(const replica::FrameRing& ring, Index index) {
  if (!ring.holds(index)) return std::nullopt;
  const replica::FrameRing::Slice entry = ring.slice(index, index);
  return crc32c(ByteView(entry.data, entry.bytes));
}

// Returns true if Raft counts an entry as durable although the write of its frame has not completed.
bool counts_unwritten_entry(const replica::RaftGroup& group) {
  const Index durable = group.core().durable_index();
  return durable > group.core().log().snapshot_index() && durable >= group.wal().first_available() &&
         !group.wal().has(durable);
}

// Returns true if the WAL has released a batch whose segment write has not begun.
bool released_unwritten_batch(const replica::RaftGroup& group) {
  return std::ranges::any_of(group.partitions(), [&](replica::Partition* partition) {
    const std::uint64_t first = partition->backlog().first;
    return first != replica::kNoEntry &&
           group.ring().entry(first).index <= group.core().log().snapshot_index();
  });
}

}  // namespace

void Observer::process_started() {
  catalog_seen_ = {.newest_at_boot = world_.catalogs.newest()};
}

// The observer also looks at a node that has just failed, because its last acknowledgments are on their way.
void Observer::after_step(std::uint32_t core) {
  shard::Shard& shard = *host_.shards()[core];
  for (const auto& group : shard.groups()) {
    if (world_.scenario.cleanup_changes) observe_cleanup(*group);
    observe_group(shard, *group);
  }
  observe_closed_replicas();
  if (core == 0) observe_catalog();
  if (core == 0) observe_lease();
  if (world_.config_files != nullptr) world_.config_files->observe(host_, shard.broker());
  // Raft would hide the loss of messages.
  if (shard.datagram_metrics().broken.value() > 0)
    world_.model.fail(fmt::format("{} received invalid data on a link with a datagram path", host_.name()));
}

Stages Observer::probe() {
  Stages stages;
  const auto note = [&stages](Stage stage, bool active) {
    if (active) stages.set(std::to_underlying(stage));
  };
  const auto hit = [this](Probe probe, bool reached) {
    if (reached) world_.model.probes().hit(probe);
  };
  if (!host_.running() || host_.starting()) return stages;
  for (const auto& shard : host_.shards()) {
    for (const auto& group : shard->groups()) {
      const raft::Core& core = group->core();
      note(Stage::election, core.term() > Term(0) && core.leader() == NodeId(0));
      note(Stage::snapshot,
           std::ranges::count(core.peers(), raft::ProgressState::snapshot, &raft::Progress::state) > 0);
      note(Stage::membership_change, core.is_leader() && !core.configuration().learners.empty());
      note(Stage::transaction, std::ranges::any_of(group->partitions(), [](const replica::Partition* each) {
             return !each->memory().transactions.open.empty();
           }));
      note(Stage::move, host_.placement(group->id()).moving());
      hit(Probe::leader_memory_full, group->stats().busy_rejections > 0);
      hit(Probe::follower_memory_full, group->stats().appends_dropped > 0);
      hit(Probe::disk_full, group->accepting() == Errc::no_space);
      hit(Probe::epoch_dropped,
          std::ranges::any_of(group->partitions(), [this](const replica::Partition* each) {
            return !each->epochs().empty() && each->epochs().size() == world_.scenario.epochs_max;
          }));
      hit(Probe::compaction_pass, group->stats().compaction.passes > 0);
    }
  }
  broker::CoreContext& context = host_.shards().front()->broker().context();
  note(Stage::deletion, !context.cluster().catalog().deleted_topics().empty());
  note(Stage::no_lease, context.metrics().cleanup_paused.value() > 0);
  note(Stage::split, context.cluster().catalog().split() != nullptr);
  return stages;
}

raft::Incarnation Observer::incarnation(RaftGroupId id) const {
  const auto found = incarnations_.find(id);
  return found == incarnations_.end() ? raft::Incarnation(0) : found->second;
}

Observer::View Observer::view_of(const replica::RaftGroup& group) {
  const raft::Core& core = group.core();
  return {.hard_state = core.hard_state(),
          .durable_hard_state = core.durable_hard_state(),
          .incarnation = group.incarnation(),
          .leader = core.leader(),
          .is_leader = core.is_leader(),
          .leading = group.leading(),
          .last = core.last_index(),
          .last_term = core.log().last_term(),
          .durable = core.durable_index(),
          .snapshot = core.log().snapshot_index(),
          .commit = group.commit_index()};
}

void Observer::observe_group(shard::Shard& shard, replica::RaftGroup& group) {
  const raft::Core& core = group.core();
  auto [entry, fresh] = seen_.try_emplace(group.id());
  Seen& seen = entry->second;
  const View view = view_of(group);
  if (!fresh && view == seen.view) return;
  if (view.snapshot != seen.view.snapshot && released_unwritten_batch(group))
    world_.model.fail(fmt::format("{}: a checkpoint of Raft group {} covers an unwritten batch", host_.name(),
                                  group.id().value()));
  if (counts_unwritten_entry(group))
    world_.model.fail(fmt::format("{}: Raft group {} counts an unwritten entry as durable", host_.name(),
                                  group.id().value()));
  seen.view = view;
  if (core.is_leader()) world_.model.leader(group.id(), core.term(), host_.node(), host_.boots());
  if (world_.scenario.drops_forbidden && group.stats().appends_dropped > 0)
    world_.model.fail(fmt::format("{}: Raft group {} dropped entries for lack of memory", host_.name(),
                                  group.id().value()));
  if (fresh) host_.check_repair(group);
  incarnations_[group.id()] = group.incarnation();
  if (fresh) compare_with_promise(group);
  if (core.term() < seen.term)
    world_.model.fail(
        fmt::format("{}: the term of Raft group {} went back", host_.name(), group.id().value()));
  if (core.leader() != seen.leader || core.term() != seen.term || group.leading() != seen.leading || fresh) {
    world_.trace.event(host_.name(), "Raft group {}: term {} leader {}{} last {} commit {}",
                       group.id().value(), core.term().value(), core.leader().value(),
                       group.leading() ? " (leading)" : "", core.last_index().value(),
                       group.commit_index().value());
  }
  seen.leader = core.leader();
  seen.term = core.term();
  seen.leading = group.leading();
  const bool led_before = core.is_leader() && seen.led == core.term();
  observe_fence(group, seen);
  observe_members(group, seen);
  observe_log(group);
  const Index commit = group.commit_index();
  const raft::Configuration before = std::exchange(seen.members, core.configuration());
  const Index known = std::exchange(seen.core_commit, core.commit_index());
  if (commit == seen.commit) return;
  // Raft 5.4.2: what a leader commits by counting is of its own term.
  // A split defers entries, which the replica may apply only after it has become the leader.
  const bool has_counted = led_before && commit == core.commit_index() && commit > known;
  if (has_counted && core.log().term_at(commit) != core.term()) {
    world_.model.fail(fmt::format(
        "{}: Raft group {}: the leader of term {} has committed entry {} of term {}", host_.name(),
        group.id().value(), core.term().value(), commit.value(), core.log().term_at(commit).value()));
  }
  if (has_counted) world_.model.counted(group.id(), commit, core.term(), host_.node(), seen.members, before);
  if (commit < seen.commit)
    world_.model.fail(
        fmt::format("{}: the commit index of Raft group {} went back", host_.name(), group.id().value()));
  world_.trace.fold(host_.number(), group.id().value(), commit.value());
  for (Index at = std::max(seen.commit.next(), core.log().snapshot_index().next()); at <= commit; ++at) {
    world_.model.committed_entry(group.id(), at, core.log().term_at(at), checksum_of(group.ring(), at),
                                 host_.node(), core.term());
  }
  seen.commit = commit;
  if (world_.committed) world_.committed(shard, group);
  if (world_.scenario.is_target) return;  // MirrorChecks compares the batches of copies
  for (replica::Partition* partition : group.partitions()) {
    if (is_whole(partition->identity().topic)) observe_partition(group, *partition);
  }
}

// Checks leader completeness (Raft 5.4.3). A new leader must have all entries committed in earlier terms.
void Observer::observe_log(replica::RaftGroup& group) {
  const raft::Core& core = group.core();
  Seen& seen = seen_[group.id()];
  const raft::TermRuns& log = core.log();
  const bool truncated = core.last_index() < seen.last ||
                         (seen.last > log.snapshot_index() && log.term_at(seen.last) != seen.last_term);
  seen.last = core.last_index();
  seen.last_term = log.last_term();
  promises_[group.id()] = {
      core.durable_hard_state(), core.durable_index(),
      core.durable_index() > log.snapshot_index() ? log.term_at(core.durable_index()) : Term(0)};
  const Index durable = core.durable_index();
  if (durable >= log.snapshot_index())
    world_.model.durable(group.id(), host_.node(), durable, log.term_at(durable));
  if (group.leading() && log.term_at(group.commit_index()) != core.term())
    world_.model.fail(
        fmt::format("{}: Raft group {} accepts writes before it has applied an entry of its term",
                    host_.name(), group.id().value()));
  if (truncated) world_.moment(host_, Moment::truncated);
  if (!core.is_leader() || seen.led == core.term()) return;
  seen.led = core.term();
  world_.model.complete(group.id(), core.term(), host_.node(), log);
  world_.moment(host_, Moment::elected);
}

// After a boot: neither a vote nor an entry that was called durable is forgotten.
void Observer::compare_with_promise(const replica::RaftGroup& group) {
  const auto found = promises_.find(group.id());
  if (found == promises_.end()) return;
  const Promise& promise = found->second;
  const raft::Core& core = group.core();
  const raft::HardState now = core.hard_state();
  const raft::HardState then = promise.hard_state;
  if (now.term < then.term || (now.term == then.term && then.vote != NodeId(0) && now.vote != then.vote)) {
    return world_.model.fail(fmt::format(
        "{}: Raft group {}: the vote for node {} in term {} was durable, now it is node {} in term {}",
        host_.name(), group.id().value(), then.vote.value(), then.term.value(), now.vote.value(),
        now.term.value()));
  }
  const bool known = promise.index > core.log().snapshot_index();
  if (core.last_index() < promise.index ||
      (known && promise.term != Term(0) && core.log().term_at(promise.index) != promise.term)) {
    world_.model.fail(
        fmt::format("{}: Raft group {}: entry {} of term {} was durable and is not there any more",
                    host_.name(), group.id().value(), promise.index.value(), promise.term.value()));
  }
}

// What was committed since the last look, as long as it is in the tail; consumers see the rest.
void Observer::observe_partition(replica::RaftGroup& group, replica::Partition& partition) {
  const Offset end = partition.high_watermark();
  // What was deleted may be known before the records are: from a snapshot that was given up.
  const Offset begin = std::min(partition.log_start_offset(), end);
  Offset& at = seen_[group.id()].offsets.try_emplace(partition.id(), begin).first->second;
  if (end < at) {
    world_.model.fail(fmt::format("{}: the high watermark of partition {} of {} went back from {} to {}",
                                  host_.name(), partition.identity().index, partition.identity().topic,
                                  at.value(), end.value()));
    return;
  }
  const std::int32_t number = world_.model.number_of(partition.identity());
  world_.model.set_high_watermark(host_.node(), number, end.value());
  while (at < end) {
    if (!group.in_tail_cache(partition, at)) {
      // Recovered into the files already.
      at = at.next();
      continue;
    }
    const auto read = group.read_tail_cache(partition, at, read_buffer_);
    if (read.bytes == 0) break;
    wire::BatchIterator batches(ByteView(read_buffer_).first(read.bytes));
    while (const auto batch = batches.next()) world_.model.committed_batch(number, *batch, host_.name());
    at = read.next;
  }
}

}  // namespace esc::escsim
