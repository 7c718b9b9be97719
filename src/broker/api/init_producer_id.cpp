// InitProducerId: an id of its own for every idempotent producer, epoch 0. A transactional one gets it
// from its coordinator.
#include "esc/wire/api/init_producer_id.h"

#include "../core/access.h"
#include "../handlers.h"
#include "../produce/producer_ids.h"
#include "../requests/respond.h"
#include "transactional_producers.h"

namespace esc::broker {
namespace {

GroupId choose_group(const CoreContext& context);
void answer(Broker& broker, Request& request, wire::ErrorCode code, std::int64_t id);

}  // namespace

void handle_init_producer_id(Broker& broker, Request& request) {
  const auto* asked = broker.desk().decode<wire::InitProducerIdRequest>(request);
  if (asked == nullptr) return;
  if ((asked->producer_id < 0) != (asked->producer_epoch < 0))
    return answer(broker, request, wire::ErrorCode::invalid_request, -1);
  if (asked->transactional_id) return init_transactional_producer(broker, request, *asked);
  if (const auto refusal = Access(broker.context(), request).check_producer();
      refusal != wire::ErrorCode::none)
    return answer(broker, request, refusal, -1);
  const auto calls = request.memory.allocate<ProducerIdCall>(1);
  if (calls.data() == nullptr) return broker.desk().protocol_error(request, "no memory for the request");
  ProducerIdCall& call = calls[0];
  call.request = &request;
  call.group = choose_group(broker.context());
  call.target = broker.context().router().core_of(call.group);
  call.run = [](Call& base, Broker& target) {
    target.producer_ids().enqueue(static_cast<ProducerIdCall&>(base));
  };
  call.done = [](Call& base, Broker& origin) {
    const auto& done = static_cast<ProducerIdCall&>(base);
    answer(origin, *done.request, done.code, done.id);
  };
  broker.context().router().send(call);
}

namespace {

// A group that this node leads, or else one of which anybody knows the leader.
GroupId choose_group(const CoreContext& context) {
  GroupId chosen{0};
  bool known = false;
  for (std::uint32_t id = 0; id < context.cluster().group_count(); ++id) {
    const NodeId leader = context.cluster().group(GroupId(id)).leader;
    if (leader == context.options().node) return GroupId(id);
    if (leader != NodeId(0) && !known) chosen = GroupId(id);
    known = known || leader != NodeId(0);
  }
  return chosen;
}

void answer(Broker& broker, Request& request, wire::ErrorCode code, std::int64_t id) {
  wire::InitProducerIdResponse response;
  response.error_code = code;
  response.producer_id = id;
  response.producer_epoch = static_cast<std::int16_t>(id < 0 ? -1 : 0);
  broker.desk().respond(request, response);
}

}  // namespace
}  // namespace esc::broker
