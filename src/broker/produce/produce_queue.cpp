#include "produce_queue.h"

#include <algorithm>
#include <utility>

#include "../core/request_fields.h"
#include "../core/waiting_calls.h"
#include "esc/flight/core_recorder.h"

namespace esc::broker {
namespace {

// A partition is created a few disk writes after its topic; when that takes longer, something is wrong.
constexpr Nanos kCreationTimeout = kSecond;

wire::ErrorCode to_error_code(Errc code) {
  switch (code) {
    case Errc::ok: return wire::ErrorCode::none;
    case Errc::not_found: return wire::ErrorCode::unknown_topic_or_partition;
    case Errc::not_leader: return wire::ErrorCode::not_leader_or_follower;
    case Errc::too_large: return wire::ErrorCode::message_too_large;
    case Errc::stale_epoch: return wire::ErrorCode::invalid_producer_epoch;
    case Errc::out_of_order: return wire::ErrorCode::out_of_order_sequence_number;
    case Errc::timeout:
    case Errc::busy: return wire::ErrorCode::request_timed_out;
    // Every client retries this error, and it is accurate because too few durable copies could be made.
    case Errc::producers_full:
    case Errc::event_ids_full:
    case Errc::no_space: return wire::ErrorCode::not_enough_replicas;
    default: return wire::ErrorCode::kafka_storage_error;
  }
}

template <class F>
std::uint32_t count_replicas(const replica::RaftGroup& group, F&& counts) {
  std::uint32_t replicas = 1;  // the leader itself
  for (const raft::Progress& peer : group.core().peers())
    replicas += group.core().configuration().is_voter(peer.node) && counts(peer) ? 1 : 0;
  return replicas;
}

void on_committed(replica::CommitWaiter& waiter, Errc code) {
  auto& call = *static_cast<ProduceCall*>(waiter.context);
  call.owner->note_commit(call, static_cast<GroupCommit&>(waiter), code);
  if (code != Errc::ok) {
    // Other nodes may still commit these batches, so the outcome is unknown. Fail only this Raft group's
    // items, because the client must not resend batches that another Raft group has committed.
    const replica::RaftGroup* const group = static_cast<GroupCommit&>(waiter).replica;
    for (ProduceItem* item = call.first; item != nullptr; item = item->next) {
      const bool open = item->code == wire::ErrorCode::none || item->rejected_by_sequence();
      if (item->replica == group && open) item->code = wire::ErrorCode::not_leader_or_follower;
    }
  }
  if (--call.uncommitted == 0) call.owner->conclude(call);
}

// Returns the call's waiter for the item's Raft group, and adds one if there is none.
GroupCommit& commit_of(ProduceCall& call, ProduceItem& item) {
  for (GroupCommit* commit = call.commits; commit != nullptr; commit = commit->next) {
    if (commit->replica == item.replica) return *commit;
  }
  item.commit.replica = item.replica;
  item.commit.context = &call;
  item.commit.done = &on_committed;
  item.commit.next = std::exchange(call.commits, &item.commit);
  return item.commit;
}

// Waits until each Raft group has committed the appended batches.
void await_commits(CoreContext& context, ProduceCall& call) {
  call.uncommitted = 1;
  for (GroupCommit* commit = call.commits; commit != nullptr; commit = commit->next) {
    if (commit->index == Index(0) || context.options().injected_bug == InjectedBug::produce_without_commit)
      continue;
    ++call.uncommitted;
    commit->replica->wait_committed(*commit);
  }
  if (--call.uncommitted == 0) call.owner->conclude(call);
}

// Appends a no-op whose commit confirms leadership before a sequence error is returned. The error is fatal to
// a producer, so it must not come from a deposed leader. Returns false if the ring is full.
bool confirm_rejection(replica::RaftGroup& group, ProduceCall& call, ProduceItem& item) {
  const auto barrier = group.append_command(logfmt::EntryKind::noop, PartitionId(0), {});
  if (barrier) {
    group.expect(commit_of(call, item), *barrier);
    return true;
  }
  item.code = to_error_code(barrier.error());
  return barrier.error() != Errc::busy;
}

// Returns true if the client may have lost write permission while the batch waited, in which case it must
// resend the batch. Changes that affect only other principals are ignored.
bool authorization_changed(const CoreContext& context, const ProduceCall& call, const ProduceItem& item) {
  if (!item.authorization_known) return false;
  if (!context.knows_authorization()) return true;
  const ClusterView& cluster = context.cluster();
  return cluster.authorization_changed_at() > *item.authorization_known &&
         (call.principal.empty() ||
          cluster.authorization_changed_at(call.principal, call.has_groups) > *item.authorization_known);
}

// Rejects a batch that timed out waiting for a transaction. Every client retries NOT_ENOUGH_REPLICAS (19).
// Two transactions can deadlock on event ids, so that case returns TRANSACTION_ABORTABLE (120) if the client
// supports it.
void reject_held(ProduceItem& item, Errc why) {
  const bool for_ids = why == Errc::already_exists;
  const bool aborts = for_ids && item.transaction != nullptr && item.transaction->knows_abortable;
  item.code = aborts ? wire::ErrorCode::transaction_abortable : wire::ErrorCode::not_enough_replicas;
  item.reason = for_ids ? "an open transaction has written a record with the same event id"
                        : "the producer's previous transaction has not yet completed on this partition";
}

void report_limit(CoreContext& context, const replica::Partition& partition, ProduceItem& item, Errc why) {
  const bool for_ids = why == Errc::event_ids_full;
  item.reason = for_ids
                    ? "the partition's deduplication window is full; raise dedup.window.bytes or lower "
                      "dedup.window.ms"
                    : "too many idempotent producers have written in the last 15 minutes; reuse producers";
  context.limits().reject(for_ids ? Limit::event_ids : Limit::producers,
                          "topic " + partition.identity().topic);
}

// Returns true once the transaction coordinator has accepted or rejected the batch, or the wait has timed
// out.
bool has_standing(CoreContext& context, ProduceItem& item, bool in_time) {
  TransactionalItem& transaction = *item.transaction;
  if (transaction.branch == Index(0) || context.options().injected_bug == InjectedBug::join_not_awaited)
    return true;
  const auto branch_status =
      item.replica->participant().branch_status(transaction.writer.owner.producer, transaction.branch);
  if (!branch_status && in_time) return false;
  transaction.branch = Index(0);
  item.code = branch_status.value_or(wire::ErrorCode::request_timed_out);
  if (item.code != wire::ErrorCode::transaction_abortable) return true;
  item.reason = "the partition was not added to an open transaction";
  if (!transaction.knows_abortable) item.code = wire::ErrorCode::invalid_txn_state;
  return true;
}

// Partition ids only increase, so a missing partition below the highest id has been deleted.
bool awaits_partition(CoreContext& context, const ProduceCall& call) {
  const replica::RaftGroup& group = *call.cursor->replica;
  return call.cursor->partition > group.partition_max() && group.leading() && !context.shutting_down() &&
         context.env().clock.now() < std::min(call.deadline, call.started + kCreationTimeout);
}

bool awaits_transaction(CoreContext& context, const ProduceCall& call) {
  const ProduceItem& item = *call.cursor;
  if (item.transaction == nullptr && item.ids.ids.empty()) return false;
  const replica::RaftGroup& group = *item.replica;
  const replica::Partition* const partition = group.find(item.partition);
  return partition != nullptr && group.holds_up(*partition, item.ids, item.writer()) &&
         !context.shutting_down() &&
         context.env().clock.now() < std::min(call.deadline, call.started + txn::kTimeout);
}

// Appends or rejects one item. Returns false if the ring is full and the item must be retried.
bool try_item(CoreContext& context, ProduceCall& call, ProduceItem& item, bool may_be_next) {
  replica::RaftGroup& group = *item.replica;
  replica::Partition* partition = group.find(item.partition);
  if (partition == nullptr) {
    // The partition is in the cluster view, so another leader has it or it was just deleted.
    item.code = wire::ErrorCode::not_leader_or_follower;
    return true;
  }
  if (const auto code = check_writer(group, *partition, item.mirror_state); code != wire::ErrorCode::none) {
    item.code = code;
    if (code == wire::ErrorCode::policy_violation)
      item.reason = "the topic follows a mirror; write to the source cluster, or run esctl mirror promote";
    return true;
  }
  if (item.replicas_min > 1 && group.leading()) {
    const Nanos now = context.env().clock.now();
    if (count_replicas(group, [&](const auto& peer) { return peer.in_sync(now); }) < item.replicas_min) {
      item.code = wire::ErrorCode::not_enough_replicas;
      return true;
    }
  }
  if (!may_be_next && group.leading()) {
    item.code = wire::ErrorCode::not_enough_replicas;
    item.reason = "the partition has no earlier batch from this producer; retry from the oldest batch";
    return true;
  }
  const bool may_wait = context.env().clock.now() < call.deadline;
  const auto appended =
      group.append_batch(*partition, item.batch, item.ids, item.max_timestamp, item.writer());
  if (!appended) {
    if (appended.error() == Errc::busy && may_wait) return false;
    item.code = to_error_code(appended.error());
    if (appended.error() == Errc::timeout || appended.error() == Errc::already_exists)
      reject_held(item, appended.error());
    if (appended.error() == Errc::producers_full || appended.error() == Errc::event_ids_full)
      report_limit(context, *partition, item, appended.error());
    if (item.rejected_by_sequence()) return confirm_rejection(group, call, item) || !may_wait;
    return true;
  }
  item.code = wire::ErrorCode::none;  // clears any error from an earlier attempt
  item.base_offset = appended->base_offset;
  item.log_start = partition->log_start_offset();
  item.append_time = appended->append_time;
  if (item.transaction != nullptr) item.transaction->branch = appended->branch;
  // A duplicate waits for the original batch, whose index may precede this request's other batches.
  group.expect(commit_of(call, item), appended->index);
  if (!item.ids.ids.empty()) {
    context.metrics().dedup_hits.add(appended->dropped);
    context.metrics().dedup_misses.add(item.ids.ids.size() - appended->dropped);
  }
  if (appended->duplicate) {
    context.metrics().produce_duplicates.add();
    return true;
  }
  context.metrics().produced_batches.add();
  context.metrics().produced_records.add(static_cast<std::uint64_t>(item.record_count) - appended->dropped);
  context.metrics().produced_bytes.add(item.arrived_bytes);
  return true;
}

// For a known producer the sequence check detects gaps, even if another node was the leader in between.
// In version 2 of the transaction protocol, the Raft group itself requires sequence 0 from an unknown one.
bool append_item(CoreContext& context, ExpectedBatches& expected, ProduceCall& call, ProduceItem& item) {
  const wire::BatchView batch = *wire::BatchView::parse(item.batch);
  const bool may_be_next =
      !batch.has_producer_id() || (item.writer() != nullptr && item.writer()->second_version) ||
      item.replica->knows_producer(item.partition, batch.producer_id()) ||
      expected.admits(item.partition, batch, call.unseen_at, context.env().clock.now()) ||
      context.options().injected_bug == InjectedBug::first_batch_overtaken;
  if (!authorization_changed(context, call, item)) return try_item(context, call, item, may_be_next);
  item.code = wire::ErrorCode::request_timed_out;
  return true;
}

// Returns the follower with the longest log among those that lack the entry, or 0.
NodeId closest_to(const replica::RaftGroup& group, Index index) {
  const raft::Progress* closest = nullptr;
  for (const raft::Progress& peer : group.core().peers()) {
    if (peer.match < index && (closest == nullptr || peer.match > closest->match)) closest = &peer;
  }
  return closest == nullptr ? NodeId(0) : closest->node;
}

// Returns true once every batch has either failed or is ready to be acknowledged. A batch is ready when it
// meets min.insync.replicas and its transaction coordinator, if any, has accepted it. Sets the error code of
// items that time out.
bool replicated(CoreContext& context, ProduceCall& call) {
  call.times.finished = context.env().clock.now();
  const bool in_time = call.times.finished < call.deadline && !context.shutting_down();
  bool all = true;
  NodeId awaited(0);
  for (ProduceItem* item = call.first; item != nullptr; item = item->next) {
    if (item->transaction != nullptr && item->code == wire::ErrorCode::none &&
        !has_standing(context, *item, in_time))
      all = false;
    if (item->replicas_min <= 1 || item->code != wire::ErrorCode::none) continue;
    const replica::RaftGroup& group = *item->replica;
    const Index index = commit_of(call, *item).index;
    const auto has_it = [&](const raft::Progress& peer) { return peer.match >= index; };
    if (group.leading() && count_replicas(group, has_it) >= item->replicas_min) continue;
    if (group.leading() && in_time) {
      awaited = closest_to(group, index);
      all = false;
    } else {
      item->code = wire::ErrorCode::not_enough_replicas_after_append;
    }
  }
  if (!all) call.times.awaited = awaited;
  return all;
}

// Returns true if the batch at the cursor must wait for its partition to be created or for a transaction to
// end. This wait blocks only the batch's own connection.
bool is_held(CoreContext& context, const ProduceCall& call) {
  return awaits_partition(context, call) || awaits_transaction(context, call);
}

}  // namespace

void ProduceQueue::run(ProduceCall& call) {
  call.owner = this;
  call.cursor = call.first;
  call.times.core = call.target;
  call.times.group = call.first->group;
  call.times.reached = context_.env().clock.now();
  if (!blocked_.empty() || !go_on(call)) blocked_.push_back(call);
}

bool ProduceQueue::go_on(ProduceCall& call) {
  if (const auto younger = behind_.find(call.connection); younger != behind_.end()) {
    younger->second.push_back(call);
    return true;
  }
  const AppendedUpTo appended = append_batches(call);
  if (appended == AppendedUpTo::held) {
    held_.push_back(call);
    behind_.try_emplace(call.connection);
  }
  return appended != AppendedUpTo::full_ring;
}

ProduceQueue::AppendedUpTo ProduceQueue::append_batches(ProduceCall& call) {
  while (call.cursor != nullptr) {
    if (is_held(context_, call)) return AppendedUpTo::held;
    if (!append_item(context_, expected_, call, *call.cursor)) return AppendedUpTo::full_ring;
    call.cursor = call.cursor->next;
  }
  // The batches are copied into the ring. Release the request buffer now if no other core uses it.
  if (call.sole) request_manager_.release_frame(*call.request);
  call.times.appended = context_.env().clock.now();
  await_commits(context_, call);
  return AppendedUpTo::end;
}

void ProduceQueue::note_commit(ProduceCall& call, const GroupCommit& commit, Errc code) const {
  const flight::CoreRecorder* const recorder = context_.options().recorder;
  if (recorder == nullptr) return;
  call.times.group = commit.replica->id();
  call.times.polled = recorder->previous_poll();
  call.times.committed = code == Errc::ok ? context_.env().clock.now() : 0;
  if (code == Errc::ok) call.times.frame = commit.replica->frame_times(commit.index);
}

void ProduceQueue::conclude(ProduceCall& call) {
  if (replicated(context_, call)) return context_.router().reply(call);
  replicating_.push_back(call);
}

std::uint32_t ProduceQueue::do_work() {
  return resume_held() + resume_blocked() +
         reply_to_finished(context_.router(), replicating_,
                           [this](ProduceCall& call) { return replicated(context_, call); });
}

std::uint32_t ProduceQueue::resume_held() {
  bool full = false;
  return poll_waiting_calls(held_, [&](ProduceCall& call) {
    if (full || is_held(context_, call)) return false;
    if (call.times.released == 0) call.times.released = context_.env().clock.now();
    const Connection* const connection = call.connection;
    const AppendedUpTo appended = append_batches(call);
    full = appended == AppendedUpTo::full_ring;
    if (appended != AppendedUpTo::end) return false;
    IntrusiveList<ProduceCall>& younger = behind_.at(connection);
    if (younger.empty())
      behind_.erase(connection);
    else
      held_.push_front(younger.pop_front());
    return true;
  });
}

std::uint32_t ProduceQueue::resume_blocked() {
  for (std::uint32_t work = 0;; ++work) {
    if (blocked_.empty()) return work;
    ProduceCall& call = blocked_.pop_front();
    if (!go_on(call)) {
      blocked_.push_front(call);
      return work;
    }
  }
}

}  // namespace esc::broker
