// cluster placement, move and split: the nodes that have the replicas of each Raft group.
#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "cluster_client.h"
#include "commands.h"
#include "esc/base/moment.h"
#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/split_raft_group.h"
#include "group_placement.h"
#include "json.h"
#include "node_status.h"
#include "outcome.h"
#include "table.h"

namespace esc::esctl {

namespace {

Result<GroupPlacement> look_up_placement(const Options& options, std::int32_t group) {
  const auto report = report_cluster(options.addresses(), options.deadline());
  if (!report) return std::unexpected(report.error());
  const std::vector<GroupPlacement> all = placements_of(*report);
  if (std::cmp_greater_equal(group, all.size()))
    return fail(Errc::not_found,
                fmt::format("there is no Raft group {}. To see all, run esctl cluster placement", group));
  return all[static_cast<std::size_t>(group)];
}

// Returns the nodes for the request, in which an empty list selects all.
Result<NodeIds> move_target(const MoveOptions& move, const GroupPlacement& now) {
  if (move.cancels) {
    if (now.former.empty())
      return fail(Errc::invalid_argument, fmt::format("Raft group {} is not moving", move.group));
    return now.former.size() == now.cluster_nodes ? NodeIds() : now.former;
  }
  const bool shrinks = move.nodes.size() >= 3 && move.nodes.size() < now.nodes.size();
  if (shrinks && !move.confirmed &&
      !confirm_at_terminal(fmt::format("Reduce the replicas of Raft group {} from {} to {}?", move.group,
                                       now.nodes.size(), move.nodes.size())))
    return fail(Errc::busy, "nothing was changed");
  return move.nodes;
}

Status request_move(const Options& options, std::int32_t group, const NodeIds& nodes) {
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const auto reply = client->call<wire::MoveReplicasResponse>(
      wire::MoveReplicasRequest{.raft_group = group, .nodes = nodes});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.error_code == wire::ErrorCode::none) return {};
  return std::unexpected(server_error(fmt::format("cannot move Raft group {}", group),
                                      reply->message.error_code, reply->message.error_message));
}

// A copy may take hours, so the timeout starts again whenever the move advances.
Result<GroupPlacement> await_move(const Options& options, std::int32_t group, const NodeIds& target) {
  Deadline deadline = options.deadline();
  GroupPlacement last;
  for (Progress progress;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    if (auto now = look_up_placement(options, group)) {
      const bool is_target =
          now->on_all_nodes ? target.empty() : std::ranges::is_permutation(now->nodes, target);
      if (is_target && now->former.empty() && now->leader >= 0) return now;
      if (now->voters != last.voters || now->copies != last.copies) deadline = options.deadline();
      last = std::move(*now);
      progress.say(fmt::format("Raft group {} ({}): {}", group, size_text(last.bytes), progress_text(last)));
    }
    if (std::chrono::steady_clock::now() < deadline) continue;
    return fail(Errc::timeout,
                fmt::format("Raft group {} has not reached its new nodes yet ({}). The move continues in the "
                            "background. To follow it, run esctl cluster placement",
                            group, progress_text(last)));
  }
}

// Returns the id of the child.
Result<std::int32_t> request_split(const Options& options, const SplitOptions& split) {
  const auto report = report_cluster(options.addresses(), options.deadline());
  if (!report) return std::unexpected(report.error());
  auto client = connect_controller(options.addresses(), options.deadline());
  if (!client) return std::unexpected(client.error());
  const std::vector<wire::String> topics(split.topics.begin(), split.topics.end());
  const wire::SplitRaftGroupRequest request{.parent = split.group,
                                            .child = static_cast<std::int32_t>(placements_of(*report).size()),
                                            .topics = topics};
  // The controller learns from reports that the replicas are in sync, so it lags after a move or an election.
  constexpr int kSplitAttempts = 20;
  for (int attempt = 1;; ++attempt, std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const auto reply = client->call<wire::SplitRaftGroupResponse>(request);
    if (!reply) return std::unexpected(reply.error());
    const wire::ErrorCode code = reply->message.error_code;
    if (code == wire::ErrorCode::none) return request.child;
    if (code != wire::ErrorCode::not_enough_replicas || attempt == kSplitAttempts)
      return std::unexpected(server_error(fmt::format("cannot split Raft group {}", split.group), code,
                                          reply->message.error_message));
  }
}

Result<GroupPlacement> await_split(const Options& options, std::int32_t child, bool until_finished) {
  const Deadline deadline = options.deadline();
  for (GroupPlacement last;; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
    if (auto now = look_up_placement(options, child)) {
      if (!until_finished || (now->split_from < 0 && now->leader >= 0)) return now;
      last = std::move(*now);
    }
    if (std::chrono::steady_clock::now() < deadline) continue;
    return fail(
        Errc::timeout,
        fmt::format("the split has not finished yet (Raft group {}: {}). It continues in the background. "
                    "To follow it, run esctl cluster placement",
                    child, progress_text(last)));
  }
}

}  // namespace

Status cluster_placement(const Options& options) {
  const auto report = report_cluster(options.addresses(), options.deadline());
  if (!report) return std::unexpected(report.error());
  using enum Table::Align;
  Table table({{"RAFT GROUP", right},
               {"NODES", left},
               {"LEADER", right},
               {"PARTITIONS", right},
               {"SIZE", right},
               {"STATE", left}});
  Json groups = Json::array();
  for (const GroupPlacement& each : placements_of(*report)) {
    groups.push(placement_json(each));
    table.add({std::to_string(each.group), each.on_all_nodes ? "all" : ids_text(each.nodes),
               each.leader < 0 ? "none" : std::to_string(each.leader),
               each.partitions < 0 ? "" : std::to_string(each.partitions), size_text(each.bytes),
               progress_text(each)},
              each.leader < 0                              ? Tone::bad
              : each.former.empty() && each.split_from < 0 ? Tone::plain
                                                           : Tone::doubtful);
  }
  if (options.output == Output::json)
    fmt::print("{}\n", Json::object().set("groups", std::move(groups)).text());
  else
    fmt::print("{}", table.text());
  return {};
}

Status cluster_move(const Options& options, const MoveOptions& move) {
  const auto before = look_up_placement(options, move.group);
  if (!before) return std::unexpected(before.error());
  const auto target = move_target(move, *before);
  if (!target) return std::unexpected(target.error());
  if (Status status = request_move(options, move.group, *target); !status) return status;
  const auto after =
      move.no_wait ? look_up_placement(options, move.group) : await_move(options, move.group, *target);
  if (!after) return std::unexpected(after.error());
  if (options.output == Output::json) {
    fmt::print("{}\n", placement_json(*after).text());
  } else {
    fmt::print("Raft group {} is {} {}.\n", move.group, after->former.empty() ? "on" : "moving to",
               after->on_all_nodes ? "all nodes" : "nodes " + ids_text(after->nodes));
  }
  return {};
}

Status cluster_split(const Options& options, const SplitOptions& split) {
  const auto child = request_split(options, split);
  if (!child) return std::unexpected(child.error());
  const auto after = await_split(options, *child, !split.no_wait);
  if (!after) return std::unexpected(after.error());
  if (options.output == Output::json) {
    fmt::print("{}\n", placement_json(*after).text());
  } else if (after->split_from >= 0) {
    fmt::print("Raft group {} is splitting from Raft group {}.\n", *child, split.group);
  } else {
    fmt::print("Raft group {} has taken {} {} from Raft group {}.\n", *child, after->partitions,
               after->partitions == 1 ? "partition" : "partitions", split.group);
  }
  return {};
}

}  // namespace esc::esctl
