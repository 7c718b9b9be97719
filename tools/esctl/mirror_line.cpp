// The command line of `esctl mirror`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"
#include "esc/base/text.h"
#include "mirror_admin.h"

namespace esc::esctl {

namespace {

CLI::App* add_mirror_command(CLI::App& parent, const char* command, const char* meaning, std::string& name) {
  auto* app = parent.add_subcommand(command, meaning);
  app->add_option("NAME", name, "Name of the mirror")->required()->check(check_not_empty);
  return app;
}

void add_mirror_patterns(CLI::App& command, const char* option, NamePatterns& patterns,
                         const std::string& meaning) {
  command.add_option(option)
      ->description(meaning + "; may be repeated")
      ->type_name("PATTERN")
      ->take_all()
      ->check(check_not_empty)
      ->each([&patterns](const std::string& pattern) { patterns.push_back(typed(pattern)); });
}

// Adds the options that `create` and `alter` share.
void add_mirror_definition(CLI::App* app, MirrorCreateOptions* wanted, bool creates) {
  const std::string all = creates ? " (default: all)" : " too";
  app->add_option("--from", wanted->source, "Addresses of one or more brokers of the source cluster")
      ->required(creates)
      ->type_name("HOST:PORT[,...]")
      ->check(check_address);
  app->add_option("--credentials", wanted->credentials,
                  "Connect with NAME.properties in each node's mirror.credentials_dir")
      ->type_name("NAME");
  add_mirror_patterns(*app, "--topic", wanted->topics.included, "Copy these topics" + all);
  add_mirror_patterns(*app, "--group", wanted->groups.included, "Copy these consumer groups" + all);
  app->add_flag("--acls", wanted->copies_acls, "Also copy all ACLs and quotas");
  app->add_flag("--users", wanted->copies_users,
                "Also copy the users of an escd cluster, except administrators");
  const auto take_rate = [&rate = wanted->bytes_per_second](const std::string& text) {
    rate = parse_amount(text).value_or(-1);
    if (rate < 0) throw CLI::ValidationError("--rate", shown(text) + " is not a size such as 50MiB");
  };
  app->add_option_function<std::string>("--rate", take_rate,
                                        "Bytes per second that each node may copy, or 0 for no limit")
      ->type_name("SIZE");
  const auto take_delay = [&delay = wanted->delete_delay_ms](const std::string& text) {
    delay = parse_length(text).value_or(-1);
    if (delay < 0)
      throw CLI::ValidationError("--delete-delay", shown(text) + " is not a duration such as 2h");
  };
  app->add_option_function<std::string>("--delete-delay", take_delay,
                                        std::string("How long to keep records that the source has deleted") +
                                            (creates ? " (default: 24h)" : ""))
      ->type_name("DURATION");
}

void add_mirror_create(CLI::App& parent, const Options& options, Command& chosen) {
  auto wanted = std::make_shared<MirrorCreateOptions>();
  auto* app = add_mirror_command(parent, "create", "Start copying another cluster.", wanted->name);
  add_mirror_definition(app, wanted.get(), true);
  add_mirror_patterns(*app, "--exclude-topic", wanted->topics.excluded, "Do not copy these topics");
  add_mirror_patterns(*app, "--exclude-group", wanted->groups.excluded, "Do not copy these consumer groups");
  app->add_flag("--reverse", wanted->reverse,
                "Make the topics and consumer groups that the source has copied from this cluster follow it");
  app->add_flag("--open", wanted->open, "Create the mirror although this cluster does not enforce ACLs");
  app->footer(
      "\nIn a pattern, * matches any text. The mirror starts only if every node can reach the source.\n\n"
      "EXAMPLES\n"
      "  esctl mirror create old --from kafka-1:9092,kafka-2:9092 --credentials old\n"
      "  esctl mirror create shop --from 10.0.0.5:9092 --topic 'orders-*' --group billing --rate 50MiB");
  app->callback([&options, &chosen, wanted] {
    if (wanted->topics.included.empty()) wanted->topics.included.emplace_back("*");
    if (wanted->groups.included.empty()) wanted->groups.included.emplace_back("*");
    chosen = [&options, wanted] { return plain(mirror_create(options, *wanted)); };
  });
}

void add_mirror_alter(CLI::App& parent, const Options& options, Command& chosen) {
  auto wanted = std::make_shared<MirrorCreateOptions>();
  wanted->bytes_per_second = wanted->delete_delay_ms = -1;
  auto* app = add_mirror_command(parent, "alter", "Change the options of a mirror, or make it copy more.",
                                 wanted->name);
  add_mirror_definition(app, wanted.get(), false);
  app->footer("\nTo stop copying a topic or a consumer group, promote it.");
  app->callback(choose(chosen, mirror_alter, options, wanted));
}

void add_mirror_skip(CLI::App& parent, const Options& options, Command& chosen) {
  auto wanted = std::make_shared<MirrorSkipOptions>();
  auto* app =
      add_mirror_command(parent, "skip", "Drop a bad batch at which a partition has stopped.", wanted->name);
  app->add_option("--topic", wanted->topic, "Name of the topic")->required()->type_name("TOPIC");
  app->add_option("--partition", wanted->partition, "Index of the partition")
      ->required()
      ->type_name("N")
      ->transform(decimal_from(0));
  app->add_option("--to", wanted->to, "Offset at which the copy continues")
      ->required()
      ->type_name("OFFSET")
      ->transform(decimal_from(0));
  app->add_flag("--yes", wanted->confirmed, "Do not ask for confirmation");
  app->callback(choose(chosen, mirror_skip, options, wanted));
}

void add_mirror_verify(CLI::App& parent, const Options& options, Command& chosen) {
  auto wanted = std::make_shared<MirrorVerifyOptions>();
  auto* app = add_mirror_command(parent, "verify", "Find differences between the copies and the source.",
                                 wanted->name);
  add_mirror_patterns(*app, "--topic", wanted->topics, "Compare these topics (default: all)");
  app->add_option("--source-config", wanted->source_config,
                  "Like --command-config, but for the source cluster")
      ->type_name("FILE");
  app->footer(
      "\nThe command reads all records from both clusters, and compares the offsets that both have.\n"
      "The exit code is 1 if anything differs.");
  app->callback([&options, &chosen, wanted] {
    if (wanted->topics.empty()) wanted->topics.emplace_back("*");
    chosen = [&options, wanted] { return plain(mirror_verify(options, *wanted)); };
  });
}

void add_mirror_promote(CLI::App& parent, const Options& options, Command& chosen) {
  auto wanted = std::make_shared<MirrorPromoteOptions>();
  auto* app =
      add_mirror_command(parent, "promote", "Stop copying, and let clients change the copies.", wanted->name);
  add_mirror_patterns(*app, "--topic", wanted->selection.topics, "Promote these topics");
  add_mirror_patterns(*app, "--group", wanted->selection.groups, "Promote these consumer groups");
  app->add_flag("--dry-run", wanted->dry_run, "Show the obstacles or the possible loss, and change nothing");
  auto* force = app->add_flag("--force", wanted->force, "Promote without the source; records may be lost");
  app->add_flag("--yes", wanted->confirmed, "With --force, do not ask for confirmation")->needs(force);
  app->add_option_function<std::int64_t>(
         "--gap", [&gap = wanted->gap](std::int64_t given) { gap = given; },
         "Offsets that each partition skips (default: 10000000 plus the largest lag)")
      ->type_name("N")
      ->transform(decimal_from(0))
      ->needs(force);
  app->add_flag("--keep", wanted->keep,
                "Turn off retention, and keep the records that the source has deleted");
  app->footer(
      "\nWithout patterns, the command promotes all topics and consumer groups. Stop their applications at\n"
      "the source first. If the copies are incomplete or the applications are still active, the command\n"
      "lists the obstacles and changes nothing. The exit code is then 1.\n\n"
      "EXAMPLES\n"
      "  esctl mirror promote old --dry-run\n"
      "  esctl mirror promote old --topic 'orders-*' --group billing\n"
      "  esctl mirror promote primary --force");
  app->callback([&options, &chosen, wanted] {
    MirrorSelection& selection = wanted->selection;
    if (selection.topics.empty() && selection.groups.empty()) selection = {{"*"}, {"*"}};
    chosen = [&options, wanted] { return plain(mirror_promote(options, *wanted)); };
  });
}

void add_mirror_resync(CLI::App& parent, const Options& options, Command& chosen) {
  auto wanted = std::make_shared<MirrorResyncOptions>();
  auto* app =
      add_mirror_command(parent, "resync", "Delete the copy of a topic, and copy it again.", wanted->name);
  app->add_option("--topic", wanted->topic, "Name of the topic")->required()->type_name("TOPIC");
  app->add_flag("--yes", wanted->confirmed, "Do not ask for confirmation");
  app->footer("\nRecords that the source no longer has are lost permanently.");
  app->callback(choose(chosen, mirror_resync, options, wanted));
}

}  // namespace

void add_mirror(CLI::App& root, Options& options, Command& chosen) {
  auto* app =
      add_command_group(root, "mirror", "Copy another cluster at the same offsets, and switch to the copy.");
  add_socket(*app, options);
  app->footer(
      "\nRun these commands against the cluster that holds the copies. Only an administrator may change a\n"
      "mirror: use --command-config with an administrator's credentials, or a node's admin socket.");
  const auto name = std::make_shared<std::string>();
  const auto flag = std::make_shared<bool>(false);
  add_mirror_create(*app, options, chosen);
  app->add_subcommand("list", "List mirrors with their source and state.")
      ->callback(choose(chosen, mirror_list, options));
  add_mirror_command(*app, "status", "Show the lag and the problems of a mirror.", *name)
      ->callback(choose(chosen, mirror_status, options, name, flag))
      ->add_flag("--topics", *flag, "Also show each topic");
  add_mirror_alter(*app, options, chosen);
  add_mirror_verify(*app, options, chosen);
  add_mirror_promote(*app, options, chosen);
  add_mirror_command(*app, "pause", "Finish a round, and then pause copying.", *name)
      ->callback(choose(chosen, mirror_pause, options, name, flag))
      ->add_flag("--force", *flag, "Pause without a round, even if partitions have stopped");
  add_mirror_command(*app, "resume", "Resume copying.", *name)
      ->callback(choose(chosen, mirror_resume, options, name));
  add_mirror_resync(*app, options, chosen);
  add_mirror_skip(*app, options, chosen);
  add_mirror_command(*app, "delete", "Delete a mirror whose topics are promoted.", *name)
      ->callback(choose(chosen, mirror_delete, options, name));
}

}  // namespace esc::esctl
