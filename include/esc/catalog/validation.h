// Validates admin requests against the committed catalog and converts them to commands for the log of Raft
// group 0.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/prng.h"
#include "esc/catalog/admin_requests.h"
#include "esc/catalog/moves.h"
#include "esc/catalog/node_settings.h"

namespace esc::catalog {

inline constexpr std::size_t kSettingsOwnersMax = 10'000;
inline constexpr std::size_t kUsersMax = 10'000;
inline constexpr std::size_t kAclsMax = 50'000;
inline constexpr std::size_t kQuotasMax = 10'000;
inline constexpr std::size_t kTopicBudgetsMax = 100;  // topics with a latency budget

enum class Limit : std::uint8_t { topics, partitions, users, acls, quotas, settings };

// What validation needs to know about the node on which it runs.
struct ValidationContext {
  const NodeOptions& options;         // with dynamic settings
  const NodeOptions& file_options;    // without dynamic settings
  bool token_may_administer = false;  // a token can make a client an administrator
  FeatureLevel level{};
  WallMs now = 0;
  std::vector<RaftGroupId> groups_in_use{};  // the Raft groups that can receive new partitions; not empty
  std::function<bool(RaftGroupId)> had_leader = [](RaftGroupId) { return true; };
  // After a forced reconfiguration of Raft group 0, the other Raft groups may have partitions that the
  // catalog has lost. This map then has the highest partition id of each Raft group with a leader. It is
  // empty otherwise.
  std::map<RaftGroupId, PartitionId> partition_max{};
  std::function<ClusterReports()> reports{};
  Prng& prng;
  // Called when a limit rejects a request. `subject` names the resource, such as "topic orders".
  std::function<void(Limit, const std::string& subject)> on_limit{};
};

// Returns the command to propose, and stores derived values such as a new topic id in the request's outcome.
// Returns nullopt if the request changes nothing or is invalid. In the latter case the outcome holds the
// error.
[[nodiscard]] std::optional<CatalogCommand> validate_request(const ValidationContext& context,
                                                             const Catalog& master,
                                                             CatalogRequest& admin_request);

// Returns true if the catalog shows the effect of a request that was proposed. Always returns false for an
// idempotent request, which can simply be repeated.
[[nodiscard]] bool is_reflected_in_catalog(const Catalog& master, const CatalogRequest& admin_request);

}  // namespace esc::catalog
