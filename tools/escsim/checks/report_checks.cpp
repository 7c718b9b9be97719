#include "report_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/catalog/node_report.h"

namespace esc::escsim {
namespace {

bool describes_leader(const catalog::LedGroup& led, const replica::RaftGroup& group) {
  const raft::Configuration& members = group.core().configuration();
  const auto is_member = [&](const catalog::ReportedMember& member) {
    return member.voter == members.is_voter(member.node) &&
           member.incarnation == members.incarnation_of(member.node).value();
  };
  return group.leading() && led.term == group.term() &&
         led.configuration_index == group.core().configurations().current_index() &&
         led.members.size() == members.voters.size() + members.learners.size() &&
         std::ranges::all_of(led.members, is_member);
}

bool describes_node(const catalog::NodeReport& report, const Host& sender) {
  const broker::ClusterView& cluster = sender.shards().front()->broker().context().cluster();
  for (RaftGroupId id(0); id.value() < cluster.group_count(); ++id) {
    const replica::RaftGroup* const group = sender.group(id);
    const auto replica = std::ranges::find(report.replicas, id, &catalog::ReportedReplica::group);
    if (!sender.is_placed(id) && replica == report.replicas.end()) continue;
    if (group == nullptr || replica == report.replicas.end() ||
        replica->incarnation != group->incarnation().value() || replica->core != cluster.group(id).core)
      return false;
    const auto led = std::ranges::find(report.led, id, &catalog::LedGroup::group);
    if (led == report.led.end()
            ? group->leading()
            : !describes_leader(*led, *group) || led->catalog_index != cluster.catalog().applied())
      return false;
  }
  return true;
}

// Returns true if every core of the host has the leader and the in-sync replicas from the report.
bool has_published(const Host& host, NodeId sender, const catalog::LedGroup& led) {
  return std::ranges::all_of(host.shards(), [&](const auto& shard) {
    const broker::RaftGroupTable& table = shard->broker().context().router().group_table();
    return led.group.value() < table.size() && table.reported(led.group).leader == sender &&
           table[led.group].in_sync == led.in_sync;
  });
}

}  // namespace

std::string wrong_reported_leader(const Host& host, const World& world) {
  if (!host.running()) return {};
  const broker::Broker& broker = host.shards().front()->broker();
  const broker::RaftGroupTable& table = broker.context().router().group_table();
  for (NodeId sender(1); sender.value() <= world.scenario.nodes; ++sender) {
    const catalog::NodeReport* const report = broker.report_of(sender);
    if (report == nullptr) continue;
    for (const catalog::LedGroup& led : report->led) {
      const auto elected = world.model.leaders().find({led.group, led.term});
      if (elected == world.model.leaders().end() || elected->second.first != sender)
        return fmt::format("node {} reports term {} of Raft group {}, in which it did not lead",
                           sender.value(), led.term.value(), led.group.value());
      if (led.group.value() >= table.size()) continue;
      const broker::KnownLeader& chosen = table.reported(led.group);
      if (chosen.leader != NodeId(0) && chosen.term < led.term)
        return fmt::format("{}: Raft group {} has the leader of term {} despite a report of term {}",
                           host.name(), led.group.value(), chosen.term.value(), led.term.value());
    }
  }
  return {};
}

std::string outdated_report(const std::vector<std::unique_ptr<Host>>& hosts) {
  for (const auto& host : hosts) {
    broker::Broker& broker = host->shards().front()->broker();
    if (broker.context().metrics().node_links.value() + 1 != std::ssize(hosts))
      return host->name() + " lacks a node link";
    for (const auto& sender : hosts) {
      if (sender == host) continue;
      const catalog::NodeReport* const report = broker.report_of(sender->node());
      const auto published = [&](const auto& led) { return has_published(*host, sender->node(), led); };
      if (report == nullptr || !describes_node(*report, *sender) ||
          !std::ranges::all_of(report->led, published))
        return host->name() + " has no current report of " + sender->name();
    }
  }
  return {};
}

}  // namespace esc::escsim
