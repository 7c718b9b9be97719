// Which nodes have a partition, as clients are told, and the rest of what Metadata says of it.
//
// Every partition is on every node, so there is nothing to tell of one that does not hold for its group.
#pragma once

#include "../core/request_fields.h"
#include "esc/broker/request.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct Replicas {
  std::span<const std::int32_t> all;  // who shall lead comes first, as in Kafka
  std::span<const std::int32_t> in_sync;
  std::span<const std::int32_t> offline;
  bool leader_is_advertised = true;  // false: its node has no address for clients of this listener
};

// Whether a client's assignment is the one that there is: each node once.
[[nodiscard]] bool names_every_node(const ClusterView& cluster, std::span<const std::int32_t> ids);

// By group, in the request's memory; empty without.
[[nodiscard]] std::span<const Replicas> list_replicas(const ClusterView& cluster, Request& request);

// `Partition` is that of the answer to Metadata, or one like it.
template <class Partition>
void describe_partition(const ClusterView& cluster, std::span<const Replicas> replicas,
                        const replica::Topic& topic, std::size_t index, Partition& answer) {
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
