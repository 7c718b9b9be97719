// Passes each request, commit and timeout to the part that handles the type of the group.
#include "esc/coord/coordinator.h"

#include "offsets.h"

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

struct Coordinator::Parts {
  Parts(const Options& options, const Topics& topics) : ledger(options, topics) {}

  // Runs the action of a command that was committed, or rejected with the error `code`.
  void complete(Completion& completion, ErrorCode code);

  Ledger ledger;
  ClassicGroups classic{ledger};
  ConsumerGroups consumers{ledger, classic};
  Offsets offsets{ledger, classic, consumers};
};

Coordinator::Coordinator(const Options& options, const Topics& topics)
    : parts_(std::make_unique<Parts>(options, topics)) {}
Coordinator::~Coordinator() = default;
Coordinator::Coordinator(Coordinator&&) noexcept = default;
Coordinator& Coordinator::operator=(Coordinator&&) noexcept = default;

void Coordinator::set_options(const Options& options) {
  parts_->ledger.set_options(options);
}

const Options& Coordinator::options() const {
  return parts_->ledger.options();
}

void Coordinator::set_time(Nanos now, WallMs) {
  parts_->ledger.set_time(now);
}

// --- Raft log ---

bool Coordinator::committed(Index index, WallMs timestamp, ByteView command) {
  Ledger& ledger = parts_->ledger;
  if (!ledger.state().apply(index, timestamp, command)) return false;
  while (auto completion = ledger.proposals().take_committed(index))
    parts_->complete(*completion, ErrorCode::none);
  return true;
}

void Coordinator::Parts::complete(Completion& completion, ErrorCode code) {
  ActiveGroup* const group = ledger.active(completion.group);
  if (completion.counted) --group->in_flight;
  for (Response& response : completion.responses) ledger.respond(std::move(response));
  if (code == ErrorCode::none && completion.offsets > 0) {
    ++ledger.stats().commits;
    ledger.stats().offsets_committed += completion.offsets;
  }
  auto* const classic_group = group_as<ClassicGroup>(group);
  switch (completion.kind) {
    case Completion::Kind::nothing: break;
    case Completion::Kind::code: ledger.respond(completion.token, code); break;
    case Completion::Kind::consumers:
      if (code != ErrorCode::none) consumers.revert(completion.group);
      break;
    case Completion::Kind::generation:
    case Completion::Kind::static_join: classic.complete(classic_group, completion, code); break;
  }
  if (classic_group != nullptr) return classic.settle(*classic_group);
  if (ConsumerGroup* const consumer_group = consumers.find(completion.group))
    consumers.settle(*consumer_group);
}

void Coordinator::end_transaction(Index index, WallMs timestamp, std::int64_t producer, bool committed) {
  parts_->ledger.state().end_transaction(index, timestamp, producer, committed);
}

void Coordinator::begin_saving(StateRecords& out, bool everything) {
  if (options().injected_bug != InjectedBug::groups_not_saved)
    parts_->ledger.state().begin_saving(out, everything);
}

bool Coordinator::save_some() {
  return parts_->ledger.state().save_some();
}

Status Coordinator::load(ByteView state) {
  return parts_->ledger.state().load(state);
}

const State& Coordinator::state() const {
  return parts_->ledger.state();
}

void Coordinator::became_leader() {
  if (leading_) lost_leadership();
  leading_ = true;
  parts_->offsets.delay_expiration();
  for (const auto& [id, stored] : state().groups()) {
    if (!stored.members.empty()) parts_->classic.restore(id, stored);
    if (!stored.consumers.empty()) parts_->consumers.restore(id, stored);
  }
}

void Coordinator::lost_leadership() {
  leading_ = false;
  for (const auto& [id, group] : parts_->ledger.active_groups()) {
    if (const auto* const classic = group_as<ClassicGroup>(group.get()))
      parts_->classic.fail_requests(*classic, ErrorCode::not_coordinator);
  }
  parts_->ledger.lose_leadership();
}

const std::vector<std::byte>* Coordinator::proposal() const {
  return parts_->ledger.proposals().proposal();
}

void Coordinator::proposed(Index index) {
  parts_->ledger.proposals().proposed(index);
}

void Coordinator::rejected() {
  Ledger& ledger = parts_->ledger;
  Completion completion = ledger.proposals().take_rejected();
  std::vector<Response> waiting = std::exchange(completion.responses, {});
  parts_->complete(completion, ErrorCode::invalid_commit_offset_size);
  for (Response& each : waiting) {
    if (completion.kind == Completion::Kind::consumers)  // the response describes the rejected change
      ledger.respond(each.token, ErrorCode::coordinator_load_in_progress, each.member_id);
    else
      ledger.respond_after_commit(std::move(each));
  }
}

// --- Requests ---

ErrorCode Coordinator::check_request(std::string_view group) const {
  if (!leading_) return ErrorCode::not_coordinator;
  return group.empty() ? ErrorCode::invalid_group_id : ErrorCode::none;
}

ErrorCode Coordinator::check_change(std::string_view group) const {
  const ErrorCode code = check_request(group);
  return code == ErrorCode::none && parts_->offsets.follows(group) ? ErrorCode::policy_violation : code;
}

void Coordinator::join(Token token, const wire::JoinGroupRequest& request, const JoinContext& context) {
  ErrorCode code = check_change(request.group_id);
  if (code == ErrorCode::none && request.group_id.size() > kGroupIdBytesMax)
    code = ErrorCode::invalid_group_id;
  if (code != ErrorCode::none) return parts_->ledger.respond(token, code, request.member_id);
  const Joining joining{token, request, context};
  while (ConsumerGroup* const group = parts_->consumers.find(request.group_id)) {
    if (parts_->consumers.join(*group, joining)) return;
  }
  parts_->classic.join(joining);
}

void Coordinator::sync(Token token, const wire::SyncGroupRequest& request) {
  if (const ErrorCode code = check_request(request.group_id); code != ErrorCode::none)
    return parts_->ledger.respond(token, code);
  ConsumerGroup* const group = parts_->consumers.find(request.group_id);
  return group != nullptr ? parts_->consumers.sync(token, *group, request)
                          : parts_->classic.sync(token, request);
}

ErrorCode Coordinator::heartbeat(const wire::HeartbeatRequest& request) {
  if (const ErrorCode code = check_request(request.group_id); code != ErrorCode::none) return code;
  ConsumerGroup* const group = parts_->consumers.find(request.group_id);
  return group != nullptr ? parts_->consumers.heartbeat(*group, request) : parts_->classic.heartbeat(request);
}

ErrorCode Coordinator::leave(const wire::LeaveGroupRequest& request, std::int16_t version,
                             std::vector<ErrorCode>& members) {
  if (const ErrorCode code = check_request(request.group_id); code != ErrorCode::none) return code;
  ConsumerGroup* const group = parts_->consumers.find(request.group_id);
  return group != nullptr ? parts_->consumers.leave(*group, request, version, members)
                          : parts_->classic.leave(request, version, members);
}

void Coordinator::consumer_heartbeat(Token token, const wire::ConsumerGroupHeartbeatRequest& request,
                                     const JoinContext& context) {
  if (!leading_) return parts_->ledger.respond(token, ErrorCode::not_coordinator, request.member_id);
  if (parts_->offsets.follows(request.group_id)) {
    return parts_->ledger.respond({.token = token,
                                   .code = ErrorCode::policy_violation,
                                   .member_id = std::string(request.member_id),
                                   .message = "the consumer group follows a mirror; use another group id, or "
                                              "run esctl mirror promote"});
  }
  parts_->consumers.consumer_heartbeat(token, request, context);
}

void Coordinator::commit(Token token, const CommitRequest& request) {
  if (const ErrorCode code = check_change(request.group); code != ErrorCode::none)
    return parts_->ledger.respond(token, code);
  parts_->offsets.commit(token, request);
}

ErrorCode Coordinator::check_reader(std::string_view group, std::optional<std::string_view> member,
                                    std::int32_t epoch) const {
  return parts_->offsets.check_reader(group, member, epoch);
}

void Coordinator::remove_group(Token token, std::string_view group) {
  if (const ErrorCode code = check_change(group); code != ErrorCode::none)
    return parts_->ledger.respond(token, code);
  parts_->offsets.remove_group(token, group);
}

void Coordinator::forget_offsets(Token token, std::string_view group, const std::vector<OffsetName>& offsets,
                                 std::vector<ErrorCode>& codes) {
  codes.assign(offsets.size(), ErrorCode::none);
  if (const ErrorCode code = check_change(group); code != ErrorCode::none)
    return parts_->ledger.respond(token, code);
  parts_->offsets.forget_offsets(token, group, offsets, codes);
}

void Coordinator::copy_offsets(Token token, std::string_view group, const CopyMark& mark, bool reclaims,
                               const std::vector<OffsetToCommit>& offsets) {
  if (const ErrorCode code = check_request(group); code != ErrorCode::none)
    return parts_->ledger.respond(token, code);
  parts_->offsets.copy_offsets(token, group, mark, reclaims, offsets);
}

void Coordinator::forget_topic(std::string_view group, std::string_view topic) {
  if (leading_) parts_->offsets.forget_topic(group, topic);
}

// --- Queries ---

namespace {

GroupSummary summary_of(std::string_view id, const StoredGroup& stored) {
  return {std::string(id), stored.protocol_type, stored.empty() ? Phase::empty : Phase::stable,
          stored.assigned_here};
}

}  // namespace

ConsumerGroupView Coordinator::describe(std::string_view group) const {
  if (const ActiveGroup* const active = parts_->ledger.active(group)) return active->view();
  if (const StoredGroup* const stored = state().find(group))
    return {summary_of(group, *stored), stored->generation};
  return {{.id = std::string(group)}};
}

std::vector<GroupSummary> Coordinator::list() const {
  std::map<std::string_view, GroupSummary> all;
  for (const auto& [id, stored] : state().groups()) all[id] = summary_of(id, stored);
  for (const auto& [id, group] : parts_->ledger.active_groups()) all[id] = group->summary();
  std::vector<GroupSummary> list;
  list.reserve(all.size());
  for (auto& [id, summary] : all) list.push_back(std::move(summary));
  return list;
}

GroupCounts Coordinator::count() const {
  GroupCounts counts;
  if (!leading_) return counts;
  std::uint64_t at_rest = state().groups().size();
  for (const auto& [id, group] : parts_->ledger.active_groups()) {
    ++counts.groups[static_cast<std::size_t>(group->summary().phase)];
    counts.members += group->member_count();
    if (state().find(id) != nullptr) --at_rest;
  }
  counts.groups[static_cast<std::size_t>(Phase::empty)] += at_rest;
  return counts;
}

// --- Timers and results ---

void Coordinator::tick(WallMs wall_ms) {
  if (!leading_) return;
  while (ActiveGroup* const group = parts_->ledger.take_due()) {
    const std::string id = group->id;  // the check may destroy or replace the group
    if (auto* const classic = group_as<ClassicGroup>(group)) {
      parts_->classic.check_deadlines(*classic);
      parts_->classic.settle(*classic);
    } else {
      parts_->consumers.check_deadlines(*group_as<ConsumerGroup>(group));
    }
    if (ActiveGroup* const kept = parts_->ledger.active(id))
      parts_->ledger.arm(*kept, kept->earliest_deadline());
  }
  parts_->offsets.expire(wall_ms);
}

Nanos Coordinator::next_deadline() const {
  return parts_->ledger.next_deadline();
}

std::vector<Response> Coordinator::take_responses() {
  return parts_->ledger.take_responses();
}

const CoordinatorStats& Coordinator::stats() const {
  return parts_->ledger.stats();
}

LimitRejections Coordinator::take_rejections() {
  return std::exchange(parts_->ledger.rejections(), {});
}

}  // namespace esc::coord
