#include "access.h"

#include <set>

#include "esc/catalog/node_settings.h"

namespace esc::broker {
namespace {

using auth::ResourceType;

wire::ErrorCode denial_code(ResourceType type) {
  if (type == ResourceType::topic) return wire::ErrorCode::topic_authorization_failed;
  if (type == ResourceType::group) return wire::ErrorCode::group_authorization_failed;
  if (type == ResourceType::transactional_id) return wire::ErrorCode::transactional_id_authorization_failed;
  return wire::ErrorCode::cluster_authorization_failed;
}

// The operations that ACLs can grant on the audit topic. The others need an administrator, so that users
// cannot erase their audit trail.
constexpr std::uint32_t kOfAudit = auth::bit(auth::Operation::read) | auth::bit(auth::Operation::describe) |
                                   auth::bit(auth::Operation::describe_configs);

}  // namespace

Access::Access(CoreContext& context, const Request& request)
    : context_(context),
      request_(request),
      client_(request.client()),
      mode_(client_.administrator ? settings::AuthorizationMode::off : context.options().authorization) {}

wire::ErrorCode Access::check(auth::Operation operation, ResourceType type, std::string_view name) const {
  const bool for_nodes = operation == auth::Operation::write && is_audit(type, name);
  if (for_nodes) return reject(operation, type, name, true);
  if (unlimited() || (operations(type, name) & auth::bit(operation)) != 0) return wire::ErrorCode::none;
  return reject(operation, type, name, mode_ == settings::AuthorizationMode::on);
}

wire::ErrorCode Access::check_settings(auth::Operation operation, std::int8_t resource_type,
                                       std::string_view name) const {
  if (resource_type == catalog::kResourceTopic) return check_topic(operation, name);
  if (resource_type == catalog::kResourceGroup) return check_group(operation, name);
  return check_cluster(operation);
}

wire::ErrorCode Access::check_creation(std::string_view topic) const {
  if (cluster_covers(auth::Operation::create, topic)) return wire::ErrorCode::none;
  return check(auth::Operation::create, ResourceType::topic, topic);
}

wire::ErrorCode Access::check_producer() const {
  if (unlimited()) return wire::ErrorCode::none;
  const auth::Authorizer& authorization = context_.cluster().authorizer_for(client_.principals());
  if (authorization.any_resource(client_.principals(), client_.host, ResourceType::topic,
                                 auth::Operation::write))
    return wire::ErrorCode::none;
  return check_cluster(auth::Operation::idempotent_write);
}

bool Access::has_on_cluster(auth::Operation operation) const {
  return unlimited() || context_.cluster()
                            .authorizer_for(client_.principals())
                            .allows(client_.principals(), client_.host, ResourceType::cluster,
                                    auth::kClusterName, operation);
}

bool Access::cluster_covers(auth::Operation operation, std::string_view topic) const {
  return unlimited() || (has_on_cluster(operation) && !is_audit(ResourceType::topic, topic));
}

bool Access::allows(auth::Operation operation, ResourceType type, std::string_view name) const {
  return mode_ != settings::AuthorizationMode::on || (operations(type, name) & auth::bit(operation)) != 0;
}

bool Access::shows(ResourceType type, std::string_view name, auth::Operation operation) const {
  if (unlimited() || (operations(type, name) & auth::bit(operation)) != 0) return true;
  if (mode_ == settings::AuthorizationMode::on) return false;
  if (request_.connection != nullptr) report(context_.omissions(), operation, type, name, false);
  return true;
}

std::int32_t Access::authorized_operations(ResourceType type, std::string_view name) const {
  const bool all = mode_ != settings::AuthorizationMode::on;
  return static_cast<std::int32_t>(all ? auth::operations_of(type) : operations(type, name));
}

bool Access::is_audit(ResourceType type, std::string_view name) const {
  return type == ResourceType::topic && name == kAuditTopic && context_.has_audit_topic();
}

std::uint32_t Access::operations(ResourceType type, std::string_view name) const {
  if (context_.options().injected_bug == InjectedBug::allow_before_deny) {
    auth::Authorizer authorization;
    client_.principals().for_each([&](std::string_view who) {
      std::set<auth::Acl> rules = context_.cluster().catalog().acls_of_principal(who);
      std::erase_if(rules, [](const auth::Acl& rule) { return rule.permission != auth::Permission::allow; });
      authorization.set(who, rules);
    });
    return authorization.operations(client_.principals(), client_.host, type, name);
  }
  const std::uint32_t all = context_.cluster()
                                .authorizer_for(client_.principals())
                                .operations(client_.principals(), client_.host, type, name);
  return is_audit(type, name) ? all & kOfAudit : all;
}

void Access::report(Denials& table, auth::Operation operation, ResourceType type, std::string_view name,
                    bool holds) const {
  table.note(client_, {.operation = operation,
                       .type = type,
                       .name = name,
                       .rejected = holds,
                       .api = request_.header.api->name,
                       .client_id = request_.header.client_id.value_or("")});
}

wire::ErrorCode Access::reject(auth::Operation operation, ResourceType type, std::string_view name,
                               bool holds) const {
  // Do not report a denial for a disconnected client, whose identity is no longer known.
  if (request_.connection != nullptr) {
    context_.metrics().denials.add();
    report(context_.denials(), operation, type, name, holds);
    if (holds) {
      context_.audit().note(client_, {.act = request_.header.api->name,
                                      .result = "refused",
                                      .name = name,
                                      .detail = logged_name(type),
                                      .operation = auth::name_of(operation)});
    }
  }
  return holds ? denial_code(type) : wire::ErrorCode::none;
}

}  // namespace esc::broker
