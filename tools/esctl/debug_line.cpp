// The command line of `esctl debug`.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"

namespace esc::esctl {

void add_debug(CLI::App& root, Options& options, Command& chosen) {
  auto* app = add_command_group(root, "debug", "Collect diagnostics for a bug report.");
  auto* bundle = app->add_subcommand(
      "bundle", "Save the status, settings, metrics and server logs of all nodes in one archive.");
  auto file = std::make_shared<std::string>();
  bundle->add_option("FILE", *file, "New file, or - for standard output (default: esc-bundle-TIME.tar.gz)")
      ->check(check_not_empty);
  add_socket(*bundle, options);
  bundle->footer(
      "\n"
      "The archive has no secrets or records. Its manifest.json lists the files that are missing, and why.\n"
      "The exit code is 0 if the archive was written, even if some nodes did not respond.\n\n"
      "EXAMPLES\n"
      "  esctl debug bundle\n"
      "  ssh node-1 sudo esctl debug bundle - > bundle.tar.gz");
  bundle->callback([&options, &chosen, file] {
    if (*file == "-" && options.output == Output::json)
      throw CLI::ExcludesError("--output json", "the file -");
    if (*file == "-" && ::isatty(STDOUT_FILENO) != 0)
      throw CLI::ValidationError("FILE", "standard output is a terminal. Redirect it, or specify a file");
    chosen = [&options, file] { return plain(debug_bundle(options, *file)); };
  });
}

}  // namespace esc::esctl
