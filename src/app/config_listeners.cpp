#include "config_listeners.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <span>

#include "config_value.h"
#include "esc/base/saved_text.h"
#include "esc/migration/setting_names.h"
#include "listener_security.h"
#include "own_address.h"

namespace esc::app {
namespace {

constexpr std::size_t kListenersMax = 8;
constexpr std::string_view kNameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-";

// Removes the first part from `text` and returns it. A separator between double quotes is part of a value.
std::string_view next_part(std::string_view& text, char separator) {
  std::size_t end = 0;
  for (bool quoted = false; end < text.size() && (quoted || text[end] != separator); ++end)
    quoted = quoted != (text[end] == '"');
  const std::string_view part = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

// Returns nullopt if the quotes are unbalanced.
std::optional<std::string> without_quotes(std::string_view text) {
  if (!text.contains('"')) return std::string(text);
  if (text.size() < 2 || text.front() != '"' || text.back() != '"') return std::nullopt;
  text = text.substr(1, text.size() - 2);
  std::string value;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      if (!text.substr(i + 1).starts_with('"')) return std::nullopt;
      ++i;
    }
    value += text[i];
  }
  return value;
}

struct ListenerTextKey {
  std::string_view name;
  std::string ListenerSecurity::* field;
};
constexpr std::array kListenerTextKeys = {
    ListenerTextKey{"mechanisms", &ListenerSecurity::mechanisms},
    ListenerTextKey{"certificate_file", &ListenerSecurity::certificate_file},
    ListenerTextKey{"key_file", &ListenerSecurity::key_file},
    ListenerTextKey{"key_password_file", &ListenerSecurity::key_password_file},
    ListenerTextKey{"client_ca_file", &ListenerSecurity::client_ca_file},
    ListenerTextKey{"client_ca_password_file", &ListenerSecurity::client_ca_password_file},
    ListenerTextKey{"principal_from", &ListenerSecurity::principal_from},
    ListenerTextKey{"principal_rules", &ListenerSecurity::principal_rules}};

Status take_policy(ListenerConfig& listener, std::string_view name) {
  const auto found = std::ranges::find(kCertificatePolicies, lower_case(name));
  if (found == kCertificatePolicies.end())
    return fail(Errc::invalid_argument, fmt::format("{}: certificates = {}: use off, accept or require",
                                                    listener.name, toml_quoted(name)));
  listener.certificates = static_cast<tls::CertificatePolicy>(found - kCertificatePolicies.begin());
  return {};
}

// Applies one "key=value" setting.
Status take_setting(ListenerConfig& listener, std::string_view text) {
  const std::string_view name = next_part(text, '=');
  if (!is_listener_text_key(name))
    return fail(Errc::invalid_argument, fmt::format("{}: unknown key {}", listener.name, toml_quoted(name)));
  auto value = without_quotes(text);
  if (!value || text.empty()) {
    return fail(
        Errc::invalid_argument,
        fmt::format("{0}: write {1}=\"VALUE\", and double each quote in the value", listener.name, name));
  }
  if (name == "certificates") return take_policy(listener, *value);
  listener.*std::ranges::find(kListenerTextKeys, name, &ListenerTextKey::name)->field = std::move(*value);
  return {};
}

// Parses "HOST:PORT", or "ID@HOST:PORT" for a node of a cluster.
Result<ListenerConfig::AdvertisedAddress> parse_advertised(std::string_view text) {
  ListenerConfig::AdvertisedAddress told;
  if (const std::size_t at = text.find('@'); at != std::string_view::npos) {
    const auto id = parse_integer(text.substr(0, at));
    if (!id || *id < 1 || *id > std::numeric_limits<std::int32_t>::max())
      return fail(Errc::invalid_argument,
                  fmt::format("advertise: {} is not a valid node id", text.substr(0, at)));
    told.node = NodeId(static_cast<std::uint32_t>(*id));
    text.remove_prefix(at + 1);
  }
  auto address = parse_host_port(text);
  if (!address) return fail(Errc::invalid_argument, "advertise: " + address.error().message);
  told.address = std::move(*address);
  return told;
}

Result<ListenerConfig> parse_listener(std::string_view text) {
  ListenerConfig listener;
  listener.name = next_part(text, '=');
  if (listener.name.empty() || listener.name.find_first_not_of(kNameCharacters) != std::string::npos)
    return fail(Errc::invalid_argument,
                fmt::format("name = {}: use only letters, digits, '_' and '-'", toml_quoted(listener.name)));
  auto listen = parse_host_port(next_part(text, '/'));
  if (!listen)
    return fail(Errc::invalid_argument, fmt::format("{}: listen: {}", listener.name, listen.error().message));
  listener.listen = std::move(*listen);
  while (!text.empty()) {
    const std::string_view part = next_part(text, '/');
    if (is_listener_flag(part)) {
      (part == "tls" ? listener.tls : listener.login) = true;
      continue;
    }
    if (part.contains('=')) {
      if (Status status = take_setting(listener, part); !status) return std::unexpected(status.error());
      continue;
    }
    auto told = parse_advertised(part);
    if (!told) return fail(Errc::invalid_argument, listener.name + ": " + told.error().message);
    listener.advertise.push_back(std::move(*told));
  }
  std::ranges::stable_sort(listener.advertise, {}, &ListenerConfig::AdvertisedAddress::node);
  return listener;
}

// Reports advertised addresses that clients could not use.
void check_advertised(const Config& config, const ListenerConfig& listener, Problems& problems) {
  const std::string name = "kafka.listeners: " + listener.name;
  for (const ListenerConfig::AdvertisedAddress& told : listener.advertise) {
    if (is_any_address(told.address.host) || told.address.port == 0)
      problems.push_back(
          fmt::format("{}: advertise = \"{}\": clients cannot connect to a wildcard address or port 0; set "
                      "an address that they can reach",
                      name, to_string(told.address)));
  }
  if (!config.cluster.configured()) {
    const bool usable = listener.advertise.size() == 1 ||
                        (listener.advertise.empty() && !is_any_address(listener.listen.host));
    if (!usable)
      problems.push_back(fmt::format(
          "{}: advertise must be exactly one address at which clients can reach this node", name));
    return;
  }
  for (const ClusterNode& node : config.cluster.nodes) {
    if (std::ranges::count(listener.advertise, node.id, &ListenerConfig::AdvertisedAddress::node) == 1)
      continue;
    problems.push_back(
        fmt::format("{}: advertise must list each node of the cluster once, but node {} is missing or "
                    "repeated; set the same table {{ {} = \"HOST:PORT\", ... }} on all nodes",
                    name, node.id.value(), node.id.value()));
  }
}

}  // namespace

bool is_listener_flag(std::string_view name) {
  return name == "tls" || migration::standard_setting_name(name) == "require_authentication";
}

bool is_listener_text_key(std::string_view name) {
  return name == "certificates" ||
         std::ranges::find(kListenerTextKeys, name, &ListenerTextKey::name) != kListenerTextKeys.end();
}

std::string listener_setting(std::string_view name, std::string_view value) {
  std::string text = fmt::format("/{}=\"", name);
  for (const char each : value) text.append(each == '"' ? 2 : 1, each);
  return text + '"';
}

Result<std::vector<ListenerConfig>> parse_listeners(std::string_view text) {
  std::vector<ListenerConfig> listeners;
  while (!text.empty()) {
    auto listener = parse_listener(next_part(text, ','));
    if (!listener) return std::unexpected(listener.error());
    listeners.push_back(std::move(*listener));
  }
  return listeners;
}

std::string print_listeners(const std::vector<ListenerConfig>& listeners) {
  std::string text;
  for (const ListenerConfig& listener : listeners) {
    text += fmt::format("{}{{ name = {}, listen = {}", text.empty() ? "" : ", ", toml_quoted(listener.name),
                        toml_quoted(to_string(listener.listen)));
    const bool by_node = !listener.advertise.empty() && listener.advertise.front().node != NodeId(0);
    std::string told;
    for (const ListenerConfig::AdvertisedAddress& one : listener.advertise) {
      told += told.empty() ? "" : ", ";
      if (by_node) told += fmt::format("{} = ", one.node.value());
      told += toml_quoted(to_string(one.address));
    }
    if (!told.empty()) text += by_node ? ", advertise = { " + told + " }" : ", advertise = " + told;
    text += fmt::format(", tls = {}, require_authentication = {}", listener.tls, listener.login);
    if (listener.certificates != tls::CertificatePolicy::off)
      text += fmt::format(", certificates = {}",
                          toml_quoted(kCertificatePolicies[static_cast<std::size_t>(listener.certificates)]));
    for (const auto& [name, field] : kListenerTextKeys) {
      if (!(listener.*field).empty()) text += fmt::format(", {} = {}", name, toml_quoted(listener.*field));
    }
    text += " }";
  }
  return "[" + text + "]";
}

void check_listeners(const Config& config, Problems& problems) {
  const std::vector<ListenerConfig>& listeners = config.kafka.listeners;
  if (listeners.size() > kListenersMax)
    problems.push_back(fmt::format("kafka.listeners has {} entries: at most {} are supported",
                                   listeners.size(), kListenersMax));
  for (std::size_t i = 0; i < listeners.size(); ++i) {
    const ListenerConfig& listener = listeners[i];
    const auto before = std::span(listeners).first(i);
    if (std::ranges::find(before, listener.name, &ListenerConfig::name) != before.end())
      problems.push_back(
          fmt::format("kafka.listeners: {} appears twice: give each listener a unique name", listener.name));
    const bool taken = listener.listen == config.kafka.listen ||
                       std::ranges::find(before, listener.listen, &ListenerConfig::listen) != before.end();
    if (taken || listener.listen.port == 0)
      problems.push_back(fmt::format("kafka.listeners: {}: listen = \"{}\": {}", listener.name,
                                     to_string(listener.listen),
                                     taken ? "another listener uses this address; give each its own port"
                                           : "port 0 cannot be advertised; set a fixed port"));
    check_advertised(config, listener, problems);
  }
  check_listener_security(config, problems);
}

}  // namespace esc::app
