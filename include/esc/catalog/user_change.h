// Pure functions that apply admin requests to a user's credentials, user groups and console sessions.
#pragma once

#include "esc/catalog/admin_requests.h"
#include "esc/catalog/node_options.h"

namespace esc::catalog {

// The maximum number of logouts stored per user. A logout marks a console session as ended before its expiry
// time.
inline constexpr std::size_t kLogoutsMax = 256;
inline constexpr std::size_t kUsersWithLogoutsMax = 20'000;
// How long a logout stays stored after its session has expired. Without this margin, a node whose clock is
// behind would accept the session again.
inline constexpr WallMs kLogoutMarginMs = 3'600'000;
inline constexpr std::string_view kTooManyGroups =
    "a user can belong to at most 100 user groups; use fewer groups";

// Returns true if the user is an administrator, directly or through a user group in kafka.administrators.
[[nodiscard]] bool is_administrator(const NodeOptions& options, const User& user);

// Returns a copy of the user with the change applied. Applying the same change twice has no further effect.
// User::origin is left unchanged, and origin_after() computes its new value.
[[nodiscard]] User changed_user(User user, const ChangeUser& admin_request);
[[nodiscard]] CredentialOrigin origin_after(const User& before, const ChangeUser& admin_request);

// Returns `logouts` with `session` added and expired entries removed. If there would be more than kLogoutsMax
// entries, the result ends all sessions of the user.
[[nodiscard]] Logouts with_logout(Logouts logouts, WallMs session, WallMs now);

}  // namespace esc::catalog
