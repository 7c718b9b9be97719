#include "transactions.h"

namespace esc::broker {
namespace {

void finish_transaction_call(TransactionCall& call) {
  if (call.replica == nullptr) call.answer.code = wire::ErrorCode::not_coordinator;
  call.finish(call.answer);
}

}  // namespace

void ask_coordinator(CoreContext& context, txn::Request request,
                     std::function<void(const txn::Response&)> finish) {
  const RaftGroupId group = home_of_transactions(context, request.id);
  auto call = std::make_unique<TransactionCall>();
  call->group = group;
  call->request = std::move(request);
  call->request.token = reinterpret_cast<std::uint64_t>(call.get());
  call->finish = std::move(finish);
  Router& router = context.router();
  router.call<&Transactions::begin, &finish_transaction_call>(router.core_of(group), std::move(call));
}

Transactions::Transactions(CoreContext& context, peer::Rpc& rpc, Coordinators& groups, obs::Scope& metrics)
    : context_(context),
      groups_(groups),
      transaction_router_(rpc, context.options().groups_capacity()),
      metrics_(metrics),
      machines_(context.options().groups_capacity()) {}

Transactions::Machine& Transactions::machine(RaftGroupId group) {
  auto& slot = machines_[group.value()];
  if (slot != nullptr) return *slot;
  const auto take_id = [this, group]() -> std::optional<std::int64_t> {
    const auto id = machine(group).replica->take_producer_id();
    return id ? std::optional(*id) : std::nullopt;
  };
  slot = std::make_unique<Machine>(
      Machine{nullptr, Term(0), txn::Coordinator(context_.options().transactions, group, take_id)});
  return *slot;
}

bool Transactions::follow(Machine& machine) {
  const replica::RaftGroup& group = *machine.replica;
  const bool leads = group.leading() && group.level() >= txn::kSince && !context_.shutting_down();
  const Term term = leads ? group.term() : Term(0);
  if (leads) machine.coordinator.set_time(context_.env().clock.now(), context_.router().time());
  if (term == machine.term) return leads;
  if (machine.term != Term(0)) machine.coordinator.lost_leadership();
  machine.term = term;
  if (leads) machine.coordinator.became_leader();
  return leads;
}

wire::ErrorCode Transactions::check(RaftGroupId group) {
  const wire::ErrorCode code = groups_.check(group);
  if (code != wire::ErrorCode::none || follow(machine(group))) return code;
  // The Raft group has not yet committed the cluster's feature level.
  return wire::ErrorCode::coordinator_load_in_progress;
}

// do_work() appends the resulting commands to the Raft log in the same loop iteration.
void Transactions::begin(TransactionCall& call) {
  call.answer.code = check(call.group);
  if (call.answer.code != wire::ErrorCode::none) return context_.router().reply(call);
  machine(call.group).coordinator.request(std::move(call.request));
}

// One message can both depose this leader and commit another leader's entries at the same indexes.
bool Transactions::on_committed(RaftGroupId group, Index index, WallMs timestamp, ByteView command) {
  Machine& here = machine(group);
  if (here.term != Term(0) && context_.options().injected_bug != InjectedBug::deposed_coordinator_responds)
    follow(here);
  return here.coordinator.committed(index, timestamp, command);
}

std::uint32_t Transactions::do_work(Nanos now) {
  std::uint32_t work = 0;
  for (replica::RaftGroup* const group : context_.local_groups()) {
    for (const txn::Message& message : group->participant().take_messages(now)) {
      send(message);
      ++work;
    }
  }
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    const RaftGroupId id = group->id();
    if (id >= RaftGroupId(context_.options().first_groups())) break;
    Machine& here = machine(id);
    if (follow(here)) here.coordinator.tick(group->time());
    work += flush(here);
    metrics_.show(id, here.coordinator, here.term != Term(0), now);
  }
  return work + transaction_router_.do_work();
}

std::uint32_t Transactions::flush(Machine& machine) {
  std::uint32_t work = 0;
  while (const std::vector<std::byte>* command = machine.coordinator.proposal()) {
    const auto index =
        machine.replica->append_command(logfmt::EntryKind::transactional_id, PartitionId(0), *command);
    if (!index) break;  // retry in the next iteration; follow() handles lost leadership
    if (const auto end = machine.coordinator.proposed(*index)) deliver(machine, *end);
    ++work;
  }
  for (const txn::Message& message : machine.coordinator.take_messages()) {
    send(message);
    ++work;
  }
  for (const txn::Response& answer : machine.coordinator.take_responses()) {
    auto& call = *reinterpret_cast<TransactionCall*>(answer.token);
    call.answer = answer;
    context_.router().reply(call);
    ++work;
  }
  return work;
}

void Transactions::send(const txn::Message& message) {
  if (message.to() >= RaftGroupId(context_.options().groups) || context_.shutting_down()) return;
  Machine* const here = machines_[message.to().value()].get();
  if (here != nullptr && here->replica != nullptr && here->replica->leading()) return deliver(*here, message);
  transaction_router_.send(message);
}

void Transactions::on_messages(RaftGroupId group, ByteView payload) {
  for (const txn::Message& message : TransactionRouter::open(payload))
    if (message.to() == group) deliver(machine(group), message);
}

void Transactions::deliver(Machine& target, const txn::Message& message) {
  if (message.is_for_coordinator()) {
    if (follow(target)) target.coordinator.receive(message);
    return;
  }
  // Offsets staged in a transaction branch must enter the Raft log before the branch ends. The sender
  // retries.
  if (groups_.has_proposals(message.group) && message.kind != txn::Message::Kind::joined) return;
  target.replica->participant().receive(message);
}

}  // namespace esc::broker
