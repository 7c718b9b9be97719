// The command line of `esctl transaction`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"

namespace esc::esctl {

namespace {

void add_transaction_list(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("list", "List transactional ids, starting with the oldest open transaction.");
  auto wanted = std::make_shared<TransactionListOptions>();
  app->add_flag("--open", wanted->open, "Show only open transactions");
  app->add_option_function<std::string>(
         "--longer-than",
         [wanted](const std::string& time) {
           const auto length = parse_length(time);
           if (!length || *length < 0)
             throw CLI::ValidationError("--longer-than", time + " is not a duration such as 5min");
           wanted->longer_than_ms = *length;
         },
         "Show only transactions that have been open longer than this (30s, 5min)")
      ->type_name("TIME");
  app->add_option("--topic", wanted->topic, "Show only open transactions that include this topic")
      ->type_name("NAME");
  app->footer(
      "\nEXAMPLES\n  esctl transaction list --open\n  esctl transaction list --topic orders --longer-than "
      "5min");
  app->callback([&options, &chosen, wanted] {
    wanted->open = wanted->open || wanted->longer_than_ms >= 0 || !wanted->topic.empty();
    chosen = [&options, wanted] { return plain(transaction_list(options, *wanted)); };
  });
}

}  // namespace

void add_transaction(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(root, "transaction", "List, describe and abort transactions.");
  add_transaction_list(*app, options, chosen);
  const auto named = [&](const char* command, const char* meaning,
                         Status (*run)(const Options&, const std::string&)) {
    auto* sub = app->add_subcommand(command, meaning);
    auto id = std::make_shared<std::string>();
    sub->add_option("ID", *id, "The producer's transactional.id")
        ->required()
        ->check([](const std::string& text) {
          return text.empty() ? "the transactional id must not be empty" : "";
        });
    sub->callback([&options, &chosen, id, run] {
      chosen = [&options, id, run] { return plain(run(options, typed(*id))); };
    });
    return sub;
  };
  named("describe", "Show the state, producer and partitions of a transaction.", &transaction_describe)
      ->footer(
          "\n"
          "read_committed consumers are blocked at FIRST OFFSET until the transaction ends.\n"
          "The exit code is 3 if the id does not exist. Put '--' before an id that begins with '-'.");
  named("abort", "Abort an open transaction, including its consumer offset commits.", &transaction_abort)
      ->footer(
          "\n"
          "read_committed consumers skip the aborted records, and the producer's commit fails. The exit code "
          "is 1\n"
          "if no transaction is open or it is already committed, and 3 if the id does not exist.\n\n"
          "EXAMPLES\n"
          "  esctl transaction abort billing-1");
}

}  // namespace esc::esctl
