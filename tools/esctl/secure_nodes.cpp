#include "secure_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "administrator.h"
#include "esc/client/cluster.h"
#include "secure_files.h"

namespace esc::esctl {

namespace {

using Members = Reply<wire::DescribeNodesResponse>;

Result<Members> ask_for_first_members(const Options& options) {
  auto connection = connect_as_administrator(options);
  if (!connection) return std::unexpected(connection.error());
  auto members = connection->call<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{});
  if (members && members->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list the nodes", members->message.error_code, ""));
  return members;
}

// A known node keeps its secure address and its names.
SecurePlan plan_for(const Members& members, const SecurePlan& known, const SecureOptions& requested) {
  SecurePlan plan;
  for (const auto& member : members.message.nodes) {
    if (member.leaving) continue;
    const auto found = std::ranges::find(known, member.node_id, &SecureNode::id);
    SecureNode& node = plan.emplace_back(found != known.end() ? *found : SecureNode());
    node.id = member.node_id;
    node.open = client::address_text(member.host, member.port);
    if (found == known.end()) {
      const auto requested_addresses = requested.addresses.find(node.id);
      node.secure = requested_addresses != requested.addresses.end()
                        ? requested_addresses->second
                        : client::address_text(member.host, member.port + 1);
      for (const std::string& host :
           {host_of(node.secure), host_of(node.open), std::string(member.peer_host)})
        add_host(node, host);
    }
    add_host(node, host_of(node.open));
  }
  return plan;
}

// The plan is written last: with it the other files exist.
Status write_plan(const SecureFolder& folder, const SecurePlan& plan) {
  for (const SecureNode& node : plan) {
    if (Status status = folder.replace(file_of(node, "escd.toml"), node_settings(plan, node)); !status)
      return status;
  }
  if (Status status = folder.replace(kClientsFile, client_settings(plan)); !status) return status;
  return folder.replace(kPlanFile, print_plan(plan));
}

}  // namespace

Result<SecurePlan> update_plan(const SecureFolder& folder, const Options& options,
                               const SecureOptions& requested) {
  const auto known = folder.has(kPlanFile) ? read_plan(folder) : SecurePlan();
  if (!known) return known;
  SecurePlan plan = *known;
  // --bootstrap may name secure listeners, which advertise other addresses. So it serves only the first runs.
  if (!known->empty() && folder.has(kAdministratorFile)) {
    const auto administrator = read_administrator(folder);
    if (!administrator) return std::unexpected(administrator.error());
    if (const auto members = SecureProbe(*administrator).members(*known))
      plan = plan_for(*members, *known, requested);
  } else {
    const auto members = ask_for_first_members(options);
    if (!members) return std::unexpected(members.error());
    plan = plan_for(*members, *known, requested);
  }
  if (plan.empty()) return fail(Errc::not_found, "the cluster has reported no nodes: run the command again");
  Status status = add_names(plan, requested);
  if (status && plan != *known) status = write_plan(folder, plan);
  if (!status) return std::unexpected(status.error());
  return plan;
}

Status add_names(SecurePlan& plan, const SecureOptions& requested) {
  for (const auto& [id, name] : requested.names) {
    if (id != 0 && std::ranges::find(plan, id, &SecureNode::id) == plan.end())
      return fail(Errc::not_found, fmt::format("--name {}={}: the cluster has no node {}", id, name, id));
    for (SecureNode& node : plan) {
      if (id == 0 || id == node.id) add_host(node, name);
    }
  }
  return {};
}

bool has_other_nodes(const SecurePlan& plan, const SecureProbe& probe) {
  const auto members = probe.members(plan);
  return members &&
         !std::ranges::equal(plan_for(*members, plan, {}), plan, {}, &SecureNode::id, &SecureNode::id);
}

}  // namespace esc::esctl
