#include "admin_queue.h"

#include <algorithm>
#include <map>
#include <span>

#include "esc/catalog/node_settings.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/validation.h"
#include "esc/replica/forced_reconfiguration.h"

namespace esc::controller {
namespace {

bool changes_cleanup(const Host& host, const catalog::SettingsChange& wanted) {
  return host.options.nodes.size() > 1 &&
         (wanted.replaces_all ||
          std::ranges::any_of(wanted.changes, catalog::is_about_cleanup, &catalog::ConfigChange::key));
}

// Returns true if the request may have revoked a permission of a client, or that of a node to delete records.
// This includes a request that found nothing to remove, because a retry after a lost response must also wait
// until the revocation is in effect.
bool revokes(const Host& host, const catalog::CatalogRequest& admin_request) {
  const bool is_gone = admin_request.outcome.code == wire::ErrorCode::resource_not_found;
  if (admin_request.outcome.code != wire::ErrorCode::none && !is_gone) return false;
  // Creating a user shuts out token clients with the same name, and creating a locked user also shuts out
  // mTLS clients. Joining a user group can activate DENY ACLs.
  if (const auto* const user = std::get_if<catalog::ChangeUser>(&admin_request.asked)) {
    return user->existing != catalog::ChangeUser::Existing::rejected || host.accepts_tokens ||
           user->locked == catalog::FlagChange::yes || user->changes_groups();
  }
  if (const auto* const rules = std::get_if<catalog::ChangeAcls>(&admin_request.asked)) {
    return !rules->removed.empty() || rules->added.empty() ||
           std::ranges::any_of(
               rules->added, [](const auth::Acl& rule) { return rule.permission == auth::Permission::deny; });
  }
  if (const auto* const settings = std::get_if<catalog::ConfigureOwner>(&admin_request.asked)) {
    return std::ranges::any_of(settings->wanted.changes, catalog::is_about_access,
                               &catalog::ConfigChange::key) ||
           (settings->owner.type == catalog::SettingsOwner::kNode && changes_cleanup(host, settings->wanted));
  }
  if (const auto* const settings = std::get_if<catalog::ConfigureTopic>(&admin_request.asked))
    return changes_cleanup(host, settings->wanted);
  return std::holds_alternative<catalog::RemoveUser>(admin_request.asked);
}

bool depends_on_group_count(const catalog::CatalogRequest& admin_request) {
  return std::holds_alternative<catalog::CreateTopic>(admin_request.asked) ||
         std::holds_alternative<catalog::CopyTopic>(admin_request.asked) ||
         std::holds_alternative<catalog::RaiseRaftGroupCount>(admin_request.asked) ||
         std::holds_alternative<catalog::SplitRaftGroup>(admin_request.asked);
}

bool changes_placements(const catalog::CatalogRequest& admin_request) {
  return std::holds_alternative<catalog::MoveReplicas>(admin_request.asked) ||
         std::holds_alternative<catalog::RaiseRaftGroupCount>(admin_request.asked) ||
         std::holds_alternative<catalog::SplitRaftGroup>(admin_request.asked);
}

std::map<RaftGroupId, PartitionId> reported_partition_max(const Host& host, Term term) {
  std::map<RaftGroupId, PartitionId> highest;
  if (!replica::was_forced_between(Term(0), term)) return highest;
  for (const auto& [node, report] : host.reports()) {
    for (const catalog::LedGroup& led : report.led)
      highest[led.group] = std::max(highest[led.group], led.partition_max);
  }
  return highest;
}

void drop_half(catalog::CatalogCommand& command) {
  auto* const acls = std::get_if<catalog::command::ChangeAcls>(&command);
  if (acls != nullptr && acls->added.size() > 1) acls->added.resize(acls->added.size() / 2);
}

void prepare(AdminBatch& batch) {
  batch.cursor = batch.committed = batch.expected = 0;
  batch.term = Term(0);
  batch.lost_leadership_at = 0;
  batch.settle_rejected();
  batch.depends_on_group_count = std::ranges::any_of(batch.admin_requests, depends_on_group_count);
  batch.changes_placements = std::ranges::any_of(batch.admin_requests, changes_placements);
}

}  // namespace

void AdminQueue::enqueue(AdminBatch& batch) {
  prepare(batch);
  batches_.push_back(batch);
}

void AdminQueue::enqueue_first(AdminBatch& batch) {
  prepare(batch);
  batches_.push_front(batch);
}

bool AdminQueue::between_batches() {
  return batches_.empty() ||
         (batches_.front().cursor == 0 && !batches_.front().asking && !batches_.front().was_applied);
}

bool AdminQueue::proposes_placement() {
  if (batches_.empty() || !group_.leading()) return false;
  const AdminBatch& batch = batches_.front();
  return batch.term == group_.term() && batch.last_index > master_.applied() && batch.changes_placements;
}

std::uint32_t AdminQueue::do_work(Nanos now, Index known, Preconditions met) {
  const std::uint32_t replied = reply_to_delayed(now, known) + resume_parked(now);
  if (replied > 0 || batches_.empty() || batches_.front().asking) return replied;
  AdminBatch& batch = batches_.front();
  if (!batch.was_applied) {
    if (batch.cursor == 0 && !batch.still_allowed()) batch.reject_outdated();
    if (group_.leading() && (batch.term == Term(0) || batch.term == group_.term())) {
      batch.term = group_.term();
      if (!met.policy_settled && batch.cursor == 0) return 0;
      if (!met.sized && batch.depends_on_group_count) return 0;
      if (!met.nodes_committed && batch.changes_placements) return 0;
      if (upgrade_.initial_level_pending() || !propose(batch, now)) return 0;
    } else {
      if (!settle_last(batch, now)) return 0;
      if (hand_over(batch, now)) return 1;
      reject_rest(batch);
    }
    batch.was_applied = true;
  }
  if (batch.last_index > known || !known_everywhere(batch, now)) return 0;
  batches_.pop_front();
  note_delays(batch, batch.admin_requests.size(), now);
  reply(batch);
  return 1;
}

// --- delayed replies -------------------------------------------------------------------------------

// Notes for what the reply must wait, given that the first `admin_requests` entries are applied.
void AdminQueue::note_delays(AdminBatch& batch, std::size_t admin_requests, Nanos now) const {
  if (batch.validate_only) return;
  const auto applied = std::span(batch.admin_requests).first(admin_requests);
  const auto is_unconfirmed = [this](const auto& each) {
    return !fences_.unconfirmed(each, master_.fence()).empty();
  };
  if (host_.injected_bug != InjectedBug::fence_not_awaited && std::ranges::any_of(applied, is_unconfirmed)) {
    batch.fence = master_.fence();
    batch.fence_deadline = now + Fences::kTimeout;
  }
  if (host_.injected_bug == InjectedBug::revoked_early ||
      std::ranges::none_of(applied, [this](const auto& each) { return revokes(host_, each); }))
    return;
  batch.revoked_at = host_.env.clock.since_boot();
  // An earlier change may have removed the permission, and other nodes may not have applied it yet.
  batch.last_index = std::max(batch.last_index, master_.applied());
}

void AdminQueue::reply(AdminBatch& batch) {
  if (!batch.delays_response()) return batch.complete();
  delayed_.push_back(batch);
}

bool AdminQueue::is_confirmed(AdminBatch& batch) const {
  if (batch.fence == Fence(0)) return true;
  while (batch.confirmed < batch.admin_requests.size() &&
         fences_.unconfirmed(batch.admin_requests[batch.confirmed], batch.fence).empty())
    ++batch.confirmed;
  return batch.confirmed == batch.admin_requests.size();
}

std::uint32_t AdminQueue::reply_to_delayed(Nanos now, Index known) {
  std::uint32_t replied = 0;
  delayed_.for_each([&](AdminBatch& batch) {
    const bool leases_ended = batch.revoked_at == 0 || holds_everywhere(batch, known);
    const bool confirmed = is_confirmed(batch);
    if (!host_.shutting_down() && (!leases_ended || (!confirmed && now < batch.fence_deadline))) return;
    for (std::size_t i = 0; i < batch.admin_requests.size(); ++i) {
      catalog::CatalogRequest& admin_request = batch.admin_requests[i];
      if (!confirmed && i >= batch.confirmed) fences_.reject_unconfirmed(admin_request, batch.fence);
      if (leases_ended || !revokes(host_, admin_request)) continue;
      admin_request.reject(
          wire::ErrorCode::request_timed_out,
          "the change was applied, but this node is shutting down; an isolated node may use the "
          "previous state for up to 6 seconds");
    }
    ++replied;
    batch.unlink();
    batch.complete();
  });
  return replied;
}

// Returns true if every node has applied the change or no longer has a lease from before it. A removed node
// can still be running with its last lease.
bool AdminQueue::holds_everywhere(const AdminBatch& batch, Index known) const {
  const Nanos now = host_.env.clock.since_boot();
  if (now >= batch.revoked_at + CatalogLease::kOver) return true;
  if (batch.last_index > known) return false;
  const auto holds = [&](NodeId id) {
    return id == host_.options.node || catalog_progress_.knows(id, batch.last_index) ||
           leases_.are_over(id, batch.revoked_at, now);
  };
  return std::ranges::all_of(catalog::listed_nodes(master_, host_.options), holds, &NodeRecord::node) &&
         std::ranges::all_of(master_.nodes().removed, holds);
}

// --- proposals -------------------------------------------------------------------------------------

catalog::ValidationContext AdminQueue::validation_context(const AdminBatch& batch) const {
  return {.options = host_.options,
          .file_options = host_.file_options,
          .token_may_administer = host_.accepts_tokens && !host_.options.administrator_groups.empty(),
          .level = group_.level(),
          .now = host_.time(),
          .groups_in_use = catalog::groups_in_use(master_, host_.options, host_.had_leader),
          .had_leader = host_.had_leader,
          .partition_max = reported_partition_max(host_, group_.term()),
          .reports = host_.reports,
          .prng = host_.env.prng,
          .on_limit = [this, &batch](catalog::Limit limit, const std::string& subject) {
            if (!batch.validate_only) host_.count_rejection(limit, subject);
          }};
}

// Proposes the admin requests one at a time, validating each after the previous one is applied. Returns true
// when all outcomes are final.
bool AdminQueue::propose(AdminBatch& batch, Nanos now) {
  if (batch.validate_only && master_.applied() >= batch.last_index) validate(batch);
  while (master_.applied() >= batch.last_index) {
    batch.committed = std::max(batch.committed, batch.expected);
    if (batch.cursor == batch.admin_requests.size()) return stands(batch);
    catalog::CatalogRequest& admin_request = batch.admin_requests[batch.cursor];
    std::optional<catalog::CatalogCommand> command;
    if (!admin_request.settled)
      command = catalog::validate_request(validation_context(batch), master_, admin_request);
    if (command && host_.injected_bug == InjectedBug::half_a_change) drop_half(*command);
    if (const catalog::DeletedTopic* const predecessor = command ? fences_.predecessor(*command) : nullptr) {
      if (park(batch, *predecessor, now)) return false;
      fences_.reject_creation(admin_request, *predecessor);
    } else if (command) {
      fences_.add_fence(admin_request, *command);
      const auto index =
          group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(*command));
      if (!index && index.error() == Errc::busy) return false;  // retry in the next iteration
      if (index) {
        batch.last_index = *index;
        batch.expected = batch.cursor + 1;
      } else {
        admin_request.reject(wire::ErrorCode::not_controller,
                             "Raft group 0 cannot accept changes: " + std::string(to_string(index.error())));
      }
    }
    ++batch.cursor;
  }
  return false;
}

bool AdminQueue::park(AdminBatch& batch, const catalog::DeletedTopic& predecessor, Nanos now) {
  if (batch.fence_deadline == 0) batch.fence_deadline = now + Fences::kTimeout;
  if (batch.automatic || now >= batch.fence_deadline || host_.shutting_down()) return false;
  for (std::size_t i = 0; i < batch.committed; ++i) batch.admin_requests[i].settled = true;
  batch.predecessor = predecessor.id;
  parked_.push_back(batches_.pop_front());
  return true;
}

std::uint32_t AdminQueue::resume_parked(Nanos now) {
  std::uint32_t resumed = 0;
  parked_.for_each([&](AdminBatch& batch) {
    if (master_.find_deleted(batch.predecessor) != nullptr && now < batch.fence_deadline &&
        group_.leading() && !host_.shutting_down())
      return;
    if (!batch.still_allowed()) batch.reject_outdated();
    batch.unlink();
    batches_.push_back(batch);
    ++resumed;
  });
  return resumed;
}

// Handles a validate_only batch. The changes are applied to a copy of the catalog, so that each request sees
// the effects of the earlier ones.
void AdminQueue::validate(AdminBatch& batch) {
  const catalog::ValidationContext context = validation_context(batch);
  std::optional<catalog::Catalog> copy;
  while (batch.cursor < batch.admin_requests.size()) {
    catalog::CatalogRequest& admin_request = batch.admin_requests[batch.cursor++];
    if (admin_request.settled) continue;
    const auto command = catalog::validate_request(context, copy ? *copy : master_, admin_request);
    if (!command || batch.cursor == batch.admin_requests.size()) continue;
    if (!copy) copy = master_;
    copy->apply(copy->applied().next(), catalog::encode(*command));
  }
}

bool AdminQueue::stands(AdminBatch& batch) {
  if (batch.committed == batch.admin_requests.size()) return true;
  batch.asking = true;
  batch.led.context = &batch;
  batch.led.done = [](replica::CommitWaiter& waiter, Errc code) {
    AdminBatch& asked = *static_cast<AdminBatch*>(waiter.context);
    asked.asking = false;
    if (code == Errc::ok) asked.committed = asked.admin_requests.size();
  };
  group_.confirm_leadership(batch.led);
  return !batch.asking && batch.committed == batch.admin_requests.size();
}

// Resolves the last proposal after a loss of leadership, and returns false while it must wait. Once an entry
// of the new leader is committed locally, the catalog shows whether the proposal survived. If it did, the
// outcomes up to it are final. The remaining requests are reopened for the new leader.
bool AdminQueue::settle_last(AdminBatch& batch, Nanos now) {
  if (batch.expected > batch.committed) {
    catalog::CatalogRequest& last = batch.admin_requests[batch.expected - 1];
    if (batch.lost_leadership_at == 0) batch.lost_leadership_at = now;
    const bool patient = now - batch.lost_leadership_at < kLeaderTimeout && !host_.shutting_down() &&
                         !(batch.automatic && group_.leader() == NodeId(0));
    if (!group_.caught_up() && patient) return false;
    const bool forgets = host_.injected_bug == InjectedBug::last_change_forgotten;
    if (!group_.caught_up()) {
      last.reject(
          wire::ErrorCode::request_timed_out,
          "this node lost leadership before the change was confirmed; check whether the change was applied");
      last.settled = true;
    } else if (catalog::is_reflected_in_catalog(master_, last) && !forgets) {
      batch.committed = batch.expected;
    }
    batch.expected = batch.committed;
  }
  for (std::size_t i = batch.committed; i < batch.admin_requests.size(); ++i) {
    if (!batch.admin_requests[i].settled) batch.admin_requests[i].reopen();
  }
  return true;
}

// Automatic topic creation is not forwarded while there is no leader.
bool AdminQueue::hand_over(AdminBatch& batch, Nanos now) {
  if (!batch.forward) return false;
  if (batch.automatic && group_.leader() == NodeId(0)) return false;
  for (std::size_t i = 0; i < batch.committed; ++i) batch.admin_requests[i].settled = true;
  note_delays(batch, batch.committed, now);
  batch.last_index = master_.applied();
  batches_.pop_front();
  batch.forward();
  return true;
}

// Rejects the remaining requests with NOT_CONTROLLER (41), which guarantees that they were not applied and
// never will be.
void AdminQueue::reject_rest(AdminBatch& batch) {
  for (std::size_t i = batch.committed; i < batch.admin_requests.size(); ++i) {
    catalog::CatalogRequest& admin_request = batch.admin_requests[i];
    if (!admin_request.settled)
      admin_request.reject(wire::ErrorCode::not_controller, std::string(kNotController));
  }
  batch.last_index = batch.committed == 0 ? Index(0) : master_.applied();
}

// Returns true if the change has reached every connected node that reports its progress in time.
bool AdminQueue::known_everywhere(AdminBatch& batch, Nanos now) {
  if (batch.last_index == Index(0)) return true;
  if (batch.known_since == 0) batch.known_since = now;
  return std::ranges::all_of(catalog::listed_nodes(master_, host_.options), [&](const NodeRecord& node) {
    const NodeId id = node.node;
    return id == host_.options.node || !host_.linked(id) ||
           catalog_progress_.has(id, batch.last_index, batch.known_since, now);
  });
}

}  // namespace esc::controller
