// Handles InitProducerId. An idempotent producer always gets a new id with epoch 0. A transactional producer
// gets its id from the transaction coordinator.
#include "esc/wire/api/init_producer_id.h"

#include "../core/access.h"
#include "../produce/producer_ids.h"
#include "../requests/respond.h"
#include "handlers.h"
#include "transactional_producers.h"

namespace esc::broker {
namespace {

RaftGroupId choose_group(const CoreContext& context);
void respond(Broker& broker, Request& request, wire::ErrorCode code, std::int64_t id);

}  // namespace

void handle_init_producer_id(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::InitProducerIdRequest>(request);
  if (asked == nullptr) return;
  if ((asked->producer_id < 0) != (asked->producer_epoch < 0))
    return respond(broker, request, wire::ErrorCode::invalid_request, -1);
  if (asked->transactional_id) return init_transactional_producer(broker, request, *asked);
  if (const auto rejection = Access(broker.context(), request).check_producer();
      rejection != wire::ErrorCode::none)
    return respond(broker, request, rejection, -1);
  request_producer_id(
      broker.rpc(), choose_group(broker.context()), [&broker, &request](std::optional<std::int64_t> id) {
        // All failures are temporary, so the error is a retriable one.
        respond(broker, request, id ? wire::ErrorCode::none : wire::ErrorCode::coordinator_load_in_progress,
                id.value_or(-1));
      });
}

namespace {

// Returns a Raft group that this node leads, or else one with a known leader.
RaftGroupId choose_group(const CoreContext& context) {
  RaftGroupId chosen{0};
  bool known = false;
  for (std::uint32_t id = 0; id < context.cluster().group_count(); ++id) {
    const NodeId leader = context.cluster().group(RaftGroupId(id)).leader;
    if (leader == context.options().node) return RaftGroupId(id);
    if (leader != NodeId(0) && !known) chosen = RaftGroupId(id);
    known = known || leader != NodeId(0);
  }
  return chosen;
}

void respond(Broker& broker, Request& request, wire::ErrorCode code, std::int64_t id) {
  wire::InitProducerIdResponse response;
  response.error_code = code;
  response.producer_id = id;
  response.producer_epoch = static_cast<std::int16_t>(id < 0 ? -1 : 0);
  broker.request_manager().respond(request, response);
}

}  // namespace
}  // namespace esc::broker
