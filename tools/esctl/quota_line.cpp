// The command line of `esctl quota`.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"

namespace esc::esctl {

namespace {

// Refused while parsing, so that it is a usage error.
std::string check_quota(const std::string& text) {
  const auto equals = text.find('=');
  if (equals != std::string::npos && equals != 0 && quota_value(text.substr(equals + 1))) return {};
  return fmt::format("'{}' is not KEY=NUMBER, for example producer_byte_rate=1MB", text);
}

void add_entity_options(CLI::App& command, QuotaOptions& quota) {
  command.add_option("--user", quota.user, "User name, or '*' for the default user quota")->type_name("NAME");
  command.add_option("--client-id", quota.client_id, "Client id, or '*' for the default client id quota")
      ->type_name("NAME");
  command.add_option("--ip", quota.ip, "Client IP address, or '*' for the default IP quota")
      ->type_name("ADDRESS");
}

}  // namespace

void add_quota(CLI::App& root, Options& options, Command& chosen) {
  auto* app = add_command_group(root, "quota", "Manage client quotas.");
  add_socket(*app, options);
  app->footer(
      "\n"
      "Quotas apply per node. A client that exceeds its quota is throttled. The most specific quota "
      "applies:\n"
      "user and client id, then user, then client id. '*' sets a default. The default user quota takes\n"
      "precedence over a quota for a client id alone.");

  auto* list = app->add_subcommand("list", "List quotas.");
  auto about = std::make_shared<QuotaOptions>();
  add_entity_options(*list, *about);
  list->footer("\nEXAMPLES\n  esctl quota list\n  esctl quota list --user alice");
  list->callback(choose(chosen, quota_list, options, about));

  auto* set =
      app->add_subcommand("set", "Set quotas for a user, a client id, both together, or an IP address.");
  auto wanted = std::make_shared<QuotaOptions>();
  set->add_option(
         "QUOTA", wanted->quotas,
         "producer_byte_rate, consumer_byte_rate, request_percentage (of one core) or "
         "controller_mutation_rate (partitions); with --ip, connection_creation_rate. Rates are per second")
      ->required()
      ->type_name("KEY=NUMBER")
      ->check(check_quota);
  add_entity_options(*set, *wanted);
  set->footer(
      "\nEXAMPLES\n  esctl quota set --user alice producer_byte_rate=1MB consumer_byte_rate=10MB\n"
      "  esctl quota set --user '*' request_percentage=50\n"
      "  esctl quota set --ip '*' connection_creation_rate=20");
  set->callback(choose(chosen, quota_set, options, wanted));

  auto* remove = app->add_subcommand("remove", "Remove quotas.");
  auto removed = std::make_shared<QuotaOptions>();
  remove->add_option("KEY", removed->quotas, "Quotas to remove (default: all quotas of the entity)");
  add_entity_options(*remove, *removed);
  remove->footer(
      "\nEXAMPLES\n  esctl quota remove --user alice consumer_byte_rate\n  esctl quota remove --ip '*'");
  remove->callback(choose(chosen, quota_remove, options, removed));
}

}  // namespace esc::esctl
