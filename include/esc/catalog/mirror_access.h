// Compares the ACLs, quotas and users of a mirror's source with the catalog (docs/decisions/0071-mirrors.md).
#pragma once

#include <optional>

#include "esc/catalog/admin_requests.h"
#include "esc/catalog/node_options.h"

namespace esc::catalog {

struct AccessPlan {
  std::vector<CopyAccess> steps{};
  bool is_complete = true;  // false if the steps only restrict access, so that another plan must follow
  std::vector<std::string> notes{};  // describes the entries that are left out
};

// Unless `may_grant` is true, the plan adds no ALLOW and removes no DENY.
[[nodiscard]] AccessPlan plan_access_copy(const Catalog& catalog, const NodeOptions& options,
                                          const Mirror& mirror, const AccessValues& source, bool may_grant);

[[nodiscard]] std::vector<std::byte> encode(const AccessValues& values);
[[nodiscard]] std::optional<AccessValues> decode_access_values(ByteView bytes);

}  // namespace esc::catalog
