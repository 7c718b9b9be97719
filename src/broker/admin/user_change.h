// Pure functions that apply admin requests to a user's credentials, user groups and console sessions.
#pragma once

#include "admin_requests.h"
#include "esc/base/feature_level.h"
#include "esc/broker/options.h"

namespace esc::broker {

inline constexpr FeatureLevel kLevelOfCredentialOrigins{4};
inline constexpr FeatureLevel kLevelOfLogouts{4};
inline constexpr FeatureLevel kLevelOfUserGroups{4};
inline constexpr std::size_t kLogoutsMax = 256;  // logged-out sessions per user that have not yet expired
inline constexpr std::size_t kUsersWithLogoutsMax = 20'000;
// A logout is kept this much longer than its session, for nodes whose clocks are behind.
inline constexpr WallMs kLogoutMarginMs = 3'600'000;
inline constexpr std::string_view kTooManyGroups =
    "a user can belong to at most 100 user groups; use fewer groups";

// Returns true if the user is an administrator, directly or through a user group in kafka.administrators.
[[nodiscard]] bool is_administrator(const BrokerOptions& options, const replica::User& user);

// Returns the user with the change applied. It is idempotent and does not update User::origin.
[[nodiscard]] replica::User changed_user(replica::User user, const ChangeUser& admin_request);
[[nodiscard]] replica::CredentialOrigin origin_after(const replica::User& before,
                                                     const ChangeUser& admin_request);

// Adds the session to the logouts and drops expired ones. Exceeding kLogoutsMax ends all sessions of the
// user.
[[nodiscard]] replica::Logouts with_logout(replica::Logouts logouts, WallMs session, WallMs now);

}  // namespace esc::broker
