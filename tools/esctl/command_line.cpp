#include "command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>

namespace esc::esctl {

namespace {

// Shell completion parses the help, so it offers the same names.
class HelpFormatter final : public CLI::Formatter {
 public:
  std::string make_subcommand(const CLI::App* command) const override {
    return fmt::format("{:<{}}{}\n", "  " + command->get_name(), get_column_width(),
                       command->get_description());
  }

  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    std::string names = CLI::Formatter::make_option_name(option, is_positional);
    const std::size_t last = names.rfind(',');
    if (last != std::string::npos && is_former_name(*option, names.substr(last + 1))) names.resize(last);
    return names;
  }
};

}  // namespace

bool is_former_name(const CLI::Option& option, const std::string& name) {
  return (name == "--close" && option.check_name("--enforce")) ||
         (name == "--group" && option.check_name("--raft-group"));
}

void set_help_format(CLI::App& root) {
  root.formatter(std::make_shared<HelpFormatter>());
  root.get_formatter()->column_width(34);
}

Result<ExitCode> plain(const Status& status) {
  if (!status) return std::unexpected(status.error());
  return kExitOk;
}

std::string check_one_address(const std::string& text) {
  const auto colon = text.rfind(':');
  const auto port = colon == std::string::npos ? "" : text.substr(colon + 1);
  if (colon != std::string::npos && colon > 0 && !port.empty() && port.size() <= 5 &&
      port.find_first_not_of("0123456789") == std::string::npos && std::stoul(port) <= UINT16_MAX) {
    return {};
  }
  return fmt::format("'{}' is not HOST:PORT, for example 127.0.0.1:9092", text);
}

std::string check_address(const std::string& text) {
  for (const std::string& address : Options{.bootstrap = text}.addresses()) {
    if (auto problem = check_one_address(address); !problem.empty()) return problem;
  }
  return {};
}

void add_socket(CLI::App& command, Options& options) {
  command.add_option("--socket", options.socket, "Admin socket of a node (admin.sock in its data_dir)")
      ->type_name("PATH");
}

void take_partitions(CLI::App& command, std::vector<std::int32_t>& partitions) {
  command.add_option("--partition", partitions, "Apply only to this partition; may be repeated")
      ->check(CLI::Range(0, 1'000'000))
      ->allow_extra_args(false);
}

}  // namespace esc::esctl
