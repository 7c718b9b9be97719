// Command-line definitions that main.cpp shares with the files of individual subcommands.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "commands.h"

namespace CLI {
class App;
class Validator;
}  // namespace CLI

namespace esc::esctl {

// The selected command, which runs after parsing is complete.
using Command = std::function<Result<ExitCode>()>;
// Converts the result of a command that has no special exit codes.
[[nodiscard]] Result<ExitCode> plain(const Status& status);

// Returns the CLI11 callback that selects the command run(options, *arguments...).
template <class Run, class... Arguments>
[[nodiscard]] std::function<void()> choose(Command& chosen, Run run, const Options& options,
                                           const std::shared_ptr<Arguments>&... arguments) {
  const Command command = [run, &options, arguments...] { return plain(run(options, *arguments...)); };
  return [&chosen, command] { chosen = command; };
}

// These functions validate one HOST:PORT and a list of them. They return the error, or an empty string.
[[nodiscard]] std::string check_one_address(const std::string& text);
[[nodiscard]] std::string check_address(const std::string& text);
// These validators also return the error, or an empty string. check_config() expects KEY=VALUE.
[[nodiscard]] std::string check_config(const std::string& text);
[[nodiscard]] std::string check_not_empty(const std::string& text);
// Replaces a duration such as "2min" with its number of seconds.
[[nodiscard]] std::string in_seconds(std::string& text);
// Accepts a decimal integer. CLI11 alone would read 010 as an octal number.
[[nodiscard]] CLI::Validator decimal_from(std::int64_t lowest);
// Converts the units and escapes in KEY=VALUE to the form that the server expects.
[[nodiscard]] std::string server_setting(const std::string& text);

// Call set_help_format() before adding the commands, and add_help() afterward.
void set_help_format(CLI::App& root);
void add_help(CLI::App& root, const Options& options, Command& chosen);

// Adds a command that only has subcommands.
CLI::App* add_command_group(CLI::App& parent, const std::string& name, const std::string& description);

// Options that several commands have.
void add_socket(CLI::App& command, Options& options);
void take_partitions(CLI::App& command, std::vector<std::int32_t>& partitions);
void take_names(CLI::App& command, const char* label, const char* meaning, NameSelection& selection);
void take_names_to_delete(CLI::App& command, const char* label, const char* meaning,
                          NameSelection& selection);

void add_record_commands(CLI::App& topic, const Options& options, Command& chosen);
void add_topic(CLI::App& root, const Options& options, Command& chosen);
void add_group(CLI::App& root, const Options& options, Command& chosen);
void add_cluster(CLI::App& root, const Options& options, Command& chosen);
void add_node(CLI::App& root, const Options& options, Command& chosen);
void add_balance(CLI::App& root, const Options& options, Command& chosen);
void add_config(CLI::App& root, Options& options, Command& chosen);
void add_context(CLI::App& root, const Options& options, Command& chosen);
void add_debug(CLI::App& root, Options& options, Command& chosen);
void add_dev(CLI::App& root, const Options& options, Command& chosen);
void add_drill(CLI::App& root, const Options& options, Command& chosen);
void add_wal(CLI::App& root, const Options& options, Command& chosen);
void add_transaction(CLI::App& root, const Options& options, Command& chosen);
void add_secure(CLI::App& root, Options& options, Command& chosen);
void add_user(CLI::App& root, Options& options, Command& chosen);
void add_acl(CLI::App& root, Options& options, Command& chosen);
void add_mirror(CLI::App& root, Options& options, Command& chosen);
void add_quota(CLI::App& root, Options& options, Command& chosen);

}  // namespace esc::esctl
