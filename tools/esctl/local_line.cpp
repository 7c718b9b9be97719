// The command line of `esctl wal`, `esctl dev` and `esctl drill`, which work on local directories.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "dev.h"
#include "drill.h"

namespace esc::esctl {

void add_wal(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(root, "wal", "Inspect write-ahead logs (WALs) on disk.");
  auto* dump = app->add_subcommand(
      "dump", "Print the WAL segments and frames of a data directory, and report corruption.");
  auto what = std::make_shared<WalDumpOptions>();
  dump->add_option("DIRECTORY", what->directory,
                   "Data directory of a node, or the directory of one Raft group")
      ->required();
  dump->add_option("-g,--raft-group", what->group, "Print only this Raft group");
  dump->add_flag("-e,--entries", what->entries, "Also print every entry of every frame");
  dump->footer(
      "\n"
      "The command only reads files, so it works on a running, stopped or damaged node. A torn tail (a "
      "write\n"
      "that a crash interrupted) is normal. Corruption is reported with its file and position, and the exit\n"
      "code is then 1.");
  dump->callback(choose(chosen, wal_dump, options, what));
}

void add_dev(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(root, "dev", "Run a local cluster for development.");
  auto dev = std::make_shared<DevOptions>();
  const auto common = [dev](CLI::App* command) {
    command->add_option("-d,--dir", dev->directory,
                        "Directory of the cluster (default: ~/.local/state/esc-dev)");
  };
  auto* up = app->add_subcommand("up", "Start the nodes and wait until all Raft groups accept writes.");
  common(up);
  up->add_option("-n,--nodes", dev->nodes,
                 "Number of nodes of a new cluster (default 3); more than 5 get the replication factor 3")
      ->check(CLI::Range(1U, LocalCluster::kNodesMax));
  up->add_option("--kafka-port", dev->kafka_port,
                 "Kafka port of node 1 (default 9092); the other nodes use the next ports, and peer ports "
                 "are offset by 10000")
      ->check(CLI::Range(1024, 65500));
  up->add_option("--profile", dev->profile, "Tuning profile of the nodes (default laptop)");
  up->add_option("--set", dev->sets, "Setting of escd.toml for all nodes; may be repeated")
      ->type_name("KEY=VALUE")
      ->check(check_config)
      ->allow_extra_args(false);
  up->footer(
      "\n"
      "The command does not restart running nodes. Omitted options keep their values from the previous run.");
  up->callback([&options, &chosen, dev] { chosen = [&options, dev] { return dev_up(options, *dev); }; });
  auto* add = app->add_subcommand("add-node", "Start one more node and add it to the running cluster.");
  common(add);
  add->footer(
      "\nA cluster without a replication factor gets the factor 3. To follow the moves, run esctl balance.");
  add->callback(choose(chosen, dev_add_node, options, dev));
  auto* down =
      app->add_subcommand("down", "Stop the nodes with SIGTERM, followed by SIGKILL after --timeout.");
  common(down);
  down->add_flag("--remove-data", dev->remove_data, "Also delete the cluster directory and all its data");
  down->callback([&options, &chosen, dev] { chosen = [&options, dev] { return dev_down(options, *dev); }; });
  auto* status =
      app->add_subcommand("status", "Show the nodes and check that all Raft groups accept writes.");
  common(status);
  status->footer("\nExit codes: 0 healthy, 10 degraded, 11 unhealthy, 3 no such cluster.");
  status->callback(
      [&options, &chosen, dev] { chosen = [&options, dev] { return dev_status(options, *dev); }; });
}

void add_drill(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(
      root, "drill", "Inject failures into a development cluster and measure the effect on clients.");
  auto drill = std::make_shared<DrillOptions>();
  auto* failover = app->add_subcommand(
      "failover", "Kill leaders (SIGKILL) under load, and report failover times and lost records.");
  failover->add_option("-d,--dir", drill->directory,
                       "Directory of the cluster (default: ~/.local/state/esc-dev)");
  failover->add_option("-r,--rounds", drill->rounds, "Number of leaders to kill, one at a time")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  failover->footer("\nThe exit code is 1 if an acknowledged record is missing or out of order.");
  failover->callback(
      [&options, &chosen, drill] { chosen = [&options, drill] { return drill_failover(options, *drill); }; });
}

}  // namespace esc::esctl
