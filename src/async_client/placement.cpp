#include "esc/async_client/placement.h"

namespace esc::async_client {

Task<client::Reply<wire::NodeStatusResponse>> topic_placements(Kafka& kafka,
                                                               const std::vector<std::string>& topics) {
  const std::vector<wire::String> names(topics.begin(), topics.end());
  const wire::NodeStatusRequest request{.placed_topics = names};
  auto reply = co_await kafka.ask<wire::NodeStatusResponse>(Place::any_node(), request);
  if (!reply) co_return client::Reply<wire::NodeStatusResponse>();
  co_return std::move(*reply);
}

}  // namespace esc::async_client
