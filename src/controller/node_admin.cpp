#include "node_admin.h"

#include <algorithm>

#include "esc/catalog/placement.h"
#include "esc/catalog/planner.h"
#include "esc/catalog/replication_factor.h"
#include "esc/raft/core.h"

namespace esc::controller {
namespace {

using catalog::command::SetNodes;

constexpr Nanos kCheckInterval = 50 * kMillisecond;
constexpr Nanos kHeardOf = kSecond;  // a connected voter is alive if it responded within this time
constexpr Nanos kSettleInterval = 100 * kMillisecond;

std::string name_of(NodeId node) {
  return "node " + std::to_string(node.value());
}

}  // namespace

NodeAdmin::NodeAdmin(const Host& host, replica::RaftGroup& group, const Upgrade& upgrade)
    : host_(host), group_(group), upgrade_(upgrade), node_addresses_(host.options.own_record()) {}

std::uint32_t NodeAdmin::do_work(Nanos now, const catalog::Catalog& master, Index known) {
  if (!group_.leading() || group_.term() != term_) {
    // An uncommitted proposal may be lost when leadership changes.
    pending_ = Index(0);
    nobody_counts_ = NodeId(0);
    leaving_since_ = Index(0);
    term_ = group_.leading() ? group_.term() : Term(0);
    drain_checked_at_ = Index(0);
    if (!admin_requests_.empty() && admin_requests_.front().index > master.applied()) {
      admin_requests_.front().index = Index(0);
      admin_requests_.front().code = wire::ErrorCode::not_controller;
      admin_requests_.front().message = "the controller has changed; check whether the change was applied";
    }
  }
  const std::uint32_t work = respond(master, known);
  if (group_.leading() && committed(master)) finish_drain(master);
  if (group_.leading() && committed(master)) finish_removal(now, master);
  if (group_.leading() && committed(master)) propose_address_changes(now, master);
  return work;
}

std::uint32_t NodeAdmin::respond(const catalog::Catalog& master, Index known) {
  std::uint32_t work = 0;
  while (!admin_requests_.empty()) {
    NodeChangeRequest& admin_request = admin_requests_.front();
    if (admin_request.index == Index(0) && admin_request.code == wire::ErrorCode::none) {
      if (!committed(master) || !apply_change(admin_request, master)) return work;
    }
    // A deposed leader may have fetched a catalog with a higher index from its successor.
    const bool applied = admin_request.index <= std::min(known, master.applied());
    if (!applied && host_.injected_bug != InjectedBug::nodes_changed_early) return work;
    admin_requests_.pop_front();
    admin_request.complete();
    ++work;
  }
  return work;
}

bool NodeAdmin::apply_change(NodeChangeRequest& admin_request, const catalog::Catalog& master) {
  if (!group_.leading()) {
    admin_request.code = wire::ErrorCode::not_controller;
    admin_request.message = kNotController;
    return true;
  }
  if (host_.options.nodes.size() < 2) {
    admin_request.code = wire::ErrorCode::invalid_request;
    admin_request.message =
        "this node is configured as a single node. To add nodes, write a [cluster] section with cluster.id = "
        "\"" +
        host_.options.cluster_id +
        "\" that lists all nodes, configure the new nodes with cluster.join = true and raft_groups = " +
        std::to_string(host_.options.first_groups()) +
        ", and restart this node (see \"Grow a single node\" in docs/operations.md)";
    return true;
  }
  const NodeList nodes = catalog::nodes_of(master, host_.options);
  if (!admin_request.remove && pins_first(admin_request.record, master, nodes)) return false;
  const catalog::CatalogCommand command = admin_request.remove ? request_remove(admin_request, master, nodes)
                                                               : request_add(admin_request, master, nodes);
  // Commit even an unchanged list, so that a deposed leader cannot report success.
  return admin_request.code != wire::ErrorCode::none || propose(command, admin_request.index);
}

bool NodeAdmin::pins_first(const NodeRecord& added, const catalog::Catalog& master, const NodeList& nodes) {
  if (!reject_add(nodes, added).empty()) return false;
  const auto pin = catalog::pin_before_addition(
      master, host_.options, catalog::groups_in_use(master, host_.options, host_.had_leader), host_.time());
  Index index;
  if (pin) (void)propose(*pin, index);
  return pin.has_value();
}

std::string NodeAdmin::reject_add(const NodeList& nodes, const NodeRecord& added) {
  if (nodes.find(added.node) != nullptr)
    return name_of(added.node) +
           " already exists with different addresses or a different rack. To move it, change cluster.nodes "
           "or node.rack in its configuration file and restart it. To add a new node, use another id";
  if (!usable_address(added.host, added.port) || !usable_address(added.peer_host, added.peer_port))
    return "the client address and the peer address must each have a reachable host and a port";
  const auto same = [](const std::string& a, std::uint16_t p, const std::string& b, std::uint16_t q) {
    return a == b && p == q;
  };
  if (same(added.host, added.port, added.peer_host, added.peer_port))
    return "the client address and the peer address are the same; use different ports";
  for (const NodeRecord& other : nodes.nodes) {
    for (const auto& [host, port] :
         {std::pair(other.host, other.port), std::pair(other.peer_host, other.peer_port)}) {
      if (same(added.host, added.port, host, port) || same(added.peer_host, added.peer_port, host, port))
        return host + ":" + std::to_string(port) + " is already used by " + name_of(other.node);
    }
  }
  return {};
}

catalog::CatalogCommand NodeAdmin::request_add(NodeChangeRequest& admin_request,
                                               const catalog::Catalog& master, NodeList nodes) {
  const auto known = std::ranges::find(nodes.nodes, admin_request.record.node, &NodeRecord::node);
  // The node itself may have reported a rack since it was added.
  if (known != nodes.nodes.end() && admin_request.record.rack.empty())
    admin_request.record.rack = known->rack;
  if (known != nodes.nodes.end() && *known == admin_request.record) {
    catalog::command::SetDraining rest{master.draining()};
    if (std::erase(rest.nodes, known->node) > 0) return rest;  // cancels a drain
    return SetNodes{std::move(nodes)};                         // a repeated request
  }
  NodeRecord staying = admin_request.record;
  staying.leaving = true;
  if (known != nodes.nodes.end() && *known == staying) {  // cancels a decommission
    known->leaving = false;
    return SetNodes{std::move(nodes)};
  }
  std::string problem = reject_add(nodes, admin_request.record);
  if (problem.empty()) problem = catalog::addition_problem(master, host_.options);
  if (!problem.empty()) {
    admin_request.code = wire::ErrorCode::invalid_request;
    admin_request.message = std::move(problem);
    return {};
  }
  nodes.nodes.push_back(admin_request.record);
  std::ranges::sort(nodes.nodes, {}, &NodeRecord::node);
  std::erase(nodes.removed, admin_request.record.node);
  return SetNodes{std::move(nodes)};
}

std::vector<NodeId> NodeAdmin::common_voters(const catalog::Catalog& master, const NodeList& nodes) const {
  const auto& voters = group_.core().configuration().voters;
  if (catalog::is_on_all_nodes(master, catalog::kCatalogGroup)) return {voters.begin(), voters.end()};
  for (RaftGroupId id(0); id.value() < catalog::group_count(master, host_.options).groups; ++id) {
    if (catalog::is_on_all_nodes(master, id)) return catalog::placed_nodes({}, nodes.nodes);
  }
  return {};
}

bool NodeAdmin::is_alive(NodeId node) const {
  if (node == host_.options.node) return true;
  const auto& peers = group_.core().peers();
  const auto peer = std::ranges::find(peers, node, &raft::Progress::node);
  if (peer == peers.end()) return host_.linked(node);
  return group_.linked(node) && peer->last_contact > 0 &&
         host_.env.clock.now() - peer->last_contact < kHeardOf;
}

std::string NodeAdmin::reject_remove(const catalog::Catalog& master, const NodeList& nodes,
                                     NodeId node) const {
  for (const NodeRecord& other : nodes.nodes) {
    if (other.leaving) return name_of(other.node) + " is being decommissioned; wait until that has finished";
  }
  if (nodes.nodes.size() == 1) return "the only node of a cluster cannot be removed";
  std::vector<NodeId> voters = common_voters(master, nodes);
  if (voters.empty()) return {};
  std::erase(voters, node);
  const auto remaining = std::ssize(voters);
  const auto alive = std::ranges::count_if(voters, [this](NodeId voter) { return is_alive(voter); });
  if (remaining == 0) return "the only voter of a cluster cannot be removed";
  if (alive >= remaining / 2 + 1) return {};
  return "after the removal, only " + std::to_string(alive) + " of the " + std::to_string(remaining) +
         " voters would be up, which is not a majority; first start the other nodes or add a node";
}

catalog::CatalogCommand NodeAdmin::request_remove(NodeChangeRequest& admin_request,
                                                  const catalog::Catalog& master, NodeList nodes) {
  const auto found = std::ranges::find(nodes.nodes, admin_request.record.node, &NodeRecord::node);
  if (found == nodes.nodes.end()) {
    admin_request.code = wire::ErrorCode::resource_not_found;
    admin_request.message = "no such node";
    return {};
  }
  if (found->leaving || master.is_draining(found->node))
    return SetNodes{std::move(nodes)};  // a repeated request
  std::string problem = catalog::removal_problem(master, found->node);
  const std::size_t factor = catalog::replication_factor(master);
  const bool drains = factor != 0 && (!problem.empty() || !master.draining().empty() ||
                                      catalog::staying_count(master, host_.options) > factor);
  if (drains) problem = catalog::drain_problem(master, host_.options, host_.reports(), found->node);
  if (problem.empty() && !drains) problem = reject_remove(master, nodes, found->node);
  const std::size_t left = catalog::staying_count(master, host_.options) - 1;
  if (problem.empty() && left < catalog::needed_nodes(master) && !admin_request.reduces_replicas)
    problem = "each partition would have only " + std::to_string(left) + " of " +
              std::to_string(catalog::needed_nodes(master)) +
              " replicas; first add a node, or confirm with esctl node remove --reduce-replicas";
  if (!problem.empty()) {
    admin_request.code = wire::ErrorCode::policy_violation;
    admin_request.message = std::move(problem);
    return {};
  }
  if (drains) {
    catalog::command::SetDraining command{master.draining()};
    command.nodes.insert(std::ranges::upper_bound(command.nodes, found->node), found->node);
    return command;
  }
  found->leaving = true;
  return SetNodes{std::move(nodes)};
}

bool NodeAdmin::propose(const catalog::CatalogCommand& command, Index& index) {
  const auto proposed =
      group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(command));
  if (!proposed) return false;  // no room or no longer the leader; handled in the next iteration
  index = pending_ = *proposed;
  return true;
}

// --- address changes -------------------------------------------------------------------------------

// The first replicated node list comes from this node's configuration file. It must include every Raft
// member, because a missing member would be removed.
bool NodeAdmin::has_all_members(const NodeList& nodes) const {
  const raft::Configuration& members = group_.core().configuration();
  return std::ranges::all_of(members.incarnations, [&](const raft::MemberIncarnation& member) {
    return nodes.find(member.node) != nullptr;
  });
}

void NodeAdmin::propose_address_changes(Nanos now, const catalog::Catalog& master) {
  if (now < next_settling_ || host_.options.nodes.size() < 2) return;
  next_settling_ = now + kSettleInterval;
  // A new cluster sets its feature level first.
  if (upgrade_.initial_level_pending()) return;
  const NodeList before = catalog::nodes_of(master, host_.options);
  NodeList nodes = before;
  const auto rejected = node_addresses_.settle(
      nodes, [&](NodeId node) { return node == host_.options.node || host_.linked(node); });
  for (const NodeAddresses::Rejected& each : rejected)
    host_.log.log_limited(
        rejection_limiter_, obs::LogLevel::error, "address_refused",
        {{"node", each.node},
         {"cause", std::string_view(each.why)},
         {"next", "the cluster continues to advertise the previous address to clients and nodes"},
         {"fix", "correct cluster.nodes in the configuration file of that node, and restart it"}});
  if (nodes == before || !has_all_members(nodes)) return;
  Index index;
  if (!propose(SetNodes{nodes}, index)) return;
  for (const NodeRecord& node : nodes.nodes) {
    const NodeRecord& old = *before.find(node.node);
    if (old.rack != node.rack) host_.log.info("node_rack", {{"node", node.node}, {"rack", node.rack}});
    if (old.has_addresses_of(node)) continue;
    host_.log.info("node_moved", {{"node", node.node},
                                  {"clients", node.host + ":" + std::to_string(node.port)},
                                  {"peers", node.peer_host + ":" + std::to_string(node.peer_port)},
                                  {"cause", "the node's configuration file has changed"}});
  }
}

// --- the later steps of a decommission -------------------------------------------------------------

// The planner drains the Raft groups that are on all nodes too. An initial Raft group counts even before it
// has had a leader, because it cannot bootstrap without the node.
void NodeAdmin::finish_drain(const catalog::Catalog& master) {
  if (master.draining().empty() || std::exchange(drain_checked_at_, master.applied()) == master.applied())
    return;
  NodeList nodes = catalog::nodes_of(master, host_.options);
  for (const RaftGroupId id : catalog::groups_in_use(master, host_.options, host_.had_leader)) {
    if (catalog::is_on_all_nodes(master, id)) return;
  }
  const auto drained = std::ranges::find_if(nodes.nodes, [&](const NodeRecord& node) {
    return master.is_draining(node.node) && catalog::removal_problem(master, node.node).empty();
  });
  if (drained == nodes.nodes.end() || std::ranges::any_of(nodes.nodes, &NodeRecord::leaving)) return;
  drained->leaving = true;
  if (Index index; !propose(SetNodes{nodes}, index)) drain_checked_at_ = Index(0);
}

void NodeAdmin::finish_removal(Nanos now, const catalog::Catalog& master) {
  const auto& nodes = master.nodes().nodes;
  const auto leaving = std::ranges::find_if(nodes, &NodeRecord::leaving);
  if (leaving == nodes.end()) {
    leaving_since_ = Index(0);
    return;
  }
  if (leaving_since_ == Index(0)) leaving_since_ = master.applied();
  if (checking_) return;
  if (nobody_counts_ == leaving->node) {
    NodeList rest = master.nodes();
    std::erase_if(rest.nodes, [](const NodeRecord& node) { return node.leaving; });
    rest.removed.push_back(leaving->node);
    std::ranges::sort(rest.removed);
    Index index;
    if (propose(SetNodes{rest}, index)) nobody_counts_ = NodeId(0);
  } else if (now >= next_check_) {
    next_check_ = now + kCheckInterval;
    check_leaving(master, leaving->node);
  }
}

// Checks whether all Raft groups have committed the node's removal. The reports of the leaders decide,
// because a local replica can be outdated. That replica decides only if no report can be expected, which
// is the case for a Raft group that may never have started.
void NodeAdmin::check_leaving(const catalog::Catalog& master, NodeId node) {
  const catalog::ClusterReports reports = host_.reports();
  const auto omits = [&](RaftGroupId id) {
    return catalog::leader_omits(reports, id, node, leaving_since_) ||
           (host_.injected_bug == InjectedBug::node_removed_early && master.placement(id) != nullptr);
  };
  for (const auto& [id, placement] : master.placements())
    if (!omits(id)) return;
  std::vector<RaftGroupId> unreported;
  for (RaftGroupId id(0); id.value() < host_.options.groups; ++id) {
    if (omits(id)) continue;
    if (host_.had_leader(id)) return;
    unreported.push_back(id);
  }
  checking_ = true;
  host_.find_member(node, std::move(unreported), [this, node](bool is_member) {
    checking_ = false;
    nobody_counts_ = is_member ? NodeId(0) : node;
  });
}

}  // namespace esc::controller
