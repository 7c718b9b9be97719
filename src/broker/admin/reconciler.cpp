#include "reconciler.h"

#include <algorithm>
#include <set>

#include "../core/request_fields.h"
#include "../core/settings.h"
#include "esc/base/assert.h"
#include "esc/broker/mirror_host.h"

namespace esc::broker {

bool Reconciler::settled(std::uint64_t version) const {
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    const std::uint32_t id = group->id().value();
    if (!group->leading()) continue;
    if (id >= groups_.size() || groups_[id].term != group->term() || groups_[id].done < version) return false;
  }
  return true;
}

std::uint32_t Reconciler::do_work() {
  if (version_ == 0) return 0;
  groups_.resize(context_.options().groups);
  const catalog::Split* const split = context_.cluster().catalog().split();
  std::uint32_t work = 0;
  for (replica::RaftGroup* const group : context_.local_groups()) {
    RaftGroupState& state = groups_[group->id().value()];
    const Term term = group->leading() ? group->term() : Term(0);
    if (state.term != term) {
      state = RaftGroupState{};
      state.term = term;
      wake_mirrors();
    }
    if (term == Term(0)) continue;
    if (state.done != version_) work += advance(*group, state);
    if (state.done == version_ && group->propose_catalog_fence()) ++work;
    if (split != nullptr && split->parent == group->id() && state.done == version_)
      work += group->propose_split(split->child, split->partitions) ? 1 : 0;
  }
  if (!changes_.empty()) drop_old_changes();
  return work;
}

void Reconciler::wake_mirrors() const {
  MirrorHost* const host = context_.options().mirrors;
  if (host != nullptr && !context_.cluster().catalog().mirrors().empty()) host->wake();
}

void Reconciler::drop_old_changes() {
  std::uint64_t followed = version_;
  for (const RaftGroupState& state : groups_) {
    if (state.term != Term(0)) followed = std::min(followed, state.done);
  }
  while (!changes_.empty() && changes_.front().version <= followed) changes_.pop_front();
}

std::uint32_t Reconciler::advance(replica::RaftGroup& group, RaftGroupState& state) const {
  if (state.planned == 0) {
    plan(group, state);
    state.planned = version_;
  }
  std::uint32_t work = 0;
  for (; state.cursor < state.work.size(); ++state.cursor) {
    const Work& next = state.work[state.cursor];
    const auto index = propose(group, next);
    if (!index) return work;  // no room or no longer the leader; handled in the next iteration
    state.last = std::max(state.last, *index);
    ++work;
  }
  if (group.commit_index() < state.last) return work;
  if (!std::exchange(state.creates_copies, false)) state.done = state.planned;
  wake_mirrors();
  state.planned = 0;
  state.work.clear();
  state.cursor = 0;
  return work + 1;
}

std::expected<Index, Errc> Reconciler::propose(replica::RaftGroup& group, const Work& work) {
  switch (work.kind) {
    case Work::Kind::create: return group.create_partition(work.identity);
    case Work::Kind::remove: return group.delete_partition(work.identity.id);
    case Work::Kind::roll: return group.propose_rolling(work.identity.id, work.identity.rolling());
    case Work::Kind::mirror: return group.propose_mirror_state(work.identity.id, work.mirror_state);
    case Work::Kind::producer_ids: return group.skip_foreign_producer_ids();
  }
  ESC_UNREACHABLE("kind of work");
}

// Lists the partitions to create, to delete, and to give new segment roll settings.
void Reconciler::plan(replica::RaftGroup& group, RaftGroupState& state) const {
  // An earlier leader may have created partitions that this view did not know. When the view catches up,
  // compare everything to find those that were deleted since.
  const bool ahead = group.partition_max() >= context_.cluster().catalog().next_partition_id();
  const bool caught_up = state.ahead && !ahead;
  state.ahead = ahead;
  if (!context_.cluster().catalog().mirrors().empty())
    state.work.emplace_back().kind = Work::Kind::producer_ids;
  if (state.done == 0 || state.done < whole_ || caught_up) {
    plan_all(group, state);
  } else {
    plan_changes(group, state);
  }
}

void Reconciler::plan_all(replica::RaftGroup& group, RaftGroupState& state) const {
  const ClusterView& cluster = context_.cluster();
  const PartitionId next = cluster.catalog().next_partition_id();
  std::vector<bool> wanted(next.value(), false);
  for (const auto& [name, view] : cluster.topics()) {
    plan_topic(group, view, state);
    for (const catalog::PartitionAssignment& assignment : view.topic->partitions)
      wanted[assignment.id.value()] = true;
  }
  sort_by_id(state);
  for (const replica::Partition* partition : group.partitions()) {
    if (partition->id() < next && !wanted[partition->id().value()]) plan_removal(partition->id(), state);
  }
}

void Reconciler::plan_changes(replica::RaftGroup& group, RaftGroupState& state) const {
  std::set<std::string_view> topics;
  for (const Change& change : changes_) {
    if (change.version > state.done) topics.insert(change.what.topic);
  }
  for (const std::string_view topic : topics) {
    if (const TopicView* view = context_.cluster().find(topic)) plan_topic(group, *view, state);
  }
  sort_by_id(state);
  for (const Change& change : changes_) {
    if (change.version <= state.done) continue;
    for (const catalog::PartitionAssignment& removed : change.what.removed) {
      if (group.find(removed.id) != nullptr) plan_removal(removed.id, state);
    }
  }
}

void Reconciler::plan_topic(replica::RaftGroup& group, const TopicView& view, RaftGroupState& state) {
  const catalog::Topic& topic = *view.topic;
  const replica::RollRules rules = roll_rules(view.settings);
  const replica::MirrorState mirror_state = mirror_state_of(topic);
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const catalog::PartitionAssignment& assignment = topic.partitions[i];
    replica::Partition* const partition = group.find(assignment.id);
    if (partition == nullptr && assignment.group != group.id()) continue;
    if (partition != nullptr) apply_to(view, *partition);
    if (partition != nullptr &&
        !has_mirror_state(*partition, partition->mirror_mark(group.term()), mirror_state))
      state.work.push_back({Work::Kind::mirror, {.id = assignment.id}, mirror_state});
    if (partition != nullptr ? partition->identity().rolling() == rules
                             : assignment.id <= group.partition_max())
      continue;
    Work& work = state.work.emplace_back();
    work.kind = partition != nullptr ? Work::Kind::roll : Work::Kind::create;
    work.identity = {.id = assignment.id,
                     .topic_id = topic.id,
                     .topic = topic.name,
                     .index = static_cast<std::int32_t>(i)};
    work.identity.set_rolling(rules);
    if (partition == nullptr && mirror_state.since != Index(0)) state.creates_copies = true;
  }
}

void Reconciler::plan_removal(PartitionId id, RaftGroupState& state) const {
  if (context_.options().injected_bug == InjectedBug::deleted_partitions_stay) return;
  state.work.emplace_back().identity.id = id;
}

// Partitions must be created in id order (see reconciler.h).
void Reconciler::sort_by_id(RaftGroupState& state) {
  std::ranges::sort(state.work, {}, [](const Work& work) { return work.identity.id; });
}

}  // namespace esc::broker
