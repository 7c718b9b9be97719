// Handles DescribeConfigs, which reports effective values and their sources, and ListConfigResources.
#include "esc/wire/api/describe_configs.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <tuple>

#include "../core/access.h"
#include "../requests/respond.h"
#include "esc/catalog/node_settings.h"
#include "esc/migration/setting_names.h"
#include "esc/wire/api/list_config_resources.h"
#include "handlers.h"
#include "shown_settings.h"

namespace esc::broker {
namespace {

using Response = wire::DescribeConfigsResponse;

using Resource = wire::DescribeConfigsRequest::Resource;

// A description and its wire form, shared by all resources with the same configuration.
struct DescribedResource {
  std::vector<Setting> settings;
  std::vector<Response::Config> answers;
  std::vector<Response::Synonym> synonyms;
};

// An empty key list requests all keys, like a null list.
bool names_keys(const Resource& resource) {
  return resource.configuration_keys && !resource.configuration_keys->empty();
}

// The cache key of a DescribedResource. `named` distinguishes one node from the cluster-wide defaults.
struct Alike {
  std::int8_t type;
  bool named;
  const catalog::Settings* own;                       // overrides of a topic or consumer group
  std::optional<std::vector<std::string_view>> keys;  // requested keys; nullopt means all

  Alike(const Resource& resource, const catalog::Settings* settings)
      : type(resource.resource_type), named(!resource.resource_name.empty()), own(settings) {
    if (names_keys(resource))
      keys.emplace(resource.configuration_keys->begin(), resource.configuration_keys->end());
  }
  bool operator<(const Alike& other) const {
    const auto first = std::tie(type, named, keys);
    const auto second = std::tie(other.type, other.named, other.keys);
    return first != second || own == nullptr ? first < second : *own < *other.own;
  }
};

bool is_this_node(const CoreContext& context, std::string_view name);
void encode(const wire::DescribeConfigsRequest& asked, const Resource& resource,
            DescribedResource& described);

}  // namespace

void handle_describe_configs(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeConfigsRequest>(request);
  if (asked == nullptr) return;
  const auto results = request.memory.allocate<Response::Resource>(asked->resources.size());
  if (results.data() == nullptr && !asked->resources.empty())
    return broker.request_manager().protocol_error(request, "no memory for the response");
  const Access access(broker.context(), request);
  std::map<Alike, DescribedResource> described;
  const std::string other_node = "send the request to the node that it names; this is node " +
                                 std::to_string(broker.context().options().node.value());
  const auto describe_as = [&](const Resource& resource, const catalog::Settings* own, auto&& settings_of) {
    const auto [found, added] = described.try_emplace(Alike(resource, own));
    if (added) {
      found->second.settings = settings_of();
      encode(*asked, resource, found->second);
    }
    return std::span<const Response::Config>(found->second.answers);
  };
  for (std::size_t i = 0; i < results.size(); ++i) {
    const Resource& resource = asked->resources[i];
    const std::string_view name = resource.resource_name;
    results[i].resource_type = resource.resource_type;
    results[i].resource_name = name;
    const auto reject = [&](wire::ErrorCode code, std::string_view message) {
      results[i].error_code = code;
      results[i].error_message = message;
    };
    const wire::ErrorCode rejection =
        access.check_settings(auth::Operation::describe_configs, resource.resource_type, name);
    if (rejection != wire::ErrorCode::none) {
      reject(rejection, kNotAuthorized);
    } else if (resource.resource_type == catalog::kResourceTopic) {
      const TopicView* view = broker.context().cluster().find(name);
      if (view == nullptr) {
        reject(wire::ErrorCode::unknown_topic_or_partition, "no such topic");
        continue;
      }
      results[i].configs = describe_as(resource, &view->topic->overrides, [&] {
        return settings_of_topic(broker.context(), view->settings, view->topic->overrides);
      });
    } else if (resource.resource_type == catalog::kResourceGroup && !name.empty()) {
      const catalog::Settings& own = broker.context().cluster().catalog().settings_of(
          {.type = catalog::kResourceGroup, .name = std::string(name)});
      results[i].configs = describe_as(resource, &own, [&] {
        const BrokerOptions& of_file = broker.context().static_options();
        return settings::describe_group(
            of_file.group_defaults,
            catalog::dynamic_settings(broker.context().cluster().catalog(), of_file.node), own);
      });
    } else if (resource.resource_type != catalog::kResourceBroker) {
      reject(wire::ErrorCode::invalid_request,
             "only topics (2), brokers (4) and consumer groups (32) have configurations");
    } else if (!is_this_node(broker.context(), name)) {
      reject(wire::ErrorCode::invalid_request, other_node);
    } else {
      results[i].configs =
          describe_as(resource, nullptr, [&] { return settings_of_node(broker.context(), !name.empty()); });
    }
  }
  Response response;
  response.results = results;
  broker.request_manager().respond(request, response);
}

void handle_list_config_resources(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ListConfigResourcesRequest>(request);
  if (asked == nullptr) return;
  constexpr std::array<std::int8_t, 5> kKinds = {catalog::kResourceTopic, catalog::kResourceBroker, 8, 16,
                                                 catalog::kResourceGroup};
  const auto is_known = [&](std::int8_t type) { return std::ranges::find(kKinds, type) != kKinds.end(); };
  if (!std::ranges::all_of(asked->resource_types, is_known)) {
    wire::ListConfigResourcesResponse rejection;
    rejection.error_code = wire::ErrorCode::unsupported_version;
    return broker.request_manager().respond(request, rejection);
  }
  const auto wants = [&](std::int8_t type) {
    const auto& types = asked->resource_types;
    return types.empty() || std::ranges::find(types, type) != types.end();
  };
  std::vector<std::string> nodes;
  std::vector<wire::ListConfigResourcesResponse::Resource> found;
  // Version 0 lists only client metrics subscriptions, and escd has none.
  if (request.header.version > 0 && wants(catalog::kResourceBroker)) {
    for (const NodeView& node : broker.context().cluster().nodes())
      nodes.push_back(std::to_string(node.record.node.value()));
    for (const std::string& node : nodes) found.push_back({node, catalog::kResourceBroker});
  }
  if (request.header.version > 0 && wants(catalog::kResourceTopic)) {
    for (const auto& [name, view] : broker.context().cluster().topics())
      found.push_back({name, catalog::kResourceTopic});
  }
  if (request.header.version > 0 && wants(catalog::kResourceGroup)) {
    for (const auto& [owner, settings] : broker.context().cluster().catalog().settings()) {
      if (owner.type == catalog::kResourceGroup) found.push_back({owner.name, catalog::kResourceGroup});
    }
  }
  wire::ListConfigResourcesResponse response;
  response.config_resources = found;
  broker.request_manager().respond(request, response);
}

namespace {

bool is_this_node(const CoreContext& context, std::string_view name) {
  std::uint32_t node = 0;
  std::from_chars(name.data(), name.data() + name.size(), node);
  return name.empty() || NodeId(node) == context.options().node;
}

void encode(const wire::DescribeConfigsRequest& asked, const Resource& resource,
            DescribedResource& described) {
  std::size_t layers = 0;
  for (const Setting& setting : described.settings) layers += setting.layers.size();
  described.synonyms.reserve(layers);  // spans point into this vector
  described.answers.reserve(described.settings.size());
  for (const Setting& setting : described.settings) {
    std::string_view name = setting.key;
    if (names_keys(resource)) {
      const auto& keys = *resource.configuration_keys;
      const auto requested = std::ranges::find(keys, name, migration::standard_setting_name);
      if (requested == keys.end()) continue;
      name = *requested;  // the client looks for the name that it sent
    }
    Response::Config& answer = described.answers.emplace_back();
    const Setting::Layer& in_force = setting.layers.front();
    answer.name = name;
    if (!setting.secret) answer.value = std::string_view(in_force.value);
    answer.is_sensitive = setting.secret;
    answer.read_only = setting.read_only;
    answer.config_source = static_cast<std::int8_t>(in_force.source);
    answer.config_type = static_cast<std::int8_t>(setting.type);
    if (asked.include_documentation) answer.documentation = setting.documentation;
    if (!asked.include_synonyms) continue;
    const std::size_t first = described.synonyms.size();
    for (const Setting::Layer& layer : setting.layers) {
      wire::NullableString value;
      if (!setting.secret) value = std::string_view(layer.value);
      described.synonyms.push_back({layer.name, value, static_cast<std::int8_t>(layer.source)});
    }
    answer.synonyms = std::span(described.synonyms).subspan(first);
  }
}

}  // namespace
}  // namespace esc::broker
