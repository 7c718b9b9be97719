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
  return fmt::format("'{}' is not KEY=VALUE, for instance retention.ms=86400000", text);
}

// KEY=VALUE as the server takes it: names as they were printed, times and sizes with their units.
std::string setting(const std::string& text) {
  const auto equals = text.find('=');
  return text.substr(0, equals + 1) + plain_setting(text.substr(0, equals), typed(text.substr(equals + 1)));
}

constexpr const char* kFooter = R"(
EXIT CODES
  0  done
  1  failure: the server refused, the connection broke, or damage was found
  2  usage: the command line is wrong
  3  not found: no such topic, directory, group, transactional id, node, user, rule or quota
  5  timeout: no answer within --timeout
  10 degraded: every group commits, but a node is down, behind or cannot be relied on (cluster status, dev status)
  11 unhealthy: some group does not commit (cluster status, dev status)

ENVIRONMENT
  ESC_BOOTSTRAP       default of --bootstrap
  ESC_COMMAND_CONFIG  default of --command-config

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

In names \xHH is the byte with that hexadecimal number, as esctl prints what is no text.
Results go to standard output, errors to standard error with their cause and what to do. With
--output json a successful command prints exactly one JSON document.)";

// "2min" as "120"; a plain number stays.
std::string in_seconds(std::string& text) {
  const bool has_unit = !text.empty() && (text.back() < '0' || text.back() > '9') && text.back() != '.';
  if (!has_unit) return {};
  const auto milliseconds = parse_length(text);
  if (!milliseconds) return fmt::format("'{}' is no length of time: write seconds, or 500ms, 2min", text);
  text = fmt::format("{}", static_cast<double>(*milliseconds) / 1000);
  return {};
}

// Every command takes the general options; its own help repeats that, since people read only that page.
constexpr const char* kGeneral =
    "The general options --bootstrap, --command-config, --timeout and --output may follow the command;\n"
    "esctl --help explains them, and the exit codes.";

void add_topic_create(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("create", "Create a topic.");
  auto topic = std::make_shared<TopicCreateOptions>();
  app->add_option("NAME", topic->name, "Name: letters, digits, '.', '_' and '-', at most 249")->required();
  app->add_option("-p,--partitions", topic->partitions,
                  "Number of partitions (default: as the server is configured)")
      ->check(CLI::Range(1, 1'000'000));
  app->add_option("-r,--replication-factor", topic->replication_factor,
                  "Copies of each partition (default: as the server is configured)")
      ->check(CLI::Range(1, 127));
  app->add_option("-c,--config", topic->configs, "A setting of the topic, KEY=VALUE; may be repeated")
      ->type_name("KEY=VALUE")
      ->check(check_config)
      ->allow_extra_args(false);
  app->add_option("--like", topic->like,
                  "As many partitions as this topic has, and its settings, unless others are given")
      ->type_name("NAME");
  app->add_flag("--validate-only", topic->validate_only, "Only check whether the topic could be created");
  app->add_flag("--if-not-exists", topic->if_not_exists, "Succeed when the topic exists already");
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
  auto* app = parent.add_subcommand("alter", "Change settings of a topic that exists, or add partitions.");
  auto topic = std::make_shared<TopicAlterOptions>();
  app->add_option("NAME", topic->name, "The topic")->required();
  app->add_option("-p,--partitions", topic->partitions,
                  "So many partitions from now on: more than there are. Keys may go to others then")
      ->check(CLI::Range(1, 1'000'000));
  app->add_option("-s,-c,--set,--config", topic->set, "A setting, KEY=VALUE; may be repeated")
      ->type_name("KEY=VALUE")
      ->check(check_config)
      ->allow_extra_args(false);
  app->add_option("-d,--default", topic->removed, "A setting that goes back to its default; may be repeated")
      ->type_name("KEY")
      ->allow_extra_args(false);
  app->add_flag("--validate-only", topic->validate_only, "Only check whether the change is possible");
  app->footer(
      "\nEXAMPLES\n  esctl topic alter orders --set retention.ms=1h --default max.message.bytes\n"
      "  esctl topic alter orders --partitions 16");
  app->callback([&options, &chosen, topic] {
    for (std::string& config : topic->set) config = setting(config);
    chosen = [&options, topic] { return plain(topic_alter(options, *topic)); };
  });
}

void add_topic_lead(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("lead", "Choose which node leads a topic's partitions.");
  auto lead = std::make_shared<TopicLeadOptions>();
  app->add_option("NAME", lead->topic, "The topic")->required();
  app->add_option("--node", lead->node, "Who shall lead from now on")
      ->required()
      ->check(CLI::Range(1, 2147483647));
  take_partitions(*app, lead->partitions);
  app->footer(
      "\nPartitions have their leader in common with all others of their Raft group, so more than these may "
      "move.\n"
      "Exit code 3 when there is no such topic, partition or node, 5 when the node cannot take over yet."
      "\n\nEXAMPLES\n  esctl topic lead orders --node 2");
  app->callback(
      [&options, &chosen, lead] { chosen = [&options, lead] { return plain(topic_lead(options, *lead)); }; });
}

void add_topic_delete(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("delete", "Delete topics with all their records.");
  auto topics = std::make_shared<TopicDeleteOptions>();
  app->add_option("NAME", topics->names, "Topics to delete")->required();
  app->add_flag("--if-exists", topics->if_exists, "Succeed when a topic does not exist");
  app->footer("\nDeletion cannot be undone. Exit code 3 when a topic does not exist.");
  app->callback([&options, &chosen, topics] {
    chosen = [&options, topics] { return plain(topic_delete(options, *topics)); };
  });
}

void add_topic(CLI::App& root, const Options& options, Command& chosen) {
  auto* app =
      root.add_subcommand("topic", "Topics: create, list, describe, alter, lead, send, empty, delete.");
  app->require_subcommand(1);
  add_topic_create(*app, options, chosen);
  auto* list = app->add_subcommand("list", "List topics: name, number of partitions, id.");
  auto internal = std::make_shared<bool>(false);
  list->add_flag("--internal", *internal, "Also those whose name begins with __");
  list->callback([&options, &chosen, internal] {
    chosen = [&options, internal] { return plain(topic_list(options, *internal)); };
  });
  auto* describe = app->add_subcommand(
      "describe", "Show a topic: leader, replicas and offsets of each partition, and its settings.");
  auto name = std::make_shared<std::string>();
  describe->add_option("NAME", *name, "The topic")->required();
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
  auto* app = parent.add_subcommand("reset", "Set where a group without members goes on.");
  auto reset = std::make_shared<GroupResetOptions>();
  app->add_option("GROUP", reset->group, "The group")->required();
  app->add_option("--topic", reset->topic, "The topic")->required();
  take_partitions(*app, reset->partitions);
  app->add_option("--to", reset->to,
                  "earliest, latest, an offset, a time (2026-03-01T14:30), how long ago (2h), "
                  "ms:MILLISECONDS since 1970, or last:COUNT offsets before the end")
      ->required()
      ->check(check_place);
  app->add_flag("--execute", reset->execute, "Do it; without this only what would be done is printed");
  app->add_flag("--create", reset->create, "Also when there is no such group yet");
  app->footer(
      "\nOffsets outside the log are moved to its nearer end. Exit code 1 when the group has members, 3 "
      "when\n"
      "the group, the topic or the partition does not exist."
      "\n\nEXAMPLES\n  esctl group reset billing --topic orders --to earliest --execute\n"
      "  esctl group reset billing --topic orders --partition 3 --to 2h");
  app->callback([&options, &chosen, reset] {
    reset->group = typed(reset->group);
    chosen = [&options, reset] { return plain(group_reset(options, *reset)); };
  });
}

void add_group(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("group", "Consumer groups: list, describe, lag, reset, delete.");
  app->require_subcommand(1);
  auto* list = app->add_subcommand("list", "List groups: state, kind, node that coordinates it.");
  list->callback([&options, &chosen] { chosen = [&options] { return plain(group_list(options)); }; });
  const auto named = [&](const char* command, const char* meaning,
                         Status (*run)(const Options&, const std::string&)) {
    auto* sub = app->add_subcommand(command, meaning);
    auto name = std::make_shared<std::string>();
    sub->add_option("GROUP", *name, "The group")->required();
    sub->footer("\nExit code 3 when there is no such group. A name that begins with '-' goes behind '--'.");
    sub->callback([&options, &chosen, name, run] {
      chosen = [&options, name, run] { return plain(run(options, typed(*name))); };
    });
    return sub;
  };
  named("describe", "Show a group: its state, its members and what each of them reads.", &group_describe);
  named("lag", "Show how far a group is behind, per partition, in events and in seconds.", &group_lag)
      ->footer(
          "\nSECONDS is how long ago the first event that was not consumed was written (to the batch).\n"
          "Exit code 3 when there is no such group.");
  add_group_reset(*app, options, chosen);
  auto* remove = app->add_subcommand("delete", "Forget groups that have no members, with their offsets.");
  auto groups = std::make_shared<std::vector<std::string>>();
  remove->add_option("GROUP", *groups, "Groups to delete")->required();
  auto topic = std::make_shared<std::string>();
  remove->add_option("--topic", *topic, "Only their offsets of this topic; the groups stay")
      ->type_name("NAME");
  remove->footer("\nExit code 1 when a group has members, 3 when there is none of that name.");
  remove->callback([&options, &chosen, groups, topic] {
    for (std::string& group : *groups) group = typed(group);
    chosen = [&options, groups, topic] {
      return plain(topic->empty() ? group_delete(options, *groups)
                                  : group_delete_offsets(options, *groups, *topic));
    };
  });
}

void add_cluster(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("cluster", "Look at the cluster as a whole.");
  app->require_subcommand(1);
  auto* status = app->add_subcommand(
      "status", "Show nodes, leaders, terms, lag and elections, and judge the cluster's health.");
  status->footer(
      "\nHealth is judged by a canary event, committed by the leader of every group in the topic\n"
      "__esctl_canary (made when missing, kept for an hour); what nodes say of themselves comes second.\n"
      "Exit code 0 healthy, and from three nodes on any one of them may be stopped; 10 degraded (everything\n"
      "commits, but a node is down, behind, full or cut off); 11 unhealthy. JSON names the nodes that may "
      "be\n"
      "stopped, one of them: may_be_stopped.");
  status->callback([&options, &chosen] { chosen = [&options] { return cluster_status(options); }; });
  app->add_subcommand("disk", "Show what topics take, how fast they grow, and when the disks are full.")
      ->callback([&options, &chosen] { chosen = [&options] { return plain(cluster_disk(options)); }; });
  auto* slow =
      app->add_subcommand("slow", "Measure what produce requests wait for: disks, followers, queues.");
  auto seconds = std::make_shared<double>(5);
  slow->add_option("--seconds", *seconds, "How long to measure")
      ->transform(CLI::Validator(&in_seconds, ""))
      ->check(CLI::Range(1.0, 3600.0))
      ->capture_default_str();
  slow->footer(
      "\nDISK WRITE is one durable write of the log, PRODUCE a request until a majority of the nodes has it "
      "on disk,\n"
      "BESIDE DISK what of that is not the node's own disk, BEHIND the log entries that a follower still "
      "lacks.\n"
      "Canary events are sent meanwhile, so that an idle cluster is measured, too.");
  slow->callback([&options, &chosen, seconds] {
    chosen = [&options, seconds] { return plain(cluster_slow(options, *seconds)); };
  });
  app->add_subcommand("balance", "Let each group be led by the node that shall lead it, now.")
      ->footer(
          "\nIt happens by itself some seconds after a node has caught up. Exit code 5 when one cannot yet.")
      ->callback([&options, &chosen] { chosen = [&options] { return plain(cluster_balance(options)); }; });
  auto* groups = app->add_subcommand("groups", "Show how many Raft groups the cluster has; give it more.");
  auto number = std::make_shared<std::int32_t>(0);
  groups->add_option("NUMBER", *number, "So many from now on; never fewer than there are")
      ->check(CLI::Range(1, 1'000'000));
  groups->footer(
      "\nEach group has one leader, so nodes that joined later lead when there are more groups. A node "
      "opens\n"
      "new ones when it is restarted, and they begin when every node has them: restart one node after the\n"
      "other. Partitions of new topics, and those that a topic gets later, go to all groups. Exit code 1 "
      "when\n"
      "the number is refused."
      "\n\nEXAMPLES\n  esctl cluster groups\n  esctl cluster groups 5");
  groups->callback([&options, &chosen, number] {
    chosen = [&options, number] { return plain(cluster_groups(options, *number)); };
  });
  auto* upgrade = app->add_subcommand(
      "upgrade",
      "Show what the cluster's release can do and the cluster does not use yet; finalize an upgrade.");
  auto finalizes = std::make_shared<bool>(false);
  upgrade->add_flag(
      "--finalize", *finalizes,
      "Use it from now on. Every node must run the new release; there is no way back to the old one");
  upgrade->footer(
      "\nUntil an upgrade is finalized every node can be set back to the release before: stop it, start the\n"
      "old escd on the same data. It can wait as long as you like; without --finalize nothing is changed.\n"
      "Exit code 1 when some node cannot follow.");
  upgrade->callback([&options, &chosen, finalizes] {
    chosen = [&options, finalizes] { return plain(cluster_upgrade(options, *finalizes)); };
  });
}

void add_node_add(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("add", "Add a node, and wait until it counts in every group.");
  auto node = std::make_shared<NodeAddOptions>();
  app->add_option("--id", node->id, "Its node.id, from 1: the Raft log uses 0 for no node")
      ->required()
      ->check(CLI::Range(1, 2147483647));
  app->add_option("--peer", node->peer, "Where the other nodes reach it")
      ->required()
      ->type_name("HOST:PORT")
      ->check(check_one_address);
  app->add_option("--kafka", node->kafka, "Where clients reach it")
      ->required()
      ->type_name("HOST:PORT")
      ->check(check_one_address);
  app->add_option("--rack", node->rack, "Its rack, as clients are told");
  app->add_flag("--no-wait", node->no_wait, "Return when the node is recorded");
  app->footer(
      "\nStart the new node, before or after, with the cluster's id and secret, with all nodes and itself\n"
      "in cluster.nodes, and with cluster.join = true, so that it never begins a cluster of its own.\n"
      "Exit code 5 when it does not count everywhere within --timeout: that goes on by itself."
      "\n\nEXAMPLES\n  esctl --timeout 120 node add --id 4 --peer 10.0.0.4:9192 --kafka 10.0.0.4:9092");
  app->callback(
      [&options, &chosen, node] { chosen = [&options, node] { return plain(node_add(options, *node)); }; });
}

void add_node(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("node", "Nodes of the cluster: list, add, remove.");
  app->require_subcommand(1);
  auto* list = app->add_subcommand("list", "List nodes: addresses, state, in how many groups they vote.");
  list->callback([&options, &chosen] { chosen = [&options] { return plain(node_list(options)); }; });
  add_node_add(*app, options, chosen);
  auto* remove = app->add_subcommand("remove", "Remove a node, and wait until no group counts it.");
  auto id = std::make_shared<std::int32_t>(0);
  auto no_wait = std::make_shared<bool>(false);
  remove->add_option("--id", *id, "Its number")->required()->check(CLI::Range(1, 2147483647));
  remove->add_flag("--no-wait", *no_wait, "Return when the removal has begun");
  remove->footer(
      "\nThe node may be up or dead. Refused when no majority of the nodes that stay would be up. A node "
      "that leads\n"
      "hands over first. Afterwards stop its process: it serves nobody any more. Exit code 3 when there is "
      "no\n"
      "such node, 5 when the removal is not over within --timeout: it goes on by itself."
      "\n\nEXAMPLES\n  esctl node remove --id 3");
  remove->callback([&options, &chosen, id, no_wait] {
    chosen = [&options, id, no_wait] { return plain(node_remove(options, *id, *no_wait)); };
  });
}

void add_config(CLI::App& root, Options& options, Command& chosen) {
  auto* app =
      root.add_subcommand("config", "Settings of nodes that change while they run: show, set, remove.");
  app->require_subcommand(1);
  const auto add_node_option = [](CLI::App* command, std::int32_t& node) {
    command->add_option("--node", node, "Only this node; without it all nodes")
        ->check(CLI::Range(1, 2147483647));
  };
  auto* show = app->add_subcommand("show", "Show what was changed while nodes ran, over their files.");
  auto shown = std::make_shared<ConfigShowOptions>();
  show->add_option("KEY", shown->names, "Only these settings, and where their values come from");
  show->add_flag("--all", shown->all, "Every setting, and where its value comes from");
  add_node_option(show, shown->node);
  show->footer("\nNames are Kafka's, and those of the file where Kafka has none. Secrets are never shown.");
  show->callback([&options, &chosen, shown] {
    chosen = [&options, shown] { return plain(config_show(options, *shown)); };
  });
  auto* set = app->add_subcommand("set", "Change settings, from now on and over what the files say.");
  auto wanted = std::make_shared<ConfigChangeOptions>();
  set->add_option("SETTING", wanted->settings, "What shall hold")
      ->required()
      ->type_name("KEY=VALUE")
      ->check(check_config);
  add_node_option(set, wanted->node);
  add_socket(*set, options);
  set->footer(
      "\nA setting that is fixed while a node runs is refused, with its key in the configuration file."
      "\n\nEXAMPLES\n  esctl config set log.retention.ms=7d\n  esctl config set log.level=debug --node 2");
  set->callback([&options, &chosen, wanted] {
    for (std::string& config : wanted->settings) config = setting(config);
    chosen = [&options, wanted] { return plain(config_set(options, *wanted)); };
  });
  auto* remove = app->add_subcommand("remove", "Let the configuration files decide again.");
  auto removed = std::make_shared<ConfigChangeOptions>();
  remove->add_option("KEY", removed->settings, "Settings")->required();
  add_node_option(remove, removed->node);
  add_socket(*remove, options);
  remove->callback([&options, &chosen, removed] {
    chosen = [&options, removed] { return plain(config_remove(options, *removed)); };
  });
}

void add_wal(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("wal", "Look into write-ahead logs, offline.");
  app->require_subcommand(1);
  auto* dump = app->add_subcommand("dump",
                                   "Print what the write-ahead logs of a data directory hold: segments, "
                                   "frames, and where they are damaged.");
  auto what = std::make_shared<WalDumpOptions>();
  dump->add_option("DIRECTORY", what->directory, "Data directory of a server, or the directory of one group")
      ->required();
  dump->add_option("-g,--group", what->group, "Only this Raft group");
  dump->add_flag("-e,--entries", what->entries, "Also print every entry of every frame");
  dump->footer(
      "\nReads files only and never changes them; works while the server runs, without a server, and on\n"
      "damaged directories. A torn tail (a write that a crash cut short) is normal; corruption is not, and\n"
      "is reported with file and position and exit code 1.");
  dump->callback(
      [&options, &chosen, what] { chosen = [&options, what] { return plain(wal_dump(options, *what)); }; });
}

void add_dev(CLI::App& root, const Options& options, Command& chosen) {
  auto* app = root.add_subcommand("dev", "Run a cluster on this machine, for development.");
  app->require_subcommand(1);
  auto dev = std::make_shared<DevOptions>();
  const auto common = [dev](CLI::App* command) {
    command->add_option("-d,--dir", dev->directory,
                        "Directory of the cluster (default: ~/.local/state/esc-dev)");
  };
  auto* up =
      app->add_subcommand("up", "Start the nodes that do not run; ready when every group commits an event.");
  common(up);
  up->add_option("-n,--nodes", dev->nodes, "Number of nodes of a new cluster: 1, 3 (default) or 5")
      ->check(CLI::IsMember({1U, 3U, 5U}));
  up->add_option(
        "--kafka-port", dev->kafka_port,
        "Port of node 1 (default 9092), the other nodes follow; nodes talk to each other 10000 above")
      ->check(CLI::Range(1024, 65500));
  up->add_option("--profile", dev->profile, "Tuning profile of the nodes (default laptop)");
  up->add_option("--set", dev->sets, "A key of escd.toml for every node, KEY=VALUE; may be repeated")
      ->type_name("KEY=VALUE")
      ->check(check_config)
      ->allow_extra_args(false);
  up->footer("\nMay be repeated: what runs stays as it is. Settings not given are those the directory has.");
  up->callback([&options, &chosen, dev] { chosen = [&options, dev] { return dev_up(options, *dev); }; });
  auto* down = app->add_subcommand("down", "Stop the nodes: SIGTERM, and SIGKILL after --timeout.");
  common(down);
  down->add_flag("--remove-data", dev->remove_data, "Then remove the directory with everything in it");
  down->callback([&options, &chosen, dev] { chosen = [&options, dev] { return dev_down(options, *dev); }; });
  auto* status = app->add_subcommand("status", "Show the nodes, and whether every group commits.");
  common(status);
  status->footer("\nExit code 0 healthy, 10 degraded, 11 unhealthy, 3 no such cluster.");
  status->callback(
      [&options, &chosen, dev] { chosen = [&options, dev] { return dev_status(options, *dev); }; });
}

void add_drill(CLI::App& root, const Options& options, Command& chosen) {
  auto* app =
      root.add_subcommand("drill", "Break a cluster that esctl dev runs, and measure what clients notice.");
  app->require_subcommand(1);
  auto drill = std::make_shared<DrillOptions>();
  auto* failover = app->add_subcommand(
      "failover",
      "Kill leaders (SIGKILL) under load; report the gap in acknowledgements, and what was lost.");
  failover->add_option("-d,--dir", drill->directory,
                       "Directory of the cluster (default: ~/.local/state/esc-dev)");
  failover->add_option("-r,--rounds", drill->rounds, "Leaders to kill, one after the other")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  failover->footer("\nExit code 1 when an event that was acknowledged is missing or out of place.");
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
  app.add_option("-b,--bootstrap", options.bootstrap, "Addresses of nodes' Kafka listeners; one is enough")
      ->envname("ESC_BOOTSTRAP")
      ->type_name("HOST:PORT[,...]")
      ->check(check_address)
      ->capture_default_str();
  app.add_option("--command-config", command_config,
                 "How to log in, and TLS: a file of properties as Kafka's own tools take it")
      ->envname("ESC_COMMAND_CONFIG")
      ->type_name("FILE");
  app.add_option("-t,--timeout", options.timeout_s, "Give up after this long: seconds, or 500ms, 2min")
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
         "How results are printed: table (for people) or json (for programs)")
      ->transform(CLI::IsMember({"table", "json"}, CLI::ignore_case).description(""))
      ->type_name("table|json")
      ->default_str("table");
}

int run(int argc, char** argv) {
  Options options;
  std::string command_config;
  Command chosen;
  CLI::App app(
      "esctl - operate EventStreamCore: topics, groups, transactions, cluster, users, rights, quotas, "
      "drills, write-ahead logs",
      "esctl");
  app.set_version_flag("--version", app::version_line("esctl"));
  add_general(app, options, command_config);
  app.fallthrough();  // the options above may also follow the command
  app.require_subcommand(1);
  app.get_formatter()->column_width(34);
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
