// The security settings of all listeners in one form, their defaults from [tls], and their checks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config_cluster.h"
#include "esc/app/config.h"

namespace esc::app {

inline constexpr std::string_view kHttpListener = "admin.listen";

struct NamedListener {
  std::string name;    // "kafka.listen", a name in kafka.listeners, or kHttpListener
  std::string prefix;  // precedes the name of one of its keys in a message
  HostPort listen;
  ListenerSecurity security;  // without the defaults from [tls]
};

// Returns the Kafka listeners indexed by ListenerId, without the admin socket.
[[nodiscard]] std::vector<NamedListener> kafka_listeners(const Config& config);
// Returns the listeners with TLS, HTTP included.
[[nodiscard]] std::vector<NamedListener> tls_listeners(const Config& config);

// The files that a listener with TLS uses.
struct TlsFiles : IdentityFiles, ClientCaFiles {
  std::string listener{};  // empty if the certificate is that of [tls]
  std::string identity_prefix = "tls.";
  std::string client_ca_prefix = "tls.";
};
[[nodiscard]] TlsFiles tls_files(const TlsConfig& defaults, const NamedListener& listener);

void check_listener_security(const Config& config, Problems& problems);
// Adds a warning for each setting that has no effect.
void warn_of_listener_security(const Config& config, std::vector<std::string>& warnings);

}  // namespace esc::app
