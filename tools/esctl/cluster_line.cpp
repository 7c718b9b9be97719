// The command line of `esctl cluster`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"

namespace esc::esctl {

namespace {

void add_cluster_status(CLI::App& parent, const Options& options, Command& chosen) {
  auto* status = parent.add_subcommand(
      "status", "Show cluster health, nodes, Raft leaders, elections and follower lag.");
  status->alias("health");
  status->footer(
      "\n"
      "The leader of each Raft group commits a canary record to the topic __esctl_canary (created on "
      "demand,\n"
      "retention one hour). The result and the nodes' own reports determine the exit code:\n"
      "  0   healthy: with three or more nodes, any one node can be stopped\n"
      "  10  degraded: all Raft groups accept writes, but a node is down, lagging, full or isolated\n"
      "  11  unhealthy: a Raft group does not accept writes\n"
      "The JSON field may_be_stopped lists the nodes that are safe to stop. Stop only one at a time.");
  status->callback([&options, &chosen] { chosen = [&options] { return cluster_status(options); }; });
}

}  // namespace

void add_cluster(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("cluster", "Check cluster health, balance leaders and finalize upgrades.");
  app->require_subcommand(1);
  add_cluster_status(*app, options, chosen);
  app->add_subcommand("disk",
                      "Show disk usage and growth by topic, and estimate when the disks will be full.")
      ->callback([&options, &chosen] { chosen = [&options] { return plain(cluster_disk(options)); }; });
  auto* slow =
      app->add_subcommand("slow", "Find the cause of high produce latency: disks, followers or queues.");
  auto seconds = std::make_shared<double>(5);
  slow->add_option("--seconds", *seconds, "Duration of the measurement")
      ->transform(CLI::Validator(&in_seconds, ""))
      ->check(CLI::Range(1.0, 3600.0))
      ->capture_default_str();
  slow->footer(
      "\n"
      "DISK WRITE is the latency of a durable WAL write. PRODUCE is the time until a majority of the nodes "
      "has\n"
      "stored a request. NON-DISK is the part of PRODUCE that is not spent on the node's own disk. LAG is "
      "the\n"
      "number of Raft log entries that the node is missing as a follower.\n"
      "The command writes canary records, so it also works on an idle cluster.");
  slow->callback([&options, &chosen, seconds] {
    chosen = [&options, seconds] { return plain(cluster_slow(options, *seconds)); };
  });
  app->add_subcommand("balance", "Transfer the leadership of each Raft group to its preferred leader.")
      ->footer(
          "\n"
          "The cluster does this automatically a few seconds after a node has caught up.\n"
          "The exit code is 5 if a preferred leader cannot be elected yet.")
      ->callback([&options, &chosen] { chosen = [&options] { return plain(cluster_balance(options)); }; });
  auto* groups = app->add_subcommand("raft-groups", "Show or increase the number of Raft groups.");
  groups->alias("groups");
  auto number = std::make_shared<std::int32_t>(0);
  groups->add_option("NUMBER", *number, "New number of Raft groups; it cannot be reduced")
      ->check(CLI::Range(1, 1'000'000));
  groups->footer(
      "\n"
      "Each Raft group has one leader, so more Raft groups let added nodes become leaders. The nodes\n"
      "open the new Raft groups without a restart, and the command waits until they have leaders. Only\n"
      "new partitions are placed in them. The exit code is 1 if the number is rejected.\n\n"
      "EXAMPLES\n"
      "  esctl cluster raft-groups\n"
      "  esctl cluster raft-groups 5");
  groups->callback([&options, &chosen, number] {
    chosen = [&options, number] { return plain(cluster_groups(options, *number)); };
  });
  auto* upgrade = app->add_subcommand("upgrade", "Show the cluster's feature level, or finalize an upgrade.");
  auto finalizes = std::make_shared<bool>(false);
  upgrade->add_flag("--finalize", *finalizes,
                    "Raise the feature level. All nodes must run the new release. This cannot be undone");
  upgrade->footer(
      "\n"
      "Until you finalize an upgrade, you can downgrade a node by starting the previous release on the same\n"
      "data. There is no deadline for finalizing. Without --finalize, the command changes nothing.\n"
      "With --finalize, the exit code is 1 if a node does not support the new feature level.");
  upgrade->callback([&options, &chosen, finalizes] {
    chosen = [&options, finalizes] { return plain(cluster_upgrade(options, *finalizes)); };
  });
}

}  // namespace esc::esctl
