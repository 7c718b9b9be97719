// Utilities for the topic, partition and node fields of requests. They hide the different names that Kafka's
// APIs use for the same field.
#pragma once

#include <cstdint>
#include <string_view>

#include "esc/broker/cluster_view.h"
#include "esc/broker/options.h"
#include "esc/replica/raft_group.h"
#include "esc/wire/error_code.h"
#include "esc/wire/types.h"

namespace esc::broker {

// Finds a topic by id or, for older API versions, by name. Returns null if it does not exist.
[[nodiscard]] inline const TopicView* find_topic(const ClusterView& cluster, bool by_id, const wire::Uuid& id,
                                                 std::string_view name) {
  return by_id ? cluster.find(TopicId(id.bytes)) : cluster.find(name);
}

// Sets item.partition and item.group (the Raft group) for a Kafka partition index. If the partition does not
// exist, sets item.code and returns false.
template <class Item>
bool locate(const TopicView* view, std::int32_t index, Item& item) {
  const catalog::PartitionAssignment* assignment = ClusterView::partition(view, index);
  if (assignment == nullptr) {
    item.code = wire::ErrorCode::unknown_topic_or_partition;
    return false;
  }
  item.partition = assignment->id;
  item.group = assignment->group;
  return true;
}

template <class Topic>
[[nodiscard]] std::string_view name_of(const Topic& topic) {
  if constexpr (requires { topic.name; })
    return topic.name;
  else
    return topic.topic;
}
template <class Partition>
[[nodiscard]] auto& index_of(Partition& partition) {
  if constexpr (requires { partition.partition_index; })
    return partition.partition_index;
  else
    return partition.partition;
}

// Returns the total number of partitions in a request's topic list.
template <class Topics>
[[nodiscard]] std::size_t count_partitions(const Topics& topics) {
  std::size_t count = 0;
  for (const auto& topic : topics) {
    if constexpr (requires { topic.partitions; })
      count += topic.partitions.size();
    else if constexpr (requires { topic.partition_data; })
      count += topic.partition_data.size();
    else
      count += topic.partition_indexes.size();
  }
  return count;
}

[[nodiscard]] inline wire::Uuid to_uuid(const TopicId& id) {
  wire::Uuid uuid;
  uuid.bytes = id;
  return uuid;
}

[[nodiscard]] inline std::int32_t to_wire(NodeId node) {
  return node == NodeId(0) ? -1 : static_cast<std::int32_t>(node.value());
}

// Returns true if the producer id maps to a Raft group that has a transaction coordinator.
[[nodiscard]] inline bool has_coordinator(const BrokerOptions& options, std::int64_t producer) {
  return producer >= 0 && txn::coordinator_of(producer) < RaftGroupId(options.first_groups());
}

// Checks whether this node may serve a read of a partition that is in the cluster view. `leader_epoch` is the
// client's epoch, or -1 if it sent none. As in Kafka, the epoch is checked before leadership.
[[nodiscard]] inline wire::ErrorCode check_reader(const replica::RaftGroup& group, bool has_partition,
                                                  std::int32_t leader_epoch, bool accepts_follower = false) {
  const auto epoch = static_cast<std::int32_t>(group.term().value());
  if (leader_epoch != -1 && leader_epoch < epoch) return wire::ErrorCode::fenced_leader_epoch;
  if (leader_epoch > epoch) return wire::ErrorCode::unknown_leader_epoch;
  // A missing partition is one that the leader has yet to create, so it gets the same retriable error.
  const bool serves =
      group.leading() ? group.knows_log_ends() : accepts_follower && group.serves_as_follower();
  if (!serves || !has_partition) return wire::ErrorCode::not_leader_or_follower;
  return wire::ErrorCode::none;
}

[[nodiscard]] inline replica::MirrorState mirror_state_of(const catalog::Topic& topic) {
  return {topic.source.since, topic.source.follows, topic.source.gap, topic.source.hold.delay_ms};
}

// Returns true if the leader has appended everything that `wanted` requires. `mark` is the partition's.
[[nodiscard]] inline bool has_mirror_state(const replica::Partition& partition,
                                           const replica::MirrorMark& mark,
                                           const replica::MirrorState& wanted) {
  return mark.since >= wanted.since && partition.next_offset() >= mark.writable_from;
}

// Checks whether a client may change the partition's records. Either `viewed` or the partition's mark may be
// out of date, so the newer one decides.
[[nodiscard]] inline wire::ErrorCode check_writer(const replica::RaftGroup& group,
                                                  const replica::Partition& partition,
                                                  const replica::MirrorState& viewed) {
  const replica::MirrorMark& mark = partition.mirror_mark(group.term());
  const bool follows = viewed.since > mark.since ? viewed.follows : mark.follows;
  if (follows && group.leading()) return wire::ErrorCode::policy_violation;
  return !follows && has_mirror_state(partition, mark, viewed) ? wire::ErrorCode::none
                                                               : wire::ErrorCode::not_leader_or_follower;
}

}  // namespace esc::broker
