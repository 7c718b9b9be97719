// The command line of `esctl topic`, except for the commands in record_line.cpp.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "places.h"

namespace esc::esctl {

namespace {

void add_topic_create(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("create", "Create a topic.");
  auto topic = std::make_shared<TopicCreateOptions>();
  app->add_option("NAME", topic->name, "Topic name: up to 249 letters, digits, '.', '_' and '-'")->required();
  app->add_option("-p,--partitions", topic->partitions,
                  "Number of partitions (default: the server's setting)")
      ->check(CLI::Range(1, 1'000'000));
  app->add_option("-r,--replication-factor", topic->replication_factor,
                  "Number of replicas of each partition (default: the server's setting)")
      ->check(CLI::Range(1, 127));
  app->add_option("-c,--config", topic->configs, "Topic setting; may be repeated")
      ->type_name("KEY=VALUE")
      ->check(check_config)
      ->allow_extra_args(false);
  app->add_option("--like", topic->like, "Use the partition count and settings of this topic as defaults")
      ->type_name("NAME");
  app->add_flag("--validate-only", topic->validate_only, "Validate the request without creating the topic");
  app->add_flag("--if-not-exists", topic->if_not_exists, "Succeed if the topic already exists");
  app->footer(
      "\nEXAMPLES\n  esctl topic create orders --partitions 8\n"
      "  esctl topic create audit --config retention.ms=30d --config max.message.bytes=64KiB\n"
      "  esctl topic create orders-test --like orders");
  app->callback([&options, &chosen, topic] {
    for (std::string& config : topic->configs) config = server_setting(config);
    chosen = [&options, topic] { return plain(topic_create(options, *topic)); };
  });
}

void add_topic_alter(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("alter", "Change the settings or the replicas of a topic, or add partitions.");
  auto topic = std::make_shared<TopicAlterOptions>();
  app->add_option("NAME", topic->name, "Topic name")->required();
  app->add_option("-p,--partitions", topic->partitions,
                  "Increase the partition count to this number. Keys may then map to other partitions")
      ->check(CLI::Range(1, 1'000'000));
  app->add_option("-s,-c,--set,--config", topic->set, "Topic setting to change; may be repeated")
      ->type_name("KEY=VALUE")
      ->check(check_config)
      ->allow_extra_args(false);
  app->add_option("-d,--default", topic->removed, "Topic setting to reset to its default; may be repeated")
      ->type_name("KEY")
      ->allow_extra_args(false);
  app->add_option_function<int>(
         "-r,--replicas",
         [topic](int replicas) { topic->set.push_back("replication.factor=" + std::to_string(replicas)); },
         "Give the topic its own replication factor; --default replication.factor removes it")
      ->check(CLI::IsMember({3, 5}));
  app->add_flag("-y,--yes", topic->confirmed, "Reduce the number of replicas without asking");
  app->add_flag("--validate-only", topic->validate_only, "Validate the request without changing the topic");
  app->footer(
      "\nEXAMPLES\n  esctl topic alter orders --set retention.ms=1h --default max.message.bytes\n"
      "  esctl topic alter orders --partitions 16\n"
      "  esctl topic alter orders --replicas 5");
  app->callback([&options, &chosen, topic] {
    for (std::string& config : topic->set) config = server_setting(config);
    chosen = [&options, topic] { return plain(topic_alter(options, *topic)); };
  });
}

void add_topic_lead(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("set-leader", "Set the preferred leader of a topic's partitions, and elect it.");
  auto lead = std::make_shared<TopicLeadOptions>();
  app->add_option("NAME", lead->topic, "Topic name")->required();
  app->add_option("--node", lead->node, "Id of the new leader")->required()->check(CLI::Range(1, 2147483647));
  take_partitions(*app, lead->partitions);
  app->footer(
      "\n"
      "All partitions of a Raft group have the same leader, so other partitions may move too.\n"
      "The exit code is 3 if the topic, partition or node does not exist, and 5 if the node cannot become\n"
      "the leader yet.\n\n"
      "EXAMPLES\n"
      "  esctl topic set-leader orders --node 2");
  app->callback(choose(chosen, topic_lead, options, lead));
}

void add_topic_empty(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("delete-records", "Delete records from a topic without deleting the topic.");
  auto topic = std::make_shared<TopicEmptyOptions>();
  app->add_option("NAME", topic->name, "Topic name")->required();
  app->add_option("--before", topic->before,
                  "Delete only records before an offset, a time (2026-03-01T14:30) or an age (2h)")
      ->check(check_place);
  take_partitions(*app, topic->partitions);
  app->add_flag("--execute", topic->execute, "Delete the records (default: dry run)");
  app->footer(
      "\n"
      "Deletion cannot be undone. New records continue from the current end offset.\n"
      "Records cannot be deleted from a compacted topic.\n\n"
      "EXAMPLES\n"
      "  esctl topic delete-records orders --execute\n"
      "  esctl topic delete-records orders --before 7d --execute");
  app->callback(choose(chosen, topic_empty, options, topic));
}

void add_topic_delete(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("delete", "Delete topics with all their records.");
  auto topics = std::make_shared<TopicDeleteOptions>();
  take_names_to_delete(*app, "NAME", "Topics to delete", topics->selection);
  app->add_flag("--if-exists", topics->if_exists, "Succeed if a topic does not exist");
  app->footer(
      "\nDeletion cannot be undone. The exit code is 3 if a topic does not exist.\n\n"
      "EXAMPLES\n"
      "  esctl topic delete orders payments\n"
      "  esctl topic delete --regex 'test-.*' --execute");
  app->callback(choose(chosen, topic_delete, options, topics));
}

}  // namespace

void add_topic(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(root, "topic", "Manage topics and their records.");
  add_topic_create(*app, options, chosen);
  auto* list = app->add_subcommand("list", "List topics with their partition count, id and size.");
  auto internal = std::make_shared<bool>(false);
  list->add_flag("--internal", *internal, "Include internal topics, whose names begin with __");
  list->callback(choose(chosen, topic_list, options, internal));
  auto* describe = app->add_subcommand(
      "describe", "Show a topic's settings, and the leader, replicas and offsets of each partition.");
  auto topics = std::make_shared<NameSelection>();
  take_names(*describe, "NAME", "Topics to describe", *topics);
  describe->callback(choose(chosen, topic_describe, options, topics));
  add_topic_alter(*app, options, chosen);
  add_topic_lead(*app, options, chosen);
  add_record_commands(*app, options, chosen);
  add_topic_empty(*app, options, chosen);
  add_topic_delete(*app, options, chosen);
}

}  // namespace esc::esctl
