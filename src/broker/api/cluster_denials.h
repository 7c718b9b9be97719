// These functions respond to a client that lacks the required permission on the cluster resource. Like Kafka,
// they repeat CLUSTER_AUTHORIZATION_FAILED (31) for every partition or user that the request lists. For
// ElectLeaders version 0 this is the only way to report the error, because that response has no top-level
// error code.
#pragma once

#include "esc/broker/broker.h"
#include "esc/broker/request.h"

namespace esc::broker {

void deny_elect_leaders(Broker& broker, Request& request);
void deny_alter_partition_reassignments(Broker& broker, Request& request);
void deny_describe_user_scram_credentials(Broker& broker, Request& request);

}  // namespace esc::broker
