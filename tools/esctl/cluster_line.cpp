// The command line of `esctl cluster`.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"
#include "esc/base/wall_clock.h"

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

struct SlowArguments {
  double seconds = 5;
  std::string since{};
  std::string until{};
  std::string topic{};
  std::string trace{};
};

SlowHistoryOptions slow_history_options(const SlowArguments& given) {
  constexpr WallMs kDefaultRangeMs = 3'600'000;
  const WallMs now = wall_ms();
  const auto moment = [now](const char* option, const std::string& text) {
    if (const auto parsed = parse_moment(text, now)) return *parsed;
    throw CLI::ValidationError(
        option, "specify an age such as 1h or a time such as 2026-03-01T14:30, not " + shown(text));
  };
  const WallMs to = given.until.empty() ? INT64_MAX : moment("--until", given.until);
  const WallMs from =
      given.since.empty() ? std::min(to, now) - kDefaultRangeMs : moment("--since", given.since);
  if (from >= to) throw CLI::ValidationError("--until", "specify a later time than that of --since");
  if (from > now)
    throw CLI::ValidationError("--since", "specify a time in the past. A time without Z is local time");
  return {.from_ms = from, .to_ms = to, .topic = given.topic, .trace = given.trace};
}

void add_cluster_slow(CLI::App& parent, const Options& options, Command& chosen) {
  auto* slow = parent.add_subcommand("slow", "Find out why requests are slow now, or were slow in the past.");
  auto given = std::make_shared<SlowArguments>();
  auto* seconds = slow->add_option("--seconds", given->seconds, "Duration of the measurement")
                      ->transform(CLI::Validator(&in_seconds, ""))
                      ->check(CLI::Range(1.0, 3600.0))
                      ->capture_default_str();
  const auto add = [&](const char* name, const char* type, std::string& value, const char* meaning) {
    slow->add_option(name, value, meaning)->type_name(type)->check(check_not_empty)->excludes(seconds);
  };
  add("--since", "TIME", given->since, "Explain the requests since this age or time, such as 1h");
  add("--until", "TIME", given->until, "End of the time range (default: now)");
  add("--topic", "TOPIC", given->topic, "Explain only the requests for this topic");
  add("--trace", "FILE", given->trace, "Also write the slowest requests as a trace for Perfetto");
  slow->footer(
      "\n"
      "With --since, --until, --topic or --trace, the command reads the nodes' flight recorders and lists\n"
      "what slow requests waited for, most frequent cause first. The default range is one hour.\n\n"
      "Otherwise it measures for some seconds. It writes canary records, so it also works on an idle\n"
      "cluster. DISK WRITE is the latency of a durable WAL write. PRODUCE is the time until a majority of\n"
      "the nodes has stored a request. NON-DISK is the part of PRODUCE that is not spent on the node's own\n"
      "disk. LAG is the number of Raft log entries that the node is missing as a follower.\n\n"
      "EXAMPLES\n"
      "  esctl cluster slow --since 1h\n"
      "  esctl cluster slow --since 3h --until 2h --topic orders --trace slow.json");
  slow->callback([&options, &chosen, given] {
    if (given->since.empty() && given->until.empty() && given->topic.empty() && given->trace.empty()) {
      chosen = [&options, given] { return plain(cluster_slow(options, given->seconds)); };
    } else {
      chosen = [&options, wanted = slow_history_options(*given)] {
        return plain(cluster_slow_history(options, wanted));
      };
    }
  });
}

void add_cluster_move(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("move", "Move the replicas of a Raft group to other nodes.");
  auto move = std::make_shared<MoveOptions>();
  app->add_option("RAFT-GROUP", move->group, "Raft group to move")
      ->required()
      ->check(CLI::Range(0, 1'000'000));
  auto* nodes = app->add_option("NODES", move->nodes, "At least three node ids, the preferred leader first")
                    ->delimiter(',')
                    ->check(CLI::Range(1, INT32_MAX));
  auto* all = app->add_flag("--all")
                  ->description("Place the Raft group on all nodes, including future ones")
                  ->excludes(nodes);
  app->add_flag("--cancel", move->cancels, "Return to the nodes before the move in progress")
      ->excludes(nodes)
      ->excludes(all);
  app->add_flag("--no-wait", move->no_wait, "Return as soon as the move has started");
  app->add_flag("--yes", move->confirmed, "Do not ask before reducing the number of replicas");
  app->footer(
      "\n"
      "The new nodes copy the data and become voters. The former nodes then leave and delete their\n"
      "replicas. Clients keep working.\n"
      "The exit code is 5 if the move does not advance within --timeout. The move then continues.\n\n"
      "EXAMPLES\n"
      "  esctl cluster move 2 3,4,5\n"
      "  esctl cluster move 2 --cancel");
  app->callback([&options, &chosen, move, all] {
    if (move->nodes.empty() && !move->cancels && all->count() == 0)
      throw CLI::ValidationError("NODES", "specify the new nodes, --all or --cancel");
    chosen = [&options, move] { return plain(cluster_move(options, *move)); };
  });
}

void add_cluster_split(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("split", "Pass partitions of a Raft group to a new Raft group.");
  auto split = std::make_shared<SplitOptions>();
  app->add_option("RAFT-GROUP", split->group, "Raft group to split")
      ->required()
      ->check(CLI::Range(0, 1'000'000));
  app->add_option("--topic", split->topics, "Pass these topics instead of half of each topic")
      ->delimiter(',');
  app->add_flag("--no-wait", split->no_wait, "Return as soon as the split has started");
  app->footer(
      "\n"
      "The new Raft group starts on the same nodes, and no records are copied. Clients keep working,\n"
      "also in open transactions. A split cannot be canceled or undone.\n"
      "The exit code is 5 if the split does not finish within --timeout. The split then continues.\n\n"
      "EXAMPLES\n"
      "  esctl cluster split 1\n"
      "  esctl cluster split 1 --topic orders");
  app->callback(choose(chosen, cluster_split, options, split));
}

}  // namespace

void add_cluster(CLI::App& root, const Options& options, Command& chosen) {
  auto* app =
      add_command_group(root, "cluster", "Check cluster health, move replicas and finalize upgrades.");
  add_cluster_status(*app, options, chosen);
  app->add_subcommand("disk",
                      "Show disk usage and growth by topic, and estimate when the disks will be full.")
      ->callback(choose(chosen, cluster_disk, options));
  add_cluster_slow(*app, options, chosen);
  app->add_subcommand("balance", "Transfer the leadership of each Raft group to its preferred leader.")
      ->footer(
          "\n"
          "The cluster does this automatically a few seconds after a node has caught up.\n"
          "The exit code is 5 if a preferred leader cannot be elected yet.")
      ->callback(choose(chosen, cluster_balance, options));
  app->add_subcommand("placement", "Show the nodes of each Raft group, and the progress of moves and splits.")
      ->callback(choose(chosen, cluster_placement, options));
  add_cluster_move(*app, options, chosen);
  add_cluster_split(*app, options, chosen);
  auto* groups = app->add_subcommand("raft-groups", "Show or increase the number of Raft groups.");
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
  groups->callback(choose(chosen, cluster_groups, options, number));
  auto* upgrade = app->add_subcommand("upgrade", "Show the cluster's feature level, or finalize an upgrade.");
  auto finalizes = std::make_shared<bool>(false);
  auto confirmed = std::make_shared<bool>(false);
  auto* finalize =
      upgrade->add_flag("--finalize", *finalizes,
                        "Raise the feature level. All nodes must run the new release. This cannot be undone");
  upgrade->add_flag("--yes", *confirmed, "Do not ask if the settings of the nodes differ")->needs(finalize);
  upgrade->footer(
      "\n"
      "Until you finalize an upgrade, you can downgrade a node by starting the previous release on the same\n"
      "data. There is no deadline for finalizing. Without --finalize, the command changes nothing.\n"
      "With --finalize, the exit code is 1 if a node does not support the new feature level.");
  upgrade->callback(choose(chosen, cluster_upgrade, options, finalizes, confirmed));
}

}  // namespace esc::esctl
