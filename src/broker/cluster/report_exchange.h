// Sends this node's report to every other node, keeps their reports, and tells every core which leaders they
// name and how current their catalogs are.
//
//   CoreReporter of each core -> ReportExchange --kServiceNodeReport--> ReportExchange -> RaftGroupTable
//
// Threading: the controller's core.
#pragma once

#include <map>
#include <vector>

#include "../core/service_router.h"
#include "esc/catalog/moves.h"
#include "lease_watch.h"
#include "node_reports.h"

namespace esc::broker {

// One core's part of the node report.
struct CoreReport {
  std::uint8_t load_percent = 0;
  std::vector<catalog::ReportedReplica> replicas;
  std::vector<catalog::LedGroup> led;
};

struct CoreReportCall : Call, RouterOwned {
  // The nodes that need a report now, because more than the measurements have changed.
  enum class Urgency : std::uint8_t { none, controller, all_nodes };

  CoreReport report;
  Urgency urgency = Urgency::none;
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
  // See controller::Host::fences.
  [[nodiscard]] const std::vector<Fence>& fences() const { return fences_; }

 private:
  void publish_leaders();
  void publish_catalogs();
  void send_reports();
  [[nodiscard]] catalog::NodeReport own_report() const;

  CoreContext& context_;
  ServiceRouter& services_;
  std::vector<CoreReport> cores_;
  NodeReports reports_;
  // The nodes that have been sent the current report, with their links at that time.
  std::map<NodeId, LinkSet> informed_;
  std::uint32_t published_groups_ = 0;  // the size of the RaftGroupTable at the last publish_leaders()
  Term catalog_term_;
  Fence catalog_fence_;  // at the last look
  LeaseWatch lease_;
  std::vector<Fence> fences_;
  std::vector<replica::CatalogState::Node> node_states_;  // as last published
  Nanos next_look_ = 0;
  Nanos next_report_ = 0;
};

}  // namespace esc::broker
