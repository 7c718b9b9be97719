// Parses, prints and validates kafka.listeners.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "config_cluster.h"
#include "esc/app/config.h"

namespace esc::app {

// The names of the tls::CertificatePolicy values, in enum order.
inline constexpr std::array<std::string_view, 3> kCertificatePolicies = {"off", "accept", "require"};

// Returns true for a boolean key of an entry, which parse_listeners() takes as "/NAME".
[[nodiscard]] bool is_listener_flag(std::string_view name);
// Returns true if parse_listeners() takes "/NAME=VALUE" for this key of an entry.
[[nodiscard]] bool is_listener_text_key(std::string_view name);
// Formats one setting for parse_listeners(), with the value quoted.
[[nodiscard]] std::string listener_setting(std::string_view name, std::string_view value);

// Formats the listeners as TOML.
[[nodiscard]] std::string print_listeners(const std::vector<ListenerConfig>& listeners);

void check_listeners(const Config& config, Problems& problems);

}  // namespace esc::app
