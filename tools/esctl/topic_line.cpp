// The command line of `esctl topic produce` and `esctl topic delete-records`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "places.h"

namespace esc::esctl {

void add_topic_send(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("produce", "Produce one record and print its partition and offset.");
  app->alias("send");
  auto event = std::make_shared<TopicSendOptions>();
  app->add_option("NAME", event->name, "Topic name")->required();
  app->add_option("-k,--key", event->key, "Record key");
  app->add_option("-v,--value", event->value, "Record value (default: read from standard input)");
  app->add_flag("--tombstone", event->tombstone,
                "Produce a tombstone (null value), so that compaction deletes the key")
      ->excludes("--value");
  app->add_option("--header", event->headers, "Record header; may be repeated")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  app->add_option("--partition", event->partition, "Target partition (default: chosen by the key)")
      ->check(CLI::Range(0, 1'000'000));
  app->add_flag("--base64", event->base64, "Decode the key, the value and header values from base64");
  app->footer(
      "\n"
      "When the command succeeds, the record is on stable storage on a majority of the nodes.\n"
      "The exit code is 3 if the topic does not exist.\n\n"
      "EXAMPLES\n"
      "  esctl topic produce orders --key 7 --value '{\"paid\": true}' --header source=shell\n"
      "  esctl topic produce photos --key cat < cat.jpg");
  app->callback([&options, &chosen, event] {
    chosen = [&options, event] { return plain(topic_send(options, *event)); };
  });
}

void add_topic_empty(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("delete-records", "Delete records from a topic without deleting the topic.");
  app->alias("empty");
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
  app->callback([&options, &chosen, topic] {
    chosen = [&options, topic] { return plain(topic_empty(options, *topic)); };
  });
}

}  // namespace esc::esctl
