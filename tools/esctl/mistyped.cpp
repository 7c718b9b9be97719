#include "mistyped.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <string_view>
#include <vector>

#include "command_line.h"
#include "esc/base/quantity.h"

namespace esc::esctl {

namespace {

const CLI::App* find_command(const CLI::App& parent, const std::string& name) {
  for (const CLI::App* command : parent.get_subcommands([](const CLI::App*) { return true; })) {
    if (command->check_name(name)) return command;
  }
  return nullptr;
}

// The option that this argument names, of the command or of those above it.
const CLI::Option* find_option(const CLI::App* command, const std::string& name) {
  for (; command != nullptr; command = command->get_parent()) {
    if (const CLI::Option* option = command->get_option_no_throw(name); option != nullptr) return option;
  }
  return nullptr;
}

std::string suggest(std::string_view word, const std::vector<std::string>& candidates,
                    std::string_view otherwise) {
  const std::vector<std::string_view> views(candidates.begin(), candidates.end());
  const std::string near = did_you_mean(word, views);
  return near.empty() ? std::string(otherwise) : fmt::format("did you mean {}?", near);
}

std::string unknown_command(const CLI::App& parent, const std::string& path, const std::string& word) {
  std::vector<std::string> names;
  for (const CLI::App* command : parent.get_subcommands([](const CLI::App*) { return true; }))
    names.push_back(command->get_name());
  const std::string all = fmt::format("the available commands are {}", fmt::join(names, ", "));
  // Never suggest a command that changes something, such as `set`, to a user who wants to read.
  const bool reads = word == "read" || word == "get";
  return fmt::format("there is no command '{} {}': {}", path, word, reads ? all : suggest(word, names, all));
}

std::string unknown_option(const CLI::App* command, const std::string& path, const std::string& name) {
  std::vector<std::string> names;
  for (; command != nullptr; command = command->get_parent()) {
    for (const CLI::Option* option : command->get_options()) {
      for (const std::string& known : option->get_lnames()) {
        if (!is_former_name(*option, "--" + known)) names.push_back("--" + known);
      }
    }
  }
  return fmt::format("'{}' has no option {}: {}", path, name,
                     suggest(name, names, fmt::format("see {} --help", path)));
}

}  // namespace

std::string explain_mistyped(const CLI::App& root, std::span<char* const> arguments) {
  const CLI::App* command = &root;
  std::string path = root.get_name();
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::string word = arguments[i];
    if (word == "--") return {};
    if (word.starts_with('-') && word.size() > 1) {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* const option = find_option(command, name);
      if (option == nullptr && word.starts_with("--")) return unknown_option(command, path, name);
      // Its value may look like a command.
      if (option != nullptr && option->get_items_expected_max() > 0 && name.size() == word.size()) ++i;
      continue;
    }
    if (command->get_subcommands([](const CLI::App*) { return true; }).empty()) continue;
    const CLI::App* const next = find_command(*command, word);
    if (next == nullptr) return unknown_command(*command, path, word);
    command = next;
    path += " " + word;
  }
  return {};
}

}  // namespace esc::esctl
