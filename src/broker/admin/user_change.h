// How admin requests change a user's credentials and sessions. Pure.
#pragma once

#include "esc/base/level.h"
#include "orders.h"

namespace esc::broker {

inline constexpr Level kLevelOfCredentialOrigins{4};
inline constexpr Level kLevelOfLogouts{4};
inline constexpr std::size_t kLogoutsMax = 256;  // per user, of sessions that have not expired

// Applying a change twice has the same result as applying it once. The origin stays as it was.
[[nodiscard]] replica::User changed_user(replica::User user, const ChangeUser& order);
[[nodiscard]] replica::CredentialOrigin origin_after(const replica::User& before, const ChangeUser& order);

// Adds the session and drops expired ones. Above kLogoutsMax, all sessions of the user end.
[[nodiscard]] replica::Logouts with_logout(replica::Logouts logouts, WallMs session, WallMs now);

}  // namespace esc::broker
