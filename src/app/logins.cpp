#include "logins.h"

#include <cstddef>
#include <utility>

#include "esc/auth/credential.h"
#include "esc/auth/node_access.h"
#include "esc/base/random_bytes.h"
#include "esc/io/own_addresses.h"
#include "listening.h"

namespace esc::app {
namespace {

constexpr std::size_t kSecretBytes = 32;

}  // namespace

std::vector<broker::ListenerRules> listener_rules(const Config& config) {
  std::vector<broker::ListenerRules> rules{
      {.needs_login = config.kafka.login,
       .is_private = config.kafka.tls || io::is_loopback(config.kafka.listen.host),
       .accepts_plaintext_nodes = !config.kafka.tls}};
  for (const ListenerConfig& listener : config.kafka.listeners) {
    rules.push_back({.needs_login = listener.login,
                     .is_private = listener.tls || io::is_loopback(listener.listen.host),
                     .takes_certificates = listener.certificates != tls::CertificatePolicy::off});
  }
  rules.push_back({.is_private = true, .of_administrators = true});
  return rules;
}

std::vector<std::string> open_addresses(const Config& config) {
  std::vector<std::string> open;
  if (config.kafka.rights == Authorization::on) return open;
  const auto add = [&open](const HostPort& address) {
    if (!io::is_loopback(listening_host(address.host))) open.push_back(to_string(address));
  };
  if (!config.kafka.login) add(config.kafka.listen);
  for (const ListenerConfig& listener : config.kafka.listeners) {
    if (!listener.login && listener.certificates != tls::CertificatePolicy::require) add(listener.listen);
  }
  const bool serves_others = config.http.allow_read || config.http.allow_changes;
  if (config.admin.listen && serves_others && !config.kafka.login) add(*config.admin.listen);
  return open;
}

std::string secret_of_services(const Config& config) {
  return config.cluster.secret.empty() ? random_bytes(kSecretBytes) : config.cluster.secret;
}

std::vector<replica::User> node_users(const std::string& secret, const std::string& previous) {
  std::vector<replica::User> users;
  for (const std::string* each : {&secret, &previous}) {
    if (each->empty()) continue;
    const auth::NodeAccess access = auth::node_access(*each);
    // A random salt would be another one on each node, and so would what brokers make of the credential: the
    // salts of users who do not exist.
    const std::string salt = auth::salted_password(auth::Hash::sha_256, access.password, access.user, 1)
                                 .substr(0, auth::kSaltBytes);
    users.push_back(
        {.name = access.user,
         .administrator = true,
         .credentials = {auth::derive(auth::Hash::sha_256, access.password, salt, auth::kIterationsMin)}});
  }
  return users;
}

}  // namespace esc::app
