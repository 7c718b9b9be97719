// Command-line definitions that main.cpp shares with the files of individual subcommands.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "commands.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace esc::esctl {

// The selected command, which runs after parsing is complete.
using Command = std::function<Result<ExitCode>()>;
// Converts the result of a command that has no special exit codes.
[[nodiscard]] Result<ExitCode> plain(const Status& status);

// These functions validate one HOST:PORT and a list of them. They return the error, or an empty string.
[[nodiscard]] std::string check_one_address(const std::string& text);
[[nodiscard]] std::string check_address(const std::string& text);

// Returns whether `name` is the former name of a renamed option, which still works but is never shown.
[[nodiscard]] bool is_former_name(const CLI::Option& option, const std::string& name);
// Makes the help omit the former names of commands and options. Call it before adding commands.
void set_help_format(CLI::App& root);

// Options that several commands have.
void add_socket(CLI::App& command, Options& options);
void take_partitions(CLI::App& command, std::vector<std::int32_t>& partitions);

void add_topic_send(CLI::App& parent, const Options& options, Command& chosen);
void add_topic_empty(CLI::App& parent, const Options& options, Command& chosen);
void add_transaction(CLI::App& root, const Options& options, Command& chosen);
void add_secure(CLI::App& root, Options& options, Command& chosen);
void add_user(CLI::App& root, Options& options, Command& chosen);
void add_acl(CLI::App& root, Options& options, Command& chosen);
void add_quota(CLI::App& root, Options& options, Command& chosen);

}  // namespace esc::esctl
