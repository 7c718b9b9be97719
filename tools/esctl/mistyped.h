// Suggests corrections for a misspelled command or option. A suggestion never turns a read into a change: a
// command that can change something is suggested only if the user has typed its name with one letter missing,
// doubled or swapped.
#pragma once

#include <span>
#include <string>

namespace CLI {
class App;
}

namespace esc::esctl {

// Returns the subcommand with this name or alias, or null.
[[nodiscard]] const CLI::App* find_command(const CLI::App& parent, const std::string& name);
// Returns the full name, such as "esctl topic list".
[[nodiscard]] std::string command_path(const CLI::App& command);
// Returns the message for a word that is not a subcommand of `parent`.
[[nodiscard]] std::string unknown_command(const CLI::App& parent, const std::string& word);

// Returns a message with similar commands or options, or an empty string if the mistake is not a misspelling.
[[nodiscard]] std::string explain_mistyped(const CLI::App& root, std::span<char* const> arguments);

}  // namespace esc::esctl
