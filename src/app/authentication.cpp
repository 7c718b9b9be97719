#include "authentication.h"

#include <cstddef>
#include <utility>

#include "esc/auth/credential.h"
#include "esc/auth/node_access.h"
#include "esc/base/random_bytes.h"
#include "esc/io/own_addresses.h"
#include "listener_security.h"
#include "listening.h"

namespace esc::app {
namespace {

constexpr std::size_t kSecretBytes = 32;

}  // namespace

std::vector<broker::ListenerRules> listener_rules(const Config& config) {
  std::vector<broker::ListenerRules> rules;
  for (const NamedListener& listener : kafka_listeners(config)) {
    const ListenerSecurity& security = listener.security;
    rules.push_back({.requires_authentication = security.login,
                     .is_private = security.tls || io::is_loopback(listener.listen.host),
                     .takes_certificates = security.certificates != tls::CertificatePolicy::off,
                     .mechanisms = *auth::MechanismSet::parse(security.mechanisms)});
  }
  rules.front().accepts_plaintext_nodes = !config.kafka.tls;
  rules.push_back({.is_private = true, .of_administrators = true});
  return rules;
}

std::vector<broker::PrincipalMapping> principal_mappings(const Config& config) {
  std::vector<broker::PrincipalMapping> mappings;
  for (const NamedListener& listener : kafka_listeners(config)) {
    const ListenerSecurity& own = listener.security;
    const std::string& from = own.principal_from.empty() ? config.tls.principal_from : own.principal_from;
    mappings.push_back(
        {.source = *auth::parse_principal_source(from),
         .rules = own.principal_rules.empty() ? config.tls.principal_rules : own.principal_rules});
  }
  return mappings;
}

std::vector<std::string> open_addresses(const Config& config) {
  std::vector<std::string> open;
  if (config.dynamic.authorization == settings::AuthorizationMode::on) return open;
  const auto add = [&open](const HostPort& address) {
    if (!io::is_loopback(listening_host(address.host))) open.push_back(to_string(address));
  };
  for (const NamedListener& listener : kafka_listeners(config)) {
    if (listener.security.accepts_anonymous()) add(listener.listen);
  }
  const bool serves_others = config.http.allow_read || config.http.allow_changes;
  if (config.admin.listen && serves_others && config.kafka.accepts_anonymous()) add(*config.admin.listen);
  return open;
}

std::string secret_of_services(const Config& config) {
  return config.cluster.secret.empty() ? random_bytes(kSecretBytes) : config.cluster.secret;
}

std::vector<catalog::User> node_users(const std::string& secret, const std::string& previous) {
  std::vector<catalog::User> users;
  for (const std::string* each : {&secret, &previous}) {
    if (each->empty()) continue;
    const auth::NodeAccess access = auth::node_access(*each);
    // The salt must be equal on all nodes, because brokers derive the fake salts of unknown users from this
    // credential.
    const std::string salt = auth::keyed_hash(access.password, access.user).substr(0, auth::kSaltBytes);
    users.push_back(
        {.name = access.user,
         .administrator = true,
         .credentials = {auth::derive(auth::Hash::sha_256, access.password, salt, auth::kIterationsMin)}});
  }
  return users;
}

}  // namespace esc::app
