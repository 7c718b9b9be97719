// Parts of the command line that have files of their own. The rest is in main.cpp.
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

// What the command line asks for, to be run when all of it is read.
using Command = std::function<Result<ExitCode>()>;
// Of commands that either do their work or fail.
[[nodiscard]] Result<ExitCode> plain(const Status& status);

// These return what is wrong with HOST:PORT, or with a list of them, or an empty string.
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
