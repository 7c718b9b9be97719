#include "canaries.h"

#include <algorithm>
#include <array>
#include <utility>

#include "../core/every_core.h"
#include "../core/waiting_calls.h"
#include "../produce/produce_queue.h"
#include "controller_client.h"
#include "esc/catalog/placement.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {
namespace {

constexpr std::string_view kCanaryRecord = "canary";
constexpr std::size_t kCanaryBatchBytes = 256;
// The produce timeout, which covers waiting for room in the frame ring and for replicas.
constexpr Nanos kCanaryTimeout = kSecond;
// The retry delay if another node created the topic first. This node will see the topic shortly.
constexpr Nanos kCanaryTopicAgainAfter = 10 * kMillisecond;
// The controller may not know yet that a new Raft group has started. Fast retries would add surplus
// partitions to the other Raft groups.
constexpr Nanos kCanaryPartitionsAgainAfter = kSecond;
// Limits scans of the waiting calls. Thousands may wait for a stalled Raft group while the others serve
// clients.
constexpr Nanos kCanaryLookEvery = kMillisecond;

const catalog::PartitionAssignment* canary_partition(const TopicView* topic, RaftGroupId group) {
  if (topic == nullptr) return nullptr;
  const auto& all = topic->topic->partitions;
  const auto found = std::ranges::find(all, group, &catalog::PartitionAssignment::group);
  return found == all.end() ? nullptr : &*found;
}

// Returns the outcome for which the call still waits, or null. The Raft group may be newer than the call.
CanaryOutcome* awaited(CanaryCall& call, RaftGroupId group) {
  CanaryOutcomes& outcomes = call.shared->outcomes;
  if (group.value() >= outcomes.size()) return nullptr;
  CanaryOutcome& outcome = outcomes[group.value()];
  return outcome.wanted && !outcome.known ? &outcome : nullptr;
}

}  // namespace

void commit_canaries(Router& router, CanaryOutcomes wanted, Nanos time_limit,
                     std::function<void(CanaryOutcomes)> then) {
  call_every_core<CanaryCall, &Canaries::enqueue>(
      router, CanaryCall::Shared{std::move(wanted), time_limit},
      [next = std::move(then)](CanaryCall::Shared& shared, const auto&) {
        for (CanaryOutcome& outcome : shared.outcomes) {  // no core has a replica of these Raft groups
          if (outcome.wanted && !std::exchange(outcome.known, true))
            outcome.code = wire::ErrorCode::not_leader_or_follower;
        }
        next(std::move(shared.outcomes));
      });
}

// A canary lives until the next one is sent, because the produce path may access it after completing it.
struct Canaries::Canary : ProduceCall {
  explicit Canary(RaftGroupId id) : group(id) {}

  RaftGroupId group;
  bool landed = false;
  ProduceItem event;
  std::array<std::byte, kCanaryBatchBytes> bytes{};
};

Canaries::Canaries(CoreContext& context)
    : context_(context), canaries_(context.options().groups_capacity()) {}

Canaries::~Canaries() = default;

std::uint32_t Canaries::do_work(Nanos now) {
  if (waiting_.empty() || (!any_update_ && now < look_at_)) return 0;
  any_update_ = false;
  look_at_ = now + kCanaryLookEvery;
  look_after(now);
  return reply_to_finished(context_.router(), waiting_,
                           [&](CanaryCall& call) { return finished(call, now); });
}

void Canaries::enqueue(CanaryCall& call) {
  call.asked = context_.env().clock.now();
  waiting_.push_back(call);
  any_update_ = true;
}

// --- canary records --------------------------------------------------------------------------------

void Canaries::look_after(Nanos now) {
  if (context_.shutting_down()) return;
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    if (waiting_.find_if([group](CanaryCall& each) { return awaited(each, group->id()) != nullptr; }) !=
        nullptr)
      look_after(*group, now);
  }
}

void Canaries::look_after(const replica::RaftGroup& replica, Nanos now) {
  const RaftGroupId group = replica.id();
  const Canary* const last = canaries_[group.value()].get();
  if (last != nullptr && !last->landed) return;
  if (!replica.leading()) return settle(group, {.code = wire::ErrorCode::not_leader_or_follower});
  const TopicView* const topic = context_.cluster().find(wire::kCanaryTopic);
  const catalog::PartitionAssignment* const partition = canary_partition(topic, group);
  if (partition == nullptr) return make_partitions(now);
  send(group, *topic, partition->id, now);
}

void Canaries::send(RaftGroupId group, const TopicView& topic, PartitionId partition, Nanos now) {
  auto& place = canaries_[group.value()];
  place = std::make_unique<Canary>(group);
  Canary& canary = *place;
  wire::BatchBuilder builder(canary.bytes);
  const bool fits =
      builder.append(context_.router().time(), {}, wire::NullableBytes(as_bytes(kCanaryRecord)));
  ESC_ASSERT(fits);
  canary.event.partition = partition;
  canary.event.group = group;
  canary.event.batch = builder.finish();
  canary.event.arrived_bytes = canary.event.batch.size();
  canary.event.record_count = 1;
  canary.event.replicas_min = static_cast<std::uint32_t>(topic.settings.min_insync_replicas);
  canary.first = &canary.event;
  canary.started = now;
  canary.deadline = now + kCanaryTimeout;
  context_.router().call<&ProduceQueue::run, &Canaries::landed>(context_.router().self(), canary);
}

void Canaries::landed(Canary& canary) {
  canary.landed = true;
  const Nanos took = context_.env().clock.now() - canary.started;
  // This gives `esctl cluster slow` latency samples even on an idle cluster.
  context_.metrics().produce_latency.record(static_cast<std::uint64_t>(took));
  settle(canary.group, {.code = canary.event.code,
                        .failure = canary.event.reason == nullptr ? "" : canary.event.reason,
                        .took = took});
}

// Gives the outcome to all waiting calls. They are replied to in the next event loop iteration.
void Canaries::settle(RaftGroupId group, CanaryOutcome outcome) {
  any_update_ = true;
  outcome.wanted = outcome.known = true;
  waiting_.for_each([&](CanaryCall& each) {
    if (CanaryOutcome* const told = awaited(each, group)) *told = outcome;
  });
}

bool Canaries::finished(CanaryCall& call, Nanos now) {
  const bool over = now - call.asked >= call.shared->time_limit || context_.shutting_down();
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    CanaryOutcome* const outcome = awaited(call, group->id());
    if (outcome == nullptr) continue;
    if (!over) return false;
    outcome->known = true;
    outcome->code = wire::ErrorCode::request_timed_out;
    outcome->took = now - call.asked;
  }
  return true;
}

// --- the canary topic ------------------------------------------------------------------------------

void Canaries::make_partitions(Nanos now) {
  if (making_ || now < make_again_at_ || !context_.cluster().current()) return;
  const TopicView* const topic = context_.cluster().find(wire::kCanaryTopic);
  const auto in_use = catalog::groups_in_use(
      context_.cluster().catalog(), context_.options(),
      [this](RaftGroupId id) { return context_.router().group_table().had_leader(id); });
  const auto missing = static_cast<std::int32_t>(std::ranges::count_if(in_use, [&](RaftGroupId group) {
    return canary_partition(topic, group) == nullptr && !context_.cluster().catalog().is_new_child(group);
  }));
  if (missing == 0) return;  // the Raft group has only just started
  auto call = std::make_unique<AdminCall>();
  call->automatic = true;
  if (topic == nullptr) {
    catalog::CreateTopic admin_request{.topic = std::string(wire::kCanaryTopic), .partitions = missing};
    for (const auto& [key, value] : wire::kCanarySettings)
      admin_request.settings.emplace_back(std::string(key), std::string(value));
    call->admin_requests.emplace_back(std::move(admin_request));
  } else {
    const auto existing = static_cast<std::int32_t>(topic->topic->partitions.size());
    call->admin_requests.emplace_back(
        catalog::AddPartitions{.topic = std::string(wire::kCanaryTopic), .total = existing + missing});
  }
  call->finish = &with_component<&Canaries::made>;
  making_ = true;
  submit_admin_call(context_, std::move(call));
}

// Handles the outcome of make_partitions(). Losing the race against another node is not an error.
void Canaries::made(const AdminCall& call) {
  const catalog::AdminOutcome& outcome = call.admin_requests[0].outcome;
  making_ = false;
  any_update_ = true;
  const bool is_done = outcome.code == wire::ErrorCode::none;
  make_again_at_ =
      context_.env().clock.now() + (is_done ? kCanaryPartitionsAgainAfter : kCanaryTopicAgainAfter);
  const bool by_another = outcome.code == wire::ErrorCode::topic_already_exists ||
                          outcome.code == wire::ErrorCode::invalid_partitions;
  if (is_done || by_another) return;
  const TopicView* const topic = context_.cluster().find(wire::kCanaryTopic);
  for (const replica::RaftGroup* const group : context_.local_groups()) {
    if (canary_partition(topic, group->id()) != nullptr) continue;
    settle(group->id(),
           {.code = outcome.code, .failure = "cannot create the canary topic: " + outcome.message});
  }
}

}  // namespace esc::broker
