#include "esc/coord/coordinator.h"

#include <algorithm>

#include "consumer_group.h"

namespace esc::coord {

using wire::ErrorCode;

std::string_view to_string(Phase phase) {
  switch (phase) {
    case Phase::empty: return "Empty";
    case Phase::preparing: return "PreparingRebalance";
    case Phase::completing: return "CompletingRebalance";
    case Phase::stable: return "Stable";
    case Phase::dead: return "Dead";
    case Phase::assigning: return "Assigning";
    case Phase::reconciling: return "Reconciling";
  }
  return "Dead";
}

Coordinator::Coordinator(const Options& options, const Topics& topics)
    : options_(options), topics_(&topics) {}
Coordinator::~Coordinator() = default;
Coordinator::Coordinator(Coordinator&&) noexcept = default;
Coordinator& Coordinator::operator=(Coordinator&&) noexcept = default;

// --- Raft log ---

bool Coordinator::committed(Index index, WallMs timestamp, ByteView command, Nanos now) {
  if (!state_.apply(index, timestamp, command)) return false;
  while (auto completion = ledger_.take_committed(index)) complete(*completion, ErrorCode::none, now);
  return true;
}

Status Coordinator::load(ByteView state) {
  return state_.load(state);
}

void Coordinator::became_leader(Nanos now) {
  if (leading_) lost_leadership();
  leading_ = true;
  next_expiry_ = now + options_.expire_interval;
  for (const auto& [id, stored] : state_.groups()) {
    if (!stored.members.empty()) (void)take_from_state(id, stored, now);
    if (!stored.consumers.empty()) (void)keep(std::make_unique<ConsumerGroup>(id, stored, *topics_), now);
  }
}

void Coordinator::lost_leadership() {
  leading_ = false;
  for (auto& [id, group] : live_) {
    for (auto& [name, member] : group.members) {
      respond_to_member(member.join, ErrorCode::not_coordinator, name);
      respond(member.sync, ErrorCode::not_coordinator);
    }
  }
  while (const auto completion = ledger_.give_up()) {
    respond_to_member(completion->token, ErrorCode::not_coordinator, completion->member);
    for (const Response& waiting : completion->answers)
      respond_to_member(waiting.token, ErrorCode::not_coordinator, waiting.member_id);
  }
  live_.clear();
  consumers_.clear();
  due_.clear();
}

void Coordinator::propose(std::vector<std::byte> command, Completion completion) {
  if (TimedGroup* group = timed(completion.group)) {
    completion.counted = true;
    ++group->in_flight;
  }
  ledger_.propose(std::move(command), std::move(completion));
}

void Coordinator::rejected(ErrorCode code) {
  Completion completion = ledger_.take_rejected();
  std::vector<Response> waiting = std::exchange(completion.answers, {});
  complete(completion, code, now_);
  for (Response& each : waiting) {
    if (completion.kind == Completion::Kind::consumers)  // the response describes the rejected change
      respond_to_member(each.token, ErrorCode::coordinator_load_in_progress, each.member_id);
    else
      reply(std::move(each));
  }
}

void Coordinator::complete(Completion& completion, ErrorCode code, Nanos now) {
  const auto found = live_.find(completion.group);
  Live* const group = found == live_.end() ? nullptr : &found->second;
  if (completion.counted) --timed(completion.group)->in_flight;
  std::ranges::move(completion.answers, std::back_inserter(responses_));
  if (code == ErrorCode::none && completion.offsets > 0) {
    ++stats_.commits;
    stats_.offsets_committed += completion.offsets;
  }
  switch (completion.kind) {
    case Completion::Kind::nothing: break;
    case Completion::Kind::code: respond(completion.token, code); break;
    case Completion::Kind::consumers:
      // A failed change reverts the group to the replicated state.
      if (code != ErrorCode::none) forget_consumers(completion.group, now);
      break;
    case Completion::Kind::generation: {
      const bool current =
          group != nullptr && group->phase == Phase::completing && group->generation == completion.generation;
      if (current && code == ErrorCode::none) finish_generation(*group, now);
      if (current && code != ErrorCode::none) reset_assignments(*group, code);
      break;
    }
    case Completion::Kind::static_join: {
      const auto member =
          group == nullptr ? decltype(group->members.end()){} : group->members.find(completion.member);
      const bool here = group != nullptr && member != group->members.end();
      if (!here || code != ErrorCode::none) {
        respond_to_member(completion.token, here ? code : ErrorCode::unknown_member_id, completion.member);
        break;
      }
      Response result;
      result.token = completion.token;
      result.generation = group->generation;
      result.protocol_type = group->protocol_type;
      result.protocol_name = group->protocol_name;
      result.member_id = completion.member;
      // Before v9, a returning leader gets its old id as leader, so that it computes no assignment.
      result.leader = completion.skip_supported ? group->leader : completion.leader;
      result.skip_assignment = completion.skip_supported && group->leader == completion.member;
      if (result.skip_assignment) {
        for (const auto& [id, each] : group->members) {
          for (const Protocol& protocol : each.protocols) {
            if (protocol.name == group->protocol_name)
              result.members.push_back({id, each.instance, protocol.metadata});
          }
        }
      }
      responses_.push_back(std::move(result));
      break;
    }
  }
  if (group != nullptr) settle(*group);
  if (ConsumerGroup* consumers = find_consumers(completion.group)) settle(*consumers);
}

// Sends the response after all current proposals are committed, because it may reflect them.
void Coordinator::reply(Response result) {
  Completion* const newest = ledger_.newest();
  (newest != nullptr ? newest->answers : responses_).push_back(std::move(result));
}

void Coordinator::respond(Token token, ErrorCode code) {
  if (token == 0) return;
  Response& result = responses_.emplace_back();
  result.token = token;
  result.code = code;
}

void Coordinator::respond_to_member(Token token, ErrorCode code, std::string_view member) {
  if (token == 0) return;
  respond(token, code);
  responses_.back().member_id = member;
}

// --- Consumer groups ---

Coordinator::Live& Coordinator::take_from_state(std::string_view id, const StoredGroup& stored, Nanos now) {
  Live& group = live_[std::string(id)];
  group.id = id;
  group.phase = stored.members.empty() ? Phase::empty : Phase::stable;
  group.generation = stored.generation;
  group.protocol_type = stored.protocol_type;
  group.protocol_name = stored.protocol_name;
  group.leader = stored.leader;
  for (const auto& [name, member] : stored.members) {
    LiveMember& taken = group.members[name];
    static_cast<Member&>(taken) = member;
    if (member.instance) group.instances[*member.instance] = name;
    begin_session(group, taken, now);
  }
  return group;
}

Coordinator::Live* Coordinator::find(std::string_view id, Nanos now) {
  if (const auto found = live_.find(id); found != live_.end()) return &found->second;
  const StoredGroup* stored = state_.find(id);
  if (stored == nullptr) return nullptr;
  return &take_from_state(id, *stored, now);
}

bool Coordinator::rejects_new_group(std::string_view id) const {
  const bool too_many =
      state_.groups().size() + live_.size() + consumers_.size() >= 2 * std::size_t{options_.groups_max} ||
      state_.groups().size() >= options_.groups_max;
  if (!too_many && state_.bytes() < options_.state_bytes_max) return false;
  (too_many ? rejections_.groups : rejections_.bytes).add(id);
  return true;
}

// Returns null if a limit prevents creating the group.
Coordinator::Live* Coordinator::find_or_create(std::string_view id, Nanos now) {
  if (Live* group = find(id, now)) return group;
  if (rejects_new_group(id)) return nullptr;
  Live& group = live_[std::string(id)];
  group.id = id;
  return &group;
}

// Drops an idle group's volatile data, or else schedules the group's next deadline.
void Coordinator::settle(Live& group) {
  const bool idle =
      group.phase == Phase::empty && group.members.empty() && group.pending.empty() && group.in_flight == 0;
  if (!idle && group.due == kNever) return rearm(group);
  if (!idle) {
    arm(group, group.join_deadline);
    return arm(group, group.sync_deadline);
  }
  disarm(group);
  live_.erase(live_.find(group.id));
}

// --- Timers ---

// Schedules a check no later than `deadline`. That check detects deadlines that were extended meanwhile.
void Coordinator::arm(TimedGroup& group, Nanos deadline) {
  if (deadline >= group.due) return;
  disarm(group);
  group.due = deadline;
  due_.insert({deadline, group.id});
}

void Coordinator::disarm(TimedGroup& group) {
  if (group.due != kNever) due_.erase({group.due, group.id});
  group.due = kNever;
}

TimedGroup* Coordinator::timed(std::string_view id) {
  if (const auto group = live_.find(id); group != live_.end()) return &group->second;
  return find_consumers(id);
}

void Coordinator::rearm(Live& group) {
  arm(group, group.join_deadline);
  arm(group, group.sync_deadline);
  for (const auto& [id, deadline] : group.pending) arm(group, deadline);
  for (const auto& [id, member] : group.members) arm(group, member.deadline);
}

void Coordinator::tick(Nanos now, WallMs wall_ms) {
  now_ = now;
  if (!leading_) return;
  while (!due_.empty() && due_.begin()->first <= now) {
    const std::string id = due_.begin()->second;
    TimedGroup& group = *timed(id);
    disarm(group);
    if (ConsumerGroup* consumers = find_consumers(id)) {
      check_deadlines(*consumers, now);
    } else {
      check_deadlines(static_cast<Live&>(group), now);
      settle(static_cast<Live&>(group));
    }
  }
  if (now >= next_expiry_) expire_offsets(now, wall_ms);
}

// The leader's clock sets only the cutoff. Every replica selects the expired offsets by their log times.
void Coordinator::expire_offsets(Nanos now, WallMs wall_ms) {
  next_expiry_ = now + options_.expire_interval;
  const std::int64_t until_ms = wall_ms - options_.offsets_retention_ms;
  if (!forget_left_topics(until_ms)) next_expiry_ = now + options_.expire_interval / 10;
  const bool any = std::ranges::any_of(state_.groups(), [&](const auto& group) {
    const StoredGroup& stored = group.second;
    if (!stored.empty() || (!stored.protocol_type.empty() && stored.empty_since_ms > until_ms)) return false;
    if (stored.topics.empty()) return true;
    return std::ranges::any_of(stored.topics, [&](const auto& topic) {
      return std::ranges::any_of(topic.second.partitions,
                                 [&](const auto& offset) { return offset.second.committed_ms <= until_ms; });
    });
  });
  if (!any) return;
  std::vector<std::byte> command;
  encode_expire(until_ms, command);
  propose(std::move(command), {});
}

// --- Queries ---

ConsumerGroupView Coordinator::describe(std::string_view id) const {
  ConsumerGroupView view;
  view.id = id;
  if (const ConsumerGroup* consumers = find_consumers(id)) return consumers->view();
  const auto found = live_.find(id);
  if (found == live_.end()) {
    const StoredGroup* stored = state_.find(id);
    if (stored == nullptr) return view;
    view.phase = stored->empty() ? Phase::empty : Phase::stable;
    view.assigned_here = stored->assigned_here;
    view.protocol_type = stored->protocol_type;
    view.generation = stored->generation;
    return view;
  }
  const Live& group = found->second;
  view.phase = group.phase;
  view.protocol_type = group.protocol_type;
  view.protocol_name = group.protocol_name;
  view.generation = group.generation;
  view.leader = group.leader;
  for (const auto& [name, member] : group.members) view.members.push_back(member);
  return view;
}

std::vector<GroupSummary> Coordinator::list() const {
  std::map<std::string, GroupSummary> all;
  for (const auto& [id, stored] : state_.groups()) {
    all[id] = {id, stored.protocol_type, stored.empty() ? Phase::empty : Phase::stable, stored.assigned_here};
  }
  for (const auto& [id, group] : live_) all[id] = {id, group.protocol_type, group.phase};
  for (const auto& [id, group] : consumers_) all[id] = {id, "consumer", group->phase(), true};
  std::vector<GroupSummary> list;
  list.reserve(all.size());
  for (auto& [id, summary] : all) list.push_back(std::move(summary));
  return list;
}

GroupCounts Coordinator::count() const {
  GroupCounts counts;
  if (!leading_) return counts;
  std::uint64_t at_rest = state_.groups().size();
  for (const auto& [id, group] : live_) {
    ++counts.groups[static_cast<std::size_t>(group.phase)];
    counts.members += group.members.size();
    if (state_.find(id) != nullptr) --at_rest;
  }
  for (const auto& [id, group] : consumers_) {
    ++counts.groups[static_cast<std::size_t>(group->phase())];
    counts.members += group->members.size();
    if (state_.find(id) != nullptr) --at_rest;
  }
  counts.groups[static_cast<std::size_t>(Phase::empty)] += at_rest;
  return counts;
}

}  // namespace esc::coord
