// The command line of `esctl node` and `esctl balance`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"

namespace esc::esctl {

namespace {

void add_node_add(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("add", "Add a node and wait until it has joined the cluster.");
  auto node = std::make_shared<NodeAddOptions>();
  app->add_option("--id", node->id, "node.id of the new node, from 1: the Raft log uses 0 for no node")
      ->required()
      ->check(CLI::Range(1, 2147483647));
  app->add_option("--peer", node->peer, "Address that the other nodes connect to")
      ->required()
      ->type_name("HOST:PORT")
      ->check(check_one_address);
  app->add_option("--kafka", node->kafka, "Address that Kafka clients connect to")
      ->required()
      ->type_name("HOST:PORT")
      ->check(check_one_address);
  app->add_option("--rack", node->rack, "Rack that is advertised to clients");
  app->add_flag("--no-wait", node->no_wait, "Return as soon as the node is registered");
  app->footer(
      "\n"
      "Start the new node before or after this command. It needs the cluster's id and secret, all nodes\n"
      "(including itself) in cluster.nodes, and cluster.join = true so that it never bootstraps a new "
      "cluster.\n"
      "The exit code is 5 if --timeout expires first. The node then continues to join in the background.\n\n"
      "EXAMPLES\n"
      "  esctl --timeout 120 node add --id 4 --peer 10.0.0.4:9192 --kafka 10.0.0.4:9092");
  app->callback(choose(chosen, node_add, options, node));
}

}  // namespace

void add_node(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = add_command_group(root, "node", "List, add and decommission nodes.");
  auto* list =
      app->add_subcommand("list", "List nodes with their addresses, state and Raft group membership.");
  list->callback(choose(chosen, node_list, options));
  add_node_add(*app, options, chosen);
  auto* remove =
      app->add_subcommand("remove", "Decommission a node and wait until it has left all Raft groups.");
  auto id = std::make_shared<std::int32_t>(0);
  auto no_wait = std::make_shared<bool>(false);
  remove->add_option("--id", *id, "Id of the node")->required()->check(CLI::Range(1, 2147483647));
  remove->add_flag("--no-wait", *no_wait, "Return as soon as the removal has started");
  auto reduces = std::make_shared<bool>(false);
  remove->add_flag("--reduce-replicas", *reduces,
                   "Allow fewer nodes than the replication factor, or than three");
  remove->footer(
      "\n"
      "With a replication factor, the node's replicas first move to other nodes, and the timeout starts\n"
      "again whenever a copy advances. To cancel the removal, run esctl node add.\n"
      "The node may be up or down. If any Raft group is on all nodes, a majority of the remaining nodes "
      "must\n"
      "be up. A leader transfers its leadership first. Stop the node's process afterward. The exit code is "
      "3\n"
      "if the node does not exist, and 5 if --timeout expires first. The removal then continues in the\n"
      "background.\n\n"
      "EXAMPLES\n"
      "  esctl node remove --id 3");
  remove->callback(choose(chosen, node_remove, options, id, no_wait, reduces));
}

void add_balance(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("balance", "Show automatic replica moves, or set the replication factor.");
  auto wanted = std::make_shared<BalanceOptions>();
  auto* replicas = app->add_option("--replicas", wanted->replicas, "Set the cluster's replication factor")
                       ->check(CLI::IsMember({3, 5}));
  app->add_flag("--yes", wanted->confirmed, "Do not ask before reducing the number of replicas")
      ->needs(replicas);
  app->add_flag("--wait", wanted->waits, "Wait until the cluster has nothing left to move or split");
  app->footer(
      "\n"
      "With a replication factor, the cluster spreads the replicas over its nodes and racks, and rebuilds\n"
      "those of a failed node. To pause all but repairs and removals, run esctl config set balance=off.\n"
      "With --wait, the exit code is 5 if nothing advances within --timeout, and 1 after an obstacle.\n\n"
      "EXAMPLES\n"
      "  esctl balance\n"
      "  esctl balance --replicas 3 --wait");
  app->callback(choose(chosen, balance, options, wanted));
}

}  // namespace esc::esctl
