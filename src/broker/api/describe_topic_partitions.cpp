// Handles DescribeTopicPartitions, the paginated form of topic metadata (KIP-966).
#include "esc/wire/api/describe_topic_partitions.h"

#include <algorithm>

#include "../cluster/replica_lists.h"
#include "../core/access.h"
#include "../requests/respond.h"
#include "esc/catalog/topic_name.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::int32_t kPartitionsMax = 2'000;  // per response

struct TopicPartitionsDescriber {
  const ClusterView& cluster;
  const Access& access;
  Request& request;
  std::span<const Replicas> replicas;
  std::size_t left;  // partitions that still fit in the response

  // Describes the partitions starting at `first` and returns their count. Clears `enough` if allocation
  // fails.
  std::size_t describe(wire::String name, std::size_t first,
                       wire::DescribeTopicPartitionsResponse::Topic& answer, bool& enough) {
    answer.name = name;
    answer.error_code = access.check_topic(auth::Operation::describe, name);
    if (answer.error_code != wire::ErrorCode::none) return 0;
    answer.topic_authorized_operations = access.authorized_operations(auth::ResourceType::topic, name);
    const TopicView* const view = cluster.find(name);
    if (view == nullptr) {
      const bool valid = catalog::topic_name_problem(name) == nullptr;
      answer.error_code =
          valid ? wire::ErrorCode::unknown_topic_or_partition : wire::ErrorCode::invalid_topic;
      return 0;
    }
    const catalog::Topic& topic = *view->topic;
    answer.topic_id = to_uuid(topic.id);
    const std::size_t count =
        std::min(left, topic.partitions.size() - std::min(first, topic.partitions.size()));
    const auto partitions = request.memory.allocate<wire::DescribeTopicPartitionsResponse::Partition>(count);
    enough = partitions.data() != nullptr;
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      describe_partition(cluster, replicas, topic, first + i, partitions[i]);
      // Send empty lists, because the Java client fails on null.
      partitions[i].eligible_leader_replicas.emplace();
      partitions[i].last_known_elr.emplace();
    }
    answer.partitions = partitions;
    left -= partitions.size();
    return partitions.size();
  }
  [[nodiscard]] std::size_t partitions_of(wire::String name) const {
    const TopicView* const view = access.allows(auth::Operation::describe, auth::ResourceType::topic, name)
                                      ? cluster.find(name)
                                      : nullptr;
    return view == nullptr ? 0 : view->topic->partitions.size();
  }
};

std::span<wire::String> names_to_describe(const CoreContext& context, const Access& access, Request& request,
                                          const wire::DescribeTopicPartitionsRequest& asked);
std::span<wire::String> names_from(const CoreContext& context, const Access& access, Request& request,
                                   wire::String first);

}  // namespace

void handle_describe_topic_partitions(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::DescribeTopicPartitionsRequest>(request);
  if (asked == nullptr) return;
  const Access access(broker.context(), request);
  const auto names = names_to_describe(broker.context(), access, request, *asked);
  const auto topics = request.memory.allocate<wire::DescribeTopicPartitionsResponse::Topic>(names.size());
  const auto limit = std::clamp(asked->response_partition_limit, 1, kPartitionsMax);
  TopicPartitionsDescriber describer{broker.context().cluster(), access, request,
                                     list_replicas(broker.context().cluster(), request),
                                     static_cast<std::size_t>(limit)};
  bool enough = topics.data() != nullptr && !describer.replicas.empty();
  wire::DescribeTopicPartitionsResponse response;
  std::size_t count = 0;
  for (; count < names.size() && enough && !response.next_cursor; ++count) {
    const bool goes_on = asked->cursor && asked->cursor->topic_name == names[count];
    const auto first = static_cast<std::size_t>(goes_on ? std::max(asked->cursor->partition_index, 0) : 0);
    const std::size_t all = describer.partitions_of(names[count]);
    if (describer.left == 0 && all > 0) {
      response.next_cursor = wire::TopicCursor{names[count], 0};
      break;
    }
    const std::size_t next = first + describer.describe(names[count], first, topics[count], enough);
    if (next < all) response.next_cursor = wire::TopicCursor{names[count], static_cast<std::int32_t>(next)};
  }
  if (!enough) return broker.request_manager().protocol_error(request, "no memory for the response");
  response.topics = topics.first(count);
  broker.request_manager().respond(request, response);
}

namespace {

// Returns the requested names from the cursor on, sorted and unique. Returns a null span if allocation fails.
std::span<wire::String> names_to_describe(const CoreContext& context, const Access& access, Request& request,
                                          const wire::DescribeTopicPartitionsRequest& asked) {
  const wire::String first = asked.cursor ? asked.cursor->topic_name : wire::String();
  if (asked.topics.empty()) return names_from(context, access, request, first);
  const auto names = request.memory.allocate<wire::String>(asked.topics.size());
  if (names.data() == nullptr) return {};
  std::ranges::transform(asked.topics, names.begin(), &wire::DescribeTopicPartitionsRequest::Topic::name);
  std::ranges::sort(names);
  const auto once = names.first(names.size() - std::ranges::unique(names).size());
  const auto from = std::ranges::lower_bound(once, first);
  return once.subspan(static_cast<std::size_t>(from - once.begin()));
}

// Returns enough topic names for one response. Every topic has at least one partition. Two extra names cover
// the next cursor and a resumed topic that has no partitions left.
std::span<wire::String> names_from(const CoreContext& context, const Access& access, Request& request,
                                   wire::String first) {
  constexpr std::size_t kNamesMax = kPartitionsMax + 2;
  const auto& all = context.cluster().topics();
  const auto names = request.memory.allocate<wire::String>(std::min(all.size(), kNamesMax));
  std::size_t count = 0;
  for (auto topic = all.lower_bound(first); topic != all.end() && count < names.size(); ++topic)
    if (access.shows_topic(topic->first)) names[count++] = topic->first;
  return names.first(count);
}

}  // namespace
}  // namespace esc::broker
