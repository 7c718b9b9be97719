// Handles AlterPartitionReassignments and ListPartitionReassignments. Only a whole Raft group can move, so a
// reassignment changes only the leader preference, with the first replica preferred. The change applies to
// the partition's whole Raft group. The list shows the partitions of every Raft group that is moving.
#include "esc/wire/api/alter_partition_reassignments.h"

#include <algorithm>
#include <map>

#include "../cluster/replica_lists.h"
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::string_view kOnlyReorders =
    "a reassignment can only reorder the current replicas; list each of their nodes once, with the preferred "
    "leader first. To move the partition with its whole Raft group, use esctl cluster move. To change the "
    "number of replicas, use esctl topic alter --replicas";

constexpr std::string_view kOneLeader =
    "the request has a different replica order for another partition in the same Raft group; these "
    "partitions have the same leader";

constexpr std::string_view kNothingMoves = "no reassignment is in progress";

constexpr std::string_view kWholeGroupMoves =
    "the partition is moving with its whole Raft group; to stop that, use esctl cluster move --cancel";

constexpr std::int32_t kNoAdminRequest = -1;

struct Reassignment {
  wire::AlterPartitionReassignmentsResponse response;
  std::span<wire::AlterPartitionReassignmentsResponse::Partition> partitions;
  std::span<std::int32_t> admin_requests;  // for each partition, its index in the AdminCall
};

// Builds one admin request per affected Raft group.
struct AdminRequests {
  const CoreContext& context;
  AdminCall& call;
  std::vector<std::int32_t> by_group = std::vector<std::int32_t>(context.options().groups, kNoAdminRequest);

  // Returns the index of the partition's admin request, or kNoAdminRequest after setting an error in
  // `answer`.
  std::int32_t place(wire::String topic, const TopicView* view,
                     const wire::AlterPartitionReassignmentsRequest::Partition& asked,
                     wire::AlterPartitionReassignmentsResponse::Partition& answer) {
    const auto reject = [&](wire::ErrorCode code, std::string_view message) {
      answer.error_code = code;
      answer.error_message = message;
      return kNoAdminRequest;
    };
    const auto* const partition = ClusterView::partition(view, asked.partition_index);
    if (partition == nullptr) return reject(wire::ErrorCode::unknown_topic_or_partition, "no such partition");
    const Placement* const placement = context.cluster().catalog().placement(partition->group);
    if (!asked.replicas && placement != nullptr && placement->moving())
      return reject(wire::ErrorCode::reassignment_in_progress, kWholeGroupMoves);
    if (!asked.replicas) return reject(wire::ErrorCode::no_reassignment_in_progress, kNothingMoves);
    if (!names_every_replica(context.cluster(), partition->group, *asked.replicas))
      return reject(wire::ErrorCode::invalid_replica_assignment, kOnlyReorders);
    catalog::ChooseLeader admin_request{.topic = std::string(topic), .partition = asked.partition_index};
    for (const std::int32_t node : *asked.replicas)
      admin_request.nodes.emplace_back(static_cast<std::uint32_t>(node));
    std::int32_t& place = by_group[partition->group.value()];
    if (place == kNoAdminRequest) {
      place = static_cast<std::int32_t>(call.admin_requests.size());
      call.admin_requests.emplace_back(std::move(admin_request));
    } else if (std::get<catalog::ChooseLeader>(call.admin_requests[static_cast<std::size_t>(place)].asked)
                   .nodes != admin_request.nodes) {
      return reject(wire::ErrorCode::invalid_replica_assignment, kOneLeader);
    }
    return place;
  }
};

struct ListedMove {
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;
};

std::map<RaftGroupId, ListedMove> list_moves(const ClusterView& cluster) {
  std::map<RaftGroupId, ListedMove> moves;
  for (const auto& [group, placement] : cluster.catalog().placements()) {
    if (!placement.moving() || group.value() >= cluster.group_count()) continue;
    ListedMove& move = moves[group];
    for (const NodeId node : cluster.replicas(group)) {
      move.replicas.push_back(to_wire(node));
      if (!placement.includes(node))
        move.removing.push_back(to_wire(node));
      else if (placement.is_newcomer(node))
        move.adding.push_back(to_wire(node));
    }
  }
  return moves;
}

void respond_to_reassignments(Broker& broker, AdminCall& call);

}  // namespace

void handle_alter_partition_reassignments(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::AlterPartitionReassignmentsRequest>(request);
  if (asked == nullptr) return;
  const std::size_t count = count_partitions(asked->topics);
  const auto states = request.memory.allocate<Reassignment>(1);
  const auto topics =
      request.memory.allocate<wire::AlterPartitionReassignmentsResponse::Topic>(asked->topics.size());
  const auto partitions =
      request.memory.allocate<wire::AlterPartitionReassignmentsResponse::Partition>(count);
  const auto places = request.memory.allocate<std::int32_t>(count);
  if (states.data() == nullptr || topics.data() == nullptr || partitions.data() == nullptr ||
      places.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the request");
  auto call = std::make_unique<AdminCall>(request, &respond_to_reassignments);
  AdminRequests admin_requests{broker.context(), *call};
  std::size_t at = 0;
  for (std::size_t t = 0; t < topics.size(); ++t) {
    const auto& topic = asked->topics[t];
    const TopicView* const view = broker.context().cluster().find(topic.name);
    topics[t] = {request.memory.keep(topic.name), partitions.subspan(at, topic.partitions.size())};
    for (const auto& partition : topic.partitions) {
      partitions[at].partition_index = partition.partition_index;
      places[at] = admin_requests.place(topic.name, view, partition, partitions[at]);
      ++at;
    }
  }
  states[0] = {.response = {}, .partitions = partitions, .admin_requests = places};
  states[0].response.responses = topics;
  states[0].response.allow_replication_factor_change = asked->allow_replication_factor_change;
  request.state = states.data();
  submit_client_call(broker, std::move(call));
}

void handle_list_partition_reassignments(Broker& broker, Request& request) {
  using Response = wire::ListPartitionReassignmentsResponse;
  const auto* asked = broker.request_manager().decode<wire::ListPartitionReassignmentsRequest>(request);
  if (asked == nullptr) return;
  const ClusterView& cluster = broker.context().cluster();
  const std::map<RaftGroupId, ListedMove> moves = list_moves(cluster);
  std::map<std::string_view, std::vector<Response::Partition>> moving;
  const auto add = [&](const TopicView* view, std::int32_t index) {
    const auto* const partition = ClusterView::partition(view, index);
    const auto move = partition == nullptr ? moves.end() : moves.find(partition->group);
    if (move == moves.end()) return;
    moving[view->topic->name].push_back(
        {index, move->second.replicas, move->second.adding, move->second.removing});
  };
  if (asked->topics) {
    for (const auto& topic : *asked->topics) {
      const TopicView* const view = cluster.find(topic.name);
      for (const std::int32_t index : topic.partition_indexes) add(view, index);
    }
  } else if (!moves.empty()) {
    for (const auto& [name, view] : cluster.topics()) {
      for (std::int32_t index = 0; index < std::ssize(view.topic->partitions); ++index) add(&view, index);
    }
  }
  std::vector<Response::Topic> topics;
  for (const auto& [name, partitions] : moving) topics.push_back({name, partitions});
  broker.request_manager().respond(request, Response{.topics = topics});
}

namespace {

void respond_to_reassignments(Broker& broker, AdminCall& call) {
  auto& state = *static_cast<Reassignment*>(call.request->state);
  for (std::size_t i = 0; i < state.partitions.size(); ++i) {
    if (state.admin_requests[i] == kNoAdminRequest) continue;
    const catalog::AdminOutcome& outcome =
        call.admin_requests[static_cast<std::size_t>(state.admin_requests[i])].outcome;
    state.partitions[i].error_code = outcome.code;
    if (!outcome.message.empty()) state.partitions[i].error_message = std::string_view(outcome.message);
  }
  broker.request_manager().respond(*call.request, state.response);
}

}  // namespace
}  // namespace esc::broker
