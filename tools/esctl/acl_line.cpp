// The command line of `esctl acl`.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "command_line.h"

namespace esc::esctl {

namespace {

constexpr const char* kAclExamples =
    "\n\nEXAMPLES\n"
    "  esctl acl {0} alice read,write --topic orders\n"
    "  esctl acl {0} billing consume --topic orders --group billing\n"
    "  esctl acl {0} shop produce --topic 'shop.*'\n"
    "  esctl acl {0} Group:analysts read --topic orders\n"
    "  esctl acl {0} '*' describe --cluster";

void add_resources(CLI::App& command, AclWords& words) {
  const auto add = [&](const char* option, std::vector<std::string>& names, const char* meaning) {
    command.add_option(option, names, meaning)->type_name("NAME")->allow_extra_args(false);
  };
  add("--topic", words.topics, "A topic, 'a.*' for all that begin so, '*' for all; may be repeated");
  add("--group", words.groups, "Consumer groups, likewise");
  add("--transactional-id", words.transactional_ids, "Producers with transactions, likewise");
  command.add_flag("--cluster", words.cluster, "The cluster itself");
}

using RunRules = Status (*)(const Options&, const std::set<auth::Rule>&);

struct RuleCommand {
  const char* name;
  const char* meaning;
  const char* footer;
  auth::Permission permission;
  RunRules run;
};

void add_rule_command(CLI::App& parent, const Options& options, Command& chosen, const RuleCommand& command) {
  auto* app = parent.add_subcommand(command.name, command.meaning);
  auto words = std::make_shared<AclWords>();
  app->add_option("USER", words->user, "A user, Group:NAME for a user group, or '*' for all users")
      ->required();
  app->add_option("OPERATION", words->operations,
                  "consume, produce, all, read, write, create, delete, alter, describe, describe-configs, "
                  "alter-configs, cluster-action, idempotent-write; several with commas")
      ->required()
      ->delimiter(',');
  add_resources(*app, *words);
  app->add_option("--host", words->host, "Only from this IP address or CIDR range");
  app->footer(command.footer + fmt::format(fmt::runtime(kAclExamples), command.name));
  app->callback([&options, &chosen, words, command] {
    chosen = [&options, words, command]() -> Result<ExitCode> {
      const auto rules = rules_in(*words, command.permission);
      if (!rules) {
        fmt::print(stderr, "esctl: {}\n", rules.error().message);
        return kExitUsage;
      }
      return plain(command.run(options, *rules));
    };
  });
}

}  // namespace

void add_acl(CLI::App& root, Options& options, Command& chosen) {
  auto* app = root.add_subcommand("acl", "Rights, Kafka's ACLs: list, allow, deny, remove.");
  app->require_subcommand(1);
  add_socket(*app, options);
  app->footer(
      "\nRules count while the setting kafka.rights is on: then nothing is allowed without one, but to\n"
      "administrators. Who changes rules is an administrator, too: esctl user --help says how to be one.");
  auto* list = app->add_subcommand("list", "List who may do what.");
  auto about = std::make_shared<AclWords>();
  list->add_option("--user", about->user, "Only the ACLs of this user, of its groups and of all users");
  add_resources(*list, *about);
  list->footer(
      "\nOf a topic or a group all rules are listed that count for it. With 'a.*' it is the rule for that."
      "\n\nEXAMPLES\n  esctl acl list --user alice\n  esctl acl list --topic orders");
  list->callback([&options, &chosen, about] {
    chosen = [&options, about] { return plain(acl_list(options, *about)); };
  });
  constexpr auto kAllow = auth::Permission::allow;
  constexpr const char* kShortcuts =
      "\nconsume is read, for a topic and a group; produce is write and create, for a topic. Who may read "
      "or\n"
      "write may also describe.";
  add_rule_command(*app, options, chosen,
                   {"allow", "Let a user do something.", kShortcuts, kAllow, &acl_add});
  add_rule_command(*app, options, chosen,
                   {"deny", "Keep a user from something, whatever else allows it.", kShortcuts,
                    auth::Permission::deny, &acl_add});
  add_rule_command(
      *app, options, chosen,
      {"remove", "Take rules back: the same words as when they were made.",
       "\nBoth what allows and what denies. Exit code 3 when there is no such rule.", kAllow, &acl_remove});
}

}  // namespace esc::esctl
