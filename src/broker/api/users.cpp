// Users: Kafka's APIs for their credentials, and our own, which also know who administers and who is locked
// out. Changes are orders for the controller.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>

#include "../admin/admin_call.h"
#include "../admin/order_audit.h"
#include "../admin/user_change.h"
#include "../handlers.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/alter_user_scram_credentials.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/describe_users.h"

namespace esc::broker {
namespace {

using wire::ErrorCode;

constexpr Level kLevelOfUsers{3};
constexpr std::size_t kSaltBytesMax = 256;
constexpr std::int64_t kFormerMsMax = 30LL * 24 * 3600 * 1000;

// --- changes ----------------------------------------------------------------------------------------------

// What keeps the client from changing users; no code: nothing does.
OrderOutcome obstacle_to_users(const CoreContext& context, const Request& request, bool has_passwords) {
  if (!request.client().administrator) {
    return {.code = ErrorCode::cluster_authorization_failed,
            .message =
                "only an administrator may change users; authenticate as an administrator, or use the admin "
                "socket on a node (admin.sock in data_dir)"};
  }
  const bool is_private =
      request.connection != nullptr && context.options().rules_of(request.connection->listener()).is_private;
  if (has_passwords && !is_private) {
    return {.code = ErrorCode::cluster_authorization_failed,
            .message =
                "passwords cannot be set over an unencrypted network connection; use a listener with TLS, a "
                "loopback listener or the admin socket (admin.sock in data_dir)"};
  }
  if (context.cluster().level() < kLevelOfUsers) {
    return {.code = ErrorCode::unsupported_version,
            .message =
                "users need feature level 3: upgrade all nodes, then run esctl cluster upgrade --finalize"};
  }
  return {};
}

bool is_refused(const CatalogOrder& order) {
  return order.outcome.code != ErrorCode::none;
}

// Where all is refused, nobody else is asked.
void submit_users(Broker& broker, std::unique_ptr<AdminCall> call) {
  if (!std::ranges::all_of(call->orders, is_refused))
    return submit_admin_call(broker.context(), std::move(call));
  note_orders(broker.context(), call->request->client(), call->orders);
  call->finish(broker, *call);
}

// Nothing: there is no such mechanism, and the order is refused.
std::optional<auth::Hash> hash_of(CatalogOrder& order, std::int8_t mechanism) {
  for (const auth::Hash hash : {auth::Hash::sha_256, auth::Hash::sha_512})
    if (std::to_underlying(hash) == mechanism) return hash;
  order.refuse(ErrorCode::unsupported_sasl_mechanism, "unknown SCRAM mechanism " + std::to_string(mechanism) +
                                                          "; use 1 for SCRAM-SHA-256 or 2 for SCRAM-SHA-512");
  return std::nullopt;
}

// Empty: nothing is wrong with it.
std::string credential_problem(auth::Hash hash, const auto& upsertion) {
  if (upsertion.iterations < auth::kIterationsMin || upsertion.iterations > auth::kIterationsMax) {
    return "a SCRAM credential must have " + std::to_string(auth::kIterationsMin) + " to " +
           std::to_string(auth::kIterationsMax) + " iterations";
  }
  if (upsertion.salt.empty() || upsertion.salt.size() > kSaltBytesMax)
    return "the salt must have 1 to " + std::to_string(kSaltBytesMax) + " bytes";
  const std::size_t bytes = hash == auth::Hash::sha_256 ? 32 : 64;
  if (upsertion.salted_password.size() != bytes) {
    return "the salted password for " + std::string(auth::mechanism_name(hash)) + " must have " +
           std::to_string(bytes) + " bytes";
  }
  return {};
}

// Upsertions of both APIs. What comes for an order that is refused already costs nothing.
void set_credential(CatalogOrder& order, const auto& upsertion) {
  if (is_refused(order)) return;
  const std::optional<auth::Hash> hash = hash_of(order, upsertion.mechanism);
  if (!hash) return;
  if (std::string problem = credential_problem(*hash, upsertion); !problem.empty())
    return order.refuse(ErrorCode::unacceptable_credential, std::move(problem));
  std::vector<auth::Credential>& credentials = std::get<ChangeUser>(order.asked).credentials;
  if (std::ranges::find(credentials, *hash, &auth::Credential::hash) != credentials.end())
    return order.refuse(ErrorCode::duplicate_resource, "the request has two passwords for one mechanism");
  credentials.push_back(auth::credential_of(*hash, as_text(upsertion.salted_password),
                                            as_text(upsertion.salt), upsertion.iterations));
}

void remove_credential(CatalogOrder& order, std::int8_t mechanism) {
  if (is_refused(order)) return;
  if (const auto hash = hash_of(order, mechanism)) std::get<ChangeUser>(order.asked).removed.push_back(*hash);
}

void set_groups(const CoreContext& context, CatalogOrder& order, const wire::AlterUserRequest& asked) {
  if (is_refused(order) || (asked.groups_removed.empty() && asked.groups_added.empty())) return;
  if (context.cluster().level() < kLevelOfUserGroups) {
    return order.refuse(
        ErrorCode::unsupported_version,
        "user groups need feature level 4: upgrade all nodes, then run esctl cluster upgrade --finalize");
  }
  auto& change = std::get<ChangeUser>(order.asked);
  for (const auto& [names, kept] : {std::pair(asked.groups_removed, &change.groups_removed),
                                    std::pair(asked.groups_added, &change.groups_added)}) {
    if (names.size() > auth::kGroupsOfUserMax)
      return order.refuse(ErrorCode::policy_violation, std::string(kTooManyGroups));
    for (const std::string_view name : names) {
      if (const Status status = auth::check_group_name(name); !status)
        return order.refuse(ErrorCode::invalid_request, status.error().message);
      kept->emplace_back(name);
    }
  }
}

void answer_alter_user(Broker& broker, AdminCall& call) {
  wire::AlterUserResponse response;
  response.error_code = call.orders[0].outcome.code;
  response.error_message = call.orders[0].outcome.message;
  broker.desk().respond(*call.request, response);
}

void answer_alter_credentials(Broker& broker, AdminCall& call) {
  std::vector<wire::AlterUserScramCredentialsResponse::Result> results(call.orders.size());
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& [asked, outcome, settled] = call.orders[i];
    results[i].user = std::get<ChangeUser>(asked).name;
    results[i].error_code = outcome.code;
    if (!outcome.message.empty()) results[i].error_message = std::string_view(outcome.message);
  }
  wire::AlterUserScramCredentialsResponse response;
  response.results = results;
  broker.desk().respond(*call.request, response);
}

// --- questions --------------------------------------------------------------------------------------------

// `kept` has what the answer points to.
template <class Info>
wire::Array<Info> credentials_of(const replica::User& user, std::vector<std::vector<Info>>& kept) {
  std::vector<Info>& infos = kept.emplace_back();
  for (const auth::Credential& credential : user.credentials) {
    infos.push_back({.mechanism = std::to_underlying(credential.hash), .iterations = credential.iterations});
    if constexpr (requires { infos.back().salt; }) infos.back().salt = as_bytes(credential.salt);
  }
  return infos;
}

// The HTTP server ends the user's sessions and forgets verified passwords when this value changes. All nodes
// must compute the same one.
std::string session_mark(Broker& broker, const replica::User& user) {
  CoreContext& context = broker.context();
  std::string mark = broker.logins().mark_of(user);
  if (context.cluster().level() < kLevelOfLogouts) return mark;
  if (const auto generation = context.cluster().catalog().logouts_of(user.name).generation; generation != 0)
    mark += "generation " + std::to_string(generation);
  for (const auth::FormerCredential& former : user.former)
    if (former.ends_ms <= context.router().time()) mark += "expired";
  return mark;
}

}  // namespace

void handle_alter_user(Broker& broker, Request& request) {
  using Asked = wire::AlterUserRequest;
  const auto* asked = broker.desk().decode<Asked>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &answer_alter_user);
  CatalogOrder& order = call->orders.emplace_back(RemoveUser{.name = std::string(asked->name)});
  const int action = asked->action & ~Asked::kWithGroups;
  const bool has_passwords = action == Asked::kCreate || !asked->upsertions.empty();
  order.outcome = obstacle_to_users(broker.context(), request, has_passwords);
  if (asked->action == Asked::kLogOut) {
    order.asked = EndSession{.user = std::string(asked->name), .session = asked->session};
    if (!is_refused(order) && broker.context().cluster().level() < kLevelOfLogouts)
      order.refuse(ErrorCode::unsupported_version, "ending a session on all nodes needs feature level 4");
  } else if (asked->action != Asked::kDelete) {
    const bool creates = action == Asked::kCreate;
    order.asked =
        ChangeUser{.name = std::string(asked->name),
                   .existing = creates ? ChangeUser::Existing::refused : ChangeUser::Existing::required,
                   .administrator = static_cast<Wish>(asked->administrator),
                   .locked = static_cast<Wish>(asked->locked)};
    const auto is_wish = [](std::int8_t value) { return value >= -1 && value <= 1; };
    const bool known = creates || action == Asked::kChange;
    if (!is_refused(order) && (!known || !is_wish(asked->administrator) || !is_wish(asked->locked)))
      order.refuse(ErrorCode::invalid_request,
                   "action must be 1 to 4, and administrator and locked must be -1 to 1");
    if (!is_refused(order) && (asked->former_ms < 0 || asked->former_ms > kFormerMsMax))
      order.refuse(ErrorCode::invalid_request, "an old password can stay valid for at most 30 days");
    if (!is_refused(order) && asked->former_ms > 0)
      std::get<ChangeUser>(order.asked).former_until = broker.context().router().time() + asked->former_ms;
    for (const auto& upsertion : asked->upsertions) set_credential(order, upsertion);
    for (const std::int8_t mechanism : asked->deletions) remove_credential(order, mechanism);
    set_groups(broker.context(), order, *asked);
  }
  submit_users(broker, std::move(call));
}

void handle_alter_user_scram_credentials(Broker& broker, Request& request) {
  const auto* asked = broker.desk().decode<wire::AlterUserScramCredentialsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &answer_alter_credentials);
  const OrderOutcome refusal = obstacle_to_users(broker.context(), request, !asked->upsertions.empty());
  std::map<std::string_view, std::size_t> places;
  const auto order_for = [&](std::string_view user, ChangeUser::Existing existing) -> CatalogOrder& {
    const auto [place, is_new] = places.try_emplace(user, call->orders.size());
    if (is_new) {
      call->orders.emplace_back(ChangeUser{.name = std::string(user), .existing = existing}, refusal);
    } else if (refusal.code == ErrorCode::none) {
      call->orders[place->second].refuse(ErrorCode::duplicate_resource,
                                         "the request names this user more than once");
    }
    return call->orders[place->second];
  };
  for (const auto& deletion : asked->deletions)
    remove_credential(order_for(deletion.name, ChangeUser::Existing::required), deletion.mechanism);
  for (const auto& upsertion : asked->upsertions)
    set_credential(order_for(upsertion.name, ChangeUser::Existing::optional), upsertion);
  submit_users(broker, std::move(call));
}

void handle_describe_users(Broker& broker, Request& request) {
  using Response = wire::DescribeUsersResponse;
  const auto* asked = broker.desk().decode<wire::DescribeUsersRequest>(request);
  if (asked == nullptr) return;
  const replica::Catalog& catalog = broker.context().cluster().catalog();
  std::vector<std::vector<Response::Credential>> kept;
  std::deque<std::string> marks;
  std::vector<std::vector<wire::String>> groups;
  std::vector<Response::User> users;
  const auto tell = [&](const replica::User& user) {
    users.push_back({.name = user.name,
                     .administrator = is_administrator(broker.context().options(), user),
                     .locked = user.locked,
                     .credentials = credentials_of(user, kept),
                     .groups = groups.emplace_back(user.groups.begin(), user.groups.end())});
  };
  if (asked->users) {
    for (const std::string_view name : *asked->users) {
      if (const replica::User* const user = catalog.find_user(name)) {
        tell(*user);
        users.back().mark = as_bytes(marks.emplace_back(session_mark(broker, *user)));
        if (request.client().administrator) users.back().ended_sessions = catalog.logouts_of(name).sessions;
      } else {
        users.push_back({.error_code = ErrorCode::resource_not_found, .name = name});
        if (!request.client().administrator || broker.context().cluster().level() < kLevelOfLogouts) continue;
        // A token's user can have this name, and console sessions.
        users.back().mark = as_bytes(marks.emplace_back(session_mark(broker, {.name = std::string(name)})));
        users.back().ended_sessions = catalog.logouts_of(name).sessions;
      }
    }
  } else {
    for (const auto& [name, user] : catalog.users()) tell(user);
  }
  Response response;
  response.users = users;
  broker.desk().respond(request, response);
}

// Kafka knows no users without credentials.
void handle_describe_user_scram_credentials(Broker& broker, Request& request) {
  using Response = wire::DescribeUserScramCredentialsResponse;
  const auto* asked = broker.desk().decode<wire::DescribeUserScramCredentialsRequest>(request);
  if (asked == nullptr) return;
  const replica::Catalog& catalog = broker.context().cluster().catalog();
  std::vector<std::vector<Response::CredentialInfo>> kept;
  std::vector<Response::Result> results;
  const auto tell = [&](const replica::User& user) {
    results.push_back({.user = user.name, .credential_infos = credentials_of(user, kept)});
  };
  const auto refuse = [&](std::string_view name, ErrorCode code, std::string_view message) {
    results.push_back({.user = name, .error_code = code, .error_message = message});
  };
  if (asked->users && !asked->users->empty()) {
    std::map<std::string_view, int> times;
    for (const auto& user : *asked->users) ++times[user.name];
    for (const auto& [name, count] : times) {
      const replica::User* const user = catalog.find_user(name);
      if (count > 1)
        refuse(name, ErrorCode::duplicate_resource, "the request names this user more than once");
      else if (user == nullptr || user->credentials.empty())
        refuse(name, ErrorCode::resource_not_found, "there is no such user with a SCRAM credential");
      else
        tell(*user);
    }
  } else {
    for (const auto& [name, user] : catalog.users())
      if (!user.credentials.empty()) tell(user);
  }
  Response response;
  response.results = results;
  broker.desk().respond(request, response);
}

}  // namespace esc::broker
