#include "config_listeners.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <span>

#include "config_value.h"
#include "esc/auth/principal_rules.h"
#include "own_address.h"

namespace esc::app {
namespace {

constexpr std::size_t kListenersMax = 8;
constexpr std::string_view kNameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-";

// Cuts `text` behind its first part.
std::string_view next_part(std::string_view& text, char separator) {
  const std::size_t end = std::min(text.find(separator), text.size());
  const std::string_view part = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

constexpr std::string_view kCertificates = "certificates=";
constexpr std::array<std::string_view, 3> kPolicies = {"off", "accept", "require"};  // tls::CertificatePolicy

Status take_policy(ListenerConfig& listener, std::string_view name) {
  const auto found = std::ranges::find(kPolicies, name);
  if (found == kPolicies.end())
    return fail(Errc::invalid_argument, fmt::format("{}: certificates = {}: off, accept or require",
                                                    listener.name, toml_quoted(name)));
  listener.certificates = static_cast<tls::CertificatePolicy>(found - kPolicies.begin());
  return {};
}

// "HOST:PORT", or "ID@HOST:PORT" of a cluster's node.
Result<ListenerConfig::Told> parse_told(std::string_view text) {
  ListenerConfig::Told told;
  if (const std::size_t at = text.find('@'); at != std::string_view::npos) {
    const auto id = parse_integer(text.substr(0, at));
    if (!id || *id < 1 || *id > std::numeric_limits<std::int32_t>::max())
      return fail(Errc::invalid_argument, fmt::format("advertise: {} is no node number", text.substr(0, at)));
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
                fmt::format("name = {}: letters, digits, '_' and '-'", toml_quoted(listener.name)));
  auto listen = parse_host_port(next_part(text, '/'));
  if (!listen)
    return fail(Errc::invalid_argument, fmt::format("{}: listen: {}", listener.name, listen.error().message));
  listener.listen = std::move(*listen);
  while (!text.empty()) {
    const std::string_view part = next_part(text, '/');
    if (part == "tls" || part == "login") {
      (part == "tls" ? listener.tls : listener.login) = true;
      continue;
    }
    if (part.starts_with(kCertificates)) {
      if (Status status = take_policy(listener, part.substr(kCertificates.size())); !status)
        return std::unexpected(status.error());
      continue;
    }
    auto told = parse_told(part);
    if (!told) return fail(Errc::invalid_argument, listener.name + ": " + told.error().message);
    listener.advertise.push_back(std::move(*told));
  }
  std::ranges::stable_sort(listener.advertise, {}, &ListenerConfig::Told::node);
  return listener;
}

// What clients of the listener would be told, and cannot use.
void check_advertised(const Config& config, const ListenerConfig& listener, Problems& problems) {
  const std::string name = "kafka.listeners: " + listener.name;
  for (const ListenerConfig::Told& told : listener.advertise) {
    if (is_any_address(told.address.host) || told.address.port == 0)
      problems.push_back(
          fmt::format("{}: advertise = \"{}\": clients cannot connect to that; write the address that "
                      "they use",
                      name, to_string(told.address)));
  }
  if (!config.cluster.configured()) {
    const bool usable = listener.advertise.size() == 1 ||
                        (listener.advertise.empty() && !is_any_address(listener.listen.host));
    if (!usable)
      problems.push_back(
          fmt::format("{}: advertise has to be the one address that its clients use for this node", name));
    return;
  }
  for (const ClusterNode& node : config.cluster.nodes) {
    if (std::ranges::count(listener.advertise, node.id, &ListenerConfig::Told::node) == 1) continue;
    problems.push_back(
        fmt::format("{}: advertise has to name each node of the cluster once, and does not so with node "
                    "{}: {{ {} = \"HOST:PORT\", ... }}, the same on all nodes",
                    name, node.id.value(), node.id.value()));
  }
}

void check_certificates(const Config& config, Problems& problems) {
  for (const ListenerConfig& listener : config.kafka.listeners) {
    if (listener.certificates == tls::CertificatePolicy::off) continue;
    if (!listener.tls)
      problems.push_back(
          fmt::format("kafka.listeners: {}: certificates: clients can show them by TLS only: set tls = true",
                      listener.name));
    if (config.tls.client_ca_file.empty())
      problems.push_back(
          fmt::format("kafka.listeners: {}: certificates: name the PEM file of the CAs that they come from, "
                      "tls.client_ca_file",
                      listener.name));
  }
  if (const auto rules = auth::PrincipalRules::parse(config.tls.principal_rules); !rules)
    problems.push_back("tls.principal_rules: " + rules.error().message);
}

}  // namespace

bool KafkaConfig::has_tls() const {
  return tls || std::ranges::any_of(listeners, &ListenerConfig::tls);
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
    for (const ListenerConfig::Told& one : listener.advertise) {
      told += told.empty() ? "" : ", ";
      if (by_node) told += fmt::format("{} = ", one.node.value());
      told += toml_quoted(to_string(one.address));
    }
    if (!told.empty()) text += by_node ? ", advertise = { " + told + " }" : ", advertise = " + told;
    text += fmt::format(", tls = {}, login = {}", listener.tls, listener.login);
    if (listener.certificates != tls::CertificatePolicy::off)
      text += fmt::format(", certificates = {}",
                          toml_quoted(kPolicies[static_cast<std::size_t>(listener.certificates)]));
    text += " }";
  }
  return "[" + text + "]";
}

void check_listeners(const Config& config, Problems& problems) {
  const std::vector<ListenerConfig>& listeners = config.kafka.listeners;
  if (listeners.size() > kListenersMax)
    problems.push_back(
        fmt::format("kafka.listeners has {} entries: at most {}", listeners.size(), kListenersMax));
  for (std::size_t i = 0; i < listeners.size(); ++i) {
    const ListenerConfig& listener = listeners[i];
    const auto before = std::span(listeners).first(i);
    if (std::ranges::find(before, listener.name, &ListenerConfig::name) != before.end())
      problems.push_back(
          fmt::format("kafka.listeners: {} is there twice: give each a name of its own", listener.name));
    const bool taken = listener.listen == config.kafka.listen ||
                       std::ranges::find(before, listener.listen, &ListenerConfig::listen) != before.end();
    if (taken || listener.listen.port == 0)
      problems.push_back(fmt::format("kafka.listeners: {}: listen = \"{}\": {}", listener.name,
                                     to_string(listener.listen),
                                     taken ? "others listen there: give each a port of its own"
                                           : "its clients have to be told a port: choose one"));
    check_advertised(config, listener, problems);
  }
  check_certificates(config, problems);
  const bool has_certificate = !config.tls.certificate_file.empty();
  if (config.admin.tls && !has_certificate)
    problems.push_back(
        "admin.tls = true: name the PEM files of the node's certificate and key, tls.certificate_file and "
        "tls.key_file, or a PKCS#12 key store in tls.certificate_file");
  if (config.kafka.has_tls() && !has_certificate)
    problems.push_back(
        fmt::format("{} = true: name the PEM files of the node's certificate and key, "
                    "tls.certificate_file and tls.key_file, or a PKCS#12 key store in tls.certificate_file",
                    config.kafka.tls ? "kafka.tls" : "kafka.listeners has one with tls"));
}

}  // namespace esc::app
