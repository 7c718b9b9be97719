// Handles DescribeClientQuotas and AlterClientQuotas. The catalog stores the quotas, and changes go to the
// controller as admin requests.
#include <algorithm>
#include <memory>

#include "../admin/admin_audit.h"
#include "../core/access.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/base/text.h"
#include "esc/catalog/quota_keys.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using wire::ErrorCode;

// --- changes ----------------------------------------------------------------------------------------------

// Returns the reason why the client cannot change quotas, or the code NONE if it can.
catalog::AdminOutcome obstacle_to_quotas(CoreContext& context, const Request& request) {
  const ErrorCode rejection = Access(context, request).check_cluster(auth::Operation::alter_configs);
  if (rejection == ErrorCode::none) return {};
  return {.code = rejection, .message = std::string(kNotAuthorized)};
}

catalog::CatalogRequest quota_request(const wire::AlterClientQuotasRequest::Entry& asked,
                                      const catalog::AdminOutcome& obstacle) {
  catalog::ChangeQuota wanted;
  std::string problem;
  for (const auto& [type, name] : asked.entity) {
    const catalog::EntityPart* const part = catalog::find_entity_part(type);
    if (part == nullptr)
      problem = "the entity type must be user, client-id or ip, not " + shown(type);
    else if ((wanted.entity.named & part->bit) != 0)
      problem = "the entity specifies " + std::string(type) + " twice";
    else if (name && name->empty())
      problem = "the " + std::string(type) + " has an empty name; use null for the default entity";
    if (part == nullptr || !problem.empty()) break;
    wanted.entity.named = static_cast<std::uint8_t>(wanted.entity.named | part->bit);
    if (name) wanted.entity.*part->name = part->stored_name(*name);
  }
  for (const auto& op : asked.ops)
    wanted.changes.push_back({.key = std::string(op.key), .value = op.value, .removed = op.remove});
  catalog::CatalogRequest admin_request{.asked = std::move(wanted), .outcome = obstacle};
  if (obstacle.code == ErrorCode::none && !problem.empty())
    admin_request.reject(ErrorCode::invalid_request, std::move(problem));
  return admin_request;
}

using AlteredQuotas = wire::AlterClientQuotasResponse;

// Copies the entity names into response entries, because submitting the call releases the request buffer.
// Returns a null span if allocation fails.
std::span<AlteredQuotas::Entry> keep_entities(Request& request, const wire::AlterClientQuotasRequest& asked) {
  const auto entries = request.memory.allocate<AlteredQuotas::Entry>(asked.entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto& named = asked.entries[i].entity;
    const auto parts = request.memory.allocate<AlteredQuotas::Entity>(named.size());
    if (parts.data() == nullptr) return {};
    for (std::size_t part = 0; part < parts.size(); ++part) {
      parts[part].entity_type = request.memory.keep(named[part].entity_type);
      if (named[part].entity_name) parts[part].entity_name = request.memory.keep(*named[part].entity_name);
    }
    entries[i].entity = parts;
  }
  return entries;
}

void respond_to_alter_quotas(Broker& broker, AdminCall& call) {
  const std::span entries(static_cast<AlteredQuotas::Entry*>(call.request->state),
                          call.admin_requests.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const catalog::AdminOutcome& outcome = call.admin_requests[i].outcome;
    entries[i].error_code = outcome.code;
    if (!outcome.message.empty()) entries[i].error_message = std::string_view(outcome.message);
  }
  AlteredQuotas response;
  response.entries = entries;
  broker.request_manager().respond(*call.request, response);
}

// --- queries -------------------------------------------------------------------------------------------

using QuotaFilter = wire::DescribeClientQuotasRequest;
enum class Match : std::int8_t { name = 0, is_default = 1, any = 2 };

struct FilterProblem {
  ErrorCode code = ErrorCode::none;  // NONE if the filter is valid
  std::string_view message{};
};

FilterProblem filter_problem(const QuotaFilter& filter) {
  using Entity = catalog::QuotaEntity;
  std::uint32_t named = 0;
  for (const auto& [type, match, name] : filter.components) {
    const catalog::EntityPart* const part = catalog::find_entity_part(type);
    if (type.empty()) return {ErrorCode::invalid_request, "the filter has an entity without a type"};
    if (part == nullptr)
      return {ErrorCode::unsupported_version, "the entity type must be user, client-id or ip"};
    if ((named & part->bit) != 0) return {ErrorCode::invalid_request, "the filter has an entity type twice"};
    named |= part->bit;
    if (match < 0 || match > 2) return {ErrorCode::invalid_request, "the match type must be 0, 1 or 2"};
    if (name.has_value() != (static_cast<Match>(match) == Match::name))
      return {ErrorCode::invalid_request,
              "match type 0 requires a name, and the other match types do not allow one"};
  }
  if ((named & Entity::kAddress) != 0 && named != Entity::kAddress)
    return {ErrorCode::invalid_request, "a filter cannot combine ip with user or client-id"};
  return {};
}

bool passes(const QuotaFilter& filter, const catalog::QuotaEntity& entity) {
  std::uint32_t named = 0;
  for (const auto& [type, match, name] : filter.components) {
    const catalog::EntityPart& part = *catalog::find_entity_part(type);
    named |= part.bit;
    if ((entity.named & part.bit) == 0) return false;
    const std::string& own = entity.*part.name;
    if (static_cast<Match>(match) == Match::is_default && !own.empty()) return false;
    if (name && (own.empty() || own != part.stored_name(*name))) return false;
  }
  return !filter.strict || entity.named == named;
}

}  // namespace

void handle_alter_client_quotas(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::AlterClientQuotasRequest>(request);
  if (asked == nullptr) return;
  const auto entries = keep_entities(request, *asked);
  if (entries.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  auto call = std::make_unique<AdminCall>(request, &respond_to_alter_quotas, asked->validate_only);
  request.state = entries.data();
  const catalog::AdminOutcome obstacle = obstacle_to_quotas(broker.context(), request);
  for (const auto& entry : asked->entries) call->admin_requests.push_back(quota_request(entry, obstacle));
  // Do not contact the controller if every entry is already rejected.
  const bool rejected =
      std::ranges::all_of(call->admin_requests, [](const catalog::CatalogRequest& admin_request) {
        return admin_request.outcome.code != ErrorCode::none;
      });
  if (!rejected) return submit_client_call(broker, std::move(call));
  if (!call->validate_only) audit_admin_requests(broker.context(), request.client(), call->admin_requests);
  call->finish(broker, *call);
}

void handle_describe_client_quotas(Broker& broker, Request& request) {
  using Response = wire::DescribeClientQuotasResponse;
  const auto* asked = broker.request_manager().decode<QuotaFilter>(request);
  if (asked == nullptr) return;
  Response response;
  if (const FilterProblem problem = filter_problem(*asked); problem.code != ErrorCode::none) {
    response.error_code = problem.code;
    response.error_message = problem.message;
    return broker.request_manager().respond(request, response);
  }
  std::vector<std::vector<Response::Entity>> entities;
  std::vector<std::vector<Response::Value>> values;
  std::vector<Response::Entry> entries;
  for (const auto& [entity, quotas] : broker.context().cluster().catalog().quotas()) {
    if (!passes(*asked, entity)) continue;
    std::vector<Response::Entity>& parts = entities.emplace_back();
    for (const catalog::EntityPart& part : catalog::kEntityParts) {
      if ((entity.named & part.bit) == 0) continue;
      const std::string& name = entity.*part.name;
      parts.push_back({.entity_type = part.type});
      if (!name.empty()) parts.back().entity_name = std::string_view(name);
    }
    std::vector<Response::Value>& rates = values.emplace_back();
    for (const auto& [key, value] : quotas) rates.push_back({.key = key, .value = value});
    entries.push_back({.entity = parts, .values = rates});
  }
  response.entries = entries;
  broker.request_manager().respond(request, response);
}

}  // namespace esc::broker
