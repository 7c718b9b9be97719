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
  add("--topic", words.topics, "Topic name, 'a.*' for a prefix, or '*' for all topics; may be repeated");
  add("--group", words.groups, "Consumer group name, prefix or '*'; may be repeated");
  add("--transactional-id", words.transactional_ids, "Transactional id, prefix or '*'; may be repeated");
  command.add_flag("--cluster", words.cluster, "The cluster resource");
}

using RunAcls = Status (*)(const Options&, const std::set<auth::Acl>&);

struct AclCommand {
  const char* name;
  const char* meaning;
  const char* footer;
  auth::Permission permission;
  RunAcls run;
};

void add_acl_command(CLI::App& parent, const Options& options, Command& chosen, const AclCommand& command) {
  auto* app = parent.add_subcommand(command.name, command.meaning);
  auto words = std::make_shared<AclWords>();
  app->add_option("USER", words->user, "A user, Group:NAME for a user group, or '*' for all users")
      ->required();
  app->add_option("OPERATION", words->operations,
                  "Comma-separated list of: consume, produce, all, read, write, create, delete, alter, "
                  "describe, describe-configs, alter-configs, cluster-action, idempotent-write")
      ->required()
      ->delimiter(',');
  add_resources(*app, *words);
  app->add_option("--host", words->host, "Match only clients from this IP address or CIDR range");
  app->footer(command.footer + fmt::format(fmt::runtime(kAclExamples), command.name));
  app->callback([&options, &chosen, words, command] {
    chosen = [&options, words, command]() -> Result<ExitCode> {
      const auto rules = acls_in(*words, command.permission);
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
  auto* app = add_command_group(root, "acl", "Manage access control lists (ACLs).");
  add_socket(*app, options);
  app->footer(
      "\n"
      "ACLs are enforced while kafka.authorization is on. A request is then denied unless an ACL allows it\n"
      "or the user is an administrator. To connect as an administrator, see esctl user --help.");
  auto* list = app->add_subcommand("list", "List ACLs.");
  auto about = std::make_shared<AclWords>();
  list->add_option("--user", about->user, "Show only the ACLs for this user, its user groups and all users");
  add_resources(*list, *about);
  list->footer(
      "\n"
      "A resource name selects all ACLs that apply to the resource. A pattern such as 'a.*' selects the "
      "ACLs\n"
      "that were created with that pattern.\n\n"
      "EXAMPLES\n"
      "  esctl acl list --user alice\n"
      "  esctl acl list --topic orders");
  list->callback(choose(chosen, acl_list, options, about));
  constexpr auto kAllow = auth::Permission::allow;
  constexpr const char* kShortcuts =
      "\n"
      "'consume' means read on a topic and a consumer group. 'produce' means write and create on a topic.\n"
      "Permission to read or write implies permission to describe.";
  add_acl_command(*app, options, chosen,
                  {"allow", "Create ACLs that allow operations.", kShortcuts, kAllow, &acl_add});
  add_acl_command(*app, options, chosen,
                  {"deny", "Create ACLs that deny operations. DENY takes precedence over ALLOW.", kShortcuts,
                   auth::Permission::deny, &acl_add});
  add_acl_command(*app, options, chosen,
                  {"remove", "Remove ACLs. Use the same arguments that created them.",
                   "\nThe command removes both ALLOW and DENY ACLs. The exit code is 3 if no ACL matches.",
                   kAllow, &acl_remove});
}

}  // namespace esc::esctl
