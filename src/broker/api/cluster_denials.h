// Responses to requests that lack a permission on the cluster resource. For these APIs, Kafka repeats
// CLUSTER_AUTHORIZATION_FAILED (31) in every item. ElectLeaders version 0 has no top-level error code.
#pragma once

#include "esc/broker/broker.h"
#include "esc/broker/request.h"

namespace esc::broker {

void deny_elect_leaders(Broker& broker, Request& request);
void deny_alter_partition_reassignments(Broker& broker, Request& request);
void deny_describe_user_scram_credentials(Broker& broker, Request& request);

}  // namespace esc::broker
