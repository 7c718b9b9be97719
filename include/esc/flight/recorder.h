// The flight recorder of a node. One thread samples the scheduler and finds the cause of each slow request.
// Another thread saves the results, so that a stalled disk does not interrupt the sampling.
//
// Threading: any thread except a data core may call the functions, which take locks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/flight/core_recorder.h"
#include "esc/flight/report.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"

namespace esc::flight {

struct RecorderOptions {
  NodeId node;
  std::uint32_t cores = 1;
  std::string directory;
  std::function<void(const char* name)> prepare_thread = [](const char*) {};
};

class Recorder {
 public:
  Recorder(RecorderOptions options, obs::LogSource log, obs::Scope& metrics);
  // Saves what is unsaved. The data cores must have stopped.
  ~Recorder();
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  [[nodiscard]] CoreRecorder& core(CoreId id);
  // A data core's thread calls this before it starts to work. `cpu` is set if the thread is pinned.
  void watch_this_thread(CoreId id, std::optional<std::uint32_t> cpu);

  // Reads the recorder's files, which takes up to a few tenths of a second for a day.
  [[nodiscard]] Report report(const Query& query) const;

  // Names the budgets that budgets() and the metrics show. Only `topic` and `limit` are used.
  void set_budgets(std::vector<BudgetUse> budgets);
  // Reads no file.
  [[nodiscard]] std::vector<BudgetUse> budgets() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace esc::flight
