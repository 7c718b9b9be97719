#include "tune.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iterator>

#include "data_directory.h"
#include "esc/host/tuner.h"
#include "esc/host/tuning_report.h"
#include "tuning_target.h"

namespace esc::app {
namespace {

using host::SettingState;

constexpr int kTuneFailed = 1;
constexpr int kTuneMisconfigured = 2;
constexpr int kTuneDrifted = 10;
constexpr const char* kPackagedConfig = "/etc/escd/escd.toml";
constexpr unsigned kIrqbalanceSeconds = 12;  // its interval of ten seconds, and the time for its restart

void print_notice(const std::string& text) {
  std::fprintf(stderr, "escd: %s\n", text.c_str());
}

bool others_can_change(const std::filesystem::path& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0) return false;
  if (info.st_uid != 0 && info.st_uid != ::geteuid()) return true;
  if (S_ISLNK(info.st_mode) || (S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0)) return false;
  return (info.st_mode & S_IWOTH) != 0 || ((info.st_mode & S_IWGRP) != 0 && info.st_gid != ::getegid());
}

// A user who can change the configuration decides what root does at the next boot, including the kernel
// parameters.
Status require_protected(const host::Machine& machine, const std::string& file) {
  std::error_code error;
  for (auto at : {std::filesystem::absolute(file, error), std::filesystem::canonical(file, error)}) {
    for (; at.has_relative_path() && at.string().starts_with(machine.root() + "/"); at = at.parent_path()) {
      if (others_can_change(at))
        return fail(Errc::invalid_argument,
                    fmt::format("root tunes the host from {} at each boot, but another user can change {}; "
                                "let only root own and write it, or move the file to /etc/escd",
                                file, at.string()));
    }
  }
  return {};
}

class TuneCommand {
 public:
  TuneCommand(const CommandLine& line, host::Machine machine)
      : arguments_(line.tune), sources_(line.sources), machine_(std::move(machine)) {}

  [[nodiscard]] Status run();

  host::TuningReport report;
  int exit_code = 0;

 private:
  [[nodiscard]] Status open_journal();
  [[nodiscard]] Status load_target();
  void plan();
  [[nodiscard]] Status apply();
  [[nodiscard]] Status verify();
  [[nodiscard]] Status undo();
  void status();
  void report_changes(host::Settings results, const std::string& on_success);
  [[nodiscard]] bool is(std::string_view command) const { return arguments_.command == command; }

  const TuneArguments& arguments_;
  ConfigSources sources_;
  const host::Machine machine_;
  io::Descriptor lock_;
  host::Journal journal_;
  Config config_;
  host::TuningTarget target_;
};

Status TuneCommand::open_journal() {
  if (!is("plan") && !is("status")) {
    if (machine_.root().empty() && ::geteuid() != 0)
      return fail(Errc::unsupported, "tune " + arguments_.command + " needs root; run it with sudo");
    auto lock =
        host::lock_journal(machine_, [] { print_notice("waiting for another tune command to finish"); });
    if (!lock) return std::unexpected(lock.error());
    lock_ = std::move(*lock);
  }
  const auto journal = host::load_journal(machine_);
  if (!journal) return std::unexpected(journal.error());
  report.tuned = journal->has_value();
  journal_ = journal->value_or(host::Journal());
  return {};
}

Status TuneCommand::load_target() {
  const auto names_data = [](const ConfigSources& sources) {
    return sources.config_file || std::ranges::count(sources.overrides, "data_dir", &Override::key) > 0;
  };
  if (!names_data(sources_)) {
    ConfigSources base = decode_tuning_sources(journal_.options.configuration);
    if (!names_data(base) && machine_.exists(kPackagedConfig))
      base.config_file = machine_.root() + kPackagedConfig;
    sources_.config_file = base.config_file;
    std::erase_if(base.overrides, [this](const Override& old) {
      return (old.key == "profile" && sources_.profile) ||
             std::ranges::count(sources_.overrides, old.key, &Override::key) > 0;
    });
    sources_.overrides.insert(sources_.overrides.begin(), base.overrides.begin(), base.overrides.end());
  }
  if (is("apply") && sources_.config_file) {
    if (Status safe = require_protected(machine_, *sources_.config_file); !safe) return safe;
  }
  sources_.only_for_tuning = true;
  auto config = load_config(sources_);
  if (!config) return std::unexpected(config.error());
  config_ = std::move(*config);
  if (is("apply") && names_profile_file(config_.profile)) {
    if (Status safe = require_protected(machine_, config_.profile); !safe) return safe;
  }
  topo::take_isolated_cpus();
  const auto topology = topo::read_topology({.data_dir = config_.data_dir,
                                             .wal_dir = config_.wal_dir,
                                             .listen_host = config_.kafka.listen.host,
                                             .root = machine_.root(),
                                             .cpus_from_root = !machine_.root().empty()});
  if (!topology) return std::unexpected(topology.error());
  if (!topology->allowed().contains_all(topology->online))
    print_notice(
        fmt::format("this command may use only CPU {} of {}, and plans as if the node had the same limit",
                    topology->allowed().to_string(), topology->online.to_string()));
  const auto placement = topo::plan_placement(*topology, placement_request(config_));
  if (!placement) return std::unexpected(placement.error());
  target_ = tuning_target(config_, *topology, *placement);
  report.target =
      fmt::format("The node{} has the profile {}, data cores on CPU {}, and other threads on CPU {}.",
                  sources_.config_file ? " in " + *sources_.config_file : "", config_.profile,
                  placement->data_cpus.to_string(), placement->housekeeping_cpus.to_string());
  return {};
}

void TuneCommand::plan() {
  report.settings = host::preview_tuning(machine_, target_, journal_);
  std::ranges::move(host::report_fixed_settings(machine_, target_), std::back_inserter(report.settings));
  report.summary = host::count_states(report.settings);
  if (std::ranges::count(report.settings, SettingState::change, &host::Setting::state) > 0)
    report.summary += " To make the changes, run sudo escd tune apply with the same options.";
}

void TuneCommand::report_changes(host::Settings results, const std::string& on_success) {
  if (std::ranges::count(results, SettingState::failed, &host::Setting::state) > 0) exit_code = kTuneFailed;
  report.tuned = machine_.exists(host::kJournalFile);
  report.summary =
      host::count_states(results) + " " +
      (exit_code == 0 ? on_success
                      : "The journal keeps the old values. Fix the failures, and run the command again.");
  std::erase_if(results, [this](const host::Setting& each) {
    const bool requested = each.wanted || (arguments_.boot && each.name == "kernel parameters");
    return each.state == SettingState::ok ||
           ((each.state == SettingState::skipped || each.state == SettingState::unavailable) && !requested);
  });
  report.settings = std::move(results);
}

Status TuneCommand::apply() {
  journal_.options.configuration = encode_tuning_sources(sources_);
  // At boot, the check would delay the node, which reports drift itself.
  const bool checks_irqbalance = !arguments_.repeat && host::irqbalance_runs(machine_);
  auto results = host::apply_tuning(machine_, target_, journal_);
  if (!results) return std::unexpected(results.error());
  const auto wait = [] {
    print_notice(fmt::format("waiting {} seconds to check that irqbalance obeys", kIrqbalanceSeconds));
    ::sleep(kIrqbalanceSeconds);
  };
  if (checks_irqbalance) host::check_irqbalance(machine_, target_, journal_, wait, *results);
  report_changes(std::move(*results), "To restore the old values, run sudo escd tune undo.");
  return {};
}

Status TuneCommand::verify() {
  if (!config_.data_dir.empty() && DataDirectory::is_in_use(config_))
    return fail(
        Errc::busy,
        "the node is running, so it and the measurements would disturb each other; stop the node first");
  auto results = host::verify_tuning(
      machine_, target_, journal_, arguments_.without,
      [](std::string_view group) { print_notice(fmt::format("measuring the group {}", group)); });
  if (!results) return std::unexpected(results.error());
  report.measurements = std::move(*results);
  report.summary = report.measurements.empty()
                       ? "No group has a change that is in effect and can be measured. See escd tune status."
                       : "The tuning is in effect again. To leave a group out, add --without GROUP to your "
                         "last escd tune apply command.";
  return {};
}

Status TuneCommand::undo() {
  auto results = host::undo_tuning(machine_, journal_);
  if (!results) return std::unexpected(results.error());
  report_changes(std::move(*results), "This host is no longer tuned.");
  return {};
}

void TuneCommand::status() {
  report.settings = host::find_drift(machine_, target_, journal_);
  const std::size_t count = report.settings.size();
  exit_code = count > 0 || journal_.undoing ? kTuneDrifted : 0;
  if (journal_.undoing) {
    report.summary = "An undo did not finish. Run sudo escd tune undo again.";
  } else if (count > 0) {
    report.summary = fmt::format(
        "{} setting{} from the plan. {}Run sudo escd tune apply --repeat.", count,
        count == 1 ? " differs" : "s differ",
        journal_.boot_id == machine_.boot_id() ? "" : "escd-tune.service has not run since the last boot. ");
  } else {
    report.summary = "This host is tuned, and no setting differs from the plan.";
  }
  for (const host::Setting& each : host::plan_tuning(machine_, target_, journal_)) {
    if (each.state == SettingState::advice) report.settings.push_back(each);
  }
}

Status TuneCommand::run() {
  if (Status opened = open_journal(); !opened) return opened;
  if (is("plan") || (is("apply") && !arguments_.repeat)) {
    journal_.options.without = arguments_.without;
    journal_.options.boot = arguments_.boot;
  } else if (!report.tuned) {
    if (is("verify")) return fail(Errc::not_found, "this host is not tuned; run sudo escd tune apply first");
    report.summary = "This host is not tuned. To see the proposed settings, run escd tune plan.";
    return {};
  }
  if (is("undo") || (arguments_.repeat && journal_.undoing)) return undo();
  if (Status loaded = load_target(); !loaded) {
    exit_code = kTuneMisconfigured;
    return loaded;
  }
  if (is("apply")) return apply();
  if (is("verify")) return verify();
  if (is("plan")) plan();
  if (is("status")) status();
  return {};
}

}  // namespace

int run_tune(const CommandLine& command) {
  std::error_code error;
  const std::string root =
      command.tune.root.empty() ? "" : std::filesystem::canonical(command.tune.root, error).string();
  if (error || root == "/") {
    print_notice("--root must name a copy; to tune this machine, omit the option");
    return kTuneMisconfigured;
  }
  const host::Machine machine = root.empty() ? host::Machine::local() : host::Machine::copy(root);
  if (machine.boot_id().empty() || !machine.exists("/sys/devices/system/cpu")) {
    print_notice(fmt::format(
        "{0}/proc/sys/kernel/random/boot_id or {0}/sys/devices/system/cpu is missing; {1} /proc and /sys",
        root, root.empty() ? "mount" : "--root needs a copy of"));
    return kTuneMisconfigured;
  }
  TuneCommand tune(command, machine);
  if (const Status status = tune.run(); !status) {
    print_notice(status.error().message);
    return std::max(tune.exit_code, kTuneFailed);
  }
  std::fputs(
      (command.json ? host::format_report_json(tune.report) : host::format_report(tune.report)).c_str(),
      stdout);
  return tune.exit_code;
}

}  // namespace esc::app
