#include "initial_sizing.h"

#include <algorithm>
#include <utility>

#include "admin_validation.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr FeatureLevel kLevelOfSizing{4};
constexpr Nanos kCoresRequestInterval = 100 * kMillisecond;

}  // namespace

bool InitialSizing::advance(Nanos now) {
  if (!master_.never_had_topics() || own_cores() == 0) return true;
  const replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  if (!group.leading() || group.level() < kLevelOfSizing) return true;
  if (attempt_.term != group.term()) {
    attempt_ = {.term = group.term(), .deadline = now + kTimeout};
    attempt_.cores[context_.options().node] = own_cores();
  }
  if (attempt_.finished) return true;
  if (attempt_.proposal <= master_.applied() && grow(now)) return attempt_.finished = true;
  if (attempt_.proposal > master_.applied() || now < attempt_.deadline) return false;
  if (std::exchange(attempt_.timed_out, true)) return true;
  context_.log().warn("sizing_timed_out",
                      {{"cause", "a node is down or slow, so the first topics may not use all data cores"},
                       {"fix", "start all nodes, then check the number with esctl cluster raft-groups"}});
  return true;
}

bool InitialSizing::grow(Nanos now) {
  if (master_.groups().groups != 0) return groups_in_use(context_).size() >= master_.groups().groups;
  const std::uint32_t first = context_.options().first_groups();
  const std::optional<std::uint32_t> wanted = wanted_groups(now);
  if (wanted == first) return true;
  replica::RaftGroup& group = *context_.group(RaftGroupId(0));
  // An uncommitted entry could be an administrator's change of the same number.
  if (!wanted || group.commit_index() < group.core().last_index()) return false;
  const replica::SetRaftGroupCount command{{.groups = *wanted, .later = *wanted - first}};
  attempt_.proposal =
      group.append_command(logfmt::EntryKind::metadata, PartitionId(0), replica::encode(command))
          .value_or(Index(0));
  if (std::exchange(attempt_.timed_out, false)) attempt_.deadline = now + kTimeout;
  return false;
}

std::optional<std::uint32_t> InitialSizing::wanted_groups(Nanos now) {
  const auto& nodes = context_.cluster().nodes();
  const std::uint32_t first = context_.options().first_groups();
  std::uint32_t fewest = UINT32_MAX;
  for (const auto& [node, cores] : attempt_.cores) fewest = std::min(fewest, cores);
  const auto staying =
      std::ranges::count_if(nodes, [](const NodeView& node) { return !node.record.leaving; });
  std::optional wanted = raft_groups_for(first, fewest, static_cast<std::uint32_t>(staying));
  if (wanted == first) return wanted;
  const bool due = now >= attempt_.next_request;
  if (due) attempt_.next_request = now + kCoresRequestInterval;
  for (const NodeView& node : nodes) {
    if (node.record.leaving || attempt_.cores.contains(node.record.node)) continue;
    wanted.reset();
    if (due)
      static_cast<void>(
          context_.group(RaftGroupId(0))->send_service(node.record.node, {.kind = kServiceCoresRequest}, {}));
  }
  return wanted;
}

std::uint32_t InitialSizing::own_cores() const {
  return context_.options().automatic_group_count ? context_.router().cores() : 0;
}

void InitialSizing::on_service(NodeId from, peer::Service service) {
  if (service.kind == kServiceCores) {
    attempt_.cores[from] = static_cast<std::uint32_t>(service.tag);
    return;
  }
  // If the response is dropped, the leader asks again.
  static_cast<void>(
      context_.group(RaftGroupId(0))->send_service(from, {.kind = kServiceCores, .tag = own_cores()}, {}));
}

}  // namespace esc::broker
