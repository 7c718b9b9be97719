#include "authentication.h"

#include <algorithm>
#include <array>

#include "esc/auth/acl.h"
#include "esc/auth/certificate_user.h"
#include "esc/auth/node_access.h"
#include "esc/base/text.h"

namespace esc::broker {
namespace {

constexpr std::uint64_t kUnknownUsersStream = 0x73747267;
constexpr std::uint64_t kNoncesStream = 0x6e6f6e63;

static_assert(kSocketPrincipal.substr(5).starts_with(auth::kNodeUserPrefix));

// Uses a forked stream, so that the core's other random numbers are unaffected.
std::string random_key(const Prng& prng, std::uint64_t stream) {
  Prng own = prng.fork(stream);
  std::array<std::byte, 32> key;
  for (std::size_t i = 0; i < key.size(); i += 8) store_be(key.data() + i, own.next());
  return std::string(as_text(key));
}

// An unknown user must always get the same salt from every node, or two attempts would reveal that the user
// does not exist. The key derives from the node users' password, a secret that all nodes share.
std::string key_for_unknown_users(const BrokerOptions& options, const Prng& prng) {
  for (const catalog::User& user : options.node_users) {
    for (const auth::Credential& credential : user.credentials)
      return auth::keyed_hash(credential.server_key, "users who do not exist");
  }
  return random_key(prng, kUnknownUsersStream);
}

auth::Hash scram_hash(Mechanism mechanism) {
  return mechanism == Mechanism::scram_sha_512 ? auth::Hash::sha_512 : auth::Hash::sha_256;
}

// Returns null if the user has no credential for this mechanism.
const auth::Credential* find_credential(const catalog::User& user, Mechanism mechanism) {
  const auto found = std::ranges::find_if(user.credentials, [mechanism](const auth::Credential& each) {
    return mechanism == Mechanism::plain || each.hash == scram_hash(mechanism);
  });
  return found == user.credentials.end() ? nullptr : &*found;
}

// Adds the user's previous password to the claim, unless that password has expired.
void add_former(Claim& claim, const catalog::User& user, auth::Hash hash, CoreContext& context) {
  for (const auth::FormerCredential& each : user.former) {
    const WallMs remaining_ms = each.ends_ms - context.router().time();
    if (each.credential.hash != hash || remaining_ms <= 0) continue;
    claim.former = each.credential;
    claim.former_ends_at = context.env().clock.now() + remaining_ms * kMillisecond;
  }
}

}  // namespace

auth::MechanismSet mechanisms_of(const BrokerOptions& options, ListenerId listener) {
  const ListenerRules rules = options.rules_of(listener);
  auth::MechanismSet offered = rules.mechanisms;
  if (!rules.is_private) offered.remove(Mechanism::plain);
  if (!rules.is_private || options.tokens == nullptr) offered.remove(Mechanism::oauthbearer);
  return offered;
}

bool Claim::is_provisional() const {
  return known_by == IdentitySource::certificate ||
         (known_by == IdentitySource::node && user.name == auth::kNobody);
}

Authenticator::Authenticator(CoreContext& context)
    : context_(context),
      unknown_users_key_(key_for_unknown_users(context.options(), context.env().prng)),
      nonce_key_(auth::keyed_hash(unknown_users_key_, random_key(context.env().prng, kNoncesStream) +
                                                          context.options().nonce_entropy)) {
  std::vector<PrincipalMapping> mappings = context.options().principal_mappings;
  mappings.resize(context.options().listener_rules.size());
  for (const PrincipalMapping& mapping : mappings)
    principals_.push_back({.source = mapping.source, .rules = *auth::PrincipalRules::parse(mapping.rules)});
}

std::optional<Claim> Authenticator::examine(Mechanism mechanism, std::string_view name,
                                            std::string_view acts_for,
                                            const auth::NodeExtensions& extensions) const {
  const catalog::Catalog& catalog = context_.cluster().catalog();
  const catalog::User* const node = find_node_user(name);
  const bool for_nobody = node != nullptr && acts_for == auth::kNobody;
  const bool acts = !acts_for.empty() && acts_for != name && !for_nobody;
  if ((node == nullptr || acts) && !knows_users()) return std::nullopt;

  const catalog::User* const asker = node != nullptr ? node : catalog.find_user(name);
  const catalog::User* const user = acts ? catalog.find_user(acts_for) : asker;
  const auth::Credential* const credential = asker == nullptr ? nullptr : find_credential(*asker, mechanism);
  Claim claim{.name = std::string(name),
              .mechanism = mechanism,
              .known_by = node == nullptr || acts ? IdentitySource::user : IdentitySource::node};
  if (asker == nullptr) {
    claim.objection = "there is no such user";
  } else if (credential == nullptr) {
    claim.objection = "the user has no password for this mechanism";
  } else if (acts && node == nullptr) {
    claim.objection = "the user may not impersonate another user";
  } else if (acts && extensions.token_groups) {
    claim = examine_bearer({.user = std::string(acts_for), .groups = *extensions.token_groups});
    claim.name = name;
    claim.mechanism = mechanism;
  } else if (user == nullptr) {
    claim.objection = "the user that the node impersonates does not exist";
  } else if (asker->locked || user->locked) {
    claim.objection = "the user is locked";
  } else if (for_nobody) {
    claim.user.name = auth::kNobody;
  } else {
    claim.user = *user;
  }
  if (node != nullptr) claim.token_failure = extensions.token_failure;
  if (node != nullptr && !extensions.client_host.empty()) {
    claim.client_host = auth::canonical_host(extensions.client_host).value_or("");
    if (claim.client_host.empty())
      claim.objection = "the client host that the node sent is not an IP address";
  }
  if (credential != nullptr) add_former(claim, *asker, credential->hash, context_);
  claim.credential = credential != nullptr
                         ? *credential
                         : auth::unknown_user(scram_hash(mechanism), unknown_users_key_, name);
  return claim;
}

// Rejects the name of a local user, because the token's issuer may use that name for a different person.
Claim Authenticator::examine_bearer(const auth::Token& token) const {
  Claim claim{.name = token.user, .mechanism = Mechanism::oauthbearer, .known_by = IdentitySource::token};
  claim.user.name = token.user;
  claim.user.groups = token.groups;
  if (!auth::user_name_problem(token.user).empty())
    claim.objection = "the token has an invalid or reserved user name";
  else if (!holds(claim))
    claim.objection = "the token's user name belongs to a local user of the cluster";
  return claim;
}

Result<Claim> Authenticator::examine_certificate(ListenerId listener, std::string_view subject,
                                                 std::string_view alternative_names) const {
  const Principals& principals = principals_[listener.value()];
  const auto name = auth::certificate_user(principals.source, principals.rules, subject, alternative_names);
  if (!name) return std::unexpected(name.error());
  const catalog::User* const user = context_.cluster().catalog().find_user(*name);
  if (user != nullptr && user->locked)
    return fail(Errc::invalid_argument, "the user is locked (certificate name: " + shown(*name) + ")");
  Claim claim{.name = *name, .user = {.name = *name}, .known_by = IdentitySource::certificate};
  if (user != nullptr) {
    claim.user.administrator = user->administrator;
    claim.user.groups = user->groups;
  }
  return claim;
}

bool Authenticator::holds(const Claim& claim) const {
  const catalog::User* const user = context_.cluster().catalog().find_user(claim.user.name);
  switch (claim.known_by) {
    case IdentitySource::node: return true;
    case IdentitySource::user: return user != nullptr && *user == claim.user;
    case IdentitySource::token: return user == nullptr;
    case IdentitySource::certificate:  // a password change has no effect
      return user == nullptr ? !claim.user.administrator && claim.user.groups.empty()
                             : !user->locked && user->administrator == claim.user.administrator &&
                                   user->groups == claim.user.groups;
  }
  return false;
}

std::string Authenticator::mark_of(const catalog::User& user) const {
  std::string text = "mark ";
  for (const auth::Credential& credential : user.credentials) text += credential.stored_key;
  return auth::keyed_hash(unknown_users_key_, text + user.name);
}

const catalog::User* Authenticator::find_node_user(std::string_view name) const {
  const auto& users = context_.options().node_users;
  const auto found = std::ranges::find(users, name, &catalog::User::name);
  return found == users.end() ? nullptr : &*found;
}

std::string Authenticator::new_nonce() {
  return in_hex(auth::keyed_hash(nonce_key_, std::to_string(++nonces_)));
}

std::uint32_t Authenticator::new_number() {
  return load_be<std::uint32_t>(as_bytes(auth::keyed_hash(nonce_key_, std::to_string(++nonces_))).data());
}

}  // namespace esc::broker
