// Handles GroupLag, an escd extension that reports consumer lag. The coordinator's node has the committed
// offsets, and asks other nodes only about the partitions of Raft groups that have been moved.
//
//   request -> coordinator (offsets) -> request's core -> partitions' cores (LagSurvey) -> response
#include "esc/wire/api/group_lag.h"

#include <memory>

#include "../core/access.h"
#include "../groups/coordinators.h"
#include "../groups/lag_survey.h"
#include "../requests/respond.h"
#include "esc/catalog/node_settings.h"
#include "handlers.h"

namespace esc::broker {
namespace {

// The state of one request. It can outlive the connection.
struct LagResponse final : LagSurvey, RouterOwned {
  Request* request = nullptr;
  coord::ConsumerGroupView view;
  wire::ErrorCode code = wire::ErrorCode::none;

 private:
  void done() override;
};

void LagResponse::done() {
  const auto self = Router::reclaim(*this);
  Broker& broker = *request->broker;
  using Response = wire::GroupLagResponse;
  const auto partitions = request->memory.allocate<Response::Partition>(items.size());
  if (partitions.size() != items.size())
    return broker.request_manager().protocol_error(*request, "no memory for the consumer lag response");
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const LagItem& item = items[i];
    partitions[i].error_code = item.code;
    partitions[i].topic = item.topic;
    partitions[i].partition_index = item.index;
    partitions[i].committed_offset = item.committed.offset;
    partitions[i].committed_ms = item.committed.committed_ms;
    partitions[i].log_start_offset = item.log_start.value();
    partitions[i].log_end_offset = item.log_end.value();
    partitions[i].lag_events = item.lag_events;
    partitions[i].lag_ms = item.lag_ms;
    partitions[i].blocking_producer_id = item.blocking_producer;
  }
  Response response;
  response.error_code = code;
  response.generation_id = view.generation;
  response.group_state = to_string(view.phase);
  response.partitions = partitions;
  response.muted = code == wire::ErrorCode::none &&
                   catalog::group_settings(broker.context().cluster().catalog(), {}, view.id).is_muted;
  broker.request_manager().respond(*request, response);
}

struct LagOffsetsCall final : CoordinatorCall {
  std::unique_ptr<LagResponse> state;

  void begin(coord::Coordinator& coordinator) override {
    state->view = coordinator.describe(state->view.id);
    const coord::StoredGroup* stored = coordinator.state().find(state->view.id);
    if (stored == nullptr && state->view.phase == coord::Phase::dead) {
      answer.code = wire::ErrorCode::group_id_not_found;
    }
    if (stored != nullptr) state->items = lag_items(owner->context(), *stored);
    // LeaveGroup responds before the change is committed, so the stored state may still list the member.
    if (state->view.phase == coord::Phase::empty)
      std::erase_if(state->items, [](const LagItem& item) { return item.committed.committed_ms < 0; });
    owner->finish(*this);
  }
  void finish(Broker& broker) override {
    const Access access(broker.context(), *request);
    std::erase_if(state->items, [&](const LagItem& item) { return !access.shows_topic(item.topic); });
    state->code = answer.code;
    LagResponse& survey = broker.context().router().keep(std::move(state));
    survey.measure(broker.context(), broker.rpc(), broker.request_manager().response_pool(),
                   kLagReadBytesMax);
  }
};

}  // namespace

void handle_group_lag(Broker& broker, Request& request) {
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::GroupLagRequest>(request);
  if (asked == nullptr) return;
  auto call = std::make_unique<LagOffsetsCall>();
  call->request = &request;
  call->state = std::make_unique<LagResponse>();
  call->state->request = &request;
  call->state->view.id = asked->group_id;
  call->answer.code =
      Access(broker.context(), request).check_group(auth::Operation::describe, asked->group_id);
  if (call->answer.code != wire::ErrorCode::none) return call->finish(broker);
  submit_coordinator_call(broker.context(), asked->group_id, std::move(call));
}

}  // namespace esc::broker
