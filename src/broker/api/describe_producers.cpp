// Handles DescribeProducers. A partition's leader reports the state of its idempotent producers.
#include "esc/wire/api/describe_producers.h"

#include "../core/access.h"
#include "../core/every_core.h"
#include "../requests/respond.h"
#include "handlers.h"

namespace esc::broker {
namespace {

// One core's result for a requested partition.
struct Found {
  std::size_t at = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  std::vector<replica::ProducerInfo> producers;
};

std::vector<Found> collect(CoreContext& context, std::span<const PartitionItem> asked);
bool take(Request& request, const Found& found, wire::DescribeProducersResponse::Partition& answer);

}  // namespace

void handle_describe_producers(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeProducersRequest>(request);
  if (asked == nullptr) return;
  const std::size_t count = count_partitions(asked->topics);
  const auto items = request.memory.allocate<PartitionItem>(count);
  const auto answers = request.memory.allocate<wire::DescribeProducersResponse::Partition>(count);
  const auto topics = request.memory.allocate<wire::DescribeProducersResponse::Topic>(asked->topics.size());
  if (items.data() == nullptr || answers.data() == nullptr || topics.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the request");
  const Access access(broker.context(), request);
  std::size_t at = 0;
  for (std::size_t t = 0; t < topics.size(); ++t) {
    const auto& topic = asked->topics[t];
    const TopicView* view = broker.context().cluster().find(topic.name);
    const wire::ErrorCode rejection = access.check_topic(auth::Operation::read, topic.name);
    topics[t] = {topic.name, answers.subspan(at, topic.partition_indexes.size())};
    for (const std::int32_t index : topic.partition_indexes) {
      answers[at].partition_index = index;
      (void)locate(view, index, items[at]);
      if (rejection != wire::ErrorCode::none) items[at].code = rejection;
      // The core of the replica, if there is one, replaces NOT_LEADER_OR_FOLLOWER (6).
      answers[at].error_code =
          items[at].code == wire::ErrorCode::none ? wire::ErrorCode::not_leader_or_follower : items[at].code;
      ++at;
    }
  }
  ask_every_core(
      broker.context().router(), [items](CoreContext& target) { return collect(target, items); },
      [&broker, &request, answers, topics](const auto& cores) {
        bool enough = true;
        for (const auto& core : cores)
          for (const Found& found : core.answer) enough = enough && take(request, found, answers[found.at]);
        if (!enough) return broker.request_manager().protocol_error(request, "no memory for the response");
        wire::DescribeProducersResponse response;
        response.topics = topics;
        broker.request_manager().respond(request, response);
      });
}

namespace {

// Copies the result into the response. Returns false if allocation fails.
bool take(Request& request, const Found& found, wire::DescribeProducersResponse::Partition& answer) {
  const auto producers =
      request.memory.allocate<wire::DescribeProducersResponse::Producer>(found.producers.size());
  if (producers.data() == nullptr) return false;
  for (std::size_t i = 0; i < producers.size(); ++i) {
    const replica::ProducerInfo& known = found.producers[i];
    producers[i] = {.producer_id = known.id,
                    .producer_epoch = known.epoch,
                    .last_sequence = known.last_sequence,
                    .last_timestamp = known.last_time,
                    .coordinator_epoch = known.open_since < Offset(0) ? -1 : 0,
                    .current_txn_start_offset = known.open_since.value()};
  }
  answer.error_code = found.code;
  answer.active_producers = producers;
  return true;
}

std::vector<Found> collect(CoreContext& context, std::span<const PartitionItem> asked) {
  std::vector<Found> all;
  for (std::size_t at = 0; at < asked.size(); ++at) {
    PartitionItem item = asked[at];
    if (item.code != wire::ErrorCode::none || !resolve_item(context.router(), item)) continue;
    const replica::Partition* partition = item.replica->find(item.partition);
    Found& found = all.emplace_back();
    found.at = at;
    found.code = check_reader(*item.replica, partition != nullptr, -1);
    if (found.code == wire::ErrorCode::none) found.producers = item.replica->producers_of(*partition);
  }
  return all;
}

}  // namespace
}  // namespace esc::broker
