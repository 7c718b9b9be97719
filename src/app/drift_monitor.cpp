#include "drift_monitor.h"

#include <fmt/format.h>

#include <chrono>
#include <condition_variable>
#include <mutex>

#include "esc/host/tuner.h"

namespace esc::app {

DriftMonitor::DriftMonitor(host::TuningTarget target, obs::Scope& metrics, obs::LogSource& log,
                           const std::function<void()>& prepare_thread)
    : target_(std::move(target)),
      tuned_(metrics.gauge("esc_host_tuned", "1 if escd tune has been applied to this host.")),
      drift_(metrics.gauge("esc_host_tuning_drift",
                           "Number of host settings that differ from the tuning plan.")) {
  if (const std::string cause = update(); !cause.empty())
    log.warn("host_tuning_drift",
             {{"cause", cause}, {"fix", "run escd tune status, and then sudo escd tune apply --repeat"}});
  thread_ = std::jthread([this, prepare_thread](const std::stop_token& stop) {
    prepare_thread();
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any timer;
    while (!timer.wait_for(lock, stop, std::chrono::minutes(1), [&stop] { return stop.stop_requested(); }))
      update();
  });
}

std::string DriftMonitor::update() {
  const host::Machine machine = host::Machine::local();
  const auto journal = host::load_journal(machine);
  tuned_.set(!journal || journal->has_value() ? 1 : 0);
  if (!journal) {
    drift_.set(1);
    return journal.error().message;
  }
  const host::Settings drift =
      journal->has_value() ? host::find_drift(machine, target_, **journal) : host::Settings();
  drift_.set(std::ssize(drift));
  if (drift.empty()) return {};
  return fmt::format("the host differs from the tuning plan in {}{}", drift.front().name,
                     drift.size() == 1 ? "" : fmt::format(" and {} more", drift.size() - 1));
}

}  // namespace esc::app
