// kafka.listeners: its list, and what must hold between it and the rest.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "config_cluster.h"
#include "esc/app/config.h"

namespace esc::app {

// In the order of tls::CertificatePolicy.
inline constexpr std::array<std::string_view, 3> kCertificatePolicies = {"off", "accept", "require"};

// The standard name and the released name of one key of a listener. print_listeners() writes the released
// name.
inline constexpr std::string_view kRequireAuthentication = "require_authentication";
inline constexpr std::string_view kRequireAuthenticationAlias = "login";

// Returns true for a boolean key of an entry, which parse_listeners() takes as "/NAME".
[[nodiscard]] bool is_listener_flag(std::string_view name);
// Returns true if parse_listeners() takes "/NAME=VALUE" for this key of an entry.
[[nodiscard]] bool is_listener_text_key(std::string_view name);
// Returns that part of the one-line form, with the value quoted.
[[nodiscard]] std::string listener_setting(std::string_view name, std::string_view value);

// As TOML.
[[nodiscard]] std::string print_listeners(const std::vector<ListenerConfig>& listeners);

void check_listeners(const Config& config, Problems& problems);

}  // namespace esc::app
