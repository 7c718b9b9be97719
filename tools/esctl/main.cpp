// The entry point of esctl, with the global options. The files named *_line.cpp define the commands.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <exception>
#include <iostream>

#include "command_line.h"
#include "commands.h"
#include "context_store.h"
#include "esc/app/build_info.h"
#include "esc/base/text.h"
#include "interruption.h"
#include "mistyped.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

constexpr const char* kFooter = R"(
EXIT CODES
  0  success
  1  failure: the server rejected the request, the connection failed, or corruption was found
  2  usage: the command line is invalid
  3  not found: no such topic, directory, consumer group, transactional id, node, user, ACL, quota, mirror or context
  5  timeout: no response within --timeout
  10 degraded: writes succeed, but a node is down, lagging or impaired (cluster status, dev status)
  11 unhealthy: a Raft group does not accept writes (cluster status, dev status)

ENVIRONMENT
  ESC_BOOTSTRAP       default for --bootstrap
  ESC_COMMAND_CONFIG  default for --command-config
  ESC_CONTEXT         default for --context
  ESC_CONFIG_DIR      directory of the contexts (default: ~/.config/esctl)

EXAMPLES
  esctl topic create orders --partitions 8 --config retention.ms=7d
  echo hello | esctl topic produce orders
  esctl topic consume orders --follow
  esctl --output json topic list
  esctl --bootstrap 10.0.0.5:9092 --timeout 3 cluster status
  esctl group list --sort lag
  esctl transaction list --longer-than 5min
  esctl cluster disk
  esctl config show
  esctl user create alice --generate
  esctl acl allow alice consume --topic orders --group billing
  esctl quota set --user alice producer_byte_rate=1MB
  esctl mirror create old --from kafka-1:9092
  sudo esctl secure
  esctl cluster upgrade
  esctl debug bundle
  esctl wal dump /var/lib/escd --entries
  esctl dev up && esctl drill failover --rounds 10 && esctl dev down

Unprintable bytes in names are shown as \xHH, and you can enter them in the same form.
Results go to standard output, and errors go to standard error.
With --output json, a successful command prints exactly one JSON document (topic consume: one per record).)";

// The command fails if its output cannot be written, for example to a full disk.
int finish_output(ExitCode code) {
  std::cout.flush();
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0 && std::cout.good()) return code;
  fmt::print(stderr, "esctl: the output cannot be written: {}\n", std::strerror(errno));
  return kExitFailure;
}

void add_general(CLI::App& app, Options& options) {
  app.add_option("-b,--bootstrap,--bootstrap-server,--brokers", options.given.bootstrap,
                 "Kafka listener addresses of one or more nodes; also --bootstrap-server, --brokers")
      ->type_name("HOST:PORT[,...]")
      ->check(check_address)
      ->default_str(kDefaultBootstrap);
  app.add_option("--context", options.given.context,
                 "Saved connection settings (default: the current context)")
      ->type_name("NAME")
      ->check(check_context_name);
  app.add_option_function<std::string>(
         "--command-config", [&options](const std::string& path) { options.given.command_config = path; },
         "Kafka client properties file with TLS and authentication settings")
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

// The other commands use only local files, or nodes that esctl has started without TLS or authentication.
bool uses_connection_settings(const CLI::App& app) {
  const CLI::App& command = *app.get_subcommands().front();
  for (const char* local : {"context", "dev", "drill", "wal", "completion", "version", "help"}) {
    if (command.get_name() == local) return false;
  }
  return command.get_subcommands().empty() || command.get_subcommands().front()->get_name() != "help";
}

int execute(const CLI::App& app, Options& options, const Command& chosen) {
  Result<ConnectionSettings> settings;
  if (uses_connection_settings(app)) {
    if (const std::string error = check_environment(options.given); !error.empty()) {
      fmt::print(stderr, "esctl: {}\n", error);
      return kExitUsage;
    }
    const bool is_for_this_machine = app.got_subcommand("secure") || !options.socket.empty();
    settings = choose_connection(options.given, !is_for_this_machine);
  }
  options.names_bootstrap = settings && !settings->bootstrap.empty();
  if (options.names_bootstrap) options.bootstrap = settings->bootstrap;
  const Result<ExitCode> status = settings ? chosen() : std::unexpected(settings.error());
  if (!status) {
    std::fflush(stdout);
    const bool has_context = settings && !settings->context.empty();
    fmt::print(stderr, "esctl: {}{}\n", has_context ? "context " + settings->context + ": " : "",
               status.error().message);
  }
  exit_if_interrupted();
  return status ? finish_output(*status) : exit_code(status.error().code);
}

// Keeps a socket from taking the number of a closed standard stream, which would send the output to a node.
// Reading a closed input and writing a closed output still fail, because of the access modes.
void reserve_standard_streams() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(fd, F_GETFD) < 0) (void)::open("/dev/null", fd == STDOUT_FILENO ? O_RDONLY : O_WRONLY);
  }
}

int run(int argc, char** argv) {
  reserve_standard_streams();
  Options options;
  Command chosen;
  CLI::App app("esctl - administer an EventStreamCore cluster", "esctl");
  app.set_version_flag("--version", app::version_line("esctl"));
  add_general(app, options);
  app.fallthrough();  // the options above may also follow the command
  app.require_subcommand(1);
  set_help_format(app);
  add_topic(app, options, chosen);
  add_group(app, options, chosen);
  add_transaction(app, options, chosen);
  add_cluster(app, options, chosen);
  add_node(app, options, chosen);
  add_balance(app, options, chosen);
  add_config(app, options, chosen);
  add_user(app, options, chosen);
  add_acl(app, options, chosen);
  add_quota(app, options, chosen);
  add_mirror(app, options, chosen);
  add_secure(app, options, chosen);
  add_context(app, options, chosen);
  add_debug(app, options, chosen);
  add_dev(app, options, chosen);
  add_drill(app, options, chosen);
  add_wal(app, options, chosen);
  add_help(app, options, chosen);
  app.footer(kFooter);  // commands that are added later would inherit it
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
  return execute(app, options, chosen);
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
