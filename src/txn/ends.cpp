// Registers transaction branches and delivers each commit or abort decision to the participating Raft groups.
#include <algorithm>

#include "esc/txn/coordinator.h"

namespace esc::txn {
namespace {

// Clients expect a new producer id after this epoch.
constexpr std::int16_t kEpochMax = 32'766;

// A child of a split takes the place of its ancestors, because it may have inherited their branch.
bool includes_sender(const std::vector<RaftGroupId>& groups, const Message& join) {
  const auto is_listed = [&groups](RaftGroupId group) { return std::ranges::binary_search(groups, group); };
  return is_listed(join.group) || std::ranges::any_of(join.relatives, is_listed);
}

// Adds a Raft group to a sorted list. Returns false if the list already has it.
bool add_participant(std::vector<RaftGroupId>& groups, RaftGroupId group) {
  const auto at = std::ranges::lower_bound(groups, group);
  if (at != groups.end() && *at == group) return false;
  groups.insert(at, group);
  return true;
}

wire::ErrorCode why_over(const Record* known, const Message& join) {
  if (known == nullptr || hash_of(known->id) != join.writer.id)
    return wire::ErrorCode::invalid_producer_id_mapping;
  if (known->owner != join.writer.owner) return wire::ErrorCode::invalid_producer_epoch;
  const bool added = join.writer.second_version || includes_sender(known->groups, join);
  return added ? wire::ErrorCode::none : wire::ErrorCode::transaction_abortable;
}

}  // namespace

void Coordinator::receive(const Message& message) {
  if (message.kind == Message::Kind::join) return join(message);
  if (message.kind == Message::Kind::confirm) return confirm(message);
  const Record* const known = find(message.writer.owner.producer);
  // An operator's abort. If it cannot be proposed now, the sender retries.
  if (known != nullptr && known->owner == message.writer.owner && known->open()) (void)impose_abort(*known);
}

void Coordinator::join(const Message& message) {
  if (ledger_.proposal() != nullptr && ledger_.newest()->messages.size() >= 4096) return;  // Raft is stalled
  const Owner owner = message.writer.owner;
  // A participant's end number can exceed the coordinator's only after a forced reconfiguration.
  ends_ = std::max(ends_, message.number);
  for (auto at = unconfirmed_.lower_bound({owner.producer, 0});
       at != unconfirmed_.end() && at->first.first == owner.producer; ++at) {
    const End& end = at->second.end;
    const bool on_its_way = end.owner == owner && includes_sender(end.groups, message);
    if (on_its_way && options_.injected_bug != InjectedBug::over_instead_of_end)
      return;  // the pending end message serves as the response
  }
  const Record* const known = find(owner.producer);
  Message reply{.kind = Message::Kind::joined, .group = message.group, .writer = message.writer};
  reply.branch = message.branch;
  reply.term = message.term;
  reply.join_request_id = message.join_request_id;
  reply.code = why_over(known, message);
  if (reply.code == wire::ErrorCode::invalid_producer_epoch &&
      options_.injected_bug == InjectedBug::old_epoch_joins)
    reply.code = wire::ErrorCode::none;
  if (reply.code != wire::ErrorCode::none) {
    reply.kind = Message::Kind::over;
    return proven().messages.push_back(std::move(reply));
  }
  const std::string id = known->id;
  widen(*known, {message.group});
  open_.at(id).partitions.insert(message.partitions.begin(), message.partitions.end());
  settled().messages.push_back(std::move(reply));
}

void Coordinator::widen(const Record& known, const std::vector<RaftGroupId>& groups) {
  Record next = known;
  for (const RaftGroupId group : groups) add_participant(next.groups, group);
  if (next.groups == known.groups) return;
  if (!known.open()) {
    next.started_ms = wall_ms_;
    note_open(next);
  }
  propose(std::move(next));
}

bool Coordinator::raise_epoch(Record& record) {
  if (record.owner.producer >= 0 && record.owner.epoch < kEpochMax) {
    ++record.owner.epoch;
    return true;
  }
  const auto producer = take_id_();
  if (producer) record.owner = {*producer, 0};
  return producer.has_value();
}

Coordinator::Completion& Coordinator::decide(const Record& known, Record next) {
  if (!known.open()) return propose(std::move(next));
  const End end{.number = ++ends_, .owner = known.owner, .verdict = next.verdict, .groups = known.groups};
  const std::pair key(end.owner.producer, end.number);
  unconfirmed_[key] = {.id = next.id, .end = end};
  open_.erase(next.id);
  next.groups.clear();
  next.ends.push_back(end);
  Completion& completion = propose(std::move(next));
  completion.end = key;
  (end.verdict == Verdict::commit ? completion.stats.committed : completion.stats.aborted) = 1;
  return completion;
}

// Aborts the transaction and bumps the epoch, which fences its remaining requests.
Coordinator::Completion* Coordinator::impose_abort(const Record& known) {
  Record next = known;
  if (!raise_epoch(next)) return nullptr;
  next.previous = known.owner;
  next.verdict = Verdict::abort;
  next.imposed = true;
  return &decide(known, std::move(next));
}

void Coordinator::send(Unconfirmed& unconfirmed) {
  unconfirmed.sent = now_;
  for (const RaftGroupId group : unconfirmed.end.groups)
    ready_.messages.push_back(message_of(unconfirmed, group));
}

Message Coordinator::message_of(const Unconfirmed& unconfirmed, RaftGroupId group) {
  return {.kind = Message::Kind::end,
          .group = group,
          .writer = {.owner = unconfirmed.end.owner, .id = hash_of(unconfirmed.id)},
          .number = unconfirmed.end.number,
          .verdict = unconfirmed.end.verdict};
}

void Coordinator::confirm(const Message& message) {
  const auto found = unconfirmed_.find({message.writer.owner.producer, message.number});
  if (found == unconfirmed_.end() || !found->second.committed) return;
  std::vector<RaftGroupId>& waiting = found->second.end.groups;
  if (std::erase(waiting, message.group) == 0) return;
  for (const RaftGroupId child : message.relatives) {
    if (add_participant(waiting, child)) ready_.messages.push_back(message_of(found->second, child));
  }
  if (!waiting.empty()) return;
  confirmed_.insert(std::move(found->second.id));
  unconfirmed_.erase(found);
}

bool Coordinator::is_ending(const Record& record) const {
  return std::ranges::any_of(record.ends, [this](const End& end) {
    return unconfirmed_.contains({end.owner.producer, end.number});
  });
}

}  // namespace esc::txn
