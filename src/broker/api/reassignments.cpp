// AlterPartitionReassignments: every partition is on every node, so all that an assignment can change is who
// leads, first of all the first that it names. That holds for the whole group of the partition.
// ListPartitionReassignments: there is never one under way.
#include "esc/wire/api/alter_partition_reassignments.h"

#include <algorithm>

#include "../admin/admin_call.h"
#include "../cluster/replica_lists.h"
#include "../handlers.h"
#include "../requests/respond.h"
#include "esc/wire/api/list_partition_reassignments.h"

namespace esc::broker {
namespace {

constexpr std::string_view kEveryNode =
    "every partition is replicated on all nodes; list each node once, with the preferred leader first";

constexpr std::string_view kOneLeader =
    "the request has a different replica order for another partition in the same Raft group; these "
    "partitions have the same leader";

constexpr std::string_view kNothingMoves = "no reassignment is in progress";

constexpr std::int32_t kNoOrder = -1;

struct Reassignment {
  wire::AlterPartitionReassignmentsResponse response;
  std::span<wire::AlterPartitionReassignmentsResponse::Partition> partitions;
  std::span<std::int32_t> orders;  // of the partitions: their places in the call
};

// The orders of a request: one for each group.
struct Orders {
  const CoreContext& context;
  AdminCall& call;
  std::vector<std::int32_t> by_group = std::vector<std::int32_t>(context.options().groups, kNoOrder);

  // The place of the partition's order; kNoOrder: the answer says why there is none.
  std::int32_t place(wire::String topic, const TopicView* view,
                     const wire::AlterPartitionReassignmentsRequest::Partition& asked,
                     wire::AlterPartitionReassignmentsResponse::Partition& answer) {
    const auto refuse = [&](wire::ErrorCode code, std::string_view message) {
      answer.error_code = code;
      answer.error_message = message;
      return kNoOrder;
    };
    const auto* const partition = ClusterView::partition(view, asked.partition_index);
    if (partition == nullptr) return refuse(wire::ErrorCode::unknown_topic_or_partition, "no such partition");
    if (!asked.replicas) return refuse(wire::ErrorCode::no_reassignment_in_progress, kNothingMoves);
    if (!names_every_node(context.cluster(), *asked.replicas))
      return refuse(wire::ErrorCode::invalid_replica_assignment, kEveryNode);
    ChooseLeader order{.topic = std::string(topic), .partition = asked.partition_index};
    for (const std::int32_t node : *asked.replicas)
      order.nodes.emplace_back(static_cast<std::uint32_t>(node));
    std::int32_t& place = by_group[partition->group.value()];
    if (place == kNoOrder) {
      place = static_cast<std::int32_t>(call.orders.size());
      call.orders.emplace_back(std::move(order));
    } else if (std::get<ChooseLeader>(call.orders[static_cast<std::size_t>(place)].asked).nodes !=
               order.nodes) {
      return refuse(wire::ErrorCode::invalid_replica_assignment, kOneLeader);
    }
    return place;
  }
};

void answer_reassignments(Broker& broker, AdminCall& call);

}  // namespace

void handle_alter_partition_reassignments(Broker& broker, Request& request) {
  const auto* asked = broker.desk().decode<wire::AlterPartitionReassignmentsRequest>(request);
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
    return broker.desk().protocol_error(request, "no memory for the request");
  auto call = std::make_unique<AdminCall>(request, &answer_reassignments);
  Orders orders{broker.context(), *call};
  std::size_t at = 0;
  for (std::size_t t = 0; t < topics.size(); ++t) {
    const auto& topic = asked->topics[t];
    const TopicView* const view = broker.context().cluster().find(topic.name);
    topics[t] = {request.memory.keep(topic.name), partitions.subspan(at, topic.partitions.size())};
    for (const auto& partition : topic.partitions) {
      partitions[at].partition_index = partition.partition_index;
      places[at] = orders.place(topic.name, view, partition, partitions[at]);
      ++at;
    }
  }
  states[0] = {.response = {}, .partitions = partitions, .orders = places};
  states[0].response.responses = topics;
  states[0].response.allow_replication_factor_change = asked->allow_replication_factor_change;
  request.state = states.data();
  submit_admin_call(broker.context(), std::move(call));
}

void handle_list_partition_reassignments(Broker& broker, Request& request) {
  if (broker.desk().decode<wire::ListPartitionReassignmentsRequest>(request) == nullptr) return;
  broker.desk().respond(request, wire::ListPartitionReassignmentsResponse{});
}

namespace {

void answer_reassignments(Broker& broker, AdminCall& call) {
  auto& state = *static_cast<Reassignment*>(call.request->state);
  for (std::size_t i = 0; i < state.partitions.size(); ++i) {
    if (state.orders[i] == kNoOrder) continue;
    const OrderOutcome& outcome = call.orders[static_cast<std::size_t>(state.orders[i])].outcome;
    state.partitions[i].error_code = outcome.code;
    if (!outcome.message.empty()) state.partitions[i].error_message = std::string_view(outcome.message);
  }
  broker.desk().respond(*call.request, state.response);
}

}  // namespace
}  // namespace esc::broker
