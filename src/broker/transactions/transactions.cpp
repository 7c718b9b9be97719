#include "transactions.h"

namespace esc::broker {
namespace {

txn::Options transaction_options(const CoreContext& context) {
  const settings::TransactionLimits& limits = context.options().transactions;
  return {.timeout_max_ms = limits.timeout_max_ms,
          .id_expiration_ms = limits.id_expiration_ms,
          .may_expire = [&context] { return context.may_expire(); },
          .state_bytes_max = limits.state_bytes_max,
          .injected_bug = context.options().transaction_bug};
}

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

Transactions::Transactions(CoreContext& context, peer::Rpc& rpc, obs::Scope& metrics)
    : context_(context),
      transaction_router_(rpc, context.options().groups_capacity()),
      metrics_(metrics),
      hosts_(context, std::bind_front(&Transactions::create_host, this)) {}

std::unique_ptr<Transactions::Host> Transactions::create_host(RaftGroupId group) const {
  // Only a leader takes producer ids, so the replica exists.
  const auto take_id = [this, group]() -> std::optional<std::int64_t> {
    const auto id = context_.router().replica_of(group)->take_producer_id();
    return id ? std::optional(*id) : std::nullopt;
  };
  return std::make_unique<Host>(context_, logfmt::EntryKind::transactional_id, StateTable::transactional_ids,
                                &transaction_options, group, take_id);
}

// do_work() appends the resulting commands to the Raft log in the same loop iteration.
void Transactions::begin(TransactionCall& call) {
  call.answer.code = check(call.group);
  if (call.answer.code != wire::ErrorCode::none) return context_.router().reply(call);
  of(call.group).request(std::move(call.request));
}

std::uint32_t Transactions::do_work(Nanos now) {
  std::uint32_t work = 0;
  for (replica::RaftGroup* const group : context_.local_groups()) {
    for (const txn::Message& message : group->participant().take_messages(now)) {
      send(message);
      ++work;
    }
  }
  for (replica::RaftGroup* const group : context_.local_groups()) {
    const RaftGroupId id = group->id();
    if (id >= RaftGroupId(context_.options().first_groups())) break;
    Host& host = hosts_[id];
    const bool leads = host.refresh();
    if (leads) host.coordinator().tick(group->time());
    work += flush(*group, host);
    metrics_.show(id, host.coordinator(), leads, now);
  }
  return work + transaction_router_.do_work();
}

std::uint32_t Transactions::flush(replica::RaftGroup& group, Host& host) {
  txn::Coordinator& coordinator = host.coordinator();
  std::uint32_t work = host.append_proposals([&](Index index) {
    if (const auto end = coordinator.proposed(index)) deliver(group, *end);
  });
  for (const txn::Message& message : coordinator.take_messages()) {
    send(message);
    ++work;
  }
  for (const txn::Response& answer : coordinator.take_responses()) {
    auto& call = *reinterpret_cast<TransactionCall*>(answer.token);
    call.answer = answer;
    context_.router().reply(call);
    ++work;
  }
  return work;
}

void Transactions::send(const txn::Message& message) {
  if (message.to() >= RaftGroupId(context_.options().groups) || context_.shutting_down()) return;
  replica::RaftGroup* const local = context_.router().replica_of(message.to());
  if (local != nullptr && local->leading()) return deliver(*local, message);
  transaction_router_.send(message);
}

void Transactions::on_messages(replica::RaftGroup& group, ByteView payload) {
  for (const txn::Message& message : TransactionRouter::open(payload))
    if (message.to() == group.id()) deliver(group, message);
}

void Transactions::deliver(replica::RaftGroup& group, const txn::Message& message) {
  if (!message.is_for_coordinator()) return group.participant().receive(message);
  Host& host = hosts_[group.id()];
  if (host.refresh()) host.coordinator().receive(message);
}

}  // namespace esc::broker
