#include "raft_group_growth.h"

#include <algorithm>

#include "esc/broker/lifecycle.h"
#include "esc/replica/absent_replica.h"
#include "esc/replica/new_replica.h"
#include "replica_moves.h"

namespace esc::shard {
namespace {

constexpr Nanos kCreateRetryInterval = 5 * kSecond;
constexpr std::uint64_t kIncarnationStream = 0x67726f77;

}  // namespace

RaftGroupGrowth::RaftGroupGrowth(Node& node, obs::LogSource log)
    : node_(node),
      shard_(*node.shards().front()),
      log_(log),
      opened_(shard_.placement().size()),
      placement_(shard_.placement()),
      prng_(Prng(shard_.options().seed).fork(kIncarnationStream)),
      calls_(node.mesh().cores()) {
  run = [](SideCall& call) {
    auto& self = static_cast<RaftGroupGrowth&>(call);
    self.created_ = self.create_files();
  };
  done = [](SideCall& call, broker::Broker&) { --static_cast<RaftGroupGrowth&>(call).pending_; };
}

// A Raft group without a placement gets partitions only after all nodes have opened it. Therefore only a node
// that is new, or that has lost data, restarts here.
bool RaftGroupGrowth::check_catalog() {
  const catalog::Catalog& catalog = broker::committed_catalog(shard_.broker());
  catalog::RaftGroupCount count = catalog.groups();
  if (count.groups == 0) return true;
  if (count.groups - count.later == shard_.options().broker.first_groups() &&
      catalog.groups_used() <= RaftGroupId(opened_))
    return true;
  if (step_ == Step::open) return false;  // a new replica already runs, and the other cores reply soon
  if (opens_without_restart(catalog)) return false;
  // A start creates an empty replica, which must not take the place of a child.
  if (catalog.split() != nullptr && count.groups > opened_) count = {count.groups - 1, count.later - 1};
  node_.control().restart_with(
      count, "the cluster has " + std::to_string(count.groups) + " Raft groups, but this node has opened " +
                 std::to_string(opened_) + "; the node restarts to open all of them");
  return false;
}

// Marking Raft groups as awaited takes only a few syncs, for which core 0 can wait.
bool RaftGroupGrowth::opens_without_restart(const catalog::Catalog& catalog) const {
  const catalog::RaftGroupCount count = catalog.groups();
  if (count.groups - count.later != shard_.options().broker.first_groups() || stopping() ||
      (!busy() && !created_))
    return false;
  for (RaftGroupId id(opened_); id.value() < count.groups; ++id) {
    if (catalog.placement(id) == nullptr) return false;
  }
  return true;
}

std::uint32_t RaftGroupGrowth::do_work(Nanos now) {
  if (busy() || (stopping() && step_ != Step::open)) return 0;
  switch (step_) {
    case Step::idle: return begin_reassignment() || begin(now) ? 1 : 0;
    case Step::create:
      if (created_) {
        send_to_cores(Step::announce);
      } else {
        on_files_failed(now);
      }
      break;
    case Step::announce: send_to_cores(Step::open); break;
    case Step::open:
      step_ = Step::idle;
      if (std::exchange(opened_, target_.groups) != target_.groups)
        log_.info("raft_groups_opened", {{"groups", opened_}});
      break;
  }
  return 1;
}

bool RaftGroupGrowth::begin_reassignment() {
  if (reassigned_.empty()) return false;
  // A failed attempt to add Raft groups starts over, because its WALs belong to the cores that it chose.
  placement_ = shard_.placement();
  wals_.clear();
  const broker::CoreContext& context = shard_.broker().context();
  target_ = {.groups = opened_, .later = context.options().later_groups};
  awaited_ = std::exchange(reassigned_, {});
  for (const RaftGroupId id : awaited_) shard_.relieve(placement_, id, context.cluster().catalog());
  send_to_cores(Step::announce);
  return true;
}

bool RaftGroupGrowth::begin(Nanos now) {
  const catalog::Catalog& catalog = broker::committed_catalog(shard_.broker());
  const catalog::RaftGroupCount count = catalog.groups();
  if (count.groups <= opened_ || now < retry_at_ ||
      count.groups - count.later != shard_.options().broker.first_groups() ||
      !node_.control().all_recovered.load(std::memory_order_acquire))
    return false;
  target_ = count;
  awaited_.clear();
  for (RaftGroupId id(opened_); id.value() < target_.groups; ++id) {
    if (catalog.placement(id) != nullptr) awaited_.insert(id);
  }
  placement_.extend(target_.groups, shard_.leader_share());
  for (const RaftGroupId id : awaited_) shard_.relieve(placement_, id, catalog);
  wals_.resize(target_.groups);
  step_ = Step::create;
  const auto replicas = static_cast<std::uint32_t>(target_.groups - opened_ - awaited_.size());
  created_ = replicas == 0 ? Status() : shard_.group_manager().check_space(replicas);
  if (!created_) return true;
  pending_ = 1;
  shard_.run_on_side_thread(node_.control().file_thread, *this);
  return true;
}

// The number is saved only after the large files exist, because the next start could not do without them.
Status RaftGroupGrowth::create_files() {
  const auto manager = [this](RaftGroupId id) -> const RaftGroupManager& {
    return node_.shards()[placement_.core_of(id).value()]->group_manager();
  };
  // The marks come first, because a later failure may restart the node.
  for (const RaftGroupId id : awaited_) {
    wals_[id.value()].reset();
    Status status = replica::begin_awaiting(node_.files(), manager(id).options_of(id).data_directory);
    if (!status) return status;
  }
  for (RaftGroupId id(opened_); id.value() < target_.groups; ++id) {
    if (wals_[id.value()] != nullptr || awaited_.contains(id)) continue;
    if (stopping()) return fail(Errc::busy, "the node is shutting down");
    auto wal = manager(id).create_files(id);
    if (!wal) return std::unexpected(wal.error());
    wals_[id.value()] = std::move(*wal);
  }
  Status status = node_.control().save_group_count(target_);
  for (RaftGroupId id(opened_); status && id.value() < target_.groups; ++id) {
    if (awaited_.contains(id)) continue;
    status =
        replica::create_incarnation(node_.files(), prng_, manager(id).options_of(id), /*may_bootstrap=*/true);
  }
  return status;
}

void RaftGroupGrowth::on_files_failed(Nanos now) {
  step_ = Step::idle;
  retry_at_ = now + kCreateRetryInterval;
  const Error& error = created_.error();
  if (error.code == Errc::already_exists)
    return node_.control().restart_with(target_, error.message + "; the node restarts to recover it");
  log_.warn("raft_groups_not_opened",
            {{"cause", error.message},
             {"fix", "free disk space or correct the cause; the node retries every 5 seconds"}});
}

void RaftGroupGrowth::send_to_cores(Step step) {
  step_ = step;
  pending_ = static_cast<std::uint32_t>(calls_.size());
  for (CoreId core(0); core.value() < calls_.size(); ++core) {
    CoreCall& sent = calls_[core.value()];
    sent.growth = this;
    shard_.broker().context().router().call<&on_core_call, &on_core_reply>(core, sent);
  }
}

void RaftGroupGrowth::on_core_call(broker::CoreContext& target, CoreCall& call) {
  call.growth->run_on_core(*call.growth->node_.shards()[call.target.value()]);
  target.router().reply(call);
}

void RaftGroupGrowth::run_on_core(Shard& shard) {
  if (step_ == Step::announce) return shard.raise_group_count(target_, placement_);
  std::vector<RaftGroupId> ids = placement_.groups_of(shard.core());
  for (const RaftGroupId id : ids) {
    if (awaited_.contains(id)) shard.moves().add_absent(id, /*is_final=*/id.value() < opened_);
  }
  std::erase_if(ids, [this](RaftGroupId id) { return id.value() < opened_ || awaited_.contains(id); });
  if (Status status = shard.group_manager().open_new(ids, wals_); !status)
    node_.control().fail(status.error().message);
}

}  // namespace esc::shard
