#include "changed_settings.h"

#include <algorithm>
#include <chrono>
#include <fstream>

#include "data_directory.h"
#include "esc/base/quantity.h"
#include "esc/client/blocking_client.h"
#include "esc/migration/setting_names.h"
#include "esc/settings/policy.h"
#include "esc/wire/api/describe_configs.h"
#include "own_address.h"

namespace esc::app {
namespace {

constexpr auto kTimeout = std::chrono::seconds(1);
constexpr std::int8_t kNodes = 4;       // Kafka's resource type BROKER
constexpr std::int8_t kChangedMax = 3;  // dynamic config sources are 2 (per broker) and 3 (cluster-wide)

constexpr const char* kNotForAll = "this user cannot open the node's admin socket (admin.sock)";

std::string explain_silence(const client::ClientError& failure) {
  using Kind = client::ClientError::Kind;
  const bool wants_login = failure.kind == Kind::closed || failure.kind == Kind::wants_tls;
  return wants_login ? kNotForAll : "the node is not running";
}

// Returns the node's Kafka address. If the configured port is 0, reads the bound port from `kafka.port`.
std::string own_address_of(const Config& config) {
  HostPort address = config.kafka.listen;
  address.host = local_host_for(address.host);
  if (address.port == 0) std::ifstream(config.data_dir + "/kafka.port") >> address.port;
  return to_string(address);
}

// Returns true if the response comes from the configured node. A node with another id returns an error, and
// another node with the same id has a different data_dir.
bool is_of(const Config& config, const wire::DescribeConfigsResponse::Resource& answer) {
  const auto place =
      std::ranges::find(answer.configs, "data_dir", &wire::DescribeConfigsResponse::Config::name);
  return answer.error_code == wire::ErrorCode::none && place != answer.configs.end() &&
         place->value == config.data_dir;
}

Result<std::vector<ChangedSetting>> ask_at(const std::string& address, const Config& config) {
  const auto deadline = std::chrono::steady_clock::now() + kTimeout;
  auto client = client::BlockingClient::connect(address, {"escd", explain_silence}, deadline, deadline);
  if (!client) return std::unexpected(client.error());
  const std::string node = std::to_string(config.node.id.value());
  const wire::DescribeConfigsRequest::Resource resource{
      .resource_type = kNodes, .resource_name = node, .configuration_keys = std::nullopt};
  const auto reply = client->call<wire::DescribeConfigsResponse>(
      wire::DescribeConfigsRequest{.resources = {&resource, 1}, .include_synonyms = false});
  if (!reply) return std::unexpected(reply.error());
  const auto& results = reply->message.results;
  if (results.size() == 1 && results[0].error_code == wire::ErrorCode::cluster_authorization_failed)
    return fail(Errc::unsupported, kNotForAll);
  if (results.size() != 1 || !is_of(config, results[0]))
    return fail(Errc::not_found, "a different node is listening on the configured address");
  std::vector<ChangedSetting> changed;
  for (const auto& setting : results[0].configs) {
    const settings::Definition* const key =
        settings::find_node_key(migration::stored_setting_name(setting.name));
    const bool is_dynamic = setting.config_source <= kChangedMax;
    if (key == nullptr || key->file_key.empty() || !setting.value || (!is_dynamic && !has_base_value(*key)))
      continue;
    // A fraction of milliseconds becomes the file's microseconds.
    std::string value(*setting.value);
    if (key->type.kind == settings::Kind::real) value = std::to_string(parse_milliseconds(value).value_or(0));
    changed.push_back({.key = std::string(key->file_key),
                       .name = std::string(key->name),
                       .value = value,
                       .is_dynamic = is_dynamic});
  }
  return changed;
}

}  // namespace

Result<std::vector<ChangedSetting>> ask_changed_settings(const Config& config) {
  if (config.data_dir.empty()) return {};  // only the defaults are being printed
  // The admin socket needs no authentication.
  if (auto changed = ask_at(own_socket(config), config)) return changed;
  return ask_at(own_address_of(config), config);
}

}  // namespace esc::app
