// The command line of `esctl config`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"

namespace esc::esctl {

void add_config(CLI::App& root, Options& options, Command& chosen) {
  auto* app = add_command_group(root, "config", "Show node settings and change dynamic settings.");
  const auto add_node_option = [](CLI::App* command, std::int32_t& node) {
    command->add_option("--node", node, "Apply only to this node (default: all nodes)")
        ->check(CLI::Range(1, 2147483647));
  };
  auto* show =
      app->add_subcommand("show", "Show the dynamic settings that override the configuration files.");
  show->alias("get");
  auto shown = std::make_shared<ConfigShowOptions>();
  show->add_option("KEY", shown->names, "Show the effective value and source of these settings");
  show->add_flag("--all", shown->all, "Show the effective value and source of all settings");
  add_node_option(show, shown->node);
  show->footer(
      "\n"
      "A setting has its Kafka name if there is one, and otherwise its escd.toml key. Secrets are never "
      "shown.");
  show->callback(choose(chosen, config_show, options, shown));
  auto* set = app->add_subcommand("set", "Set dynamic settings, which override the configuration files.");
  auto wanted = std::make_shared<ConfigChangeOptions>();
  set->add_option("SETTING", wanted->settings, "Settings to change")
      ->required()
      ->type_name("KEY=VALUE")
      ->check(check_config);
  add_node_option(set, wanted->node);
  add_socket(*set, options);
  set->footer(
      "\n"
      "A setting that requires a restart is rejected, and the error gives its key in the configuration "
      "file.\n\n"
      "EXAMPLES\n"
      "  esctl config set log.retention.ms=7d\n"
      "  esctl config set log.level=debug --node 2");
  set->callback([&options, &chosen, wanted] {
    for (std::string& config : wanted->settings) config = server_setting(config);
    chosen = [&options, wanted] { return plain(config_set(options, *wanted)); };
  });
  auto* remove =
      app->add_subcommand("remove", "Remove dynamic settings, so that the configuration files apply again.");
  auto removed = std::make_shared<ConfigChangeOptions>();
  remove->add_option("KEY", removed->settings, "Settings to remove")->required();
  add_node_option(remove, removed->node);
  add_socket(*remove, options);
  remove->callback(choose(chosen, config_remove, options, removed));
}

}  // namespace esc::esctl
