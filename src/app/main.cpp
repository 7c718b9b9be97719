// The entry point of escd. It reads the configuration, assigns threads to CPUs, and runs the node.
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>

#include "capacity.h"
#include "changed_settings.h"
#include "datagram_path.h"
#include "doctor.h"
#include "esc/app/config.h"
#include "esc/app/node.h"
#include "esc/topo/placement.h"
#include "forced_start.h"
#include "preflight.h"
#include "readiness_check.h"
#include "tune.h"

namespace {

void print(std::FILE* to, const std::string& text) {
  std::fputs(text.c_str(), to);
  if (!text.empty() && text.back() != '\n') std::fputc('\n', to);
}

// Runs the startup checks and prints any failures.
bool start_would_succeed(const esc::app::Config& config, const esc::topo::Topology& topology,
                         const esc::topo::Plan& plan) {
  std::vector<esc::app::Finding> findings = esc::app::check_start(config, topology, plan);
  esc::app::check_access_of_owner(config, findings);
  std::erase_if(findings, [](const auto& finding) { return finding.grade != esc::app::Grade::failure; });
  for (const esc::app::Finding& finding : findings)
    print(stderr,
          "escd: startup would fail: " + finding.says + (finding.fix.empty() ? "" : "; ") + finding.fix);
  return findings.empty();
}

int report_readiness(const esc::app::Config& config) {
  const esc::Status ready = esc::app::check_ready(config);
  print(ready ? stdout : stderr, ready ? "escd: the node is ready" : "escd: " + ready.error().message);
  return ready ? 0 : 1;
}

int run(int argc, char** argv) {
  namespace app = esc::app;
  namespace topo = esc::topo;
  auto command = app::parse_command_line(argc, argv);
  if (!command) {
    print(command.error().code == 0 ? stdout : stderr, command.error().text);
    return command.error().code;
  }
  app::add_environment(command->sources, environ);
  if (command->action == app::Action::tune) return app::run_tune(*command);
  const auto config = app::load_config(command->sources);
  if (!config) {
    print(stderr, "escd: " + config.error().message);
    return 2;
  }
  if (command->action == app::Action::print_config) {
    const auto changed = app::ask_changed_settings(*config);
    if (!changed)
      print(stdout, "# Dynamic settings are not included, because " + changed.error().message +
                        "; see esctl config show");
    print(stdout, app::format_config(*config, changed.value_or(std::vector<app::ChangedSetting>())));
    return 0;
  }
  if (command->action == app::Action::check_ready) return report_readiness(*config);
  if (command->action == app::Action::force_sole_voter)
    return app::force_sole_voter(*config, command->forced);
  topo::take_isolated_cpus();
  const auto topology = topo::read_topology(
      {.data_dir = config->data_dir, .wal_dir = config->wal_dir, .listen_host = config->kafka.listen.host});
  if (!topology) {
    print(stderr, "escd: " + topology.error().message);
    return 1;
  }
  const auto plan = topo::plan_placement(*topology, app::placement_request(*config));
  if (command->action == app::Action::doctor) return app::examine(*config, *topology, plan, command->json);
  if (!plan) {
    print(stderr, "escd: " + plan.error().message);
    return 2;
  }
  if (command->action == app::Action::print_plan) {
    const std::string network = app::format_network_plan(*config, *plan, command->json);
    const auto unused = app::unused_capacity(*config, *topology, *plan);
    print(stdout, command->json
                      ? topo::format_plan_json(*topology, *plan, network + topo::format_unused_json(unused))
                      : topo::format_plan(*topology, *plan) + network + topo::format_unused(unused));
    return start_would_succeed(*config, *topology, *plan) ? 0 : 2;
  }
  if (command->action == app::Action::check_config) {
    for (const std::string& warning : app::config_warnings(*config))
      print(stderr, "escd: warning: " + warning);
    for (const app::Finding& finding : app::check_certificate_expiry(*config)) {
      if (finding.grade != app::Grade::good)
        print(stderr, "escd: warning: " + finding.says + "; " + finding.fix);
    }
    if (!start_would_succeed(*config, *topology, *plan)) return 2;
    print(stdout, "escd: the configuration is valid");
    return 0;
  }
  return app::run_node(*config, *topology, *plan);
}

}  // namespace

int main(int argc, char** argv) {
  const int code = run(argc, argv);
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  print(stderr, std::string("escd: the output cannot be written: ") + std::strerror(errno));
  return code == 0 ? 1 : code;
}
