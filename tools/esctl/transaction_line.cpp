// The command line of `esctl transaction`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"

namespace esc::esctl {

namespace {

void add_transaction_list(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("list", "List transactional ids; open transactions first, the oldest on top.");
  auto wanted = std::make_shared<TransactionListOptions>();
  app->add_flag("--open", wanted->open, "Only those with an open transaction");
  app->add_option_function<std::string>(
         "--longer-than",
         [wanted](const std::string& time) {
           const auto length = parse_length(time);
           if (!length || *length < 0)
             throw CLI::ValidationError("--longer-than", time + " is no time, such as 5min");
           wanted->longer_than_ms = *length;
         },
         "Only transactions that have been open for longer: 30s, 5min")
      ->type_name("TIME");
  app->add_option("--topic", wanted->topic, "Only transactions that are open in this topic")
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
  auto* app = root.add_subcommand("transaction", "Transactions of producers: list, describe, abort.");
  app->require_subcommand(1);
  add_transaction_list(*app, options, chosen);
  const auto named = [&](const char* command, const char* meaning,
                         Status (*run)(const Options&, const std::string&)) {
    auto* sub = app->add_subcommand(command, meaning);
    auto id = std::make_shared<std::string>();
    sub->add_option("ID", *id, "The producer's transactional.id")
        ->required()
        ->check(
            [](const std::string& text) { return text.empty() ? "a transactional id is never empty" : ""; });
    sub->callback([&options, &chosen, id, run] {
      chosen = [&options, id, run] { return plain(run(options, typed(*id))); };
    });
    return sub;
  };
  named("describe", "Show a transactional id: its producer, and where its transaction is open.",
        &transaction_describe)
      ->footer(
          "\nConsumers that read what is committed get nothing from FIRST OFFSET on until the transaction "
          "ends.\n"
          "Exit code 3 when there is no such id. One that begins with '-' goes behind '--'.");
  named("abort", "Abort an open transaction, in all its partitions and with its offsets.", &transaction_abort)
      ->footer(
          "\nIts events never count, and consumers go on behind them. The producer's commit fails.\n"
          "Exit code 1 when nothing is open or the transaction is committed, 3 when there is no such id."
          "\n\nEXAMPLES\n  esctl transaction abort billing-1");
}

}  // namespace esc::esctl
