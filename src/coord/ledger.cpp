#include "ledger.h"

#include <algorithm>

namespace esc::coord {

using wire::ErrorCode;

// --- Active groups ---

ErrorCode ActiveGroup::check_instance(std::string_view member,
                                      const std::optional<std::string_view>& instance) const {
  if (!instance) return ErrorCode::none;
  const auto known = instances.find(*instance);
  if (known == instances.end()) return ErrorCode::unknown_member_id;
  return known->second == member ? ErrorCode::none : ErrorCode::fenced_instance_id;
}

ActiveGroup* Ledger::active(std::string_view id) const {
  const auto found = active_.find(id);
  return found == active_.end() ? nullptr : found->second.get();
}

ActiveGroup& Ledger::insert(std::unique_ptr<ActiveGroup> group) {
  std::unique_ptr<ActiveGroup>& slot = active_[group->id];
  if (slot != nullptr) {
    disarm(*slot);
    group->in_flight = slot->in_flight;
  }
  slot = std::move(group);
  return *slot;
}

void Ledger::deactivate(ActiveGroup& group) {
  disarm(group);
  active_.erase(active_.find(group.id));
}

bool Ledger::rejects_new_group(std::string_view id) {
  const std::size_t stored = state_.groups().size();
  const bool too_many =
      stored + active_.size() >= 2 * std::size_t{options_.groups_max} || stored >= options_.groups_max;
  if (!too_many && state_.bytes() < options_.state_bytes_max) return false;
  (too_many ? rejections_.groups : rejections_.bytes).add(id);
  return true;
}

// --- Timers ---

void Ledger::arm(ActiveGroup& group, Nanos deadline) {
  deadline = std::max(deadline, now_ + 1);
  if (deadline >= group.due) return;
  disarm(group);
  group.due = deadline;
  due_.insert({deadline, group.id});
}

void Ledger::disarm(ActiveGroup& group) {
  if (group.due != kNever) due_.erase({group.due, group.id});
  group.due = kNever;
}

ActiveGroup* Ledger::take_due() {
  if (next_deadline() > now_) return nullptr;
  ActiveGroup* const group = active(due_.begin()->second);
  disarm(*group);
  return group;
}

// --- Proposals and responses ---

void Ledger::propose(std::vector<std::byte> command, Completion completion) {
  if (ActiveGroup* const group = active(completion.group)) {
    completion.counted = true;
    ++group->in_flight;
  }
  proposals_.propose(std::move(command), std::move(completion));
}

void Ledger::respond(Token token, ErrorCode code, std::string_view member) {
  if (token != 0) respond({.token = token, .code = code, .member_id = std::string(member)});
}

void Ledger::respond_after_commit(Response response) {
  Completion* const newest = proposals_.newest();
  (newest != nullptr ? newest->responses : responses_).push_back(std::move(response));
}

void Ledger::lose_leadership() {
  while (const auto completion = proposals_.give_up()) {
    respond(completion->token, ErrorCode::not_coordinator, completion->member);
    for (const Response& waiting : completion->responses)
      respond(waiting.token, ErrorCode::not_coordinator, waiting.member_id);
  }
  active_.clear();
  due_.clear();
}

}  // namespace esc::coord
