// Builds the partition descriptions in Metadata responses: leader, replicas, in-sync and offline replicas.
//
// All partitions of a Raft group share the same lists.
#pragma once

#include "../core/request_fields.h"
#include "esc/broker/request.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct Replicas {
  std::span<const std::int32_t> all;  // the preferred leader is first, as in Kafka
  std::span<const std::int32_t> in_sync;
  std::span<const std::int32_t> offline;
  bool leader_is_advertised = true;  // false if the leader has no address for the client's listener
};

// Returns true if a replica assignment lists each node of the Raft group exactly once.
[[nodiscard]] bool names_every_replica(const ClusterView& cluster, RaftGroupId group,
                                       std::span<const std::int32_t> ids);

// Returns the lists indexed by Raft group, in the request's memory. The span is empty if allocation fails.
[[nodiscard]] std::span<const Replicas> list_replicas(const ClusterView& cluster, Request& request);

// Fills in one partition of a Metadata response, or of a response with the same fields.
template <class Partition>
void describe_partition(const ClusterView& cluster, std::span<const Replicas> replicas,
                        const catalog::Topic& topic, std::size_t index, Partition& answer) {
  const RaftGroupId group = topic.partitions[index].group;
  const Replicas& copies = replicas[group.value()];
  answer.partition_index = static_cast<std::int32_t>(index);
  answer.leader_id = to_wire(cluster.leader(group));
  if (answer.leader_id == -1) answer.error_code = wire::ErrorCode::leader_not_available;
  if (answer.leader_id != -1 && !copies.leader_is_advertised) {
    answer.leader_id = -1;
    answer.error_code = wire::ErrorCode::listener_not_found;
  }
  answer.leader_epoch = static_cast<std::int32_t>(cluster.group(group).term.value());
  answer.replica_nodes = copies.all;
  answer.isr_nodes = copies.in_sync;
  answer.offline_replicas = copies.offline;
}

}  // namespace esc::broker
