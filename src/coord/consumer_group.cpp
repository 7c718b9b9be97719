#include "consumer_group.h"

#include <algorithm>
#include <set>

#include "consumer_protocol.h"
#include "in_order.h"

namespace esc::coord {
namespace {

// The pause between target computations, per member and partition. A computation takes less than a tenth of
// this, which limits its CPU use when many members join at once.
constexpr Nanos kTargetPause = 5'000;

bool meet(const Partitions& some, const Partitions& others) {
  return without(some, others).size() != some.size();
}

}  // namespace

std::size_t ConsumerGroup::Hash::operator()(const TopicPartition& partition) const {
  const auto topic = load_le<std::uint64_t>(partition.topic.bytes.data());
  return (topic ^ static_cast<std::uint64_t>(partition.index)) * 0x9e3779b97f4a7c15U;
}

// --- Members ---

ConsumerGroup::ConsumerGroup(std::string_view name, const StoredGroup& stored, const Topics& topics)
    : ActiveGroup(kType, name), epoch(stored.generation), known_at(stored.known_at), taken_over_(true) {
  for (const auto& [member_id, member] : stored.consumers) add(member);
  for (auto& [member_id, member] : members)
    (void)subscribe(member, member.topics, member.pattern, nullptr, topics);
}

LiveConsumer& ConsumerGroup::add(ConsumerMember member) {
  if (member.instance) instances[*member.instance] = member.id;
  // A classic leader may have assigned a partition twice.
  for (Partitions* had : {&member.assigned, &member.revoking})
    std::erase_if(*had, [this](const TopicPartition& partition) { return !taken_.insert(partition).second; });
  LiveConsumer& added = members[member.id];
  static_cast<ConsumerMember&>(added) = std::move(member);
  added.target = added.assigned;
  added.reads = readings_.try_emplace({}).first;
  ++added.reads->second.members;
  return added;
}

void ConsumerGroup::erase(std::string_view member) {
  const auto found = members.find(member);
  release(found->second.assigned);
  release(found->second.revoking);
  unsubscribe(found->second);
  if (found->second.instance) instances.erase(*found->second.instance);
  members.erase(found);
}

LiveConsumer& ConsumerGroup::rename(std::string_view member, std::string_view name) {
  auto node = members.extract(members.find(member));
  node.key() = name;
  node.mapped().id = name;
  instances[*node.mapped().instance] = name;
  return members.insert(std::move(node)).position->second;
}

// --- Subscriptions ---

Reading ConsumerGroup::resolve(const Interest& interest, const SharedSubscription& shared,
                               const Topics& topics) const {
  Reading reading;
  const auto add = [&](const TopicInfo& topic) { reading.push_back({topic.id, topic.partitions}); };
  for (const std::string& name : interest.topics) {
    if (const auto topic = topics.find(name)) add(*topic);
  }
  if (shared.pattern && interest.principal) {
    const Viewer viewer{*interest.principal, shared.host, interest.groups};
    topics.each([&](const TopicInfo& topic) {
      if (shared.pattern->matches(topic.name) && topics.shows(viewer, topic.name)) add(topic);
    });
  } else if (shared.pattern) {
    std::set<wire::Uuid> had;
    for (const TopicPartition& partition : taken_) had.insert(partition.topic);
    for (const wire::Uuid& topic_id : had) {
      const auto topic = topics.find(topic_id);
      if (topic && shared.pattern->matches(topic->name)) add(*topic);
    }
  }
  sort_unique(reading);
  return reading;
}

void ConsumerGroup::unsubscribe(LiveConsumer& member) {
  if (--member.reads->second.members == 0) readings_.erase(member.reads);
}

bool ConsumerGroup::subscribe(LiveConsumer& member, std::vector<std::string> topics, std::string pattern,
                              const Viewer* viewer, const Topics& known) {
  member.topics = std::move(topics);
  member.pattern = std::move(pattern);
  Interest interest{member.topics, member.pattern, std::nullopt};
  if (viewer != nullptr && !member.pattern.empty()) {
    interest.principal = viewer->principal;
    interest.groups = viewer->groups;
  }
  const auto [reads, first] = readings_.try_emplace(std::move(interest));
  if (reads == member.reads) return false;
  if (first) {
    if (!member.pattern.empty()) reads->second.pattern.emplace(member.pattern);
    if (viewer != nullptr) reads->second.host = viewer->host;
    reads->second.topics = resolve(reads->first, reads->second, known);
  }
  const auto& [before, had] = *member.reads;
  const bool anew = before.topics != member.topics || before.pattern != member.pattern ||
                    had.topics != reads->second.topics;
  ++reads->second.members;
  unsubscribe(member);
  member.reads = reads;
  return anew;
}

bool ConsumerGroup::reads(std::string_view topic) const {
  return std::ranges::any_of(readings_, [topic](const auto& each) {
    return std::ranges::binary_search(each.first.topics, topic) ||
           (each.second.pattern && each.second.pattern->matches(topic));
  });
}

// --- Target assignment ---

void ConsumerGroup::follow(const Topics& topics, Nanos now) {
  if (!may_assign(topics)) return;
  if (topics.version() != topics_version_) {
    topics_version_ = topics.version();
    bool changed = false;
    for (auto& [interest, shared] : readings_) {
      Reading reading = resolve(interest, shared, topics);
      changed = changed || reading != shared.topics;
      shared.topics = std::move(reading);
    }
    if (changed && !taken_over_) ++epoch;
  }
  if (taken_over_ || (epoch > assigned_epoch && now >= next_targets_)) make_targets(now);
}

void ConsumerGroup::make_targets(Nanos now) {
  // Static members come first, sorted by instance id so that the order survives their restarts.
  std::vector<LiveConsumer*> order;
  for (auto& [name, member] : members) order.push_back(&member);
  std::ranges::stable_sort(order, {}, [](const LiveConsumer* member) {
    return std::pair(!member->instance,
                     member->instance ? std::string_view(*member->instance) : std::string_view());
  });
  std::vector<Assignee> assignees;
  for (LiveConsumer* member : order)
    assignees.push_back({&member->reads->second.topics, std::move(member->target)});
  assign(assignor(), assignees);
  std::size_t work = members.size();
  bool settled_all = true;
  for (std::size_t i = 0; i < order.size(); ++i) {
    LiveConsumer& member = *order[i];
    member.target = std::move(assignees[i].partitions);
    work += member.target.size();
    settled_all = settled_all && member.target == member.assigned && member.revoking.empty() &&
                  (member.epoch == epoch || member.away());
  }
  // If members were still converging on the previous leader's targets, start a new epoch.
  if (taken_over_ && !settled_all) ++epoch;
  taken_over_ = false;
  assigned_epoch = epoch;
  known_at = topics_version_;
  next_targets_ = now + static_cast<Nanos>(work) * kTargetPause;
}

// Returns the assignor that most members prefer, ignoring members without a preference.
std::string_view ConsumerGroup::assignor() const {
  std::map<std::string_view, std::size_t> votes;
  for (const auto& [name, member] : members) {
    if (!member.assignor.empty()) ++votes[member.assignor];
  }
  const auto best = std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; });
  return best == votes.end() || !knows_assignor(best->first) ? kDefaultAssignor : best->first;
}

// --- Reconciliation ---

void ConsumerGroup::release(const Partitions& partitions) {
  for (const TopicPartition& partition : partitions) taken_.erase(partition);
}

bool ConsumerGroup::reconcile(LiveConsumer& member, const Partitions* owned) {
  if (taken_over_ || settled(member)) return false;
  const auto holds = [owned](const Partitions& some) {
    return !some.empty() && (owned == nullptr || meet(some, *owned));
  };
  if (holds(member.revoking)) return false;
  bool changed = !member.revoking.empty();
  release(member.revoking);
  member.revoking.clear();
  Partitions lost = without(member.assigned, member.target);
  if (!lost.empty()) member.assigned = without(member.assigned, lost);
  if (holds(lost)) {
    member.revoking = std::move(lost);
    return true;
  }
  release(lost);
  Partitions gained;
  for (const TopicPartition& wanted : without(member.target, member.assigned)) {
    if (taken_.insert(wanted).second) gained.push_back(wanted);
  }
  changed = changed || !lost.empty() || !gained.empty() || member.epoch != assigned_epoch;
  member.assigned = merged(member.assigned, gained);
  if (member.epoch == assigned_epoch) {
    member.gained = merged(member.gained, gained);
  } else {
    member.gained = std::move(gained);
    member.previous_epoch = std::max(member.epoch, 0);
    member.epoch = assigned_epoch;
  }
  return changed;
}

bool ConsumerGroup::settled(const LiveConsumer& member) const {
  return member.epoch == assigned_epoch && member.revoking.empty() && member.assigned == member.target;
}

bool ConsumerGroup::can_gain(const LiveConsumer& member) const {
  return std::ranges::any_of(without(member.target, member.assigned),
                             [this](const TopicPartition& wanted) { return !taken_.contains(wanted); });
}

Phase ConsumerGroup::phase() const {
  if (members.empty()) return Phase::empty;
  if (epoch > assigned_epoch) return Phase::assigning;
  const bool all = std::ranges::all_of(
      members, [this](const auto& each) { return each.second.away() || settled(each.second); });
  return all ? Phase::stable : Phase::reconciling;
}

Nanos ConsumerGroup::earliest_deadline() const {
  Nanos earliest = kNever;
  for (const auto& [name, member] : members)
    earliest = std::min({earliest, member.session_until, member.act_until});
  return earliest;
}

GroupSummary ConsumerGroup::summary() const {
  return {id, std::string(kConsumerType), phase(), true};
}

ConsumerGroupView ConsumerGroup::view() const {
  ConsumerGroupView view{summary(), epoch};
  view.assigned_epoch = assigned_epoch;
  view.assignor = assignor();
  for (const auto& [name, member] : members) view.consumers.push_back({member, member.target});
  return view;
}

bool ConsumerGroup::all_classic() const {
  return std::ranges::all_of(members, [](const auto& each) { return each.second.classic(); });
}

}  // namespace esc::coord
