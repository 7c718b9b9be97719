// The command line of `esctl user`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

// Group:NAME, as ACLs write it, means the same as NAME.
void add_group_option(CLI::App& command, const char* option, std::vector<std::string>& names,
                      const char* meaning) {
  const auto take_name = [&names](std::string_view name) {
    if (name.starts_with(auth::kGroupPrefix)) name.remove_prefix(auth::kGroupPrefix.size());
    names.push_back(typed(name));
  };
  command.add_option(option)->description(meaning)->type_name("GROUP")->take_all()->each(take_name);
}

// A password for a user: read, asked for or made.
void add_password_options(CLI::App& command, UserPasswordOptions& user) {
  command.add_option("NAME", user.name, "User name")->required();
  auto* file = command.add_option("--password-file", user.password_file,
                                  "Read the password from this file, ignoring the line ending");
  command.add_flag("--generate", user.generate, "Generate a 24-character password and print it once")
      ->excludes(file);
  command.footer(
      "\n"
      "By default, the command prompts for the password, or reads it from standard input if that is not a\n"
      "terminal. A password cannot be passed as an argument, because other users could see it.\n\n"
      "EXAMPLES\n"
      "  esctl user " +
      command.get_name() + " alice\n  esctl user " + command.get_name() + " billing --generate");
}

void add_user_alter(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("alter", "Lock or unlock a user, or change its role or user groups.");
  auto user = std::make_shared<UserAlterOptions>();
  app->add_option("NAME", user->name, "User name")->required();
  const auto add_pair = [app](const char* yes, const char* yes_meaning, const char* no,
                              const char* no_meaning, std::optional<bool>& value) {
    auto* first = app->add_flag_callback(yes, [&value] { value = true; }, yes_meaning);
    app->add_flag_callback(no, [&value] { value = false; }, no_meaning)->excludes(first);
  };
  add_pair("--lock", "Prevent the user from authenticating, but keep the password", "--unlock",
           "Allow the user to authenticate again", user->locked);
  add_pair("--administrator", "Grant the administrator role", "--no-administrator",
           "Revoke the administrator role", user->administrator);
  add_group_option(*app, "--add-group", user->groups_added,
                   "Add the user to this user group; may be repeated");
  add_group_option(*app, "--remove-group", user->groups_removed,
                   "Remove the user from this user group; may be repeated");
  app->footer("\nThe exit code is 3 if the user does not exist.");
  app->callback([&options, &chosen, user] {
    user->name = typed(user->name);
    chosen = [&options, user] { return plain(user_alter(options, *user)); };
  });
}

void add_user_import(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("import", "Copy users, ACLs and quotas from a Kafka cluster.");
  auto from = std::make_shared<UserImportOptions>();
  app->add_option("--from", from->bootstrap, "Addresses of one or more brokers of the source cluster")
      ->required()
      ->type_name("HOST:PORT[,...]")
      ->check(check_address);
  app->add_option("--from-config", from->command_config, "Like --command-config, but for the source cluster")
      ->type_name("FILE");
  app->add_flag("--generate", from->generate, "Generate a password for each new user and print it once");
  app->add_flag(
      "--with-groups", from->with_groups,
      "Also copy ACLs for Group: principals. You must add the members of these user groups yourself");
  app->footer(
      "\nKafka does not reveal passwords. Without --generate, a new user has none until you run\n"
      "esctl user password. Existing users keep their passwords, but are locked if an escd source\n"
      "has locked them. Nothing changes in the source.");
  app->callback(choose(chosen, user_import, options, from));
}

}  // namespace

void add_user(CLI::App& root, Options& options, Command& chosen) {
  auto* app = add_command_group(root, "user", "Manage users and their passwords.");
  add_socket(*app, options);
  app->footer(
      "\n"
      "The admin socket requires no authentication, so create the first user on a node's machine:\n"
      "  sudo esctl user create NAME --administrator\n"
      "The admin socket of the installed service is found automatically. From another machine, specify a "
      "node\n"
      "with --bootstrap and an administrator's credentials with --command-config.");
  app->add_subcommand("list", "List users with their role, lock state, SASL mechanisms and user groups.")
      ->callback(choose(chosen, user_list, options));
  const auto with_password = [&](const char* command, const char* meaning,
                                 Status (*run)(const Options&, const UserPasswordOptions&)) {
    auto* sub = app->add_subcommand(command, meaning);
    auto user = std::make_shared<UserPasswordOptions>();
    add_password_options(*sub, *user);
    sub->callback([&options, &chosen, user, run] {
      user->name = typed(user->name);
      chosen = [&options, user, run] { return plain(run(options, *user)); };
    });
    return user;
  };
  const auto created =
      with_password("create", "Create a user that can authenticate with SCRAM and PLAIN.", &user_create);
  app->get_subcommand("create")->add_flag("--administrator", created->administrator,
                                          "Grant the administrator role");
  add_group_option(*app->get_subcommand("create"), "--add-group", created->groups,
                   "Add the user to this user group; may be repeated");
  const auto changed = with_password("password", "Change a user's password.", &user_password);
  app->get_subcommand("password")
      ->add_option(
          "--keep-old",
          [changed](const CLI::results_t& given) {
            const std::string& time = given.back();
            const auto length = parse_length(time);
            if (!length || *length <= 0)
              throw CLI::ValidationError("--keep-old", time + " is not a duration such as 2h");
            changed->former_ms = *length;
            return true;
          },
          "Keep the old password valid for this long (2h, 7d; at most 30d)")
      ->type_name("TIME");
  add_user_alter(*app, options, chosen);
  add_user_import(*app, options, chosen);
  auto* remove = app->add_subcommand("delete", "Delete a user.");
  auto name = std::make_shared<std::string>();
  remove->add_option("NAME", *name, "User name")->required();
  remove->footer("\nThe exit code is 3 if the user does not exist.");
  remove->callback([&options, &chosen, name] {
    chosen = [&options, name] { return plain(user_delete(options, typed(*name))); };
  });
}

}  // namespace esc::esctl
