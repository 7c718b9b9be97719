// Parses escd's command line. No other file of escd includes CLI11, which is slow to compile.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>

#include "config_key.h"
#include "esc/app/build_info.h"
#include "esc/app/config.h"
#include "esc/host/setting.h"

namespace esc::app {
namespace {

constexpr int kUsageError = 2;

constexpr const char* kFooter = R"(Examples:
  escd --data /var/lib/escd
  escd --data /tmp/events --kafka 127.0.0.1:0 --cores 2
  escd --config /etc/escd/escd.toml --check-config
  escd --data /var/lib/escd --profile latency --print-plan
  escd doctor --config /etc/escd/escd.toml
  escd tune plan

Exit status: 0 success, 1 failure, 2 usage or configuration error.
Precedence: defaults < profile < file < ESCD_* environment variables < command line.
See escd(8) and escd.toml(5).)";

// An option that is short for one configuration key. The key supplies {default} and {choices} in `help`.
struct Shorthand {
  const char* option;
  const char* key;
  const char* placeholder;
  const char* help;
};

constexpr Shorthand kShorthands[] = {
    {"--data", "data_dir", "DIR", "Data directory of this node"},
    {"--wal", "wal_dir", "DIR", "Directory of the write-ahead logs (WAL) [the data directory]"},
    {"--kafka", "kafka.listen", "HOST:PORT", "Kafka listen address [{default}]; port 0 selects a free port"},
    {"--advertise", "kafka.advertise", "HOST:PORT", "Kafka address to advertise to clients"},
    {"--admin", "admin.listen", "HOST:PORT",
     "HTTP address for the console, REST API and metrics [{default}]"},
    {"--node-id", "node.id", "N", "Id of this node in its cluster [{default}]"},
    {"--cores", "tuning.cores", "N", "Number of data cores [{default}: automatic]"},
    {"--raft-groups", "raft_groups", "N", "Initial number of Raft groups [chosen from the data cores]"},
    {"--pin", "tuning.pin", "MODE", "Pin data cores to CPUs: {choices}"},
    {"--idle", "tuning.idle", "STRATEGY", "Idle strategy of the data cores: {choices}"},
    {"--log-level", "log.level", "LEVEL", "Server log level: {choices}"},
    {"--log-format", "log.format", "FORMAT", "Server log format: {choices}"},
};

std::string help_of(const Shorthand& shorthand) {
  const ConfigKey& key = *find_config_key(shorthand.key);
  return fmt::format(fmt::runtime(shorthand.help), fmt::arg("default", unquoted_value(Config(), key)),
                     fmt::arg("choices", fmt::format("{}", fmt::join(key.type.choices, ", "))));
}

struct Parsed {
  bool print_plan = false;
  bool check_config = false;
  bool check_ready = false;
  bool print_config = false;
  std::string output = "table";
  std::string config_file;
  std::string profile;
  ForcedStartArguments forced;
  std::vector<std::string> settings;
  std::string values[std::size(kShorthands)];
  TuneArguments tune;
};

constexpr const char* kTuneFooter = R"(
The options of escd, such as --config, --data and --profile, describe the node.
The default is the configuration of the last apply, or /etc/escd/escd.toml.
Exit status: 0 success, 1 failure, 2 usage error, 10 drift. See escd(8).)";

void declare_tune(CLI::App& app, Parsed& parsed) {
  CLI::App* const tune = app.add_subcommand("tune", "Tune this host for escd, or undo the tuning");
  tune->fallthrough()->require_subcommand(0, 1)->footer(kTuneFooter);
  const auto add = [&](const char* name, const char* help) {
    CLI::App* const command = tune->add_subcommand(name, help);
    command->callback([&parsed, name] { parsed.tune.command = name; });
    command->add_flag_callback("--json", [&parsed] { parsed.output = "json"; }, "Print JSON");
    command->add_option("--root", parsed.tune.root, "Use the copy of /sys, /proc and /etc below DIR")
        ->type_name("DIR")
        ->check(CLI::Validator(CLI::ExistingDirectory).description(""));
    return command;
  };
  CLI::App* const plan = add("plan", "List the settings and their wanted values; changes nothing");
  CLI::App* const apply = add("apply", "Journal the old values, and change the settings");
  CLI::App* const verify = add("verify", "Measure the effect of each group of applied settings");
  add("undo", "Restore the old values");
  add("status", "Report the settings that differ from the plan");
  const std::vector<std::string> groups(host::kSettingGroups.begin(), host::kSettingGroups.end());
  for (CLI::App* const command : {plan, apply, verify}) {
    command->add_option("--without", parsed.tune.without, "Leave a group of settings out; may be repeated")
        ->type_name("GROUP")
        ->delimiter(',')
        ->check(CLI::IsMember(groups));
    if (command != verify)
      command->add_flag("--boot", parsed.tune.boot, "Include the kernel parameters, which need a reboot");
  }
  apply->add_flag("--repeat", parsed.tune.repeat, "Use the options of the last apply")
      ->excludes("--without")
      ->excludes("--boot");
}

CLI::Option* declare_forced_start(CLI::App& app, ForcedStartArguments& forced) {
  auto* force = app.add_option("--force-sole-voter", forced.cluster_id,
                               "Make this stopped node the only voter and exit; can lose data, see escd(8)");
  auto* only = app.add_option("--only-raft-group", forced.groups,
                              "Limit --force-sole-voter to this Raft group; may be repeated");
  only->type_name("ID")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->needs(force);
  app.add_flag("--start-empty", forced.starts_empty, "Restart a Raft group that has lost all its replicas")
      ->needs(only);
  return force->type_name("CLUSTER-ID");
}

void declare(CLI::App& app, Parsed& parsed) {
  app.set_version_flag("--version", version_line("escd"), "Print the version and exit");
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.footer(kFooter);
  for (std::size_t i = 0; i < std::size(kShorthands); ++i) {
    const Shorthand& shorthand = kShorthands[i];
    app.add_option(shorthand.option, parsed.values[i], help_of(shorthand))->type_name(shorthand.placeholder);
  }
  app.add_option("-c,--config", parsed.config_file, "Configuration file (TOML)")->type_name("FILE");
  app.add_option("--profile", parsed.profile, "Tuning profile: laptop, ci, throughput, latency, or a file")
      ->type_name("NAME");
  app.add_option("--set", parsed.settings, "Set any key of the configuration file; may be repeated")
      ->type_name("KEY=VALUE")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  auto* plan =
      app.add_flag("--print-plan", parsed.print_plan, "Print the CPU placement and network plan, and exit");
  auto* check = app.add_flag("--check-config", parsed.check_config, "Run the startup checks and exit");
  auto* print =
      app.add_flag("--print-config", parsed.print_config, "Print the effective configuration and exit");
  auto* ready = app.add_flag("--check-ready", parsed.check_ready, "Exit with 0 if the running node is ready");
  plan->excludes(check)->excludes(print);
  check->excludes(print);
  ready->excludes(plan)->excludes(check)->excludes(print);
  declare_forced_start(app, parsed.forced)->excludes(plan)->excludes(check)->excludes(ready)->excludes(print);
  app.add_subcommand("doctor", "Check whether this machine can run escd, and suggest fixes")
      ->fallthrough()
      ->footer(
          "\n"
          "Exit status: 0 ready, 1 escd cannot run, 10 a risk was found. The options are the same as for "
          "escd.");
  declare_tune(app, parsed);
  app.add_option("--output", parsed.output, "Output format of --print-plan, doctor and tune: table, json")
      ->type_name("FORMAT")
      ->check(CLI::IsMember({"table", "json"}));
}

CommandLineExit usage_error(std::string_view message) {
  return {kUsageError, fmt::format("escd: {}\nTry 'escd --help'.\n", message)};
}

}  // namespace

std::expected<CommandLine, CommandLineExit> parse_command_line(int argc, const char* const* argv) {
  CLI::App app("EventStreamCore: a durable, Kafka-compatible log.", "escd");
  Parsed parsed;
  declare(app, parsed);
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    return std::unexpected(CommandLineExit{0, app.help()});
  } catch (const CLI::CallForVersion&) {
    return std::unexpected(CommandLineExit{0, version_line("escd") + "\n"});
  } catch (const CLI::ParseError& error) {
    return std::unexpected(usage_error(error.what()));
  }
  CommandLine command;
  if (parsed.print_plan) command.action = Action::print_plan;
  if (parsed.check_config) command.action = Action::check_config;
  if (parsed.check_ready) command.action = Action::check_ready;
  if (parsed.print_config) command.action = Action::print_config;
  if (app.got_subcommand("doctor")) command.action = Action::doctor;
  if (app.count("--force-sole-voter") > 0) command.action = Action::force_sole_voter;
  if (app.got_subcommand("tune")) {
    if (command.action != Action::run)
      return std::unexpected(
          usage_error("tune cannot be combined with another action; for a preview, run escd tune plan"));
    if (parsed.tune.command.empty())
      return std::unexpected(usage_error("tune needs a command: plan, apply, verify, undo or status"));
    command.action = Action::tune;
    command.tune = parsed.tune;
  }
  command.sources.only_shown =
      parsed.print_plan || parsed.print_config || parsed.check_ready || command.action == Action::doctor;
  command.forced = parsed.forced;
  command.json = parsed.output == "json";
  if (app.count("--config") > 0) command.sources.config_file = parsed.config_file;
  if (app.count("--profile") > 0) command.sources.profile = parsed.profile;
  for (const std::string& setting : parsed.settings) {
    const std::size_t equals = setting.find('=');
    if (equals == std::string::npos || equals == 0) {
      return std::unexpected(usage_error(fmt::format("--set \"{}\" is not KEY=VALUE", setting)));
    }
    command.sources.overrides.push_back(
        {.key = setting.substr(0, equals), .value = setting.substr(equals + 1), .origin = "--set"});
  }
  for (std::size_t i = 0; i < std::size(kShorthands); ++i) {
    if (app.count(kShorthands[i].option) == 0) continue;
    command.sources.overrides.push_back(
        {.key = kShorthands[i].key, .value = parsed.values[i], .origin = kShorthands[i].option});
  }
  return command;
}

}  // namespace esc::app
