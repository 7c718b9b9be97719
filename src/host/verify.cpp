#include "esc/host/verify.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include <algorithm>

#include "esc/host/tuner.h"
#include "probes.h"

namespace esc::host {
namespace {

constexpr int kVerifyRounds = 10;  // by chance, all rounds agree in 1 of 512 comparisons
constexpr Nanos kMeasurablePercent = 5;
constexpr std::array kStopSignals = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

Comparison::Latency latency_of(const Rounds& rounds) {
  Samples all;
  for (const Samples& round : rounds) all.insert(all.end(), round.begin(), round.end());
  std::ranges::sort(all);
  return {.median = all[all.size() / 2], .p99 = all[all.size() * 99 / 100]};
}

// Tries every entry, and returns the first error.
Status switch_entries(const Machine& machine, const std::vector<JournalEntry>& entries, bool tuned) {
  Status result;
  for (const JournalEntry& entry : entries) {
    if (!machine.read(entry.location)) continue;
    const Status status = set_value(machine, entry.location, tuned ? entry.applied : entry.original);
    if (result && !status)
      result =
          fail(status.error().code, entry.name + ": " + status.error().message + "; run escd tune status");
  }
  return result;
}

// Defers the signals that would end the process until its destruction.
class DeferredSignals {
 public:
  DeferredSignals() {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : kStopSignals) {
      if (struct sigaction action{};
          ::sigaction(signal, nullptr, &action) == 0 && action.sa_handler != SIG_IGN)
        sigaddset(&signals, signal);
    }
    ::pthread_sigmask(SIG_BLOCK, &signals, &before_);
  }
  ~DeferredSignals() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  DeferredSignals(const DeferredSignals&) = delete;
  DeferredSignals& operator=(const DeferredSignals&) = delete;

  [[nodiscard]] static bool pending() {
    sigset_t signals;
    ::sigpending(&signals);
    return std::ranges::any_of(kStopSignals, [&](int signal) { return sigismember(&signals, signal) == 1; });
  }

 private:
  sigset_t before_{};
};

// Runs `work`, and then sets the entries to their applied values. If SIGKILL or a crash ends this process, a
// child process sets them. The child shares the lock of the journal, so other commands wait for it.
Status with_restore(const Machine& machine, const std::vector<JournalEntry>& entries,
                    const std::function<Status()>& work) {
  const DeferredSignals deferred;
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return std::unexpected(system_error("cannot create a pipe"));
  const io::Descriptor reader(ends[0]);
  io::Descriptor writer(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return std::unexpected(system_error("cannot start a process"));
  if (child == 0) {
    writer = io::Descriptor();
    char byte = 0;
    ::_exit(::read(reader.get(), &byte, 1) == 0 && switch_entries(machine, entries, true) ? 0 : 1);
  }
  ::setpgid(child, child);  // a signal to this process group must not reach the child
  const Status worked = work();
  const Status restored = switch_entries(machine, entries, true);
  writer = io::Descriptor();
  ::waitpid(child, nullptr, 0);
  return restored ? worked : restored;
}

Status compare_group(const Machine& machine, const Probes& probes, const std::vector<JournalEntry>& entries,
                     std::vector<Comparison>& results) {
  std::array<Rounds, kProbeNames.size()> without;
  std::array<Rounds, kProbeNames.size()> with;
  for (int round = 0; round < kVerifyRounds; ++round) {
    for (const bool tuned : {round % 2 == 1, round % 2 == 0}) {  // the alternating order cancels trends
      if (Status status = switch_entries(machine, entries, tuned); !status) return status;
      for (std::size_t probe = 0; probe < kProbeNames.size(); ++probe) {
        if (DeferredSignals::pending()) return fail(Errc::closed, "a signal interrupted the measurement");
        auto samples = probes.measure(probe);
        if (!samples) return std::unexpected(samples.error());
        (tuned ? with : without)[probe].push_back(std::move(*samples));
      }
    }
  }
  for (std::size_t probe = 0; probe < kProbeNames.size(); ++probe) {
    Comparison& result = results.emplace_back(compare_rounds(without[probe], with[probe]));
    result.group = entries.front().group;
    result.probe = kProbeNames[probe];
  }
  return {};
}

}  // namespace

Comparison compare_rounds(const Rounds& without, const Rounds& with) {
  Comparison result{.without = latency_of(without), .with = latency_of(with)};
  const Nanos margin = result.without.median * kMeasurablePercent / 100;
  bool better = result.with.median <= result.without.median - margin;
  bool worse = result.with.median >= result.without.median + margin;
  for (std::size_t round = 0; round < with.size(); ++round) {
    const Nanos gain = latency_of({without[round]}).median - latency_of({with[round]}).median;
    better = better && gain > 0;
    worse = worse && gain < 0;
  }
  result.verdict = better ? "better" : worse ? "worse" : "no measurable difference";
  return result;
}

Result<std::vector<Comparison>> verify_tuning(const Machine& machine, const TuningTarget& target,
                                              const Journal& journal, const std::vector<std::string>& without,
                                              const std::function<void(std::string_view)>& on_group) {
  const auto probes = Probes::open(target);
  if (!probes) return std::unexpected(probes.error());
  std::vector<Comparison> results;
  for (const std::string_view group : kSettingGroups) {
    std::vector<JournalEntry> entries = journal.entries;
    // Only files in /sys and /proc are switched. The other kinds reset a link, remount, or restart a service.
    std::erase_if(entries, [&](const JournalEntry& entry) {
      return entry.group != group || !entry.location.is_kernel_file() ||
             machine.read(entry.location) != entry.applied;
    });
    if (entries.empty() || std::ranges::count(without, group) > 0) continue;
    on_group(group);
    const Status status =
        with_restore(machine, entries, [&] { return compare_group(machine, *probes, entries, results); });
    if (!status) return std::unexpected(status.error());
  }
  return results;
}

}  // namespace esc::host
