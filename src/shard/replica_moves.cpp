#include "replica_moves.h"

#include <algorithm>
#include <utility>

#include "esc/catalog/placement.h"
#include "esc/replica/absent_replica.h"
#include "raft_group_growth.h"

namespace esc::shard {
namespace {

constexpr Nanos kMoveLookInterval = 20 * kMillisecond;
constexpr Nanos kMoveRetryInterval = 5 * kSecond;
constexpr std::uint64_t kMoveStream = 0x6d6f7665;

struct ReassignCall : broker::Call, broker::RouterOwned {
  Shard* first_core = nullptr;
  RaftGroupId id;

  static void arrive(broker::CoreContext& target, ReassignCall& call) {
    call.first_core->growth().reassign(call.id);
    target.router().reply(call);
  }
};

}  // namespace

ReplicaMoves::ReplicaMoves(Node& node, Shard& shard, obs::LogSource log)
    : node_(node), shard_(shard), log_(log), prng_(Prng(shard.options().seed).fork(kMoveStream)) {
  on_file_thread = true;
  run = [](SideCall& call) {
    auto& self = static_cast<ReplicaMoves&>(call);
    self.result_ = self.call_ != nullptr ? self.work_on_child() : self.work_on_files();
  };
  done = [](SideCall& call, broker::Broker&) {
    auto& self = static_cast<ReplicaMoves&>(call);
    self.call_ != nullptr ? self.end_child_step() : self.end_file_work();
  };
}

bool ReplicaMoves::busy() const {
  return busy_ ||
         std::ranges::any_of(missing_, [](const auto& entry) { return entry.second.closing != nullptr; });
}

// A replica closes in a later iteration than the one that removes it. By then, the broker has dropped the
// requests of other nodes that waited for it.
std::uint32_t ReplicaMoves::do_work(Nanos now) {
  std::uint32_t work = 0;
  for (auto& [id, missing] : missing_) {
    if (missing.closing != nullptr) work += advance_closing(id, missing, now);
  }
  if (!busy_ && !calls_.empty()) {
    begin_child_step(now);
    ++work;
  }
  if (now < next_look_ || stopping() || !shard_.broker().context().cluster().current()) return work;
  next_look_ = now + kMoveLookInterval;
  close_obsolete();
  if (!busy_) begin_file_work(now);
  return work;
}

void ReplicaMoves::close_obsolete() {
  const auto obsolete = std::ranges::find_if(shard_.groups(), [this](const auto& group) {
    return group->obsolete() && shard_.broker().may_remove_group(group->id());
  });
  if (obsolete == shard_.groups().end()) return;
  const RaftGroupId id = (*obsolete)->id();
  const bool abandoned = (*obsolete)->abandoned();
  Missing& missing =
      missing_[id] = {.closing = shard_.group_manager().take(id), .keeps_data = abandoned, .was_open = true};
  missing.closing->begin_close();
  shard_.broker().remove_group(*missing.closing);
}

std::uint32_t ReplicaMoves::advance_closing(RaftGroupId id, Missing& missing, Nanos now) {
  const std::uint32_t work = missing.closing->do_work(now);
  if (shard_.broker().context().router().uses_replica(id) || !missing.closing->try_close()) return work;
  shard_.group_manager().destroy(std::move(missing.closing));
  shard_.broker().forget_group(id);
  return work + 1;
}

bool ReplicaMoves::is_reserved(RaftGroupId id) const {
  const broker::CoreContext& context = shard_.broker().context();
  const catalog::Catalog& catalog = context.cluster().catalog();
  return id.value() >= std::max(catalog.groups().groups, context.options().first_groups()) ||
         (catalog.is_new_child(id) && released_ != id &&
          shard_.options().group.replica_injected_bug != replica::InjectedBug::blank_child_beside_parent);
}

void ReplicaMoves::begin_file_work(Nanos now) {
  const broker::CoreContext& context = shard_.broker().context();
  const auto next = std::ranges::find_if(missing_, [&](const auto& entry) {
    const auto& [id, missing] = entry;
    return missing.closing == nullptr && now >= missing.retry_at && !is_reserved(id) &&
           (missing.has_files || catalog::is_placed(context.cluster().catalog(), id, context.options().node));
  });
  if (next == missing_.end()) return;
  if (!next->second.has_files && !next->second.stays_on_core && passes_on(next->first)) return;
  id_ = next->first;
  next->second.wal.reset();
  creates_ = !next->second.has_files;
  quarantines_ = next->second.keeps_data;
  result_ = creates_ ? shard_.group_manager().check_space(1) : Status();
  if (!result_) return end_file_work();
  busy_ = true;
  shard_.run_on_side_thread(node_.control().file_thread, *this);
}

// A split sends its calls to the child's core, so that core must not change meanwhile.
bool ReplicaMoves::passes_on(RaftGroupId id) {
  broker::CoreContext& context = shard_.broker().context();
  const catalog::Catalog& catalog = context.cluster().catalog();
  RaftGroupPlacement changed = shard_.placement();
  if (catalog.is_new_child(id) || !shard_.relieve(changed, id, catalog)) return false;
  missing_.erase(id);
  auto call = std::make_unique<ReassignCall>();
  call->first_core = node_.shards().front().get();
  call->id = id;
  context.router().call<&ReassignCall::arrive, &broker::ignore_reply>(CoreId(0), std::move(call));
  return true;
}

Status ReplicaMoves::work_on_files() {
  const replica::RaftGroupOptions options = shard_.group_manager().options_of(id_);
  if (creates_) {
    const io::Env& env = shard_.broker().context().env();
    auto wal = replica::recreate_replica(node_.files(), env.disk, env.clock, prng_, options);
    if (!wal) return std::unexpected(std::move(wal.error()));
    wal_ = std::move(*wal);
    return {};
  }
  if (quarantines_) {
    const std::string cause = "a forced reconfiguration has continued the Raft group without this replica";
    if (Status status = replica::quarantine_replica(node_.files(), options, cause); !status) return status;
  }
  return replica::delete_replica(node_.files(), options, [this] { return stopping(); });
}

void ReplicaMoves::end_file_work() {
  busy_ = false;
  Missing& missing = missing_.at(id_);
  if (!result_) {
    missing.has_files = true;
    missing.retry_at = shard_.broker().context().env().clock.now() + kMoveRetryInterval;
    return report_failure();
  }
  if (!creates_) {
    if (missing.was_open) log_.info("replica_deleted", {{"group", id_}, {"quarantined", missing.keeps_data}});
    missing = {.has_files = false};
    return;
  }
  missing_.erase(id_);
  log_.info("replica_created", {{"group", id_}});
  if (Status status = shard_.group_manager().open_moved(id_, std::move(wal_)); !status)
    node_.control().fail(status.error().message);
}

void ReplicaMoves::report_failure() {
  if (stopping()) return;
  log_.warn("replica_files_failed",
            {{"group", id_},
             {"cause", result_.error().message},
             {"fix", "free disk space or correct the cause; the node retries every 5 seconds"}});
}

// --- the child of a split ---

void ReplicaMoves::begin_child_step(Nanos now) {
  call_ = calls_.front();
  calls_.pop_front();
  id_ = call_->child.child;
  const auto missing = missing_.find(id_);
  const bool is_known = missing != missing_.end() || shard_.group_manager().find(id_) != nullptr;
  if (!is_known || stopping() || now < child_retry_at_) return reply(false);
  if (call_->step == ChildCall::Step::release) {
    released_ = id_;
    return reply(true);
  }
  if (missing != missing_.end()) wal_ = std::move(missing->second.wal);
  result_ = call_->step == ChildCall::Step::prepare ? shard_.group_manager().check_space(1) : Status();
  if (!result_) return end_child_step();
  busy_ = true;
  shard_.run_on_side_thread(node_.control().file_thread, *this);
}

// Leaves `wal_` null if the node has had a replica of the child before.
Status ReplicaMoves::work_on_child() {
  const RaftGroupManager& manager = shard_.group_manager();
  const replica::RaftGroupOptions parent = manager.options_of(call_->parent);
  const replica::RaftGroupOptions child = manager.options_of(id_);
  const bool creates = call_->step == ChildCall::Step::create;
  const auto awaited = replica::is_awaited(node_.files(), child.data_directory);
  if (!awaited) return std::unexpected(awaited.error());
  if (!*awaited) return creates ? replica::discard_child(node_.files(), parent, call_->child) : Status();
  if (wal_ == nullptr) {
    auto wal = manager.create_files(id_);
    if (!wal) return std::unexpected(std::move(wal.error()));
    wal_ = std::move(*wal);
  }
  return creates ? replica::create_child(node_.files(), parent, child, call_->child) : Status();
}

// After any failure but a full disk, only a restart can tell what is durable.
void ReplicaMoves::end_child_step() {
  busy_ = false;
  if (result_ && wal_ != nullptr && call_->step == ChildCall::Step::create) {
    missing_.erase(id_);
    result_ = shard_.group_manager().open_child(id_, std::move(wal_));
    if (!result_) result_.error().code = Errc::io_error;
    if (result_ && call_->campaigns) shard_.group_manager().find(id_)->campaign();
  }
  const bool has_wal = wal_ != nullptr;
  if (has_wal) missing_.at(id_).wal = std::move(wal_);
  if (!result_ && result_.error().code == Errc::no_space) {
    child_retry_at_ = shard_.broker().context().env().clock.now() + kMoveRetryInterval;
    report_failure();
  } else if (!result_) {
    node_.control().fail(result_.error().message);
  }
  // A node that cannot create the child must not count toward the prepared majority.
  reply(result_ && (has_wal || call_->step == ChildCall::Step::create));
}

void ReplicaMoves::reply(bool succeeded) {
  call_->succeeded = succeeded;
  shard_.broker().context().router().reply(*std::exchange(call_, nullptr));
}

}  // namespace esc::shard
