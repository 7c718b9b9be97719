// The command line of `esctl help`, `esctl version` and `esctl completion`, and the format of the help.
#include <CLI/CLI.hpp>
#include <memory>

#include <fmt/format.h>
#include "command_line.h"
#include "completion_scripts.h"
#include "esc/app/build_info.h"
#include "json.h"
#include "mistyped.h"

namespace esc::esctl {

namespace {

constexpr const char* kGlobalOptionsNote =
    "The global options --bootstrap, --context, --command-config, --timeout and --output may follow the\n"
    "command. For these options and the exit codes, see esctl --help.";

// Omits aliases: those of commands, and all long names of an option but the first. Shell completion parses
// the help, so it offers the same names.
class HelpFormatter final : public CLI::Formatter {
 public:
  std::string make_subcommand(const CLI::App* command) const override {
    return fmt::format("{:<{}}{}\n", "  " + command->get_name(), get_column_width(),
                       command->get_description());
  }

  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    const std::string names = CLI::Formatter::make_option_name(option, is_positional);
    return names.substr(0, names.find(',', names.find("--")));
  }

  // The list of excluded options would take more room than the description.
  std::string make_option_opts(const CLI::Option* option) const override {
    const std::string text = CLI::Formatter::make_option_opts(option);
    return text.substr(0, text.find(" Excludes:"));
  }
};

Command printing(const std::string& text) {
  return [text] {
    fmt::print("{}", text);
    return kExitOk;
  };
}

CLI::App* add_help_command(CLI::App& parent, Command& chosen) {
  auto* app = parent.add_subcommand("help", "Show the help of a command.");
  auto words = std::make_shared<std::vector<std::string>>();
  app->add_option("COMMAND", *words, "Command, such as: topic consume");
  return app->callback([&parent, &chosen, words] {
    const CLI::App* command = &parent;
    for (const std::string& word : *words) {
      const CLI::App* const next = find_command(*command, word);
      if (next == nullptr) throw CLI::ValidationError("esctl", unknown_command(*command, word));
      command = next;
    }
    chosen = printing(
        command->get_formatter()->make_help(command, command_path(*command), CLI::AppFormatMode::Normal));
  });
}

void add_completion(CLI::App& root, Command& chosen) {
  auto* app = root.add_subcommand("completion", "Print the completion script for bash, zsh or fish.");
  auto shell = std::make_shared<std::string>();
  app->add_option("SHELL", *shell, "Name of the shell")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  app->footer(
      "\n"
      "The Debian package installs these scripts. Otherwise, add one line to the shell's startup file:\n"
      "  source <(esctl completion bash)\n"
      "  source <(esctl completion zsh)\n"
      "  esctl completion fish | source");
  app->callback([&chosen, shell] {
    chosen = printing(*shell == "bash"  ? kBashCompletion
                      : *shell == "zsh" ? kZshCompletion
                                        : kFishCompletion);
  });
}

// Adds what all commands have in common.
void add_conventions(CLI::App& parent, Command& chosen) {
  for (CLI::App* command : parent.get_subcommands([](const CLI::App*) { return true; })) {
    const std::string own = command->get_footer();
    command->footer(own + (own.empty() ? "" : "\n") + kGlobalOptionsNote);
    if (command->get_name() == "list") command->alias("ls");
    add_conventions(*command, chosen);
    if (command->get_require_subcommand_min() > 0) add_help_command(*command, chosen)->group("");
  }
}

}  // namespace

void set_help_format(CLI::App& root) {
  root.formatter(std::make_shared<HelpFormatter>());
  root.get_formatter()->column_width(34);
}

void add_help(CLI::App& root, const Options& options, Command& chosen) {
  add_conventions(root, chosen);
  add_completion(root, chosen);
  root.add_subcommand("version", "Print the version.")->callback([&options, &chosen] {
    const std::string line = app::version_line("esctl");
    chosen = printing((options.output == Output::json
                           ? Json::object().set("version", line.substr(line.find(' ') + 1)).text()
                           : line) +
                      "\n");
  });
  add_help_command(root, chosen);
}

}  // namespace esc::esctl
