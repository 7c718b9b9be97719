#include "admin_queue.h"

#include <algorithm>
#include <span>

#include "../core/settings.h"
#include "../core/waiting_calls.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/validation.h"
#include "initial_sizing.h"

namespace esc::broker {
namespace {

// Returns true if the request may have revoked a permission. This includes a request that found nothing to
// remove, because a retry after a lost response must also wait until the revocation is in effect.
bool revokes(const BrokerOptions& options, const catalog::CatalogRequest& admin_request) {
  const bool is_gone = admin_request.outcome.code == wire::ErrorCode::resource_not_found;
  if (admin_request.outcome.code != wire::ErrorCode::none && !is_gone) return false;
  // Creating a user shuts out token clients with the same name, and creating a locked user also shuts out
  // mTLS clients. Joining a user group can activate DENY ACLs.
  if (const auto* const user = std::get_if<catalog::ChangeUser>(&admin_request.asked)) {
    return user->existing != catalog::ChangeUser::Existing::rejected || options.tokens != nullptr ||
           user->locked == catalog::FlagChange::yes || user->changes_groups();
  }
  if (const auto* const rules = std::get_if<catalog::ChangeAcls>(&admin_request.asked)) {
    return !rules->removed.empty() || rules->added.empty() ||
           std::ranges::any_of(
               rules->added, [](const auth::Acl& rule) { return rule.permission == auth::Permission::deny; });
  }
  if (const auto* const settings = std::get_if<catalog::ConfigureOwner>(&admin_request.asked))
    return std::ranges::any_of(settings->wanted.changes, catalog::is_about_access,
                               &catalog::ConfigChange::key);
  return std::holds_alternative<catalog::RemoveUser>(admin_request.asked);
}

bool depends_on_group_count(const catalog::CatalogRequest& admin_request) {
  return std::holds_alternative<catalog::CreateTopic>(admin_request.asked) ||
         std::holds_alternative<catalog::RaiseRaftGroupCount>(admin_request.asked);
}

void drop_half(catalog::CatalogCommand& command) {
  auto* const acls = std::get_if<catalog::command::ChangeAcls>(&command);
  if (acls != nullptr && acls->added.size() > 1) acls->added.resize(acls->added.size() / 2);
}

Limit limit_of(catalog::Limit limit) {
  switch (limit) {
    case catalog::Limit::topics: return Limit::topics;
    case catalog::Limit::partitions: return Limit::partitions;
    case catalog::Limit::users: return Limit::users;
    case catalog::Limit::acls: return Limit::acls;
    case catalog::Limit::quotas: return Limit::quotas;
    case catalog::Limit::settings: return Limit::settings;
  }
  ESC_UNREACHABLE("limit of the catalog");
}

}  // namespace

void AdminQueue::enqueue(AdminCall& call) {
  call.cursor = call.committed = call.expected = 0;
  call.term = Term(0);
  call.lost_leadership_at = 0;
  for (catalog::CatalogRequest& admin_request : call.admin_requests)
    admin_request.settled = admin_request.settled || admin_request.outcome.code != wire::ErrorCode::none;
  calls_.push_back(call);
}

std::uint32_t AdminQueue::do_work(Nanos now, Index known, bool sized) {
  const std::uint32_t replied = reply_to_revocations(known);
  if (replied > 0 || calls_.empty() || calls_.front().asking) return replied;
  AdminCall& call = calls_.front();
  if (!call.was_applied) {
    if (call.cursor == 0 && !still_allowed(context_, call)) reject_outdated(call);
    if (group_.leading() && (call.term == Term(0) || call.term == group_.term())) {
      call.term = group_.term();
      if (!sized && std::ranges::any_of(call.admin_requests, depends_on_group_count)) return 0;
      if (upgrade_.initial_level_pending() || !propose(call)) return 0;
    } else {
      if (!settle_last(call, now)) return 0;
      if (hand_over(call)) return 1;
      reject_rest(call);
    }
    call.was_applied = true;
  }
  if (call.last_index > known || !known_everywhere(call, now)) return 0;
  calls_.pop_front();
  note_revocations(call, call.admin_requests.size());
  reply(call);
  return 1;
}

// --- revocations -----------------------------------------------------------------------------------

// Marks the call as a revocation if one of its first `admin_requests` entries, which are applied, revokes a
// permission.
void AdminQueue::note_revocations(AdminCall& call, std::size_t admin_requests) const {
  const BrokerOptions& options = context_.options();
  if (call.validate_only || options.injected_bug == InjectedBug::revoked_early) return;
  if (std::ranges::none_of(
          std::span(call.admin_requests).first(admin_requests),
          [&](const catalog::CatalogRequest& admin_request) { return revokes(options, admin_request); }))
    return;
  call.revoked_at = context_.env().clock.since_boot();
  // An earlier change may have removed the permission, and other nodes may not have applied it yet.
  call.last_index = std::max(call.last_index, master_.applied());
}

void AdminQueue::reply(AdminCall& call) {
  if (call.revoked_at == 0) return context_.router().reply(call);
  revocations_.push_back(call);
}

std::uint32_t AdminQueue::reply_to_revocations(Index known) {
  return poll_waiting_calls(revocations_, [&](AdminCall& call) {
    if (!holds_everywhere(call, known)) {
      if (!context_.shutting_down()) return false;
      for (catalog::CatalogRequest& admin_request : call.admin_requests) {
        if (!revokes(context_.options(), admin_request)) continue;
        admin_request.reject(
            wire::ErrorCode::request_timed_out,
            "the change was applied, but this node is shutting down; an isolated node may use the "
            "previous state for up to 6 seconds");
      }
    }
    context_.router().reply(call);
    return true;
  });
}

// Returns true if every node has applied the change or no longer has a lease from before it.
bool AdminQueue::holds_everywhere(const AdminCall& call, Index known) const {
  const Nanos now = context_.env().clock.since_boot();
  if (now >= call.revoked_at + AuthorizationLease::kOver) return true;
  if (call.last_index > known) return false;
  return std::ranges::all_of(context_.cluster().nodes(), [&](const NodeView& node) {
    const NodeId id = node.record.node;
    return id == context_.options().node || catalog_progress_.knows(id, call.last_index) ||
           leases_.are_over(id, call.revoked_at, now);
  });
}

// --- proposals -------------------------------------------------------------------------------------

catalog::ValidationContext AdminQueue::validation_context(const AdminCall& call) const {
  return {.options = context_.options(),
          .file_options = context_.file_options(),
          .consumer_times = to_catalog(context_.options().groups_options.consumer_times),
          .token_may_administer = context_.options().token_may_administer(),
          .level = context_.cluster().level(),
          .now = context_.router().time(),
          .groups_in_use = groups_in_use(context_),
          .prng = context_.env().prng,
          .on_limit = [this, &call](catalog::Limit limit, const std::string& subject) {
            if (!call.validate_only) context_.limits().reject(limit_of(limit), subject);
          }};
}

// Proposes the admin requests one at a time, validating each after the previous one is applied. Returns true
// when all outcomes are final.
bool AdminQueue::propose(AdminCall& call) {
  if (call.validate_only && master_.applied() >= call.last_index) validate(call);
  while (master_.applied() >= call.last_index) {
    call.committed = std::max(call.committed, call.expected);
    if (call.cursor == call.admin_requests.size()) return stands(call);
    catalog::CatalogRequest& admin_request = call.admin_requests[call.cursor];
    std::optional<catalog::CatalogCommand> command;
    if (!admin_request.settled)
      command = catalog::validate_request(validation_context(call), master_, admin_request);
    if (command && context_.options().injected_bug == InjectedBug::half_a_change) drop_half(*command);
    if (command) {
      const auto index =
          group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(*command));
      if (!index && index.error() == Errc::busy) return false;  // retry in the next iteration
      if (index) {
        call.last_index = *index;
        call.expected = call.cursor + 1;
      } else {
        admin_request.reject(wire::ErrorCode::not_controller,
                             "Raft group 0 cannot accept changes: " + std::string(to_string(index.error())));
      }
    }
    ++call.cursor;
  }
  return false;
}

// Handles a validate_only call. The changes are applied to a copy of the catalog, so that each request sees
// the effects of the earlier ones.
void AdminQueue::validate(AdminCall& call) {
  const catalog::ValidationContext context = validation_context(call);
  std::optional<catalog::Catalog> copy;
  while (call.cursor < call.admin_requests.size()) {
    catalog::CatalogRequest& admin_request = call.admin_requests[call.cursor++];
    if (admin_request.settled) continue;
    const auto command = catalog::validate_request(context, copy ? *copy : master_, admin_request);
    if (!command || call.cursor == call.admin_requests.size()) continue;
    if (!copy) copy = master_;
    copy->apply(copy->applied().next(), catalog::encode(*command));
  }
}

// Returns true if all outcomes are final. Rejections and no-op changes commit nothing, and a deposed leader
// could base them on a stale catalog. They are final only after a majority confirms the leadership.
bool AdminQueue::stands(AdminCall& call) {
  if (call.committed == call.admin_requests.size()) return true;
  call.asking = true;
  call.led.context = &call;
  call.led.done = [](replica::CommitWaiter& waiter, Errc code) {
    AdminCall& asked = *static_cast<AdminCall*>(waiter.context);
    asked.asking = false;
    if (code == Errc::ok) asked.committed = asked.admin_requests.size();
  };
  group_.confirm_leadership(call.led);
  return !call.asking && call.committed == call.admin_requests.size();
}

// Resolves the last proposal after a loss of leadership, and returns false while it must wait. Once an entry
// of the new leader is committed locally, the catalog shows whether the proposal survived. If it did, the
// outcomes up to it are final. The remaining requests are reopened for the new leader.
bool AdminQueue::settle_last(AdminCall& call, Nanos now) {
  if (call.expected > call.committed) {
    catalog::CatalogRequest& last = call.admin_requests[call.expected - 1];
    if (call.lost_leadership_at == 0) call.lost_leadership_at = now;
    const bool patient = now - call.lost_leadership_at < AdminRelay::kLeaderTimeout &&
                         !context_.shutting_down() && !(call.automatic && group_.leader() == NodeId(0));
    if (!group_.caught_up() && patient) return false;
    const bool forgets = context_.options().injected_bug == InjectedBug::last_change_forgotten;
    if (!group_.caught_up()) {
      last.reject(
          wire::ErrorCode::request_timed_out,
          "this node lost leadership before the change was confirmed; check whether the change was applied");
      last.settled = true;
    } else if (catalog::is_reflected_in_catalog(master_, last) && !forgets) {
      call.committed = call.expected;
    }
    call.expected = call.committed;
  }
  for (std::size_t i = call.committed; i < call.admin_requests.size(); ++i) {
    if (!call.admin_requests[i].settled) call.admin_requests[i].reopen();
  }
  return true;
}

// Passes a local call to the relay, which forwards it to the leader of Raft group 0. Returns false for a call
// that was already forwarded, and for automatic topic creation while there is no leader.
bool AdminQueue::hand_over(AdminCall& call) {
  if (call.forwarder) return false;
  if (call.automatic && group_.leader() == NodeId(0)) return false;
  for (std::size_t i = 0; i < call.committed; ++i) call.admin_requests[i].settled = true;
  note_revocations(call, call.committed);
  call.last_index = master_.applied();
  calls_.pop_front();
  relay_.take(call, context_.env().clock.now());
  return true;
}

// Rejects the remaining requests with NOT_CONTROLLER (41), which guarantees that they were not applied and
// never will be.
void AdminQueue::reject_rest(AdminCall& call) {
  for (std::size_t i = call.committed; i < call.admin_requests.size(); ++i) {
    catalog::CatalogRequest& admin_request = call.admin_requests[i];
    if (!admin_request.settled)
      admin_request.reject(wire::ErrorCode::not_controller,
                           "this node is not the controller; see controller_id in the metadata");
  }
  call.last_index = call.committed == 0 ? Index(0) : master_.applied();
}

// Returns true if the change has reached every connected node that reports its progress in time.
bool AdminQueue::known_everywhere(AdminCall& call, Nanos now) {
  if (call.last_index == Index(0)) return true;
  if (call.known_since == 0) call.known_since = now;
  return std::ranges::all_of(context_.cluster().nodes(), [&](const NodeView& node) {
    const NodeId id = node.record.node;
    return id == context_.options().node || !group_.linked(id) ||
           group_.level_max(id) < kLevelOfCatalogProgress ||
           catalog_progress_.has(id, call.last_index, call.known_since, now);
  });
}

}  // namespace esc::broker
