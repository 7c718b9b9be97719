#include "doctor.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include "capacity.h"
#include "datagram_path.h"
#include "esc/host/hardware_checks.h"
#include "esc/io/own_addresses.h"
#include "preflight.h"

namespace esc::app {
namespace {

constexpr int kCannotRun = 1;
constexpr int kRunsAtARisk = 10;  // the same exit code as esctl's "degraded"

void evaluate_datagram_path(const Config& config, const topo::Plan& placement, bool json,
                            std::vector<Finding>& findings) {
  if (config.tuning.net.datagram_path == DatagramBackend::off) return;
  const DatagramPlan datagram_path = plan_datagram_path(config, placement);
  Finding finding{
      .subject = json ? "lane" : "datagram path",  // JSON keeps the published value
      .event = "",
      .says = fmt::format("{} on {}", to_string(datagram_path.port), datagram_path.ports.card.name)};
  if (datagram_path.port == DatagramBackend::off || !datagram_path.warnings.empty())
    finding.grade = Grade::advice;
  if (datagram_path.port == DatagramBackend::off) {
    const auto [cause, fix] = host::cause_and_fix(datagram_path.why_not);
    finding.says = fmt::format("replication uses only TCP, because {}", cause);
    finding.fix = fix;
  } else {
    finding.fix = fmt::format("{}", fmt::join(datagram_path.warnings, " "));
  }
  findings.push_back(std::move(finding));
}

// Resolves the host names in cluster.nodes, so that a wrong name is found before a failover needs it.
void evaluate_names(const Config& config, std::vector<Finding>& findings) {
  if (config.cluster.nodes.empty()) return;
  Finding finding{.subject = "cluster.nodes", .event = "", .says = "all host names resolve"};
  std::vector<std::string> unknown;
  for (const ClusterNode& node : config.cluster.nodes) {
    for (const std::string& host : {node.peer.host, node.kafka.host}) {
      if (io::find_host(host) == io::HostPlace::unknown && std::ranges::find(unknown, host) == unknown.end())
        unknown.push_back(host);
    }
  }
  if (!unknown.empty()) {
    finding.grade = Grade::risk;
    finding.says = fmt::format("cannot resolve {}", fmt::join(unknown, ", "));
    finding.fix = "correct the host names, or add them to DNS or /etc/hosts";
  }
  findings.push_back(std::move(finding));
}

}  // namespace

int examine(const Config& config, const topo::Topology& topology, const Result<topo::Plan>& plan, bool json) {
  const topo::Plan smallest{.cores = std::vector<topo::CorePlacement>(1)};
  std::vector<Finding> findings = check_start(config, topology, plan ? *plan : smallest);
  check_access_of_owner(config, findings);
  std::ranges::move(check_certificate_expiry(config), std::back_inserter(findings));
  std::ranges::move(host::check_disks(config.data_dir, config.wal_dir), std::back_inserter(findings));
  findings.push_back(host::evaluate_cpus(plan));
  if (plan) {
    findings.push_back(host::evaluate_interrupts(topology, *plan));
    std::ranges::transform(unused_capacity(config, topology, *plan), std::back_inserter(findings),
                           host::evaluate_unused);
    evaluate_datagram_path(config, *plan, json, findings);
  }
  evaluate_names(config, findings);
  fmt::print("{}", json ? host::format_findings_json(findings) : host::format_findings(findings));
  const Grade worst = std::ranges::max(findings, {}, &Finding::grade).grade;
  if (!json) {
    const auto count = [&](Grade grade) { return std::ranges::count(findings, grade, &Finding::grade); };
    fmt::print("\n{}\n", worst == Grade::good
                             ? "This machine is ready for escd."
                             : fmt::format("Failures: {}. Risks: {}. Advice: {}.", count(Grade::failure),
                                           count(Grade::risk), count(Grade::advice)));
  }
  return worst == Grade::failure ? kCannotRun : worst == Grade::risk ? kRunsAtARisk : 0;
}

}  // namespace esc::app
