// What clients want changed in the catalog: one call per request, carried out by the controller of
// the node that leads group 0.
//
// Threading: a Call; the core of group 0 has it from submit_admin_call() until it is replied to. Cold:
// allocates.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "admin_requests.h"
#include "esc/broker/broker.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

struct AdminCall : Call, ListNode<AdminCall> {
  using Finish = void (*)(Broker&, AdminCall&);

  AdminCall() = default;
  AdminCall(Request& from, Finish answer, bool only_checks = false)
      : request(&from), validate_only(only_checks), finish(answer) {}

  Request* request = nullptr;  // null: a node's own wish
  ClientIdentity client{};     // who may be gone when the orders are carried out
  // Up to here, when the client was found to have the right; nothing: it needs none.
  std::optional<Index> authorization_known{};
  bool validate_only = false;
  bool automatic = false;  // topics on first use: whoever asks for metadata does not wait for a controller
  std::vector<CatalogRequest> admin_requests;
  Finish finish = nullptr;  // on the origin; the call is deleted afterwards
  // Of the controller.
  std::size_t cursor = 0;
  std::size_t committed = 0;  // so many orders have an outcome that stands
  std::size_t expected = 0;   // so many as soon as last_index is committed
  replica::CommitWaiter led;  // while `asking`: whether this node led when it judged the others
  bool asking = false;
  Index last_index;
  Term term;                     // in which the orders are proposed; 0: none yet
  Nanos lost_leadership_at = 0;  // this node led when it proposed the last one, and leads no longer
  bool was_applied = false;
  Nanos known_since = 0;  // every core here has the change; 0: not yet
  // Rights have been taken away by then (io::Clock::since_boot()), here: the answer waits. 0: none have.
  Nanos revoked_at = 0;
  // Of the relay, where the call came in: whom it is asked of.
  std::uint64_t tag = 0;
  NodeId asked;                       // 0: nobody now
  Nanos last_word_until = 0;          // of that one when it leads no longer
  std::size_t requested_changes = 0;  // the first of those that have no outcome
  Nanos ask_at = 0;
  Nanos find_until = 0;  // somebody who carries it out
  Nanos find_for = 0;    // while somebody is asked: what was left of that
  Nanos deadline = 0;    // of the answer
  // Of the relay, where it is carried out for another node; that one's tag.
  NodeId for_node;
};

// Whether the client still has the right by which the call came in. It may wait for a leader, and the right
// may end meanwhile.
[[nodiscard]] bool still_allowed(const CoreContext& context, const AdminCall& call);
// Refuses what has no outcome yet: the client may ask anew.
void reject_outdated(AdminCall& call);

// Sends the call to the controller's core; `finish` runs on this core.
void submit_admin_call(CoreContext& context, std::unique_ptr<AdminCall> call);

}  // namespace esc::broker
