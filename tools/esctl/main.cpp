// esctl: the operator's tool. Parses the command line; the commands themselves are in the other files.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <exception>
#include <iostream>
#include <map>

#include "command_line.h"
#include "commands.h"
#include "dev.h"
#include "drill.h"
#include "esc/app/build_info.h"
#include "esc/base/moment.h"
#include "esc/base/text.h"
#include "mistyped.h"
#include "outcome.h"
#include "places.h"

namespace esc::esctl {

namespace {

// Refused while parsing, so that it is a usage error.
std::string check_config(const std::string& text) {
  const auto equals = text.find('=');
  if (equals != std::string::npos && equals != 0) return {};
  return fmt::format("'{}' is not KEY=VALUE, for example retention.ms=86400000", text);
}

// KEY=VALUE as the server takes it: names as they were printed, times and sizes with their units.
std::string setting(const std::string& text) {
  const auto equals = text.find('=');
  return text.substr(0, equals + 1) + plain_setting(text.substr(0, equals), typed(text.substr(equals + 1)));
}

constexpr const char* kFooter = R"(
EXIT CODES
  0  success
  1  failure: the server rejected the request, the connection failed, or corruption was found
  2  usage: the command line is invalid
  3  not found: no such topic, directory, consumer group, transactional id, node, user, ACL or quota
  5  timeout: no response within --timeout
  10 degraded: writes succeed, but a node is down, lagging or impaired (cluster status, dev status)
  11 unhealthy: a Raft group does not accept writes (cluster status, dev status)

ENVIRONMENT
  ESC_BOOTSTRAP       default for --bootstrap
  ESC_COMMAND_CONFIG  default for --command-config

EXAMPLES
  esctl topic create orders --partitions 8 --config retention.ms=7d
  esctl topic describe orders
  esctl --output json topic list
  esctl --bootstrap 10.0.0.5:9092 --timeout 3 cluster status
  esctl group lag billing
  esctl transaction list --longer-than 5min
  esctl cluster disk
  esctl config show
  esctl user create alice --generate
  esctl acl allow alice consume --topic orders --group billing
  esctl quota set --user alice producer_byte_rate=1MB
  sudo esctl secure
  esctl cluster upgrade
  esctl wal dump /var/lib/escd --entries
  esctl dev up && esctl drill failover --rounds 10 && esctl dev down

Unprintable bytes in names are shown as \xHH, and you can enter them in the same form.
Results go to standard output, and errors go to standard error.
With --output json, a successful command prints exactly one JSON document.)";

// "2min" as "120"; a plain number stays.
std::string in_seconds(std::string& text) {
  const bool has_unit = !text.empty() && (text.back() < '0' || text.back() > '9') && text.back() != '.';
  if (!has_unit) return {};
  const auto milliseconds = parse_length(text);
  if (!milliseconds)
    return fmt::format("'{}' is not a duration. Use a number of seconds, or a value such as 500ms or 2min",
                       text);
  text = fmt::format("{}", static_cast<double>(*milliseconds) / 1000);
  return {};
}

// Every command takes the general options; its own help repeats that, since people read only that page.
constexpr const char* kGeneral =
    "The global options --bootstrap, --command-config, --timeout and --output may follow the command.\n"
    "For these options and the exit codes, see esctl --help.";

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
    for (std::string& config : topic->configs) config = setting(config);
    chosen = [&options, topic] { return plain(topic_create(options, *topic)); };
  });
}

void add_topic_alter(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("alter", "Change the settings of a topic, or add partitions.");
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
  app->add_flag("--validate-only", topic->validate_only, "Validate the request without changing the topic");
  app->footer(
      "\nEXAMPLES\n  esctl topic alter orders --set retention.ms=1h --default max.message.bytes\n"
      "  esctl topic alter orders --partitions 16");
  app->callback([&options, &chosen, topic] {
    for (std::string& config : topic->set) config = setting(config);
    chosen = [&options, topic] { return plain(topic_alter(options, *topic)); };
  });
}

void add_topic_lead(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app =
      parent.add_subcommand("set-leader", "Set the preferred leader of a topic's partitions, and elect it.");
  app->alias("lead");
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
  app->callback(
      [&options, &chosen, lead] { chosen = [&options, lead] { return plain(topic_lead(options, *lead)); }; });
}

void add_topic_delete(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("delete", "Delete topics with all their records.");
  auto topics = std::make_shared<TopicDeleteOptions>();
  app->add_option("NAME", topics->names, "Topics to delete")->required();
  app->add_flag("--if-exists", topics->if_exists, "Succeed if a topic does not exist");
  app->footer("\nDeletion cannot be undone. The exit code is 3 if a topic does not exist.");
  app->callback([&options, &chosen, topics] {
    chosen = [&options, topics] { return plain(topic_delete(options, *topics)); };
  });
}

void add_topic(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("topic", "Manage topics and their records.");
  app->require_subcommand(1);
  add_topic_create(*app, options, chosen);
  auto* list = app->add_subcommand("list", "List topics with their partition count, id and size.");
  auto internal = std::make_shared<bool>(false);
  list->add_flag("--internal", *internal, "Include internal topics, whose names begin with __");
  list->callback([&options, &chosen, internal] {
    chosen = [&options, internal] { return plain(topic_list(options, *internal)); };
  });
  auto* describe = app->add_subcommand(
      "describe", "Show a topic's settings, and the leader, replicas and offsets of each partition.");
  auto name = std::make_shared<std::string>();
  describe->add_option("NAME", *name, "Topic name")->required();
  describe->callback([&options, &chosen, name] {
    chosen = [&options, name] { return plain(topic_describe(options, *name)); };
  });
  add_topic_alter(*app, options, chosen);
  add_topic_lead(*app, options, chosen);
  add_topic_send(*app, options, chosen);
  add_topic_empty(*app, options, chosen);
  add_topic_delete(*app, options, chosen);
}

void add_group_reset(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("reset", "Reset the offsets of an inactive consumer group.");
  auto reset = std::make_shared<GroupResetOptions>();
  app->add_option("GROUP", reset->group, "Consumer group id")->required();
  app->add_option("--topic", reset->topic, "Topic name")->required();
  take_partitions(*app, reset->partitions);
  app->add_option("--to", reset->to,
                  "New position: earliest, latest, an offset, a time (2026-03-01T14:30), an age (2h), "
                  "ms:MILLISECONDS since 1970, or last:COUNT offsets before the end")
      ->required()
      ->check(check_place);
  app->add_flag("--execute", reset->execute, "Reset the offsets (default: dry run)");
  app->add_flag("--create", reset->create, "Create the consumer group if it does not exist");
  app->footer(
      "\n"
      "An offset that is out of range is replaced by the earliest or latest offset. The exit code is 1 if "
      "the\n"
      "consumer group has active members, and 3 if the consumer group, topic or partition does not exist.\n\n"
      "EXAMPLES\n"
      "  esctl group reset billing --topic orders --to earliest --execute\n"
      "  esctl group reset billing --topic orders --partition 3 --to 2h");
  app->callback([&options, &chosen, reset] {
    reset->group = typed(reset->group);
    chosen = [&options, reset] { return plain(group_reset(options, *reset)); };
  });
}

void add_group(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("group", "Manage consumer groups and show consumer lag.");
  app->require_subcommand(1);
  auto* list = app->add_subcommand("list", "List consumer groups with their state, type and coordinator.");
  list->callback([&options, &chosen] { chosen = [&options] { return plain(group_list(options)); }; });
  const auto named = [&](const char* command, const char* meaning,
                         Status (*run)(const Options&, const std::string&)) {
    auto* sub = app->add_subcommand(command, meaning);
    auto name = std::make_shared<std::string>();
    sub->add_option("GROUP", *name, "Consumer group id")->required();
    sub->footer(
        "\n"
        "The exit code is 3 if the consumer group does not exist. Put '--' before an id that begins with "
        "'-'.");
    sub->callback([&options, &chosen, name, run] {
      chosen = [&options, name, run] { return plain(run(options, typed(*name))); };
    });
    return sub;
  };
  named("describe", "Show the state, members and assignments of a consumer group.", &group_describe);
  named("lag", "Show the consumer lag of each partition, in records and in seconds.", &group_lag)
      ->footer(
          "\n"
          "SECONDS is the age of the batch that contains the first unconsumed record.\n"
          "The exit code is 3 if the consumer group does not exist.");
  add_group_reset(*app, options, chosen);
  auto* remove = app->add_subcommand("delete", "Delete inactive consumer groups and their offsets.");
  auto groups = std::make_shared<std::vector<std::string>>();
  remove->add_option("GROUP", *groups, "Consumer groups to delete")->required();
  auto topic = std::make_shared<std::string>();
  remove
      ->add_option("--topic", *topic, "Delete only the offsets for this topic, and keep the consumer groups")
      ->type_name("NAME");
  remove->footer("\nThe exit code is 1 if a consumer group has active members, and 3 if it does not exist.");
  remove->callback([&options, &chosen, groups, topic] {
    for (std::string& group : *groups) group = typed(group);
    chosen = [&options, groups, topic] {
      return plain(topic->empty() ? group_delete(options, *groups)
                                  : group_delete_offsets(options, *groups, *topic));
    };
  });
}

void add_cluster(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("cluster", "Check cluster health, balance leaders and finalize upgrades.");
  app->require_subcommand(1);
  auto* status =
      app->add_subcommand("status", "Show cluster health, nodes, Raft leaders, elections and follower lag.");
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
      "Each Raft group has one leader, so more Raft groups let added nodes become leaders. After an "
      "increase,\n"
      "perform a rolling restart. The new Raft groups become active when all nodes have restarted. Only new\n"
      "partitions are placed in them. The exit code is 1 if the number is rejected.\n\n"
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

void add_node_add(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("add", "Add a node and wait until it is a voter in all Raft groups.");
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
  app->callback(
      [&options, &chosen, node] { chosen = [&options, node] { return plain(node_add(options, *node)); }; });
}

void add_node(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("node", "List, add and decommission nodes.");
  app->require_subcommand(1);
  auto* list =
      app->add_subcommand("list", "List nodes with their addresses, state and Raft group membership.");
  list->callback([&options, &chosen] { chosen = [&options] { return plain(node_list(options)); }; });
  add_node_add(*app, options, chosen);
  auto* remove =
      app->add_subcommand("remove", "Decommission a node and wait until it has left all Raft groups.");
  auto id = std::make_shared<std::int32_t>(0);
  auto no_wait = std::make_shared<bool>(false);
  remove->add_option("--id", *id, "Id of the node")->required()->check(CLI::Range(1, 2147483647));
  remove->add_flag("--no-wait", *no_wait, "Return as soon as the removal has started");
  remove->footer(
      "\n"
      "The node may be up or down, but a majority of the remaining nodes must be up. A leader transfers its\n"
      "leadership first. Stop the node's process afterward. The exit code is 3 if the node does not exist,\n"
      "and 5 if --timeout expires first. The removal then continues in the background.\n\n"
      "EXAMPLES\n"
      "  esctl node remove --id 3");
  remove->callback([&options, &chosen, id, no_wait] {
    chosen = [&options, id, no_wait] { return plain(node_remove(options, *id, *no_wait)); };
  });
}

void add_config(CLI::App& root, Options& options, Command& chosen) {
  auto* app = root.add_subcommand("config", "Show node settings and change dynamic settings.");
  app->require_subcommand(1);
  const auto add_node_option = [](CLI::App* command, std::int32_t& node) {
    command->add_option("--node", node, "Apply only to this node (default: all nodes)")
        ->check(CLI::Range(1, 2147483647));
  };
  auto* show =
      app->add_subcommand("show", "Show the dynamic settings that override the configuration files.");
  auto shown = std::make_shared<ConfigShowOptions>();
  show->add_option("KEY", shown->names, "Show the effective value and source of these settings");
  show->add_flag("--all", shown->all, "Show the effective value and source of all settings");
  add_node_option(show, shown->node);
  show->footer(
      "\n"
      "A setting has its Kafka name if there is one, and otherwise its escd.toml key. Secrets are never "
      "shown.");
  show->callback([&options, &chosen, shown] {
    chosen = [&options, shown] { return plain(config_show(options, *shown)); };
  });
  auto* set = app->add_subcommand("set", "Set dynamic settings, which override the configuration files.");
  auto wanted = std::make_shared<ConfigChangeOptions>();
  set->add_option("SETTING", wanted->settings, "Settings to change")
      ->required()
      ->type_name("KEY=VALUE")
      ->check(check_config);
  add_node_option(set, wanted->node);
  add_socket(*set, options);
  set->footer(
      "\n"
      "A setting that requires a restart is rejected, and the error gives its key in the configuration "
      "file.\n\n"
      "EXAMPLES\n"
      "  esctl config set log.retention.ms=7d\n"
      "  esctl config set log.level=debug --node 2");
  set->callback([&options, &chosen, wanted] {
    for (std::string& config : wanted->settings) config = setting(config);
    chosen = [&options, wanted] { return plain(config_set(options, *wanted)); };
  });
  auto* remove =
      app->add_subcommand("remove", "Remove dynamic settings, so that the configuration files apply again.");
  auto removed = std::make_shared<ConfigChangeOptions>();
  remove->add_option("KEY", removed->settings, "Settings to remove")->required();
  add_node_option(remove, removed->node);
  add_socket(*remove, options);
  remove->callback([&options, &chosen, removed] {
    chosen = [&options, removed] { return plain(config_remove(options, *removed)); };
  });
}

void add_wal(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("wal", "Inspect write-ahead logs (WALs) on disk.");
  app->require_subcommand(1);
  auto* dump = app->add_subcommand(
      "dump", "Print the WAL segments and frames of a data directory, and report corruption.");
  auto what = std::make_shared<WalDumpOptions>();
  dump->add_option("DIRECTORY", what->directory,
                   "Data directory of a node, or the directory of one Raft group")
      ->required();
  dump->add_option("-g,--raft-group,--group", what->group, "Print only this Raft group");
  dump->add_flag("-e,--entries", what->entries, "Also print every entry of every frame");
  dump->footer(
      "\n"
      "The command only reads files, so it works on a running, stopped or damaged node. A torn tail (a "
      "write\n"
      "that a crash interrupted) is normal. Corruption is reported with its file and position, and the exit\n"
      "code is then 1.");
  dump->callback(
      [&options, &chosen, what] { chosen = [&options, what] { return plain(wal_dump(options, *what)); }; });
}

void add_dev(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("dev", "Run a local cluster for development.");
  app->require_subcommand(1);
  auto dev = std::make_shared<DevOptions>();
  const auto common = [dev](CLI::App* command) {
    command->add_option("-d,--dir", dev->directory,
                        "Directory of the cluster (default: ~/.local/state/esc-dev)");
  };
  auto* up = app->add_subcommand("up", "Start the nodes and wait until all Raft groups accept writes.");
  common(up);
  up->add_option("-n,--nodes", dev->nodes, "Number of nodes of a new cluster: 1, 3 (default) or 5")
      ->check(CLI::IsMember({1U, 3U, 5U}));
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
  auto* app = root.add_subcommand(
      "drill", "Inject failures into a development cluster and measure the effect on clients.");
  app->require_subcommand(1);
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

void mention_general_options(CLI::App& app) {
  for (CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
    const std::string own = command->get_footer();
    command->footer(own + (own.empty() ? "" : "\n") + kGeneral);
    mention_general_options(*command);
  }
}

// A result that nobody got is a failure: the disk behind standard output is full, say.
int finish_output(ExitCode code) {
  std::cout.flush();
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0 && std::cout.good()) return code;
  fmt::print(stderr, "esctl: the output cannot be written: {}\n", std::strerror(errno));
  return kExitFailure;
}

void add_general(CLI::App& app, Options& options, std::string& command_config) {
  app.add_option("-b,--bootstrap", options.bootstrap, "Kafka listener addresses of one or more nodes")
      ->envname("ESC_BOOTSTRAP")
      ->type_name("HOST:PORT[,...]")
      ->check(check_address)
      ->capture_default_str();
  app.add_option("--command-config", command_config,
                 "Kafka client properties file with TLS and authentication settings")
      ->envname("ESC_COMMAND_CONFIG")
      ->type_name("FILE");
  app.add_option("-t,--timeout", options.timeout_s, "Timeout, in seconds or with a unit (500ms, 2min)")
      ->type_name("SECONDS")
      ->transform(CLI::Validator(&in_seconds, ""))
      ->check(CLI::Range(0.001, 3600.0))
      ->capture_default_str();
  app.add_option(
         "-o,--output",
         [&options](const CLI::results_t& given) {
           options.output = given.back() == "json" ? Output::json : Output::table;
           return true;
         },
         "Output format")
      ->transform(CLI::IsMember({"table", "json"}, CLI::ignore_case).description(""))
      ->type_name("table|json")
      ->default_str("table");
}

int run(int argc, char** argv) {
  Options options;
  std::string command_config;
  Command chosen;
  CLI::App app("esctl - administer an EventStreamCore cluster", "esctl");
  app.set_version_flag("--version", app::version_line("esctl"));
  add_general(app, options, command_config);
  app.fallthrough();  // the options above may also follow the command
  app.require_subcommand(1);
  set_help_format(app);
  add_topic(app, options, chosen);
  add_group(app, options, chosen);
  add_transaction(app, options, chosen);
  add_cluster(app, options, chosen);
  add_node(app, options, chosen);
  add_config(app, options, chosen);
  add_user(app, options, chosen);
  add_acl(app, options, chosen);
  add_quota(app, options, chosen);
  add_secure(app, options, chosen);
  add_dev(app, options, chosen);
  add_drill(app, options, chosen);
  add_wal(app, options, chosen);
  mention_general_options(app);
  app.footer(kFooter);  // last: commands would have it from here
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    const bool asked = error.get_exit_code() == 0;  // for help, or the version
    const std::string mistyped = asked ? "" : explain_mistyped(app, {argv, static_cast<std::size_t>(argc)});
    if (!mistyped.empty()) {
      fmt::print(stderr, "esctl: {}\n", mistyped);
      return kExitUsage;
    }
    return app.exit(error) == 0 ? finish_output(kExitOk) : kExitUsage;
  }
  options.names_bootstrap = app.get_option("--bootstrap")->count() > 0;
  // The others read files, or ask nodes that esctl runs itself: those want neither TLS nor a login.
  const bool may_need_login =
      !app.got_subcommand("wal") && !app.got_subcommand("dev") && !app.got_subcommand("drill");
  const auto ready = client::use_command_config(may_need_login ? command_config : std::string());
  for (const std::string& warning : ready.value_or(std::vector<std::string>()))
    fmt::print(stderr, "esctl: {}\n", warning);
  const Result<ExitCode> status = ready ? chosen() : std::unexpected(ready.error());
  if (status) return finish_output(*status);
  fmt::print(stderr, "esctl: {}\n", status.error().message);
  return exit_code(status.error().code);
}

}  // namespace

}  // namespace esc::esctl

int main(int argc, char** argv) {
  try {
    return esc::esctl::run(argc, argv);
  } catch (const std::exception& error) {  // out of memory, or a closed standard output
    std::fprintf(stderr, "esctl: %s\n", error.what());
    return esc::esctl::kExitFailure;
  }
}
