// Redirects clients to another broker by closing their connection. Standard Kafka clients stay with a broker
// as long as it responds, and they retry elsewhere after a disconnect. There are three cases.
//
// 1. The node knows no leader of any Raft group, so it may be isolated. A producer would keep waiting on this
// node until its records time out. If the client's lookups have found no leader for kLeaderTimeout, the node
// responds and then closes the connection. If the node knows at least one leader, it keeps the connection
// open, because the client may be using it for other partitions.
//
// 2. The node's topics, users or ACLs remain out of date (catalog_waiters.h). The node closes the connection
// without responding, because an error would make the Java client forget the topics that it knows.
//
// 3. librdkafka sends OffsetFetch to a node that is not the coordinator. This is common, because the
// coordinator is a Raft leader and leadership moves automatically. If librdkafka receives NOT_COORDINATOR
// (16), it does not retry, and it stops consuming the requested partitions. After a disconnect, however, it
// looks up the coordinator again. Other clients need the error code. The node therefore
// forwards the request (groups/forwarded_reads.h) and disconnects only if no coordinator responds in time.
//
// Threading: the connection's core.
#pragma once

#include <string_view>

#include "esc/base/units.h"
#include "esc/broker/request_manager.h"

namespace esc::broker {

// How long a client may look for a leader without success before the node disconnects it (case 1). This is
// longer than a normal election takes, because switching brokers during an election would not help.
inline constexpr Nanos kLeaderTimeout = kSecond;

// Returns true if this node knows the leader of at least one Raft group.
[[nodiscard]] bool knows_a_leader(const ClusterView& cluster);
// Tracks how long the client has found no leader (case 1). Call it before responding to a leader lookup.
void note_search_for_leaders(CoreContext& context, Request& request);

// Returns true if the client's access depends on the users or ACLs in the catalog (the cluster metadata).
[[nodiscard]] bool depends_on_catalog(const CoreContext& context, const Request& request);
// Returns false if the client's access depends on users or ACLs that may be out of date on this node.
[[nodiscard]] inline bool can_authorize_client(const CoreContext& context, const Request& request) {
  return context.knows_authorization() || !depends_on_catalog(context, request);
}
// Closes the connection without responding.
void redirect_client(CoreContext& context, RequestManager& request_manager, Request& request);
// Rechecks the client after a request has waited. If its authentication was revoked or can_authorize_client()
// is false, closes the connection and returns false.
[[nodiscard]] bool recheck_client(CoreContext& context, RequestManager& request_manager, Request& request);

void note_software(Request& request, std::string_view name, std::string_view version);
// Disconnects a librdkafka client (case 3). Returns false for other clients, which must receive the error.
[[nodiscard]] bool send_to_coordinator(CoreContext& context, RequestManager& request_manager,
                                       Request& request);

}  // namespace esc::broker
