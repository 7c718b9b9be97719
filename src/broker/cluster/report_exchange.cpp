#include "report_exchange.h"

#include <utility>

#include "../core/every_core.h"
#include "esc/io/disk_report.h"
#include "esc/peer/services.h"

namespace esc::broker {

void ReportExchange::on_core_report(CoreReportCall& call) {
  cores_.resize(context_.router().cores());
  cores_[call.origin.value()] = std::move(call.report);
  if (call.urgency == CoreReportCall::Urgency::all_nodes) next_report_ = 0;
  if (call.urgency != CoreReportCall::Urgency::none) {
    informed_.erase(context_.cluster().group(catalog::kCatalogGroup).leader);
    next_look_ = 0;
    publish_catalogs();
  }
  context_.router().reply(call);
}

void ReportExchange::on_report(NodeId from, ByteView payload) {
  std::optional<catalog::NodeReport> report = catalog::decode_node_report(payload);
  if (!report) return;
  if (reports_.take(from, *std::move(report), context_.env().clock.now())) publish_leaders();
  publish_catalogs();
}

void ReportExchange::do_work(Nanos now, Term catalog_term) {
  constexpr Nanos kLookInterval = 10 * kMillisecond;
  const Fence fence = context_.cluster().catalog().fence();
  if (std::exchange(catalog_fence_, fence) != fence) next_look_ = next_report_ = 0;
  if (now < next_look_) return;
  next_look_ = now + kLookInterval;
  catalog_term_ = catalog_term;
  const bool expired = reports_.expire(now, [this](NodeId node) { return services_.linked(node); });
  // A report may name a Raft group before this node's table has it.
  if (expired || published_groups_ != context_.router().group_table().size()) publish_leaders();
  if (context_.options().nodes.size() < 2) return;
  if (lease_.look(context_.env().clock.since_boot(), context_.lease_until())) next_report_ = 0;
  context_.metrics().cleanup_paused.set(lease_.state() == LeaseState::lost ? 1 : 0);
  if (now >= next_report_) {
    next_report_ = now + kInterval;
    informed_.clear();
    publish_catalogs();
  }
  if (!cores_.empty()) send_reports();
}

void ReportExchange::publish_catalogs() {
  const auto is_low = [](const catalog::ReportedDisk& disk) {
    return disk.free_bytes < disk.total_bytes / 10;
  };
  std::vector<replica::CatalogState::Node> states;
  fences_.assign(context_.cluster().group_count(), Fence(0));
  const auto add = [&](NodeId node, const catalog::NodeReport& report) {
    states.push_back({node, report.catalog_fence, report.lease, is_low(report.data_disk)});
    for (const catalog::ReportedReplica& replica : report.replicas) {
      if (const std::uint32_t id = replica.group.value(); id < fences_.size())
        fences_[id] = std::max(fences_[id], replica.fence);
    }
  };
  add(context_.options().node, own_report());
  for (const auto& [node, received] : reports_.all()) add(node, received.report);
  if (states == node_states_) return;
  node_states_ = states;
  notify_every_core(context_.router(),
                    [states = std::move(states)](CoreContext& target) { target.set_node_states(states); });
}

// A Raft group without a reported leader keeps its last term, so that its leader epoch does not decrease.
void ReportExchange::publish_leaders() {
  context_.metrics().node_reports.set(static_cast<std::int64_t>(reports_.size()));
  const RaftGroupTable& table = context_.router().group_table();
  published_groups_ = table.size();
  std::vector<KnownLeader> leaders = reports_.leaders(published_groups_, context_.options().node);
  std::vector<std::pair<RaftGroupId, KnownLeader>> changed;
  for (RaftGroupId id(0); id.value() < leaders.size(); ++id) {
    KnownLeader& leader = leaders[id.value()];
    if (leader.leader == NodeId(0)) leader.term = table.reported(id).term;
    if (leader != table.reported(id)) changed.emplace_back(id, std::move(leader));
  }
  if (changed.empty()) return;
  notify_every_core<ServiceRouter>(context_.router(), [changed = std::move(changed)](ServiceRouter& target) {
    for (const auto& [id, leader] : changed) target.set_reported_leader(id, leader);
  });
}

// A node also gets the report again when one of its links comes up or fails.
void ReportExchange::send_reports() {
  std::vector<std::byte> payload;
  for (const NodeView& view : context_.cluster().nodes()) {
    const NodeId node = view.record.node;
    const LinkSet links = services_.links_to(node);
    if (std::exchange(informed_[node], links) == links || links.empty()) continue;
    if (payload.empty()) payload = catalog::encode_node_report(own_report());
    services_.rpc().notify({catalog::kCatalogGroup, node}, {.kind = peer::kServiceNodeReport}, payload);
  }
}

catalog::ClusterReports ReportExchange::cluster_reports() const {
  catalog::ClusterReports all{{context_.options().node, own_report()}};
  for (const NodeView& node : context_.cluster().nodes()) {
    if (const catalog::NodeReport* const report = reports_.of(node.record.node))
      all.emplace(node.record.node, *report);
  }
  return all;
}

catalog::NodeReport ReportExchange::own_report() const {
  const io::DiskSpaces disks = io::report_disk(context_.env().disk).space;
  catalog::NodeReport report{.wall_ms = context_.env().clock.wall_ms(),
                             .data_disk = {disks.data.total_bytes, disks.data.free_bytes},
                             .wal_disk = {disks.log.total_bytes, disks.log.free_bytes},
                             .file_factor = context_.static_options().replication_factor,
                             .lease = lease_.state(),
                             .file_values = context_.file_values()};
  const ClusterView& cluster = context_.cluster();
  const bool always_offers = cluster.level() >= kLevelOfFences &&
                             context_.options().injected_bug != InjectedBug::catalog_not_relayed;
  if (cluster.current() && (always_offers || !cluster.catalog().placements().empty())) {
    report.catalog_index = cluster.catalog().applied();
    report.catalog_term = catalog_term_;
    report.catalog_fence = cluster.catalog().fence();
  }
  for (const CoreReport& core : cores_) {
    report.load_percent.push_back(core.load_percent);
    report.replicas.insert(report.replicas.end(), core.replicas.begin(), core.replicas.end());
    report.led.insert(report.led.end(), core.led.begin(), core.led.end());
  }
  return report;
}

}  // namespace esc::broker
