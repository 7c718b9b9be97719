// Handles DescribeAcls, CreateAcls and DeleteAcls. The catalog stores the ACLs, and changes go to the
// controller as admin requests.
#include <algorithm>
#include <memory>
#include <set>

#include "../core/access.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/describe_acls.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using wire::ErrorCode;

// This many ACLs fit in one forwarded admin request, even with the longest names.
constexpr std::size_t kAclsPerRequest = 300;
// Bounds the ACL comparisons of one request, so that it does not block the core.
constexpr std::size_t kComparisonsMax = 2'000'000;

struct Obstacle {
  ErrorCode code = ErrorCode::none;  // NONE if the request may proceed
  std::string_view message{};
};

constexpr Obstacle kOff{ErrorCode::security_disabled,
                        "ACLs are disabled (kafka.authorization is off); to manage them now, authenticate as "
                        "an administrator or use the admin socket (esctl --socket)"};
constexpr Obstacle kOnlyObserved{ErrorCode::cluster_authorization_failed,
                                 "only administrators can change ACLs until kafka.authorization is on"};
constexpr Obstacle kUnknownFilter{
    ErrorCode::invalid_request,
    "the filter has an unknown resource type, pattern type, operation or permission type"};

// Returns the reason, if any, why the client cannot use the ACL APIs.
Obstacle obstacle(const CoreContext& context, const Request& request) {
  const bool off = context.options().authorization == settings::AuthorizationMode::off;
  return off && !request.client().administrator ? kOff : Obstacle{};
}

// Returns the reason, if any, why the client cannot change ACLs. While ACLs are not enforced, only
// administrators may change them. Otherwise any client could grant itself permissions.
Obstacle obstacle_to_changes(CoreContext& context, const Request& request) {
  if (const Obstacle rejection = obstacle(context, request); rejection.code != ErrorCode::none)
    return rejection;
  const ErrorCode rejection = Access(context, request).check_cluster(auth::Operation::alter);
  if (context.options().authorization == settings::AuthorizationMode::observe &&
      !request.client().administrator)
    return kOnlyObserved;
  return {rejection, rejection == ErrorCode::none ? std::string_view() : kNotAuthorized};
}

// --- filters ----------------------------------------------------------------------------------------------

std::optional<std::string> text_of(const wire::NullableString& text) {
  return text ? std::optional<std::string>(*text) : std::nullopt;
}

// Returns nullopt if the filter has an invalid enum value.
std::optional<auth::AclFilter> filter_of(const wire::AclFilter& asked) {
  const bool known = asked.resource_type_filter > 0 && asked.pattern_type_filter > 0 &&
                     asked.pattern_type_filter <= 4 && asked.operation > 0 && asked.permission_type > 0;
  if (!known) return std::nullopt;
  std::optional<std::string> host = text_of(asked.host_filter);
  if (host) host = auth::canonical_host(*host).value_or(*host);
  return auth::AclFilter{.type = static_cast<auth::ResourceType>(asked.resource_type_filter),
                         .pattern = static_cast<auth::PatternType>(asked.pattern_type_filter),
                         .resource = text_of(asked.resource_name_filter),
                         .principal = text_of(asked.principal_filter),
                         .host = std::move(host),
                         .operation = static_cast<auth::Operation>(asked.operation),
                         .permission = static_cast<auth::Permission>(asked.permission_type)};
}

// Returns the matching ACLs, sorted by resource type, pattern type and name. Adds the number examined to
// `compared`.
std::vector<const auth::Acl*> find_acls(const catalog::Catalog& catalog, const auth::AclFilter& filter,
                                        std::size_t& compared) {
  std::vector<const auth::Acl*> found;
  const auto look_at = [&](const std::set<auth::Acl>& rules) {
    compared += rules.size();
    for (const auth::Acl& acl : rules)
      if (auth::matches(filter, acl)) found.push_back(&acl);
  };
  if (filter.principal) {
    look_at(catalog.acls_of_principal(*filter.principal));
  } else {
    for (const auto& [principal, rules] : catalog.all_acls()) look_at(rules);
  }
  std::ranges::sort(found, {}, [](const auth::Acl* acl) -> const auth::Acl& { return *acl; });
  return found;
}

void respond_with_acls(Broker& broker, Request& request, const std::vector<const auth::Acl*>& rules) {
  using Response = wire::DescribeAclsResponse;
  std::vector<Response::Resource> resources;
  std::vector<Response::Acl> acls;
  acls.reserve(rules.size());  // spans point into this vector
  const auth::Acl* last = nullptr;
  std::size_t first = 0;
  for (const auth::Acl* const acl : rules) {
    const bool same = last != nullptr && last->type == acl->type && last->pattern == acl->pattern &&
                      last->resource == acl->resource;
    if (!same) {
      first = acls.size();
      resources.push_back({.resource_type = std::to_underlying(acl->type),
                           .resource_name = acl->resource,
                           .pattern_type = std::to_underlying(acl->pattern)});
    }
    last = acl;
    acls.push_back({.principal = acl->principal,
                    .host = acl->host,
                    .operation = std::to_underlying(acl->operation),
                    .permission_type = std::to_underlying(acl->permission)});
    resources.back().acls = std::span(acls).subspan(first);
  }
  Response response;
  response.resources = resources;
  broker.request_manager().respond(request, response);
}

// --- changes ----------------------------------------------------------------------------------------------

// Responds without contacting the controller if there is nothing to change.
void submit_acls(Broker& broker, std::unique_ptr<AdminCall> call) {
  if (call->admin_requests.empty()) return call->finish(broker, *call);
  submit_client_call(broker, std::move(call));
}

auth::Acl acl_of(const wire::CreateAclsRequest::Creation& asked) {
  return {.type = static_cast<auth::ResourceType>(asked.resource_type),
          .pattern = static_cast<auth::PatternType>(asked.resource_pattern_type),
          .resource = std::string(asked.resource_name),
          .principal = std::string(asked.principal),
          .host = auth::canonical_host(asked.host).value_or(std::string(asked.host)),
          .operation = static_cast<auth::Operation>(asked.operation),
          .permission = static_cast<auth::Permission>(asked.permission_type)};
}

constexpr std::size_t kNotAsked = SIZE_MAX;

struct Creations {
  std::span<wire::CreateAclsResponse::Result> results;
  std::span<std::size_t> admin_requests;  // for each result, its index in the AdminCall
};

void respond_to_creations(Broker& broker, AdminCall& call) {
  const auto& state = *static_cast<const Creations*>(call.request->state);
  for (std::size_t i = 0; i < state.results.size(); ++i) {
    if (state.admin_requests[i] == kNotAsked) continue;
    const catalog::AdminOutcome& outcome = call.admin_requests[state.admin_requests[i]].outcome;
    state.results[i].error_code = outcome.code;
    if (!outcome.message.empty()) state.results[i].error_message = std::string_view(outcome.message);
  }
  wire::CreateAclsResponse response;
  response.results = state.results;
  broker.request_manager().respond(*call.request, response);
}

// The state of one DeleteAcls filter.
struct Deletion {
  Obstacle rejection;
  std::size_t admin_requests_end = 0;  // end of this filter's range in AdminCall::admin_requests
  bool found_nothing = false;          // such filters share the call's last admin request
};

void respond_to_deletions(Broker& broker, AdminCall& call) {
  using Response = wire::DeleteAclsResponse;
  const auto& deletions = *static_cast<const std::span<Deletion>*>(call.request->state);
  std::vector<Response::FilterResult> results;
  std::vector<std::vector<Response::MatchingAcl>> matching(deletions.size());
  std::size_t at = 0;
  for (std::size_t i = 0; i < deletions.size(); ++i) {
    Response::FilterResult& result = results.emplace_back();
    result.error_code = deletions[i].rejection.code;
    if (!deletions[i].rejection.message.empty()) result.error_message = deletions[i].rejection.message;
    if (deletions[i].found_nothing) {
      const catalog::AdminOutcome& outcome = call.admin_requests.back().outcome;
      result.error_code = outcome.code;
      if (!outcome.message.empty()) result.error_message = std::string_view(outcome.message);
    }
    for (; at < deletions[i].admin_requests_end; ++at) {
      const auto& [asked, outcome, settled] = call.admin_requests[at];
      for (const auth::Acl& acl : std::get<catalog::ChangeAcls>(asked).removed) {
        Response::MatchingAcl& listed_acl = matching[i].emplace_back();
        listed_acl.error_code = outcome.code;
        if (!outcome.message.empty()) listed_acl.error_message = std::string_view(outcome.message);
        listed_acl.resource_type = std::to_underlying(acl.type);
        listed_acl.resource_name = acl.resource;
        listed_acl.pattern_type = std::to_underlying(acl.pattern);
        listed_acl.principal = acl.principal;
        listed_acl.host = acl.host;
        listed_acl.operation = std::to_underlying(acl.operation);
        listed_acl.permission_type = std::to_underlying(acl.permission);
      }
    }
    result.matching_acls = matching[i];
  }
  Response response;
  response.filter_results = results;
  broker.request_manager().respond(*call.request, response);
}

}  // namespace

void handle_describe_acls(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeAclsRequest>(request);
  if (asked == nullptr) return;
  const auto filter = filter_of(*asked);
  Obstacle rejection = obstacle(broker.context(), request);
  if (rejection.code == ErrorCode::none && !filter) rejection = kUnknownFilter;
  if (rejection.code != ErrorCode::none) {
    wire::DescribeAclsResponse response;
    response.error_code = rejection.code;
    response.error_message = rejection.message;
    return broker.request_manager().respond(request, response);
  }
  std::size_t compared = 0;
  respond_with_acls(broker, request, find_acls(broker.context().cluster().catalog(), *filter, compared));
}

void handle_create_acls(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::CreateAclsRequest>(request);
  if (asked == nullptr) return;
  const std::size_t count = asked->creations.size();
  const auto states = request.memory.allocate<Creations>(1);
  const auto results = request.memory.allocate<wire::CreateAclsResponse::Result>(count);
  const auto admin_requests = request.memory.allocate<std::size_t>(count);
  if (states.data() == nullptr || results.data() == nullptr || admin_requests.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  auto call = std::make_unique<AdminCall>(request, &respond_to_creations);
  const Obstacle rejection = obstacle_to_changes(broker.context(), request);
  for (std::size_t i = 0; i < count; ++i) {
    admin_requests[i] = kNotAsked;
    if (rejection.code != ErrorCode::none) {
      results[i] = {rejection.code, rejection.message};
      continue;
    }
    auth::Acl acl = acl_of(asked->creations[i]);
    if (const Status status = auth::check(acl); !status) {
      results[i] = {ErrorCode::invalid_request, request.memory.keep(status.error().message)};
      continue;
    }
    const bool full =
        call->admin_requests.empty() ||
        std::get<catalog::ChangeAcls>(call->admin_requests.back().asked).added.size() == kAclsPerRequest;
    if (full) call->admin_requests.emplace_back(catalog::ChangeAcls{});
    std::get<catalog::ChangeAcls>(call->admin_requests.back().asked).added.push_back(std::move(acl));
    admin_requests[i] = call->admin_requests.size() - 1;
  }
  states[0] = {results, admin_requests};
  request.state = states.data();
  submit_acls(broker, std::move(call));
}

void handle_delete_acls(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DeleteAclsRequest>(request);
  if (asked == nullptr) return;
  const auto states = request.memory.allocate<std::span<Deletion>>(1);
  const auto deletions = request.memory.allocate<Deletion>(asked->filters.size());
  if (states.data() == nullptr || deletions.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  auto call = std::make_unique<AdminCall>(request, &respond_to_deletions);
  const Obstacle rejection = obstacle_to_changes(broker.context(), request);
  std::size_t compared = 0;
  bool any_found_nothing = false;
  for (std::size_t i = 0; i < deletions.size(); ++i) {
    deletions[i].rejection = rejection;
    const auto filter = filter_of(asked->filters[i]);
    if (rejection.code == ErrorCode::none && !filter) deletions[i].rejection = kUnknownFilter;
    if (rejection.code == ErrorCode::none && compared > kComparisonsMax)
      deletions[i].rejection = {ErrorCode::policy_violation,
                                "the request has too many filters; split it into smaller requests"};
    if (deletions[i].rejection.code == ErrorCode::none) {
      const auto rules = find_acls(broker.context().cluster().catalog(), *filter, compared);
      deletions[i].found_nothing = rules.empty();
      any_found_nothing = any_found_nothing || rules.empty();
      for (std::size_t at = 0; at < rules.size(); ++at) {
        if (at % kAclsPerRequest == 0) call->admin_requests.emplace_back(catalog::ChangeAcls{});
        std::get<catalog::ChangeAcls>(call->admin_requests.back().asked).removed.push_back(*rules[at]);
      }
    }
    deletions[i].admin_requests_end = call->admin_requests.size();
  }
  // A missing ACL may have just been deleted, and an isolated node may still apply it. This empty change
  // completes only when no node uses the old ACLs.
  if (any_found_nothing) call->admin_requests.emplace_back(catalog::ChangeAcls{});
  states[0] = deletions;
  request.state = states.data();
  submit_acls(broker, std::move(call));
}

}  // namespace esc::broker
