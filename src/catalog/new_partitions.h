// Chooses the replication factor of a new topic, and the Raft groups of new partitions.
#pragma once

#include <string>
#include <vector>

#include "esc/catalog/validation.h"

namespace esc::catalog {

// Returns the reason why the topic cannot get the requested number of replicas, or an empty string if it can.
[[nodiscard]] std::string requested_factor_problem(const ValidationContext& context, const Catalog& master,
                                                   const CreateTopic& request);
// Gives a new topic its own replication factor if the cluster's is not the next one above the request.
void adopt_requested_factor(const ValidationContext& context, const Catalog& master, std::int16_t requested,
                            Topic& topic);

// Assigns each new partition to the Raft group with the fewest partitions of this topic. Ties are broken
// round-robin. A Raft group with fewer replicas than `requested` or min.insync.replicas gets none, unless no
// other one has more.
[[nodiscard]] std::vector<PartitionAssignment> assign_partitions(const ValidationContext& context,
                                                                 const Catalog& master, const Topic& topic,
                                                                 std::int32_t count,
                                                                 std::int16_t requested = -1);

}  // namespace esc::catalog
