// Chooses the cluster and the credentials from the options, the environment and the contexts. The section
// CONTEXTS of esctl(1) gives the precedence.
#pragma once

#include <optional>
#include <string>

#include "esc/base/result.h"

namespace esc::esctl {

inline constexpr const char* kDefaultBootstrap = "127.0.0.1:9092";

// The global options as given on the command line.
struct ConnectionOptions {
  std::string bootstrap{};
  std::optional<std::string> command_config{};  // an empty path overrides the environment and the context
  std::string context{};
};

struct ConnectionSettings {
  std::string bootstrap{};  // empty for the default
  std::string source{};     // where `bootstrap` comes from
  std::string command_config{};
  std::string context{};  // empty if no context is used
};

// Returns the usage error in the environment variables that apply, or an empty string.
[[nodiscard]] std::string check_environment(const ConnectionOptions& given);
// Loads the properties file into client::program_access() and prints its warnings. The file's
// bootstrap.servers apply if `uses_servers` is true and `settings` has no address.
[[nodiscard]] Result<ConnectionSettings> with_command_config(ConnectionSettings settings,
                                                             bool uses_servers = true);
// Chooses the settings, and loads their properties file. Without `uses_saved_address`, neither
// bootstrap.servers nor the current context selects the cluster.
[[nodiscard]] Result<ConnectionSettings> choose_connection(const ConnectionOptions& given,
                                                           bool uses_saved_address);

}  // namespace esc::esctl
