// Reports the process's resource usage and diagnostic documents to the brokers, for NodeStatus.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "esc/broker/process_inspector.h"
#include "esc/flight/recorder.h"
#include "esc/obs/recent_log.h"
#include "esc/ops/history.h"
#include "esc/ops/http_server.h"
#include "esc/topo/placement.h"

namespace esc::app {

class NodeInspector final : public broker::ProcessInspector {
 public:
  // The referenced objects outlive the inspector.
  struct Sources {
    const topo::Plan& plan;
    const obs::RecentLog& log;
    flight::Recorder& recorder;
    std::function<ops::HttpResponse()> metrics_page;
    std::shared_ptr<const ops::History> history;  // null if HTTP is disabled
    std::uint64_t cgroup_memory_bytes;
    std::string console_listen;
    bool console_tls;
    bool uses_epoll;
  };
  explicit NodeInspector(Sources sources);
  ~NodeInspector() override;
  NodeInspector(const NodeInspector&) = delete;
  NodeInspector& operator=(const NodeInspector&) = delete;

  void describe_process(wire::NodeStatusResponse& response) const override;
  [[nodiscard]] wire::NodeStatusResponse::Core describe_core(CoreId core) const override;
  [[nodiscard]] std::string document(std::int32_t section,
                                     std::span<const std::int32_t> nodes) const override;
  [[nodiscard]] bool reserve_report() const override;
  [[nodiscard]] flight::Report slow_requests(const flight::Query& query) const override;
  [[nodiscard]] std::vector<flight::BudgetUse> budgets() const override;
  void set_budgets(std::vector<flight::BudgetUse> budgets) const override;

 private:
  const Sources sources_;
  const int statm_;  // /proc/self/statm stays open, so that a data core reads it with one system call
  const std::int64_t memory_limit_bytes_;
  mutable std::atomic<std::uint32_t> pending_reports_{0};
};

}  // namespace esc::app
