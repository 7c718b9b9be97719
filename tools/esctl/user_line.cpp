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
  command.add_option("NAME", user.name, "The user")->required();
  auto* file = command.add_option("--password-file", user.password_file,
                                  "The password is what this file holds, without the end of its line");
  command.add_flag("--generate", user.generate, "Make a password of 24 characters, and print it once")
      ->excludes(file);
  command.footer(
      "\nWithout --password-file and --generate the password is asked for at the terminal, or read from\n"
      "standard input when that is none. Passwords never stand on the command line: others could read them."
      "\n\nEXAMPLES\n  esctl user " +
      command.get_name() + " alice\n  esctl user " + command.get_name() + " billing --generate");
}

void add_user_alter(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("alter", "Lock or unlock a user, or change its role or its groups.");
  auto user = std::make_shared<UserAlterOptions>();
  app->add_option("NAME", user->name, "The user")->required();
  const auto add_pair = [app](const char* yes, const char* yes_meaning, const char* no,
                              const char* no_meaning, std::optional<bool>& value) {
    auto* first = app->add_flag_callback(yes, [&value] { value = true; }, yes_meaning);
    app->add_flag_callback(no, [&value] { value = false; }, no_meaning)->excludes(first);
  };
  add_pair("--lock", "Refuse logins from now on; the password stays", "--unlock", "Take that back",
           user->locked);
  add_pair("--administrator", "May change users from now on", "--no-administrator", "Take that back",
           user->administrator);
  add_group_option(*app, "--add-group", user->groups_added,
                   "Add the user to this user group; may be repeated");
  add_group_option(*app, "--remove-group", user->groups_removed,
                   "Remove the user from this user group; may be repeated");
  app->footer("\nExit code 3 when there is no such user.");
  app->callback([&options, &chosen, user] {
    user->name = typed(user->name);
    chosen = [&options, user] { return plain(user_alter(options, *user)); };
  });
}

void add_user_import(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("import", "Copy users, ACLs and quotas from a Kafka cluster.");
  auto from = std::make_shared<UserImportOptions>();
  app->add_option("--from", from->bootstrap, "Addresses of Kafka's brokers; one is enough")
      ->required()
      ->type_name("HOST:PORT[,...]")
      ->check(check_address);
  app->add_option("--from-config", from->command_config, "How to log in there, and TLS, as --command-config")
      ->type_name("FILE");
  app->add_flag("--generate", from->generate, "Make a password for each user who is new, and print it once");
  app->add_flag("--with-groups", from->with_groups,
                "Also copy ACLs for Group: principals. You assign the same members here");
  app->footer(
      "\nKafka does not reveal passwords. Without --generate, a new user has none until you run\n"
      "esctl user password. Existing users stay unchanged. Nothing changes in Kafka.");
  app->callback([&options, &chosen, from] {
    chosen = [&options, from] { return plain(user_import(options, *from)); };
  });
}

}  // namespace

void add_user(CLI::App& root, Options& options, Command& chosen) {
  auto* app =
      root.add_subcommand("user", "Users who may log in: list, create, password, alter, delete, import.");
  app->require_subcommand(1);
  add_socket(*app, options);
  app->footer(
      "\nWho may open a node's own socket needs no login, so the first user is made on a machine of a node:\n"
      "sudo esctl user create NAME --administrator. The socket of the installed service is found by itself.\n"
      "From elsewhere name a node by --bootstrap, and an administrator by --command-config.");
  app->add_subcommand("list", "List users: whether they administer, are locked out, and how they log in.")
      ->callback([&options, &chosen] { chosen = [&options] { return plain(user_list(options)); }; });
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
      with_password("create", "Create a user that can authenticate by SCRAM and PLAIN.", &user_create);
  app->get_subcommand("create")->add_flag("--administrator", created->administrator, "May change users");
  add_group_option(*app->get_subcommand("create"), "--add-group", created->groups,
                   "Add the user to this user group; may be repeated");
  const auto changed = with_password("password", "Give a user another password.", &user_password);
  app->get_subcommand("password")
      ->add_option(
          "--keep-old",
          [changed](const CLI::results_t& given) {
            const std::string& time = given.back();
            const auto length = parse_length(time);
            if (!length || *length <= 0)
              throw CLI::ValidationError("--keep-old", time + " is no time, such as 2h");
            changed->former_ms = *length;
            return true;
          },
          "So long the password before counts as well, and the user's programs go on: 2h, 7d, at most 30d")
      ->type_name("TIME");
  add_user_alter(*app, options, chosen);
  add_user_import(*app, options, chosen);
  auto* remove = app->add_subcommand("delete", "Delete a user.");
  auto name = std::make_shared<std::string>();
  remove->add_option("NAME", *name, "The user")->required();
  remove->footer("\nExit code 3 when there is no such user.");
  remove->callback([&options, &chosen, name] {
    chosen = [&options, name] { return plain(user_delete(options, typed(*name))); };
  });
}

}  // namespace esc::esctl
