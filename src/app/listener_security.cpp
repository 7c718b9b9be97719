#include "listener_security.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "esc/auth/certificate_user.h"
#include "esc/auth/mechanism.h"
#include "esc/io/own_addresses.h"

namespace esc::app {
namespace {

void copy_identity(const IdentityFiles& from, IdentityFiles& to) {
  to = from;
}
void copy_client_cas(const ClientCaFiles& from, ClientCaFiles& to) {
  to = from;
}

std::vector<NamedListener> all_listeners(const Config& config) {
  std::vector<NamedListener> listeners = kafka_listeners(config);
  ListenerSecurity http;
  copy_identity(config.admin, http);
  http.tls = config.admin.tls;
  listeners.push_back({.name = std::string(kHttpListener),
                       .prefix = "admin.",
                       .listen = config.admin.listen.value_or(HostPort()),
                       .security = http});
  return listeners;
}

void check_principals(const std::string& prefix, const CertificateSettings& settings, Problems& problems) {
  if (const auto source = auth::parse_principal_source(settings.principal_from); !source)
    problems.push_back(prefix + "principal_from: " + source.error().message);
  if (const auto rules = auth::PrincipalRules::parse(settings.principal_rules); !rules)
    problems.push_back(prefix + "principal_rules: " + rules.error().message);
}

void check_tls_files(const TlsConfig& defaults, const NamedListener& listener, Problems& problems) {
  const ListenerSecurity& own = listener.security;
  const auto add = [&](std::string_view problem) {
    problems.push_back(listener.prefix + std::string(problem));
  };
  const TlsFiles files = tls_files(defaults, listener);
  if (own.certificate_file.empty() && !(own.key_file.empty() && own.key_password_file.empty()))
    add("certificate_file is missing: the listener's key_file and key_password_file apply only to its own "
        "certificate");
  if (own.client_ca_file.empty() && !own.client_ca_password_file.empty())
    add("client_ca_file is missing: the listener's client_ca_password_file applies only to its own client "
        "CAs");
  if (own.tls && files.certificate_file.empty())
    add("tls = true requires a certificate: set tls.certificate_file and tls.key_file to PEM files, set "
        "tls.certificate_file to a PKCS#12 key store, or set the listener's own certificate_file");
  if (own.certificates == tls::CertificatePolicy::off) return;
  if (!own.tls) add("certificates: client certificates require TLS; set tls = true");
  if (files.client_ca_file.empty())
    add("certificates: no client CA is configured; set tls.client_ca_file or the listener's own "
        "client_ca_file");
}

void check_mechanisms(const Config& config, const NamedListener& listener, Problems& problems) {
  const ListenerSecurity& own = listener.security;
  if (own.mechanisms.empty()) return;
  const auto add = [&](const std::string& problem) {
    problems.push_back(listener.prefix + "mechanisms: " + problem);
  };
  const auto mechanisms = auth::MechanismSet::parse(own.mechanisms);
  if (!mechanisms) return add(mechanisms.error().message);
  const bool takes_tokens = mechanisms->contains(auth::Mechanism::oauthbearer);
  if ((takes_tokens || mechanisms->contains(auth::Mechanism::plain)) && !own.tls &&
      !io::is_loopback(listener.listen.host))
    add("PLAIN and OAUTHBEARER would send secrets unencrypted: set tls = true, or use SCRAM");
  const auto has_audience = [](const oauth::IssuerConfig& issuer) { return !issuer.audience.empty(); };
  if (takes_tokens && std::ranges::none_of(config.oauth.all(), has_audience))
    add("OAUTHBEARER needs an issuer: set oauth.issuer and oauth.audience");
}

}  // namespace

std::vector<NamedListener> kafka_listeners(const Config& config) {
  const auto named = [](std::string name, std::string prefix, const auto& listener) {
    const ListenerSecurity& security = listener;
    return NamedListener{std::move(name), std::move(prefix), listener.listen, security};
  };
  std::vector listeners{named("kafka.listen", "kafka.", config.kafka)};
  for (const ListenerConfig& listener : config.kafka.listeners)
    listeners.push_back(named(listener.name, "kafka.listeners: " + listener.name + ": ", listener));
  return listeners;
}

std::vector<NamedListener> tls_listeners(const Config& config) {
  std::vector<NamedListener> listeners = all_listeners(config);
  std::erase_if(listeners, [](const NamedListener& listener) { return !listener.security.tls; });
  return listeners;
}

TlsFiles tls_files(const TlsConfig& defaults, const NamedListener& listener) {
  const ListenerSecurity& own = listener.security;
  TlsFiles files;
  copy_identity(defaults, files);
  if (!own.certificate_file.empty() && std::not_equal_to<IdentityFiles>()(own, defaults)) {
    copy_identity(own, files);
    files.listener = listener.name;
    files.identity_prefix = listener.prefix;
  }
  if (!own.client_ca_file.empty()) {
    copy_client_cas(own, files);
    files.client_ca_prefix = listener.prefix;
  } else if (own.certificates != tls::CertificatePolicy::off || files.listener.empty()) {
    // Copy the CAs even without mTLS, so that all listeners with the defaults share one TLS context.
    copy_client_cas(defaults, files);
  }
  return files;
}

void check_listener_security(const Config& config, Problems& problems) {
  check_principals("tls.", config.tls, problems);
  for (const NamedListener& listener : all_listeners(config)) {
    check_tls_files(config.tls, listener, problems);
    check_principals(listener.prefix, listener.security, problems);
    check_mechanisms(config, listener, problems);
  }
}

void warn_of_listener_security(const Config& config, std::vector<std::string>& warnings) {
  if (!config.tls.certificate_file.empty() && tls_listeners(config).empty())
    warnings.emplace_back(
        "tls.certificate_file is set, but no listener has tls = true: client traffic is not encrypted; see "
        "kafka.listeners");
  for (const NamedListener& listener : all_listeners(config)) {
    const ListenerSecurity& own = listener.security;
    const auto add = [&](std::string_view text) { warnings.push_back(listener.prefix + std::string(text)); };
    if (!own.certificate_file.empty() && !own.tls)
      add("certificate_file is set without tls = true: the listener is not encrypted");
    if (own.certificates == tls::CertificatePolicy::off &&
        !(own.client_ca_file.empty() && own.principal_from.empty() && own.principal_rules.empty()))
      add("certificates is off, so client_ca_file, principal_from and principal_rules have no effect");
    if (!own.mechanisms.empty() && own.accepts_anonymous())
      add("mechanisms is set without require_authentication = true: clients can skip authentication");
  }
}

}  // namespace esc::app
