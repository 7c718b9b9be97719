// The interface through which NodeStatus reports facts about the process, which a broker cannot read itself.
// All cores of a node share one instance.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "esc/base/ids.h"
#include "esc/flight/report.h"
#include "esc/wire/api/node_status.h"

namespace esc::broker {

class ProcessInspector {
 public:
  virtual ~ProcessInspector() = default;
  // Sets the fields for CPU, memory and the console's address. Any core may call it.
  virtual void describe_process(wire::NodeStatusResponse& response) const = 0;
  // Returns the placement and CPU time of a core. Only that core may call it.
  [[nodiscard]] virtual wire::NodeStatusResponse::Core describe_core(CoreId core) const = 0;
  // Renders one of wire::status_section::kDocuments. This is too slow for a data core. `nodes` has the ids of
  // the cluster's nodes.
  [[nodiscard]] virtual std::string document(std::int32_t section,
                                             std::span<const std::int32_t> nodes) const = 0;

  // Returns false if too many reports are pending. Otherwise, one call of slow_requests() must follow. Any
  // core may call it.
  [[nodiscard]] virtual bool reserve_report() const = 0;
  // A data core must not call the following functions. See esc/flight/recorder.h.
  [[nodiscard]] virtual flight::Report slow_requests(const flight::Query& query) const = 0;
  [[nodiscard]] virtual std::vector<flight::BudgetUse> budgets() const = 0;
  virtual void set_budgets(std::vector<flight::BudgetUse> budgets) const = 0;
};

}  // namespace esc::broker
