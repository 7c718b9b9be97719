// How admin requests change a user's credentials, groups and sessions. Pure.
#pragma once

#include "admin_requests.h"
#include "esc/base/feature_level.h"
#include "esc/broker/options.h"

namespace esc::broker {

inline constexpr FeatureLevel kLevelOfCredentialOrigins{4};
inline constexpr FeatureLevel kLevelOfLogouts{4};
inline constexpr FeatureLevel kLevelOfUserGroups{4};
inline constexpr std::size_t kLogoutsMax = 256;  // per user, of sessions that have not expired
inline constexpr std::size_t kUsersWithLogoutsMax = 20'000;
// A logout is kept this much longer than its session, for nodes whose clocks are behind.
inline constexpr WallMs kLogoutMarginMs = 3'600'000;
inline constexpr std::string_view kTooManyGroups =
    "a user can belong to at most 100 user groups; use fewer groups";

// True if the user has the role itself, or through a group in kafka.administrators.
[[nodiscard]] bool is_administrator(const BrokerOptions& options, const replica::User& user);

// Applying a change twice has the same result as applying it once. The origin stays as it was.
[[nodiscard]] replica::User changed_user(replica::User user, const ChangeUser& admin_request);
[[nodiscard]] replica::CredentialOrigin origin_after(const replica::User& before,
                                                     const ChangeUser& admin_request);

// Adds the session and drops expired ones. Above kLogoutsMax, all sessions of the user end.
[[nodiscard]] replica::Logouts with_logout(replica::Logouts logouts, WallMs session, WallMs now);

}  // namespace esc::broker
