// The controller's part of the catalog fences (docs/decisions/0072-catalog-fences.md). The class decides
// which changes raise the fence and which Raft groups must confirm them. It also removes a deleted topic from
// the catalog once the deletion is confirmed.
//
// Threading: the core of Raft group 0.
#pragma once

#include <string>
#include <vector>

#include "esc/controller/host.h"
#include "esc/replica/raft_group.h"

namespace esc::controller {

class Fences {
 public:
  // How long a request waits for the Raft groups. It exceeds CatalogLease::kOver.
  static constexpr Nanos kTimeout = 8 * kSecond;

  // `group` is Raft group 0, and `master` is its committed catalog.
  Fences(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master)
      : host_(host), group_(group), master_(master) {}

  [[nodiscard]] bool in_use() const {
    return group_.level() >= kLevelOfFences && host_.options.nodes.size() > 1;
  }
  // Replaces the command of a request by one that also raises the fence, if the change needs that.
  void add_fence(const catalog::CatalogRequest& admin_request, catalog::CatalogCommand& command) const;
  // Does the same for a command that changes the settings of all nodes.
  void add_fence(catalog::CatalogCommand& command) const;
  // Returns the Raft groups that have not confirmed a finished request. `fence` is the catalog's fence after
  // it.
  [[nodiscard]] std::vector<RaftGroupId> unconfirmed(const catalog::CatalogRequest& admin_request,
                                                     Fence fence) const;
  // These two reject a request whose wait has ended, and name the missing Raft groups.
  void reject_unconfirmed(catalog::CatalogRequest& admin_request, Fence fence) const;
  void reject_creation(catalog::CatalogRequest& admin_request, const catalog::DeletedTopic& deleted) const;

  // Returns the deleted topic whose name the command would reuse, or null.
  [[nodiscard]] const catalog::DeletedTopic* predecessor(const catalog::CatalogCommand& command) const;
  void do_work();

 private:
  [[nodiscard]] Fence next_fence() const;
  [[nodiscard]] std::vector<RaftGroupId> below(Fence fence, std::vector<RaftGroupId> groups) const;
  // Returns the Raft groups for which a new topic of that name must still wait.
  [[nodiscard]] std::vector<RaftGroupId> unaware_of(const catalog::DeletedTopic& deleted) const;

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  Index checked_;                      // the catalog index at the last search for confirmed deletions
  std::vector<Fence> checked_fences_;  // Host::fences at that time
  Term term_;                          // of the last proposal
  Index proposed_;
};

}  // namespace esc::controller
