// Handles DescribeQuorum. Raft group 0 stores the cluster metadata, so it is reported as the
// __cluster_metadata partition that Kafka's tools request.
#include "esc/wire/api/describe_quorum.h"

#include <algorithm>

#include "../cluster/quorum_status.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::string_view kMetadataTopic = "__cluster_metadata";

constexpr std::string_view kListener = "PLAINTEXT";

struct QuorumRoom {
  std::span<wire::DescribeQuorumResponse::Topic> topics;
  std::span<wire::DescribeQuorumResponse::Partition> partitions;
  std::span<wire::DescribeQuorumResponse::Replica> members;
  std::span<wire::DescribeQuorumResponse::Node> nodes;
  std::span<wire::DescribeQuorumResponse::Listener> listeners;

  [[nodiscard]] bool complete() const {
    return topics.data() != nullptr && partitions.data() != nullptr && members.data() != nullptr &&
           nodes.data() != nullptr && listeners.data() != nullptr;
  }
};

void respond_with_quorum(Broker& broker, Request& request, const wire::DescribeQuorumRequest& asked,
                         const QuorumView& view);
std::span<const wire::DescribeQuorumResponse::Node> describe_nodes(const ClusterView& cluster,
                                                                   const QuorumRoom& room);
void describe_group(CoreContext& context, const QuorumView& view,
                    std::span<wire::DescribeQuorumResponse::Replica> room,
                    wire::DescribeQuorumResponse::Partition& answer);
wire::DescribeQuorumResponse::Replica describe(const QuorumMember& member, const QuorumView& view,
                                               WallMs now);
wire::Uuid id_of(raft::Incarnation incarnation);

}  // namespace

void handle_describe_quorum(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeQuorumRequest>(request);
  if (asked == nullptr) return;
  request_quorum(broker.rpc(), [&broker, &request, asked](const QuorumView& view) {
    respond_with_quorum(broker, request, *asked, view);
  });
}

namespace {

void respond_with_quorum(Broker& broker, Request& request, const wire::DescribeQuorumRequest& asked,
                         const QuorumView& view) {
  const std::size_t count = count_partitions(asked.topics);
  const std::size_t nodes = broker.context().cluster().nodes().size();
  const QuorumRoom room{
      .topics = request.memory.allocate<wire::DescribeQuorumResponse::Topic>(asked.topics.size()),
      .partitions = request.memory.allocate<wire::DescribeQuorumResponse::Partition>(count),
      .members = request.memory.allocate<wire::DescribeQuorumResponse::Replica>(view.members.size()),
      .nodes = request.memory.allocate<wire::DescribeQuorumResponse::Node>(nodes),
      .listeners = request.memory.allocate<wire::DescribeQuorumResponse::Listener>(nodes)};
  if (!room.complete()) return broker.request_manager().protocol_error(request, "no memory for the response");
  std::size_t at = 0;
  for (std::size_t t = 0; t < asked.topics.size(); ++t) {
    const auto& topic = asked.topics[t];
    room.topics[t] = {topic.topic_name, room.partitions.subspan(at, topic.partitions.size())};
    for (const auto& partition : topic.partitions) {
      wire::DescribeQuorumResponse::Partition& described = room.partitions[at++];
      described.partition_index = partition.partition_index;
      if (topic.topic_name != kMetadataTopic || partition.partition_index != 0)
        described.error_code = wire::ErrorCode::unknown_topic_or_partition;
      else if (view.leader == NodeId(0))
        described.error_code = wire::ErrorCode::leader_not_available;
      else
        describe_group(broker.context(), view, room.members, described);
    }
  }
  wire::DescribeQuorumResponse response;
  response.topics = room.topics;
  response.nodes = describe_nodes(broker.context().cluster(), room);
  broker.request_manager().respond(request, response);
}

std::span<const wire::DescribeQuorumResponse::Node> describe_nodes(const ClusterView& cluster,
                                                                   const QuorumRoom& room) {
  for (std::size_t i = 0; i < room.nodes.size(); ++i) {
    const NodeRecord& record = cluster.nodes()[i].record;
    room.listeners[i] = {kListener, record.host, record.port};
    room.nodes[i] = {to_wire(record.node), room.listeners.subspan(i, 1)};
  }
  return room.nodes;
}

void describe_group(CoreContext& context, const QuorumView& view,
                    std::span<wire::DescribeQuorumResponse::Replica> room,
                    wire::DescribeQuorumResponse::Partition& answer) {
  answer.leader_id = to_wire(view.leader);
  answer.leader_epoch = static_cast<std::int32_t>(view.term.value());
  answer.high_watermark = static_cast<std::int64_t>(view.committed.value()) + 1;
  std::size_t count = 0;
  for (const bool voters : {true, false}) {
    const std::size_t first = count;
    for (const QuorumMember& member : view.members)
      if (member.is_voter == voters) room[count++] = describe(member, view, context.router().time());
    (voters ? answer.current_voters : answer.observers) = room.subspan(first, count - first);
  }
}

wire::DescribeQuorumResponse::Replica describe(const QuorumMember& member, const QuorumView& view,
                                               WallMs now) {
  const WallMs heard = member.silent_ms < 0 ? -1 : now - member.silent_ms;
  return {.replica_id = to_wire(member.node),
          .replica_directory_id = id_of(member.incarnation),
          .log_end_offset = static_cast<std::int64_t>(member.received.value()) + 1,
          .last_fetch_timestamp = heard,
          .last_caught_up_timestamp = member.received >= view.committed ? heard : -1};
}

wire::Uuid id_of(raft::Incarnation incarnation) {
  wire::Uuid uuid;
  store_be(uuid.bytes.data() + 8, incarnation.value());
  return uuid;
}

}  // namespace
}  // namespace esc::broker
