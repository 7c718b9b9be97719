#include "listener_certificates.h"

#include <algorithm>

namespace esc::app {
namespace {

obs::Gauge& expiry_gauge(obs::Scope& metrics, const std::string& listener) {
  return metrics.gauge(
      "esc_certificate_end_seconds",
      "Expiry time of a certificate, in seconds since 1970. The series without a listener label describes "
      "the certificate in [tls], and is 0 if no listener uses that certificate.",
      listener.empty() ? obs::Labels() : obs::Labels{{"listener", listener}});
}

bool same_identity(const IdentityFiles& a, const IdentityFiles& b) {
  return a == b;
}

bool same_client_cas(const ClientCaFiles& a, const ClientCaFiles& b) {
  return a == b;
}

}  // namespace

ListenerCertificates::ListenerCertificates(const Config& config, io::Files& files, obs::LogSource log,
                                           obs::Scope& metrics,
                                           const std::shared_ptr<const tls::LinkKeys>& node_keys) {
  expiry_gauge(metrics, {}).set(0);
  for (const NamedListener& listener : tls_listeners(config)) {
    const TlsFiles wanted = tls_files(config.tls, listener);
    auto found = std::ranges::find_if(files_, [&](const auto& each) {
      return same_identity(each->config(), wanted) && same_client_cas(each->config(), wanted);
    });
    if (found == files_.end()) {
      const bool is_new = std::ranges::none_of(
          in_use_, [&](const auto* each) { return same_identity(each->config(), wanted); });
      obs::Gauge* const end = is_new ? &expiry_gauge(metrics, wanted.listener) : nullptr;
      found = files_.insert(found, std::make_unique<CertificateFiles>(wanted, files, log, end, node_keys,
                                                                      config.tls.min_version));
      if (is_new) in_use_.push_back(found->get());
    }
    by_listener_.emplace(listener.name, &(*found)->credentials());
  }
}

Status ListenerCertificates::read() {
  for (const auto& each : files_) {
    if (Status status = each->read(); !status) return status;
  }
  return {};
}

void ListenerCertificates::watch(Nanos now, WallMs time) {
  for (const auto& each : files_) each->watch(now, time);
}

const tls::Credentials* ListenerCertificates::credentials_of(std::string_view listener) const {
  const auto found = by_listener_.find(listener);
  return found == by_listener_.end() ? nullptr : found->second;
}

}  // namespace esc::app
