// Handles WriteTxnMarkers, which operators use to abort a transaction. Aborting in a single partition would
// break atomicity, so the coordinator aborts the whole transaction. Any node can serve the request. It
// sees the result in its replica of the coordinator's Raft group or, if that has been moved, asks the leader.
#include "esc/wire/api/write_txn_markers.h"

#include "../core/access.h"
#include "../core/every_core.h"
#include "../requests/respond.h"
#include "../transactions/pending_abort.h"
#include "esc/txn/coordinator.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr Nanos kAbortTimeout = 5 * kSecond;
constexpr Nanos kAbortLookEvery = 20 * kMillisecond;

struct AbortState {
  std::span<PendingAbort> pending_aborts;
  std::span<wire::WriteTxnMarkersResponse::Marker> markers;
  std::span<wire::WriteTxnMarkersResponse::Partition> partitions;  // storage shared by all markers
  Nanos next_look = 0;
  Gather at_leaders{};
};

void respond_to_aborts(Broker& broker, Request& request, const AbortState& state) {
  for (std::size_t m = 0, at = 0; m < state.markers.size(); ++m) {
    for (const auto& topic : state.markers[m].topics)
      for (std::size_t p = 0; p < topic.partitions.size(); ++p)
        state.partitions[at++].error_code =
            state.pending_aborts[m].outcome.value_or(wire::ErrorCode::request_timed_out);
  }
  wire::WriteTxnMarkersResponse response;
  response.markers = state.markers;
  broker.request_manager().respond(request, response);
}

bool has_moved(const CoreContext& context, const PendingAbort& pending_abort) {
  return context.cluster().catalog().placement(txn::coordinator_of(pending_abort.owner.producer)) != nullptr;
}

void end_abort_round(Broker& broker, Request& request) {
  auto& state = *static_cast<AbortState*>(request.state);
  io::Clock& clock = broker.context().env().clock;
  const bool all =
      std::ranges::all_of(state.pending_aborts, [](const auto& each) { return each.outcome.has_value(); });
  if (all || clock.now() - request.started >= kAbortTimeout || broker.context().shutting_down())
    return respond_to_aborts(broker, request, state);
  state.next_look = clock.now() + kAbortLookEvery;
  clock.arm(request.timer, state.next_look);
}

void ask_abort_leaders(Broker& broker, Request& request, AbortState& state) {
  state.at_leaders.begin(&request, &resume_handler<&end_abort_round>);
  for (PendingAbort& pending_abort : state.pending_aborts) {
    if (pending_abort.outcome || !has_moved(broker.context(), pending_abort)) continue;
    state.at_leaders.hold();
    advance_abort_at_leader(broker.rpc(), pending_abort, [&state] { state.at_leaders.arrived(); });
  }
  state.at_leaders.sent();
}

void advance_aborts(io::Timer& timer) {
  auto& request = *static_cast<Request*>(timer.context);
  auto& state = *static_cast<AbortState*>(request.state);
  Broker& broker = *request.broker;
  // Respond now if the connection fired the timer early.
  if (broker.context().env().clock.now() < state.next_look) return respond_to_aborts(broker, request, state);
  ask_every_core<Broker>(
      broker.context().router(),
      [&state](Broker& target) {
        for (PendingAbort& pending_abort : state.pending_aborts) {
          const std::int64_t producer = pending_abort.owner.producer;
          if (!has_coordinator(target.context().options(), producer) ||
              has_moved(target.context(), pending_abort))
            continue;
          if (const replica::RaftGroup* const group =
                  target.context().router().replica_of(txn::coordinator_of(producer)))
            advance_abort(target.transactions(), *group, pending_abort);
        }
      },
      [&broker, &request, &state](auto&) { ask_abort_leaders(broker, request, state); });
}

std::optional<wire::ErrorCode> rejection_of_marker(const CoreContext& context,
                                                   const wire::WriteTxnMarkersRequest::Marker& marker) {
  if (marker.transaction_result) return wire::ErrorCode::invalid_request;  // only the producer may commit
  if (!has_coordinator(context.options(), marker.producer_id)) return wire::ErrorCode::unknown_producer_id;
  return std::nullopt;
}

}  // namespace

void handle_write_txn_markers(Broker& broker, Request& request) {
  using Response = wire::WriteTxnMarkersResponse;
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::WriteTxnMarkersRequest>(request);
  if (asked == nullptr) return;
  std::size_t topic_count = 0;
  std::size_t partition_count = 0;
  for (const auto& marker : asked->markers) {
    topic_count += marker.topics.size();
    partition_count += count_partitions(marker.topics);
  }
  const auto states = request.memory.allocate<AbortState>(1);
  auto topics = request.memory.allocate<Response::Topic>(topic_count);
  const AbortState state{request.memory.allocate<PendingAbort>(asked->markers.size()),
                         request.memory.allocate<Response::Marker>(asked->markers.size()),
                         request.memory.allocate<Response::Partition>(partition_count)};
  if (states.data() == nullptr || topics.data() == nullptr || state.pending_aborts.data() == nullptr ||
      state.markers.data() == nullptr || state.partitions.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  const Access access(broker.context(), request);
  const auto rejection = access.has_on_cluster(auth::Operation::cluster_action)
                             ? wire::ErrorCode::none
                             : access.check_cluster(auth::Operation::alter);
  for (std::size_t m = 0, at = 0; m < asked->markers.size(); ++m) {
    const auto& marker = asked->markers[m];
    state.pending_aborts[m] = {
        {marker.producer_id, marker.producer_epoch},
        rejection != wire::ErrorCode::none ? rejection : rejection_of_marker(broker.context(), marker)};
    state.markers[m] = {marker.producer_id, topics.first(marker.topics.size())};
    for (const auto& topic : marker.topics) {
      topics.front() = {topic.name, state.partitions.subspan(at, topic.partition_indexes.size())};
      topics = topics.subspan(1);
      for (const std::int32_t index : topic.partition_indexes) state.partitions[at++].partition_index = index;
    }
  }
  request.state = &(states[0] = state);
  request.timer.context = &request;
  request.timer.fire = &advance_aborts;
  advance_aborts(request.timer);
}

}  // namespace esc::broker
