// Handles Kafka's SCRAM credential APIs and escd's user APIs, which also cover the administrator and locked
// flags. Changes go to the controller as admin requests.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>

#include "../admin/admin_audit.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/catalog/mirror_access.h"
#include "esc/catalog/user_change.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/alter_user_scram_credentials.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/api/export_users.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using wire::ErrorCode;

constexpr std::size_t kSaltBytesMax = 256;
constexpr std::int64_t kFormerMsMax = 30LL * 24 * 3600 * 1000;

// --- changes ----------------------------------------------------------------------------------------------

bool has_private_connection(const CoreContext& context, const Request& request) {
  return request.connection != nullptr &&
         context.options().rules_of(request.connection->listener()).is_private;
}

// Returns the reason why the client cannot change users, or the code NONE if it can.
catalog::AdminOutcome obstacle_to_users(const CoreContext& context, const Request& request,
                                        bool has_passwords) {
  if (!request.client().administrator) {
    return {.code = ErrorCode::cluster_authorization_failed,
            .message =
                "only an administrator may change users; authenticate as an administrator, or use the admin "
                "socket on a node (admin.sock in data_dir)"};
  }
  if (has_passwords && !has_private_connection(context, request)) {
    return {.code = ErrorCode::cluster_authorization_failed,
            .message =
                "passwords cannot be set over an unencrypted network connection; use a listener with TLS, a "
                "loopback listener or the admin socket (admin.sock in data_dir)"};
  }
  return {};
}

bool is_rejected(const catalog::CatalogRequest& admin_request) {
  return admin_request.outcome.code != ErrorCode::none;
}

// Responds without contacting the controller if every change is already rejected.
void submit_users(Broker& broker, std::unique_ptr<AdminCall> call) {
  if (!std::ranges::all_of(call->admin_requests, is_rejected))
    return submit_client_call(broker, std::move(call));
  audit_admin_requests(broker.context(), call->request->client(), call->admin_requests);
  call->finish(broker, *call);
}

// Rejects the admin request and returns nullopt if the mechanism is unknown.
std::optional<auth::Hash> hash_of(catalog::CatalogRequest& admin_request, std::int8_t mechanism) {
  for (const auth::Hash hash : {auth::Hash::sha_256, auth::Hash::sha_512})
    if (std::to_underlying(hash) == mechanism) return hash;
  admin_request.reject(ErrorCode::unsupported_sasl_mechanism,
                       "unknown SCRAM mechanism " + std::to_string(mechanism) +
                           "; use 1 for SCRAM-SHA-256 or 2 for SCRAM-SHA-512");
  return std::nullopt;
}

// Returns an error message, or "" if the credential is valid.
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

// Adds a credential from either API to the admin request, unless that request is already rejected.
void set_credential(catalog::CatalogRequest& admin_request, const auto& upsertion) {
  if (is_rejected(admin_request)) return;
  const std::optional<auth::Hash> hash = hash_of(admin_request, upsertion.mechanism);
  if (!hash) return;
  if (std::string problem = credential_problem(*hash, upsertion); !problem.empty())
    return admin_request.reject(ErrorCode::unacceptable_credential, std::move(problem));
  std::vector<auth::Credential>& credentials = std::get<catalog::ChangeUser>(admin_request.asked).credentials;
  if (std::ranges::find(credentials, *hash, &auth::Credential::hash) != credentials.end())
    return admin_request.reject(ErrorCode::duplicate_resource,
                                "the request has two passwords for one mechanism");
  credentials.push_back(auth::credential_of(*hash, as_text(upsertion.salted_password),
                                            as_text(upsertion.salt), upsertion.iterations));
}

void remove_credential(catalog::CatalogRequest& admin_request, std::int8_t mechanism) {
  if (is_rejected(admin_request)) return;
  if (const auto hash = hash_of(admin_request, mechanism))
    std::get<catalog::ChangeUser>(admin_request.asked).removed.push_back(*hash);
}

void set_groups(catalog::CatalogRequest& admin_request, const wire::AlterUserRequest& asked) {
  if (is_rejected(admin_request) || (asked.groups_removed.empty() && asked.groups_added.empty())) return;
  auto& change = std::get<catalog::ChangeUser>(admin_request.asked);
  for (const auto& [names, kept] : {std::pair(asked.groups_removed, &change.groups_removed),
                                    std::pair(asked.groups_added, &change.groups_added)}) {
    if (names.size() > auth::kGroupsOfUserMax)
      return admin_request.reject(ErrorCode::policy_violation, std::string(catalog::kTooManyGroups));
    for (const std::string_view name : names) {
      if (const Status status = auth::check_group_name(name); !status)
        return admin_request.reject(ErrorCode::invalid_request, status.error().message);
      kept->emplace_back(name);
    }
  }
}

void respond_to_alter_user(Broker& broker, AdminCall& call) {
  wire::AlterUserResponse response;
  response.error_code = call.admin_requests[0].outcome.code;
  response.error_message = call.admin_requests[0].outcome.message;
  broker.request_manager().respond(*call.request, response);
}

void respond_to_alter_credentials(Broker& broker, AdminCall& call) {
  std::vector<wire::AlterUserScramCredentialsResponse::Result> results(call.admin_requests.size());
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& [asked, outcome, settled] = call.admin_requests[i];
    results[i].user = std::get<catalog::ChangeUser>(asked).name;
    results[i].error_code = outcome.code;
    if (!outcome.message.empty()) results[i].error_message = std::string_view(outcome.message);
  }
  wire::AlterUserScramCredentialsResponse response;
  response.results = results;
  broker.request_manager().respond(*call.request, response);
}

// --- queries -------------------------------------------------------------------------------------------

// `kept` owns the storage of the returned array.
template <class Info>
wire::Array<Info> credentials_of(const catalog::User& user, std::vector<std::vector<Info>>& kept) {
  std::vector<Info>& infos = kept.emplace_back();
  for (const auth::Credential& credential : user.credentials) {
    infos.push_back({.mechanism = std::to_underlying(credential.hash), .iterations = credential.iterations});
    if constexpr (requires { infos.back().salt; }) infos.back().salt = as_bytes(credential.salt);
  }
  return infos;
}

// The HTTP server ends the user's sessions and forgets verified passwords when this value changes. All nodes
// must compute the same one.
std::string session_mark(Broker& broker, const catalog::User& user) {
  CoreContext& context = broker.context();
  std::string mark = broker.authenticator().mark_of(user);
  if (const auto generation = context.cluster().catalog().logouts_of(user.name).generation; generation != 0)
    mark += "generation " + std::to_string(generation);
  for (const auth::FormerCredential& former : user.former)
    if (former.ends_ms <= context.router().time()) mark += "expired";
  return mark;
}

}  // namespace

void handle_alter_user(Broker& broker, Request& request) {
  using Asked = wire::AlterUserRequest;
  const auto* asked = broker.request_manager().decode<Asked>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &respond_to_alter_user);
  catalog::CatalogRequest& admin_request =
      call->admin_requests.emplace_back(catalog::RemoveUser{.name = std::string(asked->name)});
  const int action = asked->action & ~Asked::kWithGroups;
  const bool has_passwords = action == Asked::kCreate || !asked->upsertions.empty();
  admin_request.outcome = obstacle_to_users(broker.context(), request, has_passwords);
  if (asked->action == Asked::kLogOut) {
    admin_request.asked = catalog::EndSession{.user = std::string(asked->name), .session = asked->session};
  } else if (asked->action != Asked::kDelete) {
    const bool creates = action == Asked::kCreate;
    admin_request.asked =
        catalog::ChangeUser{.name = std::string(asked->name),
                            .existing = creates ? catalog::ChangeUser::Existing::rejected
                                                : catalog::ChangeUser::Existing::required,
                            .administrator = static_cast<catalog::FlagChange>(asked->administrator),
                            .locked = static_cast<catalog::FlagChange>(asked->locked)};
    const auto is_flag_change = [](std::int8_t value) { return value >= -1 && value <= 1; };
    const bool known = creates || action == Asked::kChange;
    if (!is_rejected(admin_request) &&
        (!known || !is_flag_change(asked->administrator) || !is_flag_change(asked->locked)))
      admin_request.reject(ErrorCode::invalid_request,
                           "action must be 1 to 4, and administrator and locked must be -1 to 1");
    if (!is_rejected(admin_request) && (asked->former_ms < 0 || asked->former_ms > kFormerMsMax))
      admin_request.reject(ErrorCode::invalid_request, "an old password can stay valid for at most 30 days");
    if (!is_rejected(admin_request) && asked->former_ms > 0)
      std::get<catalog::ChangeUser>(admin_request.asked).former_until =
          broker.context().router().time() + asked->former_ms;
    for (const auto& upsertion : asked->upsertions) set_credential(admin_request, upsertion);
    for (const std::int8_t mechanism : asked->deletions) remove_credential(admin_request, mechanism);
    set_groups(admin_request, *asked);
  }
  submit_users(broker, std::move(call));
}

void handle_alter_user_scram_credentials(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::AlterUserScramCredentialsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &respond_to_alter_credentials);
  const catalog::AdminOutcome rejection =
      obstacle_to_users(broker.context(), request, !asked->upsertions.empty());
  std::map<std::string_view, std::size_t> places;
  const auto admin_request_for = [&](std::string_view user,
                                     catalog::ChangeUser::Existing existing) -> catalog::CatalogRequest& {
    const auto [place, is_new] = places.try_emplace(user, call->admin_requests.size());
    if (is_new) {
      call->admin_requests.emplace_back(catalog::ChangeUser{.name = std::string(user), .existing = existing},
                                        rejection);
    } else if (rejection.code == ErrorCode::none) {
      call->admin_requests[place->second].reject(ErrorCode::duplicate_resource,
                                                 "the request names this user more than once");
    }
    return call->admin_requests[place->second];
  };
  for (const auto& deletion : asked->deletions)
    remove_credential(admin_request_for(deletion.name, catalog::ChangeUser::Existing::required),
                      deletion.mechanism);
  for (const auto& upsertion : asked->upsertions)
    set_credential(admin_request_for(upsertion.name, catalog::ChangeUser::Existing::optional), upsertion);
  submit_users(broker, std::move(call));
}

void handle_describe_users(Broker& broker, Request& request) {
  using Response = wire::DescribeUsersResponse;
  const auto* asked = broker.request_manager().decode<wire::DescribeUsersRequest>(request);
  if (asked == nullptr) return;
  const catalog::Catalog& catalog = broker.context().cluster().catalog();
  std::vector<std::vector<Response::Credential>> kept;
  std::deque<std::string> marks;
  std::vector<std::vector<wire::String>> groups;
  std::vector<Response::User> users;
  const auto notify = [&](const catalog::User& user) {
    users.push_back({.name = user.name,
                     .administrator = catalog::is_administrator(broker.context().options(), user),
                     .locked = user.locked,
                     .credentials = credentials_of(user, kept),
                     .groups = groups.emplace_back(user.groups.begin(), user.groups.end())});
  };
  if (asked->users) {
    for (const std::string_view name : *asked->users) {
      if (const catalog::User* const user = catalog.find_user(name)) {
        notify(*user);
        users.back().mark = as_bytes(marks.emplace_back(session_mark(broker, *user)));
        if (request.client().administrator) users.back().ended_sessions = catalog.logouts_of(name).sessions;
      } else {
        users.push_back({.error_code = ErrorCode::resource_not_found, .name = name});
        if (!request.client().administrator) continue;
        // A user authenticated by token can have this name and have console sessions.
        users.back().mark = as_bytes(marks.emplace_back(session_mark(broker, {.name = std::string(name)})));
        users.back().ended_sessions = catalog.logouts_of(name).sessions;
      }
    }
  } else {
    for (const auto& [name, user] : catalog.users()) notify(user);
  }
  Response response;
  response.users = users;
  broker.request_manager().respond(request, response);
}

// A mirror repeats the request in every round, so only responses with credentials are audited.
void handle_export_users(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ExportUsersRequest>(request);
  if (asked == nullptr) return;
  CoreContext& context = broker.context();
  if (!request.client().administrator || request.client().is_node() ||
      !has_private_connection(context, request)) {
    context.audit().note(
        request.client(),
        {.act = "export_users", .result = wire::to_string(ErrorCode::cluster_authorization_failed)});
    return broker.request_manager().respond(
        request,
        wire::ExportUsersResponse{ErrorCode::cluster_authorization_failed,
                                  "only an administrator may export users, and only over TLS or loopback"});
  }
  catalog::AccessValues exported;
  for (const auto& [name, user] : context.cluster().catalog().users()) {
    if (!catalog::is_administrator(context.options(), user)) exported.users.push_back({user});
  }
  const std::vector<std::byte> bytes = catalog::encode(exported);
  const std::string digest = auth::keyed_hash("export_users", as_text(bytes));
  wire::ExportUsersResponse response{.digest = as_bytes(digest)};
  if (!auth::same_secret(digest, as_text(asked->known_digest))) {
    response.users = bytes;
    const std::string detail = "users " + std::to_string(exported.users.size());
    context.audit().note(request.client(), {.act = "export_users", .result = "done", .detail = detail});
  }
  broker.request_manager().respond(request, response);
}

// Kafka's API has no concept of a user without credentials.
void handle_describe_user_scram_credentials(Broker& broker, Request& request) {
  using Response = wire::DescribeUserScramCredentialsResponse;
  const auto* asked = broker.request_manager().decode<wire::DescribeUserScramCredentialsRequest>(request);
  if (asked == nullptr) return;
  const catalog::Catalog& catalog = broker.context().cluster().catalog();
  std::vector<std::vector<Response::CredentialInfo>> kept;
  std::vector<Response::Result> results;
  const auto notify = [&](const catalog::User& user) {
    results.push_back({.user = user.name, .credential_infos = credentials_of(user, kept)});
  };
  const auto reject = [&](std::string_view name, ErrorCode code, std::string_view message) {
    results.push_back({.user = name, .error_code = code, .error_message = message});
  };
  if (asked->users && !asked->users->empty()) {
    std::map<std::string_view, int> times;
    for (const auto& user : *asked->users) ++times[user.name];
    for (const auto& [name, count] : times) {
      const catalog::User* const user = catalog.find_user(name);
      if (count > 1)
        reject(name, ErrorCode::duplicate_resource, "the request names this user more than once");
      else if (user == nullptr || user->credentials.empty())
        reject(name, ErrorCode::resource_not_found, "there is no such user with a SCRAM credential");
      else
        notify(*user);
    }
  } else {
    for (const auto& [name, user] : catalog.users())
      if (!user.credentials.empty()) notify(user);
  }
  Response response;
  response.results = results;
  broker.request_manager().respond(request, response);
}

}  // namespace esc::broker
