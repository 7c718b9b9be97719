// `esctl cluster slow --since` shows what past requests waited for, from the nodes' flight recorders.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <ctime>
#include <fstream>
#include <map>
#include <set>

#include "commands.h"
#include "esc/base/moment.h"
#include "esc/client/latency_json.h"
#include "node_status.h"
#include "slow_trace.h"
#include "table.h"

namespace esc::esctl {

namespace {

constexpr std::size_t kCausesInText = 10;  // for each API
constexpr std::size_t kTimelinesInText = 10;
constexpr std::int32_t kTimelinesInJson = 100;

// --since and --until accept this format.
std::string local_time_text(WallMs at) {
  const std::time_t seconds = at / 1000;
  std::tm local{};
  std::array<char, 64> text{};
  if (::localtime_r(&seconds, &local) == nullptr) return "?";
  return {text.data(), std::strftime(text.data(), text.size(), "%F %T", &local)};
}

std::string slow_causes_text(const client::SlowRequests& slow) {
  std::string text;
  std::map<flight::Api, std::size_t> ranks;
  std::set<std::string_view> advised;
  for (const flight::Finding& finding : summarize(slow.report)) {
    const std::size_t rank = ranks[finding.api]++;
    if (rank == kCausesInText) text += "To list the less frequent causes, use --output json\n";
    if (rank >= kCausesInText) continue;
    text += paint(finding.sentence, Tone::doubtful) + "\n";
    const std::string_view advice = client::advice_for(finding);
    if (advised.insert(advice).second) text += fmt::format("  {}\n", advice);
  }
  if (!text.empty()) return text;
  return slow.report.requests.empty() ? "No requests were recorded in this time range.\n"
                                      : "No slow requests were recorded in this time range.\n";
}

std::string recording_gaps_text(const client::SlowRequests& slow) {
  std::string text = missing_nodes_text(slow.missing);
  std::vector<std::int32_t> shorter;
  for (const auto& [node, since] : slow.recorded_since) {
    if (since > slow.from) shorter.push_back(node);
  }
  if (!shorter.empty()) {
    text += fmt::format("The recording of {} is shorter than the range. Requests before {} may be missing.\n",
                        client::counted("node", shorter), local_time_text(slow.report.recorded_since));
  }
  return text.empty() ? text : "\n" + text;
}

std::string slowest_requests_text(const client::SlowRequests& slow) {
  using enum Table::Align;
  Table table({{"STARTED", left},
               {"LATENCY", right},
               {"NODE", right},
               {"API", left},
               {"SIZE", right, true},
               {"TOPICS", left},
               {"WAITED FOR", left}});
  for (const flight::RecordedRequest& request : slow.report.requests) {
    const WallMs start = request.start_us / 1000;
    const std::vector<std::string> topics = slow.topics_of(request);
    table.add({fmt::format("{}.{:03}", local_time_text(start), start % 1000),
               fmt::format("{:.2f} ms", request.latency_us / 1000.0), std::to_string(request.node),
               std::string(client::api_name(request.cause.api)), size_text(request.bytes),
               topics.empty() ? "-" : fmt::format("{}", fmt::join(topics, ", ")),
               phrase_of(request.cause.stage, request.cause.node)});
  }
  if (table.empty()) return {};
  return "\nThe slowest requests:\n" + table.text() +
         "\nLATENCY is the time inside the node, without the client's batching and network.\n";
}

Status check_reported(const client::SlowRequests& slow, const std::string& topic) {
  if (!slow.recorded_since.empty()) return {};
  if (slow.rejection == wire::ErrorCode::unknown_topic_or_partition)
    return fail(Errc::not_found,
                "topic " + shown(topic) + " does not exist. To list the topics, run esctl topic list");
  if (slow.rejection != wire::ErrorCode::none) {
    return std::unexpected(
        server_error("cannot read the flight recorders", slow.rejection,
                     "you need the Describe permission on the cluster, and on the topic of --topic"));
  }
  return fail(Errc::closed, "cannot read any flight recorder.\n" + missing_nodes_text(slow.missing) +
                                "To measure the current latency, run esctl cluster slow without options");
}

Status write_trace(const std::string& path, const client::SlowRequests& slow) {
  const std::string text = trace_json(slow);
  std::ofstream file(path, std::ios::trunc);
  if (file << text << std::flush) return {};
  return std::unexpected(system_error("cannot write " + shown(path)));
}

}  // namespace

Status cluster_slow_history(const Options& options, const SlowHistoryOptions& wanted) {
  const auto cluster = report_cluster(options.addresses(), options.deadline());
  if (!cluster) return std::unexpected(cluster.error());
  const wire::SlowQuery query{
      .from_ms = wanted.from_ms,
      .to_ms = wanted.to_ms,
      .topic = wanted.topic,
      .timelines = wanted.trace.empty() ? kTimelinesInJson : std::int32_t{flight::Query::kRequestsMax}};
  const auto nodes = query_nodes(
      *cluster, {.sections = wire::status_section::kSlowRequests, .slow_query = query}, options.deadline());
  client::SlowRequests slow = client::merge_slow_requests(query, responses_of(nodes));
  if (Status status = check_reported(slow, wanted.topic); !status) return status;
  std::string written;
  if (!wanted.trace.empty()) {
    if (Status status = write_trace(wanted.trace, slow); !status) return status;
    written = fmt::format("Wrote {} to {}. Open the file at https://ui.perfetto.dev\n",
                          counted(slow.report.requests.size(), "request"), shown(wanted.trace));
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", json_text(slow, client::JsonLayout::indented));
    return {};
  }
  slow.report.keep_slowest(kTimelinesInText);
  fmt::print("{}{}{}{}", slow_causes_text(slow), recording_gaps_text(slow), slowest_requests_text(slow),
             written);
  return {};
}

}  // namespace esc::esctl
