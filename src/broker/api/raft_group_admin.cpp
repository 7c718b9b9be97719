// Handles RaiseGroups, MoveReplicas and SplitRaftGroup, the escd extensions that add and move Raft groups.
#include "../requests/respond.h"
#include "client_call.h"
#include "esc/catalog/moves.h"
#include "esc/catalog/topic_name.h"
#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/split_raft_group.h"
#include "handlers.h"

namespace esc::broker {
namespace {

template <class Response>
void submit_raft_group_change(Broker& broker, Request& request, catalog::CatalogRequest::Asked change) {
  const auto respond_with_outcome = [](Broker& origin, AdminCall& done) {
    Response response;
    response.error_code = done.admin_requests[0].outcome.code;
    response.error_message = done.admin_requests[0].outcome.message;
    origin.request_manager().respond(*done.request, response);
  };
  auto call = std::make_unique<AdminCall>(request, respond_with_outcome);
  call->admin_requests.emplace_back(std::move(change));
  submit_client_call(broker, std::move(call));
}

}  // namespace

void handle_raise_groups(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::RaiseGroupsRequest>(request);
  if (asked == nullptr) return;
  submit_raft_group_change<wire::RaiseGroupsResponse>(broker, request,
                                                      catalog::RaiseRaftGroupCount{.groups = asked->groups});
}

void handle_move_replicas(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::MoveReplicasRequest>(request);
  if (asked == nullptr) return;
  static_assert(catalog::kReplicasMax == raft::kVotersMax);
  if (asked->nodes.size() > catalog::kReplicasMax)
    return broker.request_manager().respond(
        request, wire::MoveReplicasResponse{wire::ErrorCode::invalid_replica_assignment,
                                            "a Raft group can have at most seven replicas"});
  catalog::MoveReplicas move{.group = RaftGroupId(static_cast<std::uint32_t>(asked->raft_group))};
  for (const std::int32_t node : asked->nodes) move.nodes.emplace_back(static_cast<std::uint32_t>(node));
  submit_raft_group_change<wire::MoveReplicasResponse>(broker, request, std::move(move));
}

void handle_split_raft_group(Broker& broker, Request& request) {
  constexpr std::size_t kTopicsMax = 40;  // so that the forwarded request fits on every peer link
  const auto* asked = broker.request_manager().decode<wire::SplitRaftGroupRequest>(request);
  if (asked == nullptr) return;
  const auto reject = [&](wire::ErrorCode code, wire::String message) {
    broker.request_manager().respond(request, wire::SplitRaftGroupResponse{code, message});
  };
  if (asked->topics.size() > kTopicsMax)
    return reject(wire::ErrorCode::invalid_request, "a split can name at most 40 topics; list fewer");
  catalog::SplitRaftGroup split{.parent = RaftGroupId(static_cast<std::uint32_t>(asked->parent)),
                                .child = RaftGroupId(static_cast<std::uint32_t>(asked->child))};
  for (const wire::String topic : asked->topics) {
    if (const char* const problem = catalog::topic_name_problem(topic))
      return reject(wire::ErrorCode::invalid_topic, problem);
    split.topics.emplace_back(topic);
  }
  submit_raft_group_change<wire::SplitRaftGroupResponse>(broker, request, std::move(split));
}

}  // namespace esc::broker
