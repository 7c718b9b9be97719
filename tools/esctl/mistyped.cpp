#include "mistyped.h"

#include <fmt/format.h>
#include <strings.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/quantity.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

// The commands that change nothing unless an option asks for it. Any other command counts as a change.
constexpr auto kReadingCommands =
    std::to_array<std::string_view>({"list", "describe", "consume", "lag", "status", "show", "disk", "slow",
                                     "upgrade", "verify", "dump", "help", "version", "completion"});

// Words from other tools, and the reading commands that they stand for.
constexpr auto kReadingSynonyms =
    std::to_array<std::pair<std::string_view, std::string_view>>({{"read", "consume"},
                                                                  {"cat", "consume"},
                                                                  {"tail", "consume"},
                                                                  {"get", "describe"},
                                                                  {"show", "describe"},
                                                                  {"info", "describe"},
                                                                  {"info", "status"},
                                                                  {"describe", "status"},
                                                                  {"describe", "show"},
                                                                  {"list", "show"},
                                                                  {"ls", "show"}});

bool only_reads(const CLI::App& command) {
  return command.get_require_subcommand_min() > 0 ||
         std::ranges::find(kReadingCommands, command.get_name()) != kReadingCommands.end();
}

// Returns true if `word` is `name` with a letter missing, doubled, or swapped with the next one. A replaced
// letter does not count (about, abort), and neither do a short name or a singular (raft-group 5, raft-groups
// 5).
bool is_typo_of(const std::string& word, const std::string& name) {
  constexpr std::size_t kNameLengthMin = 6;
  if (name.size() < kNameLengthMin || word + "s" == name) return false;
  for (std::size_t i = 0; i < name.size(); ++i) {
    std::string swapped = name;
    if (i > 0) std::swap(swapped[i - 1], swapped[i]);
    if (word == swapped || word == name.substr(0, i) + name.substr(i + 1) ||
        word == name.substr(0, i + 1) + name.substr(i))
      return true;
  }
  return false;
}

// The option that this argument names, of the command or of those above it.
const CLI::Option* find_option(const CLI::App* command, const std::string& name) {
  for (; command != nullptr; command = command->get_parent()) {
    if (const CLI::Option* option = command->get_option_no_throw(name); option != nullptr) return option;
  }
  return nullptr;
}

// An option can turn a read into a change, as --execute and --group do, so similarity is not enough. The word
// must be a typo of a name. For an option with a value, it may also be the beginning or the plural of a name.
std::string suggest_option(const CLI::App* command, const std::string& word) {
  for (; command != nullptr; command = command->get_parent()) {
    for (const CLI::Option* option : command->get_options()) {
      for (const std::string& name : option->get_lnames()) {
        const std::string known = "--" + name;
        const bool is_variant =
            option->get_items_expected_max() > 0 && (known.starts_with(word) || word == known + "s");
        if (is_variant || is_typo_of(word, known)) return "--" + option->get_lnames().front();
      }
    }
  }
  return {};
}

std::string unknown_option(const CLI::App& command, const std::string& word) {
  const std::string path = command_path(command);
  const std::string near = suggest_option(&command, word);
  return fmt::format("'{}' has no option {}: {}", path, shown(word),
                     near.empty() ? "see " + path + " --help" : "did you mean " + near + "?");
}

bool names_output_format(const char* word) {
  return ::strcasecmp(word, "table") == 0 || ::strcasecmp(word, "json") == 0;
}

std::string suggest_command(const CLI::App& parent, const std::string& word) {
  for (const auto& [synonym, name] : kReadingSynonyms) {
    if (word == synonym && find_command(parent, std::string(name)) != nullptr) return std::string(name);
  }
  if (parent.get_parent() == nullptr && (word == "consume" || word == "produce")) return "topic " + word;
  std::vector<std::string_view> candidates;
  for (const CLI::App* command : parent.get_subcommands([](const CLI::App*) { return true; })) {
    if (only_reads(*command))
      candidates.insert(candidates.end(), command->get_aliases().begin(), command->get_aliases().end());
    if (only_reads(*command) || is_typo_of(word, command->get_name()))
      candidates.push_back(command->get_name());
  }
  std::erase(candidates, "ls");  // every word of one or two letters is similar to it
  return did_you_mean(word, candidates);
}

}  // namespace

const CLI::App* find_command(const CLI::App& parent, const std::string& name) {
  for (const CLI::App* command : parent.get_subcommands([](const CLI::App*) { return true; })) {
    if (command->check_name(name)) return command;
  }
  return nullptr;
}

std::string command_path(const CLI::App& command) {
  return (command.get_parent() == nullptr ? "" : command_path(*command.get_parent()) + " ") +
         command.get_name();
}

std::string unknown_command(const CLI::App& parent, const std::string& word) {
  std::string message = fmt::format("there is no command '{} {}'", command_path(parent), shown(word));
  if (const std::string near = suggest_command(parent, word); !near.empty())
    return fmt::format("{}: did you mean {}?", message, near);
  const char* separator = ": the available commands are ";
  for (const CLI::App* command :
       parent.get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); }))
    message.append(std::exchange(separator, ", ")).append(command->get_name());
  return message;
}

std::string explain_mistyped(const CLI::App& root, std::span<char* const> arguments) {
  const CLI::App* command = &root;
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::string word = arguments[i];
    if (word == "--") return {};
    if (word.starts_with('-') && word.size() > 1) {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* const option = find_option(command, name);
      if (option == nullptr && word.starts_with("--")) return unknown_option(*command, name);
      if (word == "-o" && command->get_name() == "consume" && i + 1 < arguments.size() &&
          !names_output_format(arguments[i + 1]))
        return "-o selects the output format, table or json. To start at an offset or a time, use --from";
      // Its value may look like a command.
      if (option != nullptr && option->get_items_expected_max() > 0 && name.size() == word.size()) ++i;
      continue;
    }
    if (command->get_subcommands([](const CLI::App*) { return true; }).empty()) continue;
    const CLI::App* const next = find_command(*command, word);
    if (next == nullptr) return unknown_command(*command, word);
    command = next;
  }
  return {};
}

}  // namespace esc::esctl
