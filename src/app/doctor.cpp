#include "doctor.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include "capacity.h"
#include "datagram_path.h"
#include "esc/base/text.h"
#include "esc/io/own_addresses.h"
#include "preflight.h"

namespace esc::app {
namespace {

constexpr int kCannotRun = 1;
constexpr int kRunsAtARisk = 10;  // the same exit code as esctl's "degraded"
constexpr std::size_t kGradeWidth = 9;
constexpr std::size_t kSubjectWidth = 15;
constexpr std::size_t kLineWidth = 80;
// The JSON output has this published value, and the table shows "datagram path".
constexpr const char* kDatagramSubject = "lane";

Finding evaluate_cpus(const Result<topo::Plan>& plan) {
  if (!plan) {
    const std::string& why = plan.error().message;
    return {.grade = Grade::failure, .subject = "CPUs", .event = "", .says = why};
  }
  Finding finding{.subject = "CPUs",
                  .event = "",
                  .says = fmt::format("{} data core{} on CPU {}, other threads on CPU {}", plan->cores.size(),
                                      plan->cores.size() == 1 ? "" : "s", plan->data_cpus.to_string(),
                                      plan->housekeeping_cpus.to_string())};
  if (plan->warnings.empty()) return finding;
  finding.grade = Grade::advice;
  finding.says = fmt::format("{}", fmt::join(plan->warnings, " "));
  finding.fix = "escd --print-plan shows the whole plan";
  return finding;
}

void evaluate_datagram_path(const Config& config, const topo::Plan& placement,
                            std::vector<Finding>& findings) {
  if (config.tuning.net.datagram_path == DatagramBackend::off) return;
  const DatagramPlan datagram_path = plan_datagram_path(config, placement);
  Finding finding{
      .subject = kDatagramSubject,
      .event = "",
      .says = fmt::format("{} on {}", to_string(datagram_path.port), datagram_path.ports.card.name)};
  if (datagram_path.port == DatagramBackend::off || !datagram_path.warnings.empty())
    finding.grade = Grade::advice;
  if (datagram_path.port == DatagramBackend::off) {
    const auto [cause, fix] = cause_and_fix(datagram_path.why_not);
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

// Word-wraps `text` after the prefix `first`, with a hanging indent.
std::string paragraph(const std::string& first, const std::string& text) {
  const std::size_t indent = first.size();
  std::string out = first;
  std::size_t column = indent;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find_first_of(" \n", at), text.size());
    const std::string_view word = std::string_view(text).substr(at, end - at);
    if (column > indent && column + 1 + word.size() > kLineWidth) {
      out += "\n" + std::string(indent, ' ');
      column = indent;
    } else if (column > indent) {
      out += ' ';
      ++column;
    }
    out += word;
    column += word.size();
    at = end + 1;
  }
  return out + "\n";
}

std::string table(const std::vector<Finding>& findings) {
  std::string text;
  for (const Finding& finding : findings) {
    const std::string_view subject =
        finding.subject == kDatagramSubject ? "datagram path" : std::string_view(finding.subject);
    const std::string first =
        fmt::format("{:<{}}{:<{}}", to_string(finding.grade), kGradeWidth, subject, kSubjectWidth);
    text += paragraph(first, finding.says);
    if (!finding.fix.empty()) text += paragraph(std::string(first.size(), ' ') + "-> ", finding.fix);
  }
  return text;
}

std::string document(const std::vector<Finding>& findings) {
  std::string text = "[";
  for (const Finding& finding : findings) {
    text += fmt::format("{}\n  {{\"subject\": {}, \"grade\": \"{}\", \"says\": {}, \"fix\": {}}}",
                        text.size() > 1 ? "," : "", json_string(finding.subject), to_string(finding.grade),
                        json_string(finding.says), finding.fix.empty() ? "null" : json_string(finding.fix));
  }
  return text + "\n]\n";
}

}  // namespace

int examine(const Config& config, const topo::Topology& topology, const Result<topo::Plan>& plan, bool json) {
  const topo::Plan smallest{.cores = std::vector<topo::CorePlacement>(1)};
  std::vector<Finding> findings = check_start(config, topology, plan ? *plan : smallest);
  check_access_of_owner(config, findings);
  std::ranges::move(check_certificate_expiry(config), std::back_inserter(findings));
  std::ranges::move(check_disks(config), std::back_inserter(findings));
  findings.push_back(evaluate_cpus(plan));
  if (plan) {
    std::ranges::transform(unused_capacity(config, topology, *plan), std::back_inserter(findings),
                           evaluate_unused);
    evaluate_datagram_path(config, *plan, findings);
  }
  evaluate_names(config, findings);
  fmt::print("{}", json ? document(findings) : table(findings));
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
