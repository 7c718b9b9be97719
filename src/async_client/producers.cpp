#include "esc/async_client/producers.h"

#include <utility>

#include "esc/wire/api/init_producer_id.h"

namespace esc::async_client {

Task<Outcome<std::unique_ptr<Producer>>> Producers::take(Kafka& kafka) {
  if (!idle_.empty()) {
    auto producer = std::move(idle_.back());
    idle_.pop_back();
    co_return std::move(producer);
  }
  const wire::InitProducerIdRequest request;
  const auto code_of = [](const wire::InitProducerIdResponse& response) { return response.error_code; };
  const auto reply = co_await kafka.ask<wire::InitProducerIdResponse>(Place::any_node(), request, code_of);
  if (!reply) co_return std::unexpected(reply.error());
  const wire::InitProducerIdResponse& answer = reply->message;
  if (answer.error_code != wire::ErrorCode::none)
    co_return std::unexpected(rejected(error_of(answer.error_code, "cannot get a producer id")));
  auto producer = std::make_unique<Producer>();
  producer->id = answer.producer_id;
  producer->epoch = answer.producer_epoch;
  co_return std::move(producer);
}

void Producers::give_back(std::unique_ptr<Producer> producer) {
  if (producer != nullptr && idle_.size() < kIdleMax && producer->next.size() < kPartitionsMax)
    idle_.push_back(std::move(producer));
}

}  // namespace esc::async_client
