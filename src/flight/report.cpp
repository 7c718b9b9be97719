#include "esc/flight/report.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "esc/base/quantity.h"

namespace esc::flight {
namespace {

std::string with_commas(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t end = text.size(); end > 3; end -= 3) text.insert(end - 3, 1, ',');
  return text;
}

std::string share(std::uint64_t part, std::uint64_t whole) {
  if (part * 100 < whole) return "Less than 1 %";
  const std::uint64_t rounded = (part * 100 + whole / 2) / whole;
  return std::to_string(rounded == 100 && part < whole ? 99 : rounded) + " %";
}

std::string sentence_of(const Finding& finding, const std::set<std::int32_t>& thresholds) {
  std::string text = finding.total == 1 ? "" : share(finding.requests, finding.total) + " of ";
  text += with_commas(finding.total) + (finding.api == Api::fetch ? " fetch request" : " request");
  text += finding.total == 1 ? " over " : "s over ";
  text +=
      thresholds.size() == 1 ? format_milliseconds(*thresholds.begin()) + " ms" : "their latency thresholds";
  text += " waited for ";
  text += phrase_of(finding.stage, finding.node);
  if (finding.during == Event::none) return text;
  return text.append(finding.requests == 1 ? " during " : ", mostly during ")
      .append(phrase_of(finding.during));
}

std::vector<Finding> findings_of(const Report& report, Api api) {
  std::map<std::pair<Stage, std::int32_t>, std::map<Event, std::uint64_t>> counts;
  std::set<std::int32_t> thresholds;
  std::uint64_t total = 0;
  for (const auto& [cause, requests] : report.causes) {
    if (cause.api != api || requests == 0) continue;
    counts[{cause.stage, cause.node}][cause.during] += requests;
    thresholds.insert(cause.threshold_us);
    total += requests;
  }
  std::vector<Finding> findings;
  if (total == 0) return findings;
  for (const auto& [place, events] : counts) {
    Finding finding{.api = api, .stage = place.first, .node = place.second, .total = total};
    for (const auto& [event, requests] : events) finding.requests += requests;
    for (const auto& [event, requests] : events) {
      if (2 * requests >= finding.requests) finding.during = event;
    }
    finding.sentence = sentence_of(finding, thresholds);
    findings.insert(std::ranges::upper_bound(findings, finding.requests, std::greater(), &Finding::requests),
                    finding);
  }
  return findings;
}

}  // namespace

void Report::merge(Report other, std::size_t requests_max) {
  for (const auto& [cause, count] : other.causes) causes[cause] += count;
  std::ranges::move(other.requests, std::back_inserter(requests));
  recorded_since = std::max(recorded_since, other.recorded_since);
  keep_slowest(requests_max);
}

void Report::keep_slowest(std::size_t requests_max) {
  std::ranges::sort(requests, std::greater(), &RecordedRequest::latency_us);
  if (requests.size() > requests_max) requests.resize(requests_max);
}

std::vector<Finding> summarize(const Report& report) {
  std::vector<Finding> findings = findings_of(report, Api::produce);
  std::ranges::move(findings_of(report, Api::fetch), std::back_inserter(findings));
  return findings;
}

}  // namespace esc::flight
