// Sends this node's report to every other node, keeps their reports, and tells every core which leaders they
// name.
//
//   CoreReporter of each core -> ReportExchange --kServiceNodeReport--> ReportExchange -> RaftGroupTable
//
// Threading: the controller's core.
#pragma once

#include <map>
#include <vector>

#include "../core/service_router.h"
#include "esc/catalog/moves.h"
#include "node_reports.h"

namespace esc::broker {

// One core's part of the node report.
struct CoreReport {
  std::uint8_t load_percent = 0;
  std::vector<catalog::ReportedReplica> replicas;
  std::vector<catalog::LedGroup> led;
};

struct CoreReportCall : Call, RouterOwned {
  CoreReport report;
  bool changed = false;  // more than the measurements have changed, so the other nodes need a report now
};

class ReportExchange {
 public:
  static constexpr Nanos kInterval = kSecond;

  ReportExchange(CoreContext& context, ServiceRouter& services)
      : context_(context), services_(services), reports_(context.options().injected_bug) {}

  void on_core_report(CoreReportCall& call);
  // Handles kServiceNodeReport.
  void on_report(NodeId from, ByteView payload);
  // `catalog_term` is catalog::FeedStatus::term.
  void do_work(Nanos now, Term catalog_term);

  [[nodiscard]] const NodeReports& reports() const { return reports_; }
  [[nodiscard]] catalog::ClusterReports cluster_reports() const;

 private:
  void publish_leaders();
  void send_reports(Nanos now);
  [[nodiscard]] catalog::NodeReport own_report() const;

  CoreContext& context_;
  ServiceRouter& services_;
  std::vector<CoreReport> cores_;
  NodeReports reports_;
  // The nodes that have been sent the current report, with their links at that time.
  std::map<NodeId, LinkSet> informed_;
  std::uint32_t published_groups_ = 0;  // the size of the RaftGroupTable at the last publish_leaders()
  Term catalog_term_;
  Nanos next_look_ = 0;
  Nanos next_report_ = 0;
};

}  // namespace esc::broker
