// Validates admin requests against the catalog (the cluster metadata) and converts them to commands for the
// log of Raft group 0. `master` is the committed catalog.
//
// Threading: the core of Raft group 0, on its leader. Memory: uses the heap, because this is not a hot path.
#pragma once

#include <optional>
#include <vector>

#include "admin_requests.h"
#include "esc/broker/core_context.h"

namespace esc::broker {

inline constexpr std::size_t kSettingsOwnersMax = 10'000;
inline constexpr std::size_t kUsersMax = 10'000;
inline constexpr std::size_t kAclsMax = 50'000;
inline constexpr std::size_t kQuotasMax = 10'000;

// Returns the command to propose, and stores derived values such as a new topic id in the request's outcome.
// Returns nullopt if the request changes nothing or is invalid. In the latter case the outcome holds the
// error.
[[nodiscard]] std::optional<replica::CatalogCommand> validate_request(CoreContext& context,
                                                                      const replica::Catalog& master,
                                                                      CatalogRequest& admin_request,
                                                                      bool validate_only);

// Returns true if the catalog shows the effect of a request that was proposed. Always returns false for an
// idempotent request, which can simply be repeated.
[[nodiscard]] bool is_reflected_in_catalog(const replica::Catalog& master,
                                           const CatalogRequest& admin_request);

// Returns the Raft groups that can receive new partitions. A Raft group that was added to a running cluster
// starts only after all nodes have opened their replicas of it. Such a Raft group is excluded until it has
// elected its first leader.
[[nodiscard]] std::vector<RaftGroupId> groups_in_use(const CoreContext& context);

// Returns the cluster's number of Raft groups. This node may not have opened its replicas of all of them yet.
[[nodiscard]] replica::RaftGroupCount group_count(const replica::Catalog& catalog,
                                                  const BrokerOptions& options);

}  // namespace esc::broker
