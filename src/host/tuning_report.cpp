#include "esc/host/tuning_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "esc/base/text.h"
#include "esc/host/finding.h"
#include "esc/json/json.h"

namespace esc::host {
namespace {

// The order is that of SettingState.
constexpr std::array<std::string_view, 12> kStateNames = {"ok",     "change", "unavailable", "skipped",
                                                          "advice", "info",   "changed",     "restored",
                                                          "kept",   "gone",   "failed",      "drift"};
constexpr std::size_t kStateWidth = 12;

std::string_view state_name(const Setting& setting) {
  return kStateNames[static_cast<std::size_t>(setting.state)];
}

bool needs_reboot(const Setting& setting) {
  return setting.location.kind == Location::Kind::grub;
}

std::string detail_line(const std::string& text) {
  return paragraph(std::string(kStateWidth + 4, ' '), shown(text));
}

std::string shown_value(const std::string& value) {
  return value.empty() ? "(none)" : shown(value);
}

// Returns the lines of `text` that `other` lacks, each after `sign`.
std::string lines_only_in(const std::string& text, const std::string& other, char sign) {
  std::istringstream lines(text);
  std::string out;
  for (std::string line; std::getline(lines, line);) {
    if (!fmt::format("\n{}\n", other).contains(fmt::format("\n{}\n", line)))
      out += fmt::format("{:>{}} {}\n", sign, kStateWidth + 5, shown(line));
  }
  return out;
}

std::string format_setting(const Setting& setting) {
  std::string text = fmt::format("  {:<{}}{}", state_name(setting), kStateWidth, shown(setting.name));
  const std::string current = setting.current.value_or("");
  const std::string wanted = setting.wanted.value_or(current);
  if (needs_reboot(setting) && current != wanted) text += " (needs a reboot)";
  if (!setting.current) {
    text += '\n';
  } else if (setting.location.survives_reboot() && setting.location.kind != Location::Kind::timer) {
    text += fmt::format("\n{}{}", lines_only_in(current, wanted, '-'), lines_only_in(wanted, current, '+'));
  } else if (current == wanted) {
    text += fmt::format(": {}\n", shown_value(current));
  } else {
    const bool moves = setting.state == SettingState::change || setting.state == SettingState::changed ||
                       setting.state == SettingState::restored;
    const char* const between = moves                                 ? " ->"
                                : setting.state == SettingState::kept ? ", originally"
                                                                      : ", wanted";
    text += fmt::format(": {}{} {}\n", shown_value(current), between, shown_value(wanted));
  }
  return setting.note.empty() ? text : text + detail_line(setting.note);
}

// Settings with the same reason share one explanation, which follows the last of them.
std::string format_group(const Settings& settings, std::string_view group) {
  const auto is_proposed = [](const Setting& each) {
    return (each.state == SettingState::change || each.state == SettingState::skipped) &&
           !each.reason.empty();
  };
  std::string text;
  for (auto at = settings.begin(); at != settings.end(); ++at) {
    if (at->group != group) continue;
    text += format_setting(*at);
    const auto next = std::find_if(at + 1, settings.end(), is_proposed);
    if (is_proposed(*at) && (next == settings.end() || next->reason != at->reason))
      text += detail_line("Reason: " + at->reason) + detail_line("Other programs: " + at->effect);
  }
  return text.empty() ? text : fmt::format("{}\n{}\n", group, text);
}

double in_microseconds(Nanos time) {
  return static_cast<double>(time) / kMicrosecond;
}

std::string format_measurements(const std::vector<Comparison>& measurements) {
  if (measurements.empty()) return {};
  const auto cell = [](const Comparison::Latency& latency) {
    return fmt::format("{:.1f}/{:.0f}", in_microseconds(latency.median), in_microseconds(latency.p99));
  };
  constexpr std::string_view kRow = "{:<11} {:<14} {:>12} {:>12}  {}\n";
  std::string text = fmt::format(kRow, "GROUP", "PROBE", "WITHOUT", "WITH", "VERDICT");
  for (const Comparison& each : measurements)
    text += fmt::format(kRow, each.group, each.probe, cell(each.without), cell(each.with), each.verdict);
  return text + "\nTimes are median/p99 in microseconds. The verdict compares the medians.\n";
}

}  // namespace

std::string format_report(const TuningReport& report) {
  std::string text = report.target.empty() ? "" : paragraph("", shown(report.target)) + "\n";
  for (const std::string_view group : kSettingGroups) text += format_group(report.settings, group);
  return text + format_measurements(report.measurements) + paragraph("", report.summary);
}

std::string format_report_json(const TuningReport& report) {
  const auto value = [](const std::optional<std::string>& text) {
    return text ? json::Json(utf8(*text)) : json::Json();
  };
  const auto latency = [](const Comparison::Latency& each) {
    return json::Json{{"median_us", in_microseconds(each.median)}, {"p99_us", in_microseconds(each.p99)}};
  };
  json::Json document{{"tuned", report.tuned},
                      {"target", utf8(report.target)},
                      {"summary", report.summary},
                      {"settings", json::Json::array()},
                      {"measurements", json::Json::array()}};
  for (const Setting& each : report.settings) {
    document["settings"].push_back({{"group", each.group},
                                    {"name", utf8(each.name)},
                                    {"state", state_name(each)},
                                    {"path", utf8(each.location.path)},
                                    {"current", value(each.current)},
                                    {"wanted", value(each.wanted)},
                                    {"reason", each.reason},
                                    {"effect", each.effect},
                                    {"needs_reboot", needs_reboot(each)},
                                    {"note", utf8(each.note)}});
  }
  for (const Comparison& each : report.measurements) {
    document["measurements"].push_back({{"group", each.group},
                                        {"probe", each.probe},
                                        {"without", latency(each.without)},
                                        {"with", latency(each.with)},
                                        {"verdict", each.verdict}});
  }
  return json::text_of(document) + "\n";
}

std::string count_states(const Settings& settings) {
  std::vector<std::string> counts;
  for (const std::string_view name : kStateNames) {
    const auto count = std::ranges::count(settings, name, state_name);
    if (count > 0 && name != "info" && name != "advice")
      counts.push_back(fmt::format("{} {}", count, name == "change" ? "to change" : name));
  }
  return counts.empty() ? "No settings were affected."
                        : fmt::format("Settings: {}.", fmt::join(counts, ", "));
}

}  // namespace esc::host
