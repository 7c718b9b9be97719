#include "replica_splits.h"

#include "replica_moves.h"

namespace esc::shard {

std::uint32_t ReplicaSplits::do_work(Nanos now) {
  if (busy_ || now < retry_at_ || node_.control().stop.load(std::memory_order_relaxed)) return 0;
  for (const auto& group : shard_.groups()) {
    if (const auto pending = group->pending_child()) return send(Step::create, group->id(), *pending);
  }
  const broker::CoreContext& context = shard_.broker().context();
  const catalog::Split* const split = context.cluster().catalog().split();
  if (split == nullptr || split->child.value() >= shard_.placement().size() ||
      shard_.placement().core_of(split->parent) != shard_.core())
    return 0;
  replica::RaftGroup* const local = shard_.group_manager().find(split->parent);
  if (local != nullptr && !local->has_split_off(split->child)) {
    if (prepared_ != split->child) return send(Step::prepare, split->parent, {.child = split->child});
    local->prepare_split(split->child);
  } else if (released_ != split->child && context.router().group_table().had_leader(split->child)) {
    // Before the child has a leader, this node could still become a voter that the split lists.
    return send(Step::release, split->parent, {.child = split->child});
  }
  return 0;
}

std::uint32_t ReplicaSplits::send(Step next, RaftGroupId from, const replica::ChildOrigin& to) {
  if (to.child.value() >= shard_.placement().size()) return 0;  // this node has yet to learn of the child
  const replica::RaftGroup* const local = shard_.group_manager().find(from);
  step = next;
  parent = from;
  child = to;
  campaigns = local != nullptr && local->core().is_leader();
  succeeded = false;
  busy_ = true;
  shard_.broker().context().router().call<&on_child_core, &on_reply>(shard_.placement().core_of(to.child),
                                                                     static_cast<ChildCall&>(*this));
  return 1;
}

void ReplicaSplits::on_child_core(ChildCall& call) {
  static_cast<ReplicaSplits&>(call).node_.shards()[call.target.value()]->moves().enqueue(call);
}

void ReplicaSplits::on_reply(ChildCall& call) {
  constexpr Nanos kSplitRetryInterval = 20 * kMillisecond;
  auto& self = static_cast<ReplicaSplits&>(call);
  self.busy_ = false;
  if (!call.succeeded) {
    self.retry_at_ = self.shard_.broker().context().env().clock.now() + kSplitRetryInterval;
    return;
  }
  switch (call.step) {
    case Step::prepare: self.prepared_ = call.child.child; return;
    // A replica with a pending child is never obsolete, so it is still open.
    case Step::create: return self.shard_.group_manager().find(call.parent)->child_created();
    case Step::release: self.released_ = call.child.child; return;
  }
}

}  // namespace esc::shard
