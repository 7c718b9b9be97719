#include "initial_sizing.h"

#include <algorithm>
#include <utility>

#include "esc/base/byte_codec.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/raft_group_sizing.h"
#include "esc/peer/services.h"

namespace esc::controller {
namespace {

constexpr peer::RpcMethod kCountCores{
    .kind = peer::kServiceCoresRequest, .timeout = kSecond, .resend_after = 100 * kMillisecond};

}  // namespace

bool InitialSizing::advance(Nanos now) {
  // An operator who has moved a Raft group has taken over, and some nodes may have no controller to ask.
  if (!master_.never_had_topics() || !master_.placements().empty() || own_cores() == 0) return true;
  if (!group_.leading()) return true;
  // An added Raft group starts on all nodes.
  if (catalog::listed_nodes(master_, host_.options).size() > catalog::kReplicasMax) return true;
  if (attempt_.term != group_.term()) {
    attempt_ = {.term = group_.term(), .deadline = now + kTimeout};
    attempt_.cores[host_.options.node] = own_cores();
  }
  if (attempt_.finished) return true;
  if (attempt_.proposal <= master_.applied() && grow(now)) return attempt_.finished = true;
  if (attempt_.proposal > master_.applied() || now < attempt_.deadline) return false;
  if (std::exchange(attempt_.timed_out, true)) return true;
  host_.log.warn("sizing_timed_out",
                 {{"cause", "a node is down or slow, so the first topics may not use all data cores"},
                  {"fix", "start all nodes, then check the number with esctl cluster raft-groups"}});
  return true;
}

bool InitialSizing::grow(Nanos now) {
  if (master_.groups().groups != 0)
    return catalog::groups_in_use(master_, host_.options, host_.had_leader).size() >= master_.groups().groups;
  const std::uint32_t first = host_.options.first_groups();
  const std::optional<std::uint32_t> wanted = wanted_groups();
  if (wanted == first) return true;
  // An uncommitted entry could be an administrator's change of the same number.
  if (!wanted || group_.commit_index() < group_.core().last_index()) return false;
  const catalog::command::SetRaftGroupCount command{{.groups = *wanted, .later = *wanted - first}};
  attempt_.proposal =
      group_.append_command(logfmt::EntryKind::metadata, PartitionId(0), catalog::encode(command))
          .value_or(Index(0));
  if (std::exchange(attempt_.timed_out, false)) attempt_.deadline = now + kTimeout;
  return false;
}

std::optional<std::uint32_t> InitialSizing::wanted_groups() {
  const std::vector<NodeRecord> nodes = catalog::nodes_of(master_, host_.options).nodes;
  const std::uint32_t first = host_.options.first_groups();
  std::uint32_t fewest = UINT32_MAX;
  for (const auto& [node, cores] : attempt_.cores) fewest = std::min(fewest, cores);
  const auto staying = std::ranges::count(nodes, false, &NodeRecord::leaving);
  std::optional wanted = catalog::raft_groups_for(first, fewest, static_cast<std::uint32_t>(staying));
  if (wanted == first) return wanted;
  for (const NodeRecord& node : nodes) {
    if (node.leaving || attempt_.cores.contains(node.node)) continue;
    wanted.reset();
    ask_for_cores(node.node);
  }
  return wanted;
}

void InitialSizing::ask_for_cores(NodeId node) {
  if (host_.shutting_down() || !asked_.insert(node).second) return;
  host_.rpc.call({group_.id(), node}, kCountCores, {},
                 [this, node](std::optional<peer::RpcResponse> response) {
                   asked_.erase(node);
                   if (!response) return;
                   ByteReader reader(response->payload);
                   const auto cores = reader.number<std::uint32_t>();
                   if (reader.at_end()) attempt_.cores[node] = cores;
                 });
}

std::uint32_t InitialSizing::own_cores() const {
  return host_.options.automatic_group_count ? host_.cores() : 0;
}

void InitialSizing::on_request(const peer::RpcCaller& caller) {
  std::vector<std::byte> response;
  ByteWriter(response).number(own_cores());
  host_.rpc.respond(caller, response);
}

}  // namespace esc::controller
