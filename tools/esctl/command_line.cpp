#include "command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

namespace esc::esctl {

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
  return fmt::format("'{}' is not HOST:PORT, for instance 127.0.0.1:9092", text);
}

std::string check_address(const std::string& text) {
  for (const std::string& address : Options{.bootstrap = text}.addresses()) {
    if (auto problem = check_one_address(address); !problem.empty()) return problem;
  }
  return {};
}

void add_socket(CLI::App& command, Options& options) {
  command.add_option("--socket", options.socket, "A node's own socket, admin.sock in its data_dir")
      ->type_name("PATH");
}

void take_partitions(CLI::App& command, std::vector<std::int32_t>& partitions) {
  command.add_option("--partition", partitions, "Only this partition; may be repeated")
      ->check(CLI::Range(0, 1'000'000))
      ->allow_extra_args(false);
}

}  // namespace esc::esctl
