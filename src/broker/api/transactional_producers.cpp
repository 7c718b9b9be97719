// Handles the requests from a transactional producer to its coordinator: InitProducerId, AddPartitionsToTxn,
// AddOffsetsToTxn and EndTxn.
#include "transactional_producers.h"

#include "../core/access.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "../transactions/transactions.h"
#include "esc/wire/api/add_offsets_to_txn.h"
#include "esc/wire/api/add_partitions_to_txn.h"
#include "esc/wire/api/end_txn.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::int16_t kEndTxnRaisesEpochSince = 5;

// Replaces PRODUCER_FENCED (90) for request versions that predate it.
wire::ErrorCode in_version_of(const Request& request, wire::ErrorCode code) {
  const std::int16_t version = request.header.version;
  const bool init = request.header.api->key == wire::ApiKey::init_producer_id;
  if (code == wire::ErrorCode::producer_fenced && version < (init ? 4 : 2))
    return wire::ErrorCode::invalid_producer_epoch;
  return code;
}

template <class Asked>
txn::Request request_of(txn::Request::Kind kind, const Request& request, std::string_view id,
                        const Asked& asked) {
  return {.kind = kind,
          .id = std::string(id),
          .owner = {asked.producer_id, asked.producer_epoch},
          .connected = request.connection != nullptr ? request.connection->opened_at() : 0};
}

// Responds with `rejection` if it is an error, and otherwise with the coordinator's result.
template <class Response>
void pass_to_coordinator(Broker& broker, Request& request, wire::ErrorCode rejection, txn::Request wanted) {
  const auto respond = [&broker, &request](const txn::Response& answer) {
    Response response;
    response.error_code = in_version_of(request, answer.code);
    if constexpr (requires { response.producer_id; }) {
      response.producer_id = answer.owner.producer;
      response.producer_epoch = answer.owner.epoch;
    }
    request.close_after = answer.hang_up;
    broker.request_manager().respond(request, response);
  };
  if (rejection != wire::ErrorCode::none) return respond({.code = rejection});
  broker.request_manager().release_frame(request);
  ask_coordinator(broker.context(), std::move(wanted), respond);
}

}  // namespace

wire::ErrorCode check_transactional_id(CoreContext& context, const Request& request, std::string_view id) {
  // InitProducerId does not wait for the catalog, so this node may not know the ACLs yet.
  if (!context.cluster().current()) return wire::ErrorCode::not_coordinator;
  if (id.empty()) return wire::ErrorCode::invalid_request;
  return Access(context, request).check(auth::Operation::write, auth::ResourceType::transactional_id, id);
}

void init_transactional_producer(Broker& broker, Request& request, const wire::InitProducerIdRequest& asked) {
  wire::ErrorCode rejection = check_transactional_id(broker.context(), request, *asked.transactional_id);
  // Respond like a Kafka broker with two-phase commit (KIP-939) disabled.
  if (rejection == wire::ErrorCode::none && asked.keep_prepared_txn)
    rejection = wire::ErrorCode::unsupported_version;
  if (rejection == wire::ErrorCode::none && asked.enable2_pc)
    rejection = wire::ErrorCode::transactional_id_authorization_failed;
  txn::Request wanted = request_of(txn::Request::Kind::init, request, *asked.transactional_id, asked);
  wanted.timeout_ms = asked.transaction_timeout_ms;
  pass_to_coordinator<wire::InitProducerIdResponse>(broker, request, rejection, std::move(wanted));
}

void handle_add_offsets_to_txn(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::AddOffsetsToTxnRequest>(request);
  if (asked == nullptr) return;
  CoreContext& context = broker.context();
  wire::ErrorCode rejection = check_transactional_id(context, request, asked->transactional_id);
  if (rejection == wire::ErrorCode::none)
    rejection = Access(context, request).check_group(auth::Operation::read, asked->group_id);
  txn::Request wanted = request_of(txn::Request::Kind::add, request, asked->transactional_id, *asked);
  wanted.groups = {coordinator_group(asked->group_id, context.options().first_groups())};
  pass_to_coordinator<wire::AddOffsetsToTxnResponse>(broker, request, rejection, std::move(wanted));
}

void handle_end_txn(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::EndTxnRequest>(request);
  if (asked == nullptr) return;
  txn::Request wanted = request_of(txn::Request::Kind::end, request, asked->transactional_id, *asked);
  wanted.verdict = asked->committed ? txn::Verdict::commit : txn::Verdict::abort;
  wanted.second_version = request.header.version >= kEndTxnRaisesEpochSince;
  const wire::ErrorCode rejection =
      check_transactional_id(broker.context(), request, asked->transactional_id);
  pass_to_coordinator<wire::EndTxnResponse>(broker, request, rejection, std::move(wanted));
}

// Adds either all requested partitions or none.
void handle_add_partitions_to_txn(Broker& broker, Request& request) {
  using Response = wire::AddPartitionsToTxnResponse;
  if (!broker.request_manager().detach_frame(request)) return;
  const auto* asked = broker.request_manager().decode<wire::AddPartitionsToTxnRequest>(request);
  if (asked == nullptr) return;
  const auto topics = request.memory.allocate<Response::Topic>(asked->topics.size());
  const auto answers = request.memory.allocate<Response::Partition>(count_partitions(asked->topics));
  if (topics.data() == nullptr || answers.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  CoreContext& context = broker.context();
  const wire::ErrorCode rejection = check_transactional_id(context, request, asked->transactional_id);
  txn::Request wanted = request_of(txn::Request::Kind::add, request, asked->transactional_id, *asked);
  const Access access(context, request);
  std::size_t at = 0;
  for (std::size_t t = 0; t < topics.size(); ++t) {
    const auto& topic = asked->topics[t];
    topics[t] = {topic.name, answers.subspan(at, topic.partitions.size())};
    const TopicView* const view = context.cluster().find(topic.name);
    const auto code = rejection != wire::ErrorCode::none
                          ? rejection
                          : access.check_topic(auth::Operation::write, topic.name);
    for (const std::int32_t index : topic.partitions) {
      const catalog::PartitionAssignment* const found = ClusterView::partition(view, index);
      const bool unknown = code == wire::ErrorCode::none && found == nullptr;
      answers[at++] = {index, unknown ? wire::ErrorCode::unknown_topic_or_partition : code};
      if (code != wire::ErrorCode::none || unknown) continue;
      wanted.groups.push_back(found->group);
      wanted.partitions.push_back(found->id);
    }
  }
  const auto respond = [&broker, &request, topics, answers](const txn::Response& answer) {
    for (Response::Partition& each : answers)
      if (each.error_code == wire::ErrorCode::none) each.error_code = in_version_of(request, answer.code);
    Response response;
    response.topics = topics;
    broker.request_manager().respond(request, response);
  };
  if (answers.empty() || wanted.partitions.size() < answers.size())
    return respond({.code = wire::ErrorCode::operation_not_attempted});
  ask_coordinator(context, std::move(wanted), respond);
}

}  // namespace esc::broker
