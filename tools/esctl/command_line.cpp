#include "command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "esc/base/host_port.h"
#include "esc/base/moment.h"
#include "esc/base/quantity.h"

namespace esc::esctl {

Result<ExitCode> plain(const Status& status) {
  if (!status) return std::unexpected(status.error());
  return kExitOk;
}

std::string check_one_address(const std::string& text) {
  if (split_host_port(text)) return {};
  return fmt::format("'{}' is not HOST:PORT, for example 127.0.0.1:9092", text);
}

std::string check_address(const std::string& text) {
  for (const std::string& address : Options{.bootstrap = text}.addresses()) {
    if (auto problem = check_one_address(address); !problem.empty()) return problem;
  }
  return {};
}

std::string check_config(const std::string& text) {
  const auto equals = text.find('=');
  if (equals != std::string::npos && equals != 0) return {};
  return fmt::format("'{}' is not KEY=VALUE, for example retention.ms=86400000", text);
}

std::string server_setting(const std::string& text) {
  const auto equals = text.find('=');
  return text.substr(0, equals + 1) + plain_setting(text.substr(0, equals), typed(text.substr(equals + 1)));
}

std::string in_seconds(std::string& text) {
  const bool has_unit = !text.empty() && (text.back() < '0' || text.back() > '9') && text.back() != '.';
  if (!has_unit) return {};
  const auto milliseconds = parse_length(text);
  if (!milliseconds)
    return fmt::format("'{}' is not a duration. Use a number of seconds, or a value such as 500ms or 2min",
                       text);
  text = fmt::format("{}", static_cast<double>(*milliseconds) / 1000);
  return {};
}

std::string check_not_empty(const std::string& text) {
  return text.empty() ? "the value must not be empty" : "";
}

CLI::Validator decimal_from(std::int64_t lowest) {
  const auto convert = [lowest](std::string& text) -> std::string {
    const auto number = parse_integer(text.substr(text.starts_with('+') ? 1 : 0));
    if (!number) return fmt::format("'{}' is not an integer", shown(text));
    text = std::to_string(*number);
    return *number < lowest ? fmt::format("the value must be at least {}", lowest) : "";
  };
  return {convert, ""};
}

void take_names(CLI::App& command, const char* label, const char* meaning, NameSelection& selection) {
  constexpr int kNamesMax = CLI::detail::expected_max_vector_size;
  const auto* regex = command.add_flag("-r,--regex", selection.regex,
                                       "Treat the names as regular expressions that match a whole name");
  // With allow_extra_args, CLI11 would read an argument such as [ab].*[0-9] as a list and remove its outer
  // brackets. Without it, a positional takes only its minimum number of arguments, which the TakeAll policy
  // does not enforce.
  command.add_option(label, selection.names, meaning)
      ->required()
      ->allow_extra_args(false)
      ->expected(kNamesMax, kNamesMax)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->option_text("TEXT ... REQUIRED")
      ->check([regex](const std::string& name) { return regex->count() > 0 ? check_pattern(name) : ""; });
}

void take_names_to_delete(CLI::App& command, const char* label, const char* meaning,
                          NameSelection& selection) {
  take_names(command, label, meaning, selection);
  command.add_flag("--execute", selection.execute, "Delete the matches of --regex (default: only list them)")
      ->needs("--regex");
}

CLI::App* add_command_group(CLI::App& parent, const std::string& name, const std::string& description) {
  return parent.add_subcommand(name, description)->require_subcommand(1);
}

void add_socket(CLI::App& command, Options& options) {
  command.add_option("--socket", options.socket, "Admin socket of a node (admin.sock in its data_dir)")
      ->type_name("PATH");
}

void take_partitions(CLI::App& command, std::vector<std::int32_t>& partitions) {
  command.add_option("-p,--partition", partitions, "Apply only to this partition; may be repeated")
      ->check(CLI::Range(0, 1'000'000).description(""))
      ->delimiter(',')
      ->allow_extra_args(false);
}

}  // namespace esc::esctl
