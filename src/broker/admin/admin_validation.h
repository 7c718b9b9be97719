// What is asked, checked against the catalog as it is, becomes a command of group 0's log.
//
// Threading: the core of group 0, at the node that leads it. Cold: allocates.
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

// Nothing: the order's outcome says why there is no command, or nothing has to change. With a command the
// outcome has what the order left open.
[[nodiscard]] std::optional<replica::CatalogCommand> validate_request(CoreContext& context,
                                                                      const replica::Catalog& master,
                                                                      CatalogRequest& admin_request,
                                                                      bool validate_only);

// Whether the catalog is as an order wanted it that was proposed once. False also for changes that may be
// made twice.
[[nodiscard]] bool has_come_true(const replica::Catalog& master, const CatalogRequest& admin_request);

// Where partitions may go. Groups that came later begin when every node has them, and then somebody leads
// them: nobody waits for that.
[[nodiscard]] std::vector<RaftGroupId> groups_in_use(const CoreContext& context);

// How many groups the cluster has; this node may have opened fewer.
[[nodiscard]] replica::RaftGroupCount group_count(const replica::Catalog& catalog,
                                                  const BrokerOptions& options);

}  // namespace esc::broker
