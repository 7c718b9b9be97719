// Models a node that follows the catalog without a replica of Raft group 0. The second of three commands
// revokes a permission. Commands and whole catalogs of any age arrive from any voter, or from a replica of
// Raft group 0 that the node is just receiving.
#include "search.h"

namespace esc::scale_model {
namespace {

struct Feed {
  enum class Bug : u8 {
    none,
    gap_unnoticed,
    older_catalog_loaded,
    any_voter_grants_leases,
    lease_before_catalog,
    tags_repeat_after_restart
  };
  struct LeaseRequest {
    bool sent = false;
    bool before_revocation = false;
    bool has_response = false;
    u8 newest = 0;         // the command that the response names
    bool awaited = false;  // the running process accepts the response
  };

  static constexpr u8 kRevocation = 2;
  static constexpr u8 kCommands = 3;
  static constexpr const char* kRevokedPermission = "the node honours a revoked permission";

  Bug bug = Bug::none;
  u8 committed = 0;
  u8 applied = 0;
  u8 commands = 0;            // in the node's catalog, with one bit for each
  bool reported = false;      // the node has reported that it applied the revocation
  bool acknowledged = false;  // the controller has acknowledged the revocation to its client
  LeaseRequest requests[2] = {};
  bool early_lease = false;  // from a request before the revocation
  bool late_lease = false;
  bool early_leases_expired = false;
  bool restarted = false;

  static u8 commands_through(int index) { return small((2 << index) - 2); }

  void set_catalog(int index, int included) {
    applied = small(index);
    commands = small(included);
  }

  void restart() {
    set_catalog(0, 0);
    restarted = true;
    early_lease = late_lease = false;
    for (LeaseRequest& request : requests)
      request.awaited = request.awaited && bug == Bug::tags_repeat_after_restart;
  }

  void next(Steps<Feed>& steps) const {
    if (committed < kCommands) ++steps.add("the controller commits command {}", committed + 1).committed;
    for (int i = applied + 1; i <= committed; ++i) {
      if (i == applied + 1 || bug == Bug::gap_unnoticed)
        steps.add("the node applies command {}", i).set_catalog(i, commands | 1 << i);
    }
    for (int i = bug == Bug::older_catalog_loaded ? 0 : applied; i <= committed; ++i)
      steps.add("the node loads the whole catalog as of command {}", i).set_catalog(i, commands_through(i));
    for (const int r : {0, 1}) lease_steps(steps, r);
    if (applied >= kRevocation) steps.add("the node reports that it has the revocation").reported = true;
    if (committed >= kRevocation) {
      Feed& n = steps.add("the leases from before the revocation expire");
      n.early_leases_expired = true;
      n.early_lease = false;
    }
    if (reported || early_leases_expired)
      steps.add("the controller acknowledges the revocation").acknowledged = true;
    if (!restarted && !requests[1].sent) steps.add_fault("the node restarts with an empty catalog").restart();
  }

  void lease_steps(Steps<Feed>& steps, int r) const {
    const LeaseRequest& request = requests[r];
    if (!request.sent) {
      steps.add("the node requests a lease").requests[r] = {
          .sent = true, .before_revocation = committed < kRevocation, .awaited = true};
    } else if (!request.has_response) {
      for (int i = bug == Bug::any_voter_grants_leases ? 0 : committed; i <= committed; ++i) {
        LeaseRequest& n = steps.add("the response names command {} as the newest", i).requests[r];
        n.has_response = true;
        n.newest = small(i);
      }
    } else if (request.awaited && (applied >= request.newest || bug == Bug::lease_before_catalog) &&
               !(request.before_revocation && early_leases_expired)) {
      Feed& n = steps.add("the lease begins");
      (request.before_revocation ? n.early_lease : n.late_lease) = true;
    }
  }

  [[nodiscard]] const char* violation() const {
    const bool serves = early_lease || late_lease;
    return acknowledged && serves && (commands >> kRevocation & 1) == 0 ? kRevokedPermission : nullptr;
  }
  [[nodiscard]] bool goal() const { return acknowledged && commands == commands_through(kCommands); }
};

TEST(CatalogFeedModel, no_node_honours_a_permission_after_its_revocation_is_acknowledged) {
  expect_no_violation(Feed(), 9'257);
}

TEST(CatalogFeedModel, each_injected_bug_causes_its_violation) {
  using enum Feed::Bug;
  for (const Feed::Bug bug : {gap_unnoticed, older_catalog_loaded, any_voter_grants_leases,
                              lease_before_catalog, tags_repeat_after_restart})
    expect_violations<Feed>({{bug, Feed::kRevokedPermission}});
}

}  // namespace
}  // namespace esc::scale_model
