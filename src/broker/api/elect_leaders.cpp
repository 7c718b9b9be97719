// Handles ElectLeaders. It moves Raft groups to their preferred leaders (ClusterView::replicas) at once,
// which otherwise happens a few seconds after those nodes catch up. All partitions of a Raft group move
// together.
#include "esc/wire/api/elect_leaders.h"

#include <algorithm>

#include "../core/access.h"
#include "../core/request_fields.h"
#include "../requests/respond.h"
#include "esc/peer/services.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::int8_t kUnclean = 1;

constexpr std::int32_t kElectTimeoutMsMax = 300'000;

constexpr Nanos kLookAgainAfter = 10 * kMillisecond;
// A leader tries one transfer per notification, and the notification or the transfer may fail. The interval
// doubles, because each attempt blocks produce requests for up to an election timeout.
constexpr Nanos kFirstReminderAfter = 500 * kMillisecond;

// Marks a pending leadership transfer, and becomes the error code if the request times out.
constexpr wire::ErrorCode kWaits = wire::ErrorCode::preferred_leader_not_available;

constexpr std::string_view kNotMoved =
    "the preferred leader is down or not in sync; it becomes the leader when it has caught up";

constexpr std::string_view kNoMajority =
    "unclean election is not supported; a leader is elected automatically when a majority of the nodes is up";

struct ElectState {
  wire::ElectLeadersResponse response;
  std::span<wire::ElectLeadersResponse::Partition> partitions;
  std::span<RaftGroupId> groups;        // the Raft group of each partition
  std::span<wire::ErrorCode> outcomes;  // indexed by Raft group
  Nanos deadline = 0;
  Nanos notify_at = 0;
  Nanos notify_interval = kFirstReminderAfter;
};

// A partition to elect a leader for.
struct Election {
  wire::String topic;
  std::int32_t index = 0;
  const catalog::PartitionAssignment* partition = nullptr;  // null if the partition does not exist
};

ElectState* make_state(CoreContext& context, Request& request, const std::vector<Election>& rows,
                       bool unclean);
std::vector<Election> rows_of(const ClusterView& cluster, const wire::ElectLeadersRequest& asked);
void look(io::Timer& timer);
void respond(Broker& broker, Request& request, ElectState& state);
wire::ErrorCode evaluate(const ClusterView& cluster, RaftGroupId group, bool unclean);
NodeId wanted_leader(const ClusterView& cluster, RaftGroupId group);

}  // namespace

void handle_elect_leaders(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ElectLeadersRequest>(request);
  if (asked == nullptr) return;
  ElectState* const state = make_state(broker.context(), request, rows_of(broker.context().cluster(), *asked),
                                       asked->election_type == kUnclean);
  if (state == nullptr) return broker.request_manager().protocol_error(request, "no memory for the request");
  const std::int32_t timeout_ms = std::clamp(asked->timeout_ms, 0, kElectTimeoutMsMax);
  state->deadline = broker.context().env().clock.now() + Nanos{timeout_ms} * kMillisecond;
  broker.request_manager().release_frame(request);  // the wait may be long
  request.state = state;
  request.timer.context = &request;
  request.timer.fire = &look;
  look(request.timer);
}

namespace {

// Returns null if allocation fails.
ElectState* make_state(CoreContext& context, Request& request, const std::vector<Election>& rows,
                       bool unclean) {
  const auto states = request.memory.allocate<ElectState>(1);
  const auto topics = request.memory.allocate<wire::ElectLeadersResponse::Topic>(rows.size());
  if (states.data() == nullptr || topics.data() == nullptr) return nullptr;
  ElectState& state = states[0];
  state.partitions = request.memory.allocate<wire::ElectLeadersResponse::Partition>(rows.size());
  state.groups = request.memory.allocate<RaftGroupId>(rows.size());
  state.outcomes = request.memory.allocate<wire::ErrorCode>(context.options().groups);
  if (state.partitions.data() == nullptr || state.groups.data() == nullptr ||
      state.outcomes.data() == nullptr)
    return nullptr;
  std::size_t count = 0;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const Election& row = rows[i];
    state.partitions[i].partition_id = row.index;
    if (count == 0 || topics[count - 1].topic != row.topic)
      topics[count++] = {request.memory.keep(row.topic), state.partitions.subspan(i, 0)};
    auto& partitions = topics[count - 1].partition_result;
    partitions = {partitions.data(), partitions.size() + 1};
    if (row.partition == nullptr) {
      state.partitions[i].error_code = wire::ErrorCode::unknown_topic_or_partition;
      continue;
    }
    state.groups[i] = row.partition->group;
    state.outcomes[row.partition->group.value()] = evaluate(context.cluster(), row.partition->group, unclean);
  }
  state.response.replica_election_results = topics.first(count);
  return &state;
}

std::vector<Election> rows_of(const ClusterView& cluster, const wire::ElectLeadersRequest& asked) {
  std::vector<Election> rows;
  if (asked.topic_partitions) {
    for (const auto& topic : *asked.topic_partitions) {
      const TopicView* const view = cluster.find(topic.topic);
      for (const std::int32_t index : topic.partitions)
        rows.push_back({topic.topic, index, ClusterView::partition(view, index)});
    }
    return rows;
  }
  // A request for all partitions omits those that need no election.
  for (const auto& [name, view] : cluster.topics()) {
    for (std::size_t i = 0; i < view.topic->partitions.size(); ++i) {
      const catalog::PartitionAssignment& partition = view.topic->partitions[i];
      if (evaluate(cluster, partition.group, asked.election_type == kUnclean) !=
          wire::ErrorCode::election_not_needed)
        rows.push_back({name, static_cast<std::int32_t>(i), &partition});
    }
  }
  return rows;
}

void notify_leaders(Broker& broker, ElectState& state, Nanos now) {
  for (RaftGroupId id(0); id.value() < state.outcomes.size(); ++id) {
    if (state.outcomes[id.value()] == kWaits)
      broker.rpc().notify({.group = id}, {.kind = peer::kServiceBalance}, {});
  }
  state.notify_at = now + state.notify_interval;
  state.notify_interval *= 2;
}

void look(io::Timer& timer) {
  Request& request = *static_cast<Request*>(timer.context);
  Broker& broker = *request.broker;
  ElectState& state = *static_cast<ElectState*>(request.state);
  const ClusterView& cluster = broker.context().cluster();
  for (std::uint32_t id = 0; id < state.outcomes.size(); ++id) {
    if (state.outcomes[id] == kWaits &&
        cluster.leader(RaftGroupId(id)) == wanted_leader(cluster, RaftGroupId(id)))
      state.outcomes[id] = wire::ErrorCode::none;
  }
  const Nanos now = broker.context().env().clock.now();
  if (now >= state.notify_at) notify_leaders(broker, state, now);
  const bool waits = std::ranges::find(state.outcomes, kWaits) != state.outcomes.end();
  if (!waits || now >= state.deadline || broker.context().shutting_down() || request.connection == nullptr)
    return respond(broker, request, state);
  broker.context().env().clock.arm(timer, now + kLookAgainAfter);
}

void respond(Broker& broker, Request& request, ElectState& state) {
  for (std::size_t i = 0; i < state.partitions.size(); ++i) {
    wire::ElectLeadersResponse::Partition& partition = state.partitions[i];
    if (partition.error_code != wire::ErrorCode::none) continue;
    partition.error_code = state.outcomes[state.groups[i].value()];
    if (partition.error_code == kWaits) partition.error_message = kNotMoved;
    if (partition.error_code == wire::ErrorCode::eligible_leaders_not_available)
      partition.error_message = kNoMajority;
  }
  broker.request_manager().respond(request, state.response);
}

wire::ErrorCode evaluate(const ClusterView& cluster, RaftGroupId group, bool unclean) {
  const NodeId leader = cluster.leader(group);
  if (unclean && leader == NodeId(0)) return wire::ErrorCode::eligible_leaders_not_available;
  return unclean || leader == wanted_leader(cluster, group) ? wire::ErrorCode::election_not_needed : kWaits;
}

NodeId wanted_leader(const ClusterView& cluster, RaftGroupId group) {
  return cluster.replicas(group).front();
}

}  // namespace
}  // namespace esc::broker
