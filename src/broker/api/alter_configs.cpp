// Handles AlterConfigs (which replaces a configuration) and IncrementalAlterConfigs (which changes single
// keys) for topics, nodes and consumer groups. Changes go to the controller as admin requests.
#include "esc/wire/api/alter_configs.h"

#include <map>
#include <set>

#include "../core/access.h"
#include "../requests/authentication.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/auth/node_access.h"
#include "esc/base/text.h"
#include "esc/catalog/node_settings.h"
#include "esc/catalog/replication_factor.h"
#include "esc/migration/setting_names.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "handlers.h"

namespace esc::broker {
namespace {

using Operation = catalog::ConfigChange::Operation;

template <class Response>
void respond_to_alteration(Broker& broker, AdminCall& call) {
  const auto results =
      call.request->memory.allocate<typename Response::Resource>(call.admin_requests.size() + 1);
  if (results.data() == nullptr)
    return broker.request_manager().protocol_error(*call.request, "no memory for the response");
  for (std::size_t i = 0; i < call.admin_requests.size(); ++i) {
    const auto& [asked, outcome, settled] = call.admin_requests[i];
    results[i].error_code = outcome.code;
    if (!outcome.message.empty()) results[i].error_message = std::string_view(outcome.message);
    if (const auto* of_topic = std::get_if<catalog::ConfigureTopic>(&asked)) {
      results[i].resource_type = catalog::kResourceTopic;
      results[i].resource_name = of_topic->topic;
    } else {
      const catalog::SettingsOwner& owner = std::get<catalog::ConfigureOwner>(asked).owner;
      results[i].resource_type = owner.type;
      results[i].resource_name = owner.name;
    }
  }
  Response response;
  response.responses = results.first(call.admin_requests.size());
  broker.request_manager().respond(*call.request, response);
}

// Maps each resource seen so far to the index of its admin request. The names point into the request.
using Named = std::map<std::pair<std::int8_t, std::string_view>, std::size_t>;

// An admin request under construction.
struct Draft {
  catalog::CatalogRequest& admin_request;
  catalog::SettingsChange& wanted;  // part of `admin_request`
  CoreContext& context;
  const Request& request;
  bool may_change_access = false;
  std::set<std::string_view> keys{};

  void add(Operation operation, std::string_view name, wire::NullableString value);
};

Draft add_admin_request(CoreContext& context, AdminCall& call, Named& named, std::int8_t type,
                        std::string_view name);

}  // namespace

void handle_alter_configs(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::AlterConfigsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(request, &respond_to_alteration<wire::AlterConfigsResponse>,
                                          asked->validate_only);
  Named named;
  for (const auto& resource : asked->resources) {
    Draft draft =
        add_admin_request(broker.context(), *call, named, resource.resource_type, resource.resource_name);
    draft.wanted.replaces_all = true;
    for (const auto& config : resource.configs) {
      if (config.value) draft.add(Operation::set, config.name, config.value);
    }
  }
  submit_client_call(broker, std::move(call));
}

void handle_incremental_alter_configs(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::IncrementalAlterConfigsRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<AdminCall>(
      request, &respond_to_alteration<wire::IncrementalAlterConfigsResponse>, asked->validate_only);
  Named named;
  for (const auto& resource : asked->resources) {
    Draft draft =
        add_admin_request(broker.context(), *call, named, resource.resource_type, resource.resource_name);
    for (const auto& config : resource.configs) {
      const std::int8_t operation = config.config_operation;
      if (operation < 0 || operation > static_cast<std::int8_t>(Operation::subtract)) {
        draft.admin_request.reject(wire::ErrorCode::invalid_request,
                                   shown(config.name) + ": unknown operation " + std::to_string(operation));
      } else {
        draft.add(static_cast<Operation>(operation), config.name, config.value);
      }
    }
  }
  submit_client_call(broker, std::move(call));
}

namespace {

void Draft::add(Operation operation, std::string_view name, wire::NullableString value) {
  // The checks below and the controller use the name under which the catalog stores the setting.
  const auto* const configure = std::get_if<catalog::ConfigureOwner>(&admin_request.asked);
  const bool is_node_setting = configure != nullptr && configure->owner.type == catalog::kResourceBroker;
  const std::string_view key = is_node_setting ? migration::stored_setting_name(name) : name;
  if (!keys.insert(key).second)
    admin_request.reject(wire::ErrorCode::invalid_request, shown(name) + " is specified more than once");
  if (!value && operation != Operation::remove)
    admin_request.reject(wire::ErrorCode::invalid_config, shown(name) + " has no value");
  if (catalog::is_about_access(key) && !may_change_access) {
    admin_request.reject(wire::ErrorCode::cluster_authorization_failed,
                         "only an administrator may change " +
                             std::string(migration::standard_setting_name(key)) +
                             "; authenticate as an administrator, or run esctl config set with --socket "
                             "DATA_DIR/admin.sock on a node");
  }
  // A reassignment needs this permission in Kafka, and the resulting splits are permanent.
  if (configure == nullptr && key == catalog::kTopicFactorKey &&
      admin_request.outcome.code == wire::ErrorCode::none) {
    if (const wire::ErrorCode denial = Access(context, request).check_cluster(auth::Operation::alter);
        denial != wire::ErrorCode::none)
      admin_request.reject(denial, "changing a replication factor needs the Alter permission on the cluster");
  }
  const bool with_value = value && operation != Operation::remove;
  // The controller checks its own file, which may differ from this node's.
  if (with_value && may_change_access) {
    if (const Status status = catalog::check_against_file(context.static_options(), key, *value); !status)
      admin_request.reject(wire::ErrorCode::invalid_config, status.error().message);
  }
  wanted.changes.push_back(
      {.operation = operation, .key = std::string(key), .value = std::string(with_value ? *value : "")});
}

Draft add_admin_request(CoreContext& context, AdminCall& call, Named& named, std::int8_t type,
                        std::string_view name) {
  const Request& request = *call.request;
  const wire::ErrorCode rejection =
      Access(context, request).check_settings(auth::Operation::alter_configs, type, name);
  const auto [before, added] = named.try_emplace({type, name}, call.admin_requests.size());
  if (!added) {
    call.admin_requests[before->second].reject(wire::ErrorCode::invalid_request,
                                               "the request names this resource more than once");
  }
  if (type == catalog::kResourceTopic) {
    catalog::CatalogRequest& admin_request =
        call.admin_requests.emplace_back(catalog::ConfigureTopic{.topic = std::string(name)});
    if (rejection != wire::ErrorCode::none) admin_request.reject(rejection, std::string(kNotAuthorized));
    return {admin_request, std::get<catalog::ConfigureTopic>(admin_request.asked).wanted, context, request};
  }
  catalog::CatalogRequest& admin_request = call.admin_requests.emplace_back(
      catalog::ConfigureOwner{.owner = {.type = type, .name = std::string(name)}});
  if (rejection != wire::ErrorCode::none) {
    admin_request.reject(rejection, std::string(kNotAuthorized));
  } else if (type != catalog::kResourceBroker && (type != catalog::kResourceGroup || name.empty())) {
    admin_request.reject(wire::ErrorCode::invalid_request,
                         "only topics (2), brokers (4) and named consumer groups (32) can be configured");
  }
  return {admin_request, std::get<catalog::ConfigureOwner>(admin_request.asked).wanted, context, request,
          request.client().administrator && !request.client().is_node()};
}

}  // namespace
}  // namespace esc::broker
