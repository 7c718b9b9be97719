// Handles a fully received Produce request as a single ProduceRound. Large requests are streamed instead
// (produce_stream.h).
#include "esc/wire/api/produce.h"

#include <algorithm>

#include "../produce/produce_round.h"
#include "../requests/quotas.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

struct ProduceState {
  ProduceRound round;
  ProduceTerms terms;
  std::span<wire::ProduceResponse::Topic> topics;
  std::span<wire::ProduceResponse::Partition> partitions;
};

ProduceState* make_state(Broker& broker, Request& request, const wire::ProduceRequest& produce);
void fill_state(Broker& broker, Request& request, const wire::ProduceRequest& produce, ProduceState& state);
void finish_produce(Broker& broker, Request& request);

}  // namespace

void handle_produce(Broker& broker, Request& request) {
  const auto* produce = broker.request_manager().decode<wire::ProduceRequest>(request);
  if (produce == nullptr) return;
  if (!broker.quotas().admit_produce(request.connection, request.frame_bytes, produce->acks != 0))
    return broker.request_manager().protocol_error(request, Quotas::kProduceRejected);
  ProduceState* const state = make_state(broker, request, *produce);
  if (state == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the produce request");
  state->terms =
      make_terms(broker.context(), request, produce->acks, produce->timeout_ms, produce->transactional_id);
  fill_state(broker, request, *produce, *state);
  state->round.send(broker.produce_path(), request, state->terms, &request, &resume_handler<&finish_produce>);
}

namespace {

void finish_produce(Broker& broker, Request& request) {
  auto& state = *static_cast<ProduceState*>(request.state);
  const bool any_error = state.round.settle(broker.produce_path());
  respond_to_produce(broker.produce_path(), request, state.terms, state.topics, any_error);
}

void fill_state(Broker& broker, Request& request, const wire::ProduceRequest& produce, ProduceState& state) {
  std::size_t at = 0;
  for (std::size_t t = 0; t < produce.topic_data.size(); ++t) {
    const auto& topic = produce.topic_data[t];
    const bool by_id = request.header.version >= wire::kProduceTopicIdsSince;
    const TopicView* view = find_topic(broker.context().cluster(), by_id, topic.topic_id, topic.name);
    const ProduceTerms terms = terms_of_topic(broker.context(), request, state.terms, view, topic.name);
    note_topic(request, view);
    const std::size_t first = at;
    for (const auto& partition : topic.partition_data) {
      ProduceItem& item = state.round.items[at];
      item.answer = &state.partitions[at++];
      item.answer->index = partition.index;
      prepare_item(broker.produce_path(), request.memory, terms, view, partition.index, partition.records,
                   item);
    }
    state.topics[t].name = request.memory.keep(topic.name);  // the request buffer may be freed early
    state.topics[t].topic_id = topic.topic_id;
    state.topics[t].partition_responses = state.partitions.subspan(first, at - first);
  }
}

ProduceState* make_state(Broker& broker, Request& request, const wire::ProduceRequest& produce) {
  const std::size_t partitions = count_partitions(produce.topic_data);
  const auto states = request.memory.allocate<ProduceState>(1);
  if (states.data() == nullptr ||
      !states[0].round.prepare(broker.context().router(), request.memory, partitions))
    return nullptr;
  ProduceState& state = states[0];
  state.partitions = request.memory.allocate<wire::ProduceResponse::Partition>(partitions);
  state.topics = request.memory.allocate<wire::ProduceResponse::Topic>(produce.topic_data.size());
  if (state.partitions.data() == nullptr || state.topics.data() == nullptr) return nullptr;
  request.state = &state;
  return &state;
}

}  // namespace
}  // namespace esc::broker
