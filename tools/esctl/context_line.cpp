// The command line of `esctl context`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "context_store.h"

namespace esc::esctl {

namespace {

constexpr const char* kContextFooter = R"(
A context stores bootstrap servers and the path of a --command-config file, but no secrets.
The first of these selects the cluster: --bootstrap, --context, ESC_BOOTSTRAP or ESC_CONTEXT,
bootstrap.servers in the --command-config file, the current context.

EXAMPLES
  esctl context create prod --bootstrap 10.0.0.1:9093 --command-config admin.properties
  esctl --context prod topic list
  esctl context use prod)";

}  // namespace

void add_context(CLI::App& root, const Options& options, Command& chosen) {
  auto* app =
      root.add_subcommand("context", "Save connection settings under a name, and switch between clusters.");
  app->alias("profile");
  app->require_subcommand(1);
  auto name = std::make_shared<std::string>();
  auto replaces = std::make_shared<bool>(false);
  const auto add = [&](const char* command, const char* meaning, const std::function<Status()>& run) {
    return app->add_subcommand(command, meaning)->callback([&chosen, run] {
      chosen = [run] { return plain(run()); };
    });
  };
  add("list", "List the contexts.", [&options] { return context_list(options); });
  add("show", "Show the connection settings in effect, and where they come from.", [&options] {
    return context_show(options);
  })->alias("current");
  auto* create = add("create", "Save --bootstrap and --command-config as a context.",
                     [&options, name, replaces] { return context_create(options, *name, *replaces); });
  create->add_flag("--replace", *replaces, "Replace the context if it exists");
  auto* use = add("use", "Make a context the default for later commands.",
                  [&options, name] { return context_use(options, *name); });
  add("unset", "Stop using a context by default.", [&options] { return context_use(options, ""); });
  auto* remove = add("delete", "Delete a context, but not its --command-config file.",
                     [&options, name] { return context_delete(options, *name); });
  for (CLI::App* command : {create, use, remove})
    command->add_option("NAME", *name, "Context name")->required()->check(check_context_name);
  create->footer(kContextFooter);
  app->footer(kContextFooter);
}

}  // namespace esc::esctl
