#include "esc/catalog/user_change.h"

#include <algorithm>
#include <optional>
#include <set>

namespace esc::catalog {
namespace {

// Returns true if esctl derived all the user's credentials from one password. If the origin is unrecorded,
// only the salt length shows this. Java and librdkafka use longer salts.
bool has_one_password(const User& user) {
  if (user.origin != CredentialOrigin::unrecorded) return user.origin == CredentialOrigin::one_password;
  return user.credentials.size() > 1 &&
         std::ranges::all_of(user.credentials, [](const auth::Credential& each) {
           return each.salt.size() == auth::kSaltBytes && each.iterations == auth::kIterationsMin;
         });
}

}  // namespace

bool is_administrator(const NodeOptions& options, const User& user) {
  return user.administrator ||
         std::ranges::any_of(options.administrator_groups, [&](const std::string& group) {
           return std::ranges::binary_search(user.groups, group);
         });
}

User changed_user(User user, const ChangeUser& admin_request) {
  if (admin_request.administrator != FlagChange::as_it_is)
    user.administrator = admin_request.administrator == FlagChange::yes;
  if (admin_request.locked != FlagChange::as_it_is) user.locked = admin_request.locked == FlagChange::yes;
  std::set<std::string> groups(user.groups.begin(), user.groups.end());
  for (const std::string& group : admin_request.groups_removed) groups.erase(group);
  groups.insert(admin_request.groups_added.begin(), admin_request.groups_added.end());
  user.groups.assign(groups.begin(), groups.end());
  const auto drop = [&user](auth::Hash hash) {
    std::erase_if(user.credentials, [hash](const auth::Credential& each) { return each.hash == hash; });
    std::erase_if(user.former, [hash](const auto& each) { return each.credential.hash == hash; });
  };
  // The server never sees the new password, so it cannot derive the other mechanisms' credentials again.
  if (admin_request.credentials.size() == 1 && has_one_password(user)) {
    const auth::Credential& fresh = admin_request.credentials.front();
    if (std::ranges::find(user.credentials, fresh) == user.credentials.end())
      drop(fresh.hash == auth::Hash::sha_256 ? auth::Hash::sha_512 : auth::Hash::sha_256);
  }
  std::ranges::for_each(admin_request.removed, drop);
  for (const auth::Credential& credential : admin_request.credentials) {
    const auto before = std::ranges::find(user.credentials, credential.hash, &auth::Credential::hash);
    const bool is_there = before != user.credentials.end();
    if (is_there && *before == credential) continue;  // the change is already applied
    std::optional<auth::FormerCredential> former;
    if (is_there && admin_request.former_until != 0)
      former.emplace(auth::FormerCredential{.credential = *before, .ends_ms = admin_request.former_until});
    drop(credential.hash);
    user.credentials.push_back(credential);
    if (former) user.former.push_back(std::move(*former));
  }
  std::ranges::sort(user.former, {}, [](const auto& each) { return each.credential.hash; });
  std::ranges::sort(user.credentials, {}, &auth::Credential::hash);
  return user;
}

// Kafka's API sets one credential of a user per request, so several at once come from esctl.
CredentialOrigin origin_after(const User& before, const ChangeUser& admin_request) {
  const bool one_password =
      admin_request.credentials.empty() ? has_one_password(before) : admin_request.credentials.size() > 1;
  return one_password ? CredentialOrigin::one_password : CredentialOrigin::separate;
}

Logouts with_logout(Logouts logouts, WallMs session, WallMs now) {
  std::erase_if(logouts.sessions,
                [&](WallMs each) { return each == session || each < now - kLogoutMarginMs; });
  if (logouts.sessions.size() >= kLogoutsMax) return {.generation = logouts.generation + 1};
  logouts.sessions.push_back(session);
  return logouts;
}

}  // namespace esc::catalog
