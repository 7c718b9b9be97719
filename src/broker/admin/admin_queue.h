// Changes of the catalog, carried out one call after the other by the node that leads group 0.
//
//   call -> judged by the catalog -> command in group 0's log -> committed -> known here and elsewhere ->
//   reply
//
// What a node has not done when it loses its office is for the next leader.
//
// A change that takes rights away is answered when no node goes by the old ones any more
// (authorization_lease.h). The calls behind it do not wait for that.
//
// Threading: the core of group 0. Cold: allocates.
#pragma once

#include "admin_call.h"
#include "admin_relay.h"
#include "authorization_lease.h"
#include "catalog_progress.h"
#include "upgrade.h"

namespace esc::broker {

// Nodes that can do this say up to where they know the catalog, and are sure of what they have not done.
inline constexpr FeatureLevel kLevelOfCatalogProgress{2};

class AdminQueue {
 public:
  // `master`: what group 0 has committed. `relay`: for calls that another node has to carry out. `leases`: by
  // which the other nodes go.
  AdminQueue(CoreContext& context, const replica::Catalog& master, const Upgrade& upgrade, AdminRelay& relay,
             const GivenLeases& leases)
      : context_(context), master_(master), upgrade_(upgrade), relay_(relay), leases_(leases) {}
  AdminQueue(const AdminQueue&) = delete;
  AdminQueue& operator=(const AdminQueue&) = delete;

  // Orders that have a code already keep it.
  void enqueue(AdminCall& call);
  // `known`: up to where every core of this node knows the catalog.
  std::uint32_t do_work(Nanos now, Index known);
  // Everything that was asked for has its outcome, here or at the node that leads.
  void reply(AdminCall& call);
  // That node knows the catalog up to here.
  void known_at(NodeId node, Index index) { update_.hear(node, index); }

 private:
  [[nodiscard]] bool propose(AdminCall& call);
  void validate(AdminCall& call);
  [[nodiscard]] bool stands(AdminCall& call);
  [[nodiscard]] bool settle_last(AdminCall& call, Nanos now);
  [[nodiscard]] bool hand_over(AdminCall& call);
  void reject_rest(AdminCall& call);
  [[nodiscard]] bool known_everywhere(AdminCall& call, Nanos now);
  void note_revocations(AdminCall& call, std::size_t admin_requests) const;
  [[nodiscard]] bool holds_everywhere(const AdminCall& call, Index known) const;
  std::uint32_t reply_to_revocations(Index known);

  CoreContext& context_;
  const replica::Catalog& master_;
  const Upgrade& upgrade_;
  AdminRelay& relay_;
  const GivenLeases& leases_;
  CatalogProgress update_;
  IntrusiveList<AdminCall> calls_;
  IntrusiveList<AdminCall> revocations_;  // that have been made
};

}  // namespace esc::broker
