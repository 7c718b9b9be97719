// The command line of `esctl group`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "places.h"

namespace esc::esctl {

namespace {

void add_group_list(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("list", "List consumer groups with their state and lag.");
  auto list = std::make_shared<GroupListOptions>();
  app->add_option("--sort", list->sort, "Order of the rows; the largest lag comes first")
      ->check(CLI::IsMember({"name", "lag", "seconds"}).description(""))
      ->type_name("name|lag|seconds");
  app->add_flag("--no-lag", list->no_lag,
                "Do not request the lag, which needs Describe on each consumer group")
      ->excludes("--sort");
  app->footer("\nLAG is the sum over all partitions. SECONDS is the age of the oldest unconsumed record.");
  app->callback(choose(chosen, group_list, options, list));
}

void add_group_reset(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("reset", "Reset the offsets of an inactive consumer group.");
  auto reset = std::make_shared<GroupResetOptions>();
  app->add_option("GROUP", reset->group, "Consumer group id")->required();
  app->add_option("--topic", reset->topics, "Topic name; may be repeated")
      ->delimiter(',')
      ->allow_extra_args(false);
  take_partitions(*app, reset->partitions);
  app->add_flag("--all-topics", reset->all_topics, "Reset all topics that have committed offsets")
      ->excludes("--topic", "--partition");
  app->add_option("--to", reset->to,
                  "New position: earliest, latest, an offset, a time (2026-03-01T14:30), an age (2h), "
                  "ms:MILLISECONDS since 1970, or last:COUNT offsets before the end")
      ->check(check_place);
  app->add_option("--shift-by", reset->shift,
                  "Add this number, which may be negative, to the committed offsets")
      ->transform(decimal_from(-INT64_MAX))
      ->excludes("--to");
  app->add_option("--from-file", reset->file,
                  "CSV file with TOPIC,PARTITION,OFFSET in each line, or - for standard input")
      ->type_name("FILE")
      ->excludes("--to", "--shift-by", "--topic", "--all-topics", "--partition");
  app->add_flag("--export", reset->exports, "Print the new offsets as CSV for --from-file");
  app->add_flag("--execute", reset->execute, "Reset the offsets (default: dry run)");
  app->add_flag("--create", reset->create, "Create the consumer group if it does not exist");
  app->footer(
      "\n"
      "An offset before the start becomes the earliest offset. An offset that no selected partition has\n"
      "reached is an error, and --shift-by stops at the end. The exit code is 1 if the consumer group has\n"
      "active members, and 3 if it, a topic or a partition does not exist.\n\n"
      "EXAMPLES\n"
      "  esctl group reset billing --all-topics --to 2h --execute\n"
      "  esctl group reset billing --topic orders --partition 3 --shift-by 1 --execute\n"
      "  esctl group reset billing --all-topics --shift-by 0 --export > offsets.csv\n"
      "  esctl group reset billing --from-file offsets.csv --execute");
  app->callback([&options, &chosen, reset] {
    if (reset->file.empty() && reset->to.empty() && !reset->shift)
      throw CLI::RequiredError("--to, --shift-by or --from-file");
    if (reset->file.empty() && reset->topics.empty() && !reset->all_topics)
      throw CLI::RequiredError("--topic or --all-topics");
    if (reset->exports && options.output == Output::json)
      throw CLI::ExcludesError("--export", "--output json");
    reset->group = typed(reset->group);
    chosen = [&options, reset] { return plain(group_reset(options, *reset)); };
  });
}

void add_group_delete(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("delete", "Delete inactive consumer groups and their offsets.");
  auto groups = std::make_shared<NameSelection>();
  take_names_to_delete(*app, "GROUP", "Consumer groups to delete", *groups);
  auto topic = std::make_shared<std::string>();
  app->add_option("--topic", *topic, "Delete only the offsets for this topic, and keep the consumer groups")
      ->type_name("NAME")
      ->check(check_not_empty);
  app->footer("\nThe exit code is 1 if a consumer group has active members, and 3 if it does not exist.");
  app->callback(choose(chosen, group_delete, options, groups, topic));
}

}  // namespace

void add_group(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(root, "group", "Manage consumer groups and show consumer lag.");
  add_group_list(*app, options, chosen);
  const auto add_details = [&](const char* command, const char* meaning, GroupDetails details) {
    auto* sub = app->add_subcommand(command, meaning);
    auto groups = std::make_shared<NameSelection>();
    take_names(*sub, "GROUP", "Consumer group ids", *groups);
    return sub->callback([&options, &chosen, groups, details] {
      chosen = [&options, groups, details] { return plain(group_describe(options, *groups, details)); };
    });
  };
  add_details("describe", "Show the state, members and assignments of consumer groups.",
              GroupDetails::members)
      ->footer(
          "\nThe exit code is 3 if a consumer group does not exist. Put '--' before an id that begins with "
          "'-'.");
  add_details("lag", "Show the consumer lag of each partition, in records and in seconds.", GroupDetails::lag)
      ->footer(
          "\n"
          "SECONDS is the age of the batch that contains the first unconsumed record.\n"
          "The exit code is 3 if a consumer group does not exist.");
  add_group_reset(*app, options, chosen);
  add_group_delete(*app, options, chosen);
}

}  // namespace esc::esctl
