#include "connection_settings.h"

#include <fmt/format.h>

#include "command_line.h"
#include "context_store.h"

namespace esc::esctl {

namespace {

// Options override a context. Environment variables do not, because they may describe another cluster.
Result<ConnectionSettings> settings_of_context(const std::string& name, const char* source,
                                               const ConnectionOptions& given) {
  const auto context = load_context(name);
  if (!context) return std::unexpected(context.error());
  return ConnectionSettings{.bootstrap = given.bootstrap.empty() ? context->bootstrap : given.bootstrap,
                            .source = given.bootstrap.empty() ? source : "--bootstrap",
                            .command_config = given.command_config.value_or(context->command_config),
                            .context = name};
}

}  // namespace

std::string check_environment(const ConnectionOptions& given) {
  const std::string bootstrap = environment_value("ESC_BOOTSTRAP");
  if (!given.bootstrap.empty() || !given.context.empty() || bootstrap.empty()) return {};
  if (!environment_value("ESC_CONTEXT").empty())
    return "ESC_BOOTSTRAP and ESC_CONTEXT are both set. Unset one of them, or pass --bootstrap or --context";
  const std::string error = check_address(bootstrap);
  return error.empty() ? error : "ESC_BOOTSTRAP: " + shown(error);
}

Result<ConnectionSettings> with_command_config(ConnectionSettings settings, bool uses_servers) {
  client::program_access() = {};
  const auto warnings = client::use_command_config(settings.command_config, client::BootstrapServers::use);
  if (!warnings) return std::unexpected(warnings.error());
  for (const std::string& warning : *warnings) fmt::print(stderr, "esctl: {}\n", warning);
  const std::string& servers = client::program_access().bootstrap;
  if (!uses_servers || !settings.bootstrap.empty() || servers.empty()) return settings;
  if (const std::string error = check_address(servers); !error.empty())
    return fail(Errc::invalid_argument,
                fmt::format("{}: bootstrap.servers: {}", shown(settings.command_config), shown(error)));
  settings.bootstrap = servers;
  settings.source = "bootstrap.servers";
  return settings;
}

Result<ConnectionSettings> choose_connection(const ConnectionOptions& given, bool uses_saved_address) {
  const bool by_option = !given.context.empty() || !given.bootstrap.empty();
  if (const std::string name = by_option ? given.context : environment_value("ESC_CONTEXT"); !name.empty()) {
    const auto named = settings_of_context(name, by_option ? "--context" : "ESC_CONTEXT", given);
    return named ? with_command_config(*named) : named;
  }
  auto direct = with_command_config(
      {.bootstrap = by_option ? given.bootstrap : environment_value("ESC_BOOTSTRAP"),
       .source = by_option ? "--bootstrap" : "ESC_BOOTSTRAP",
       .command_config = given.command_config.value_or(environment_value("ESC_COMMAND_CONFIG"))},
      uses_saved_address);
  if (!direct || !direct->bootstrap.empty()) return direct;
  direct->source = "default";
  const auto name = uses_saved_address ? current_context() : std::string();
  if (!name) return std::unexpected(name.error());
  if (name->empty()) return direct;
  auto current = settings_of_context(*name, "current context", given);
  // The file may be a pipe, which cannot be read twice.
  if (!current || current->command_config == direct->command_config) return current;
  return with_command_config(*current);
}

}  // namespace esc::esctl
