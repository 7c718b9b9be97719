// Clients that look for leaders at a node that knows none are helped to ask another.
//
// A client asks whichever node it is connected to, and stock clients connect to no other while that one
// answers: one that knows only a node which is cut off from its peers would wait there until its messages
// expire, while the others have leaders. So who asks again, kLeaderTimeout after it first asked in vain,
// gets the answer and then the end of its connection: clients take that for a reason to try the next node.
//
// A node that knows the leader of any group is not cut off, and ends no connection: it may be serving on it.
//
// Who asks for topics at a node whose catalog stays older than the cluster's (catalog_waiters.h), or whom a
// node does not know any more that is cut off, gets no answer, but the end at once: an error would make the
// Java client forget the topics that it knows. After an end every client asks again, whatever it has asked
// for.
//
// librdkafka never asks again for committed offsets after not_coordinator: the consumer reads nothing more of
// those partitions. Leaders move by themselves here, so it gets the end instead, looks for the coordinator
// and asks there. Other clients need the code to look for it. From feature level 4 on the node forwards the
// request (groups/forwarded_reads.h), and this applies only if no coordinator responds in time.
//
// Threading: the connection's core.
#pragma once

#include <string_view>

#include "esc/base/units.h"
#include "esc/broker/request_manager.h"

namespace esc::broker {

// Longer than elections take, which end wherever one asks.
inline constexpr Nanos kLeaderTimeout = kSecond;

// The request asks where leaders are. To be called before it is answered.
void note_search_for_leaders(CoreContext& context, Request& request);

// Whether it is for the catalog to say what the client may do: it has a user there, or needs rights.
[[nodiscard]] bool depends_on_catalog(const CoreContext& context, const Request& request);
// Whether the node may say so now: not while its users and rules may be out of date.
[[nodiscard]] inline bool knows_client(const CoreContext& context, const Request& request) {
  return context.knows_authorization() || !depends_on_catalog(context, request);
}
// Whether clients ask for this before they log in: no user and no rule decides.
[[nodiscard]] bool allowed_before_authentication(wire::ApiKey api);
// Whether the answer follows from the catalog.
[[nodiscard]] bool asks_for_topics(wire::ApiKey api);
// Whether any node of the cluster would give the same answer, which changes nothing.
[[nodiscard]] bool asks_where(wire::ApiKey api);
// Ends the connection instead of answering.
void send_elsewhere(CoreContext& context, RequestManager& request_manager, Request& request);
// For answers that have waited. False: the client is not known any more, and was sent elsewhere.
[[nodiscard]] bool still_knows(CoreContext& context, RequestManager& request_manager, Request& request);

void note_software(Request& request, std::string_view name, std::string_view version);
// For an OffsetFetch that another node has to answer. False: the client is to be told so.
[[nodiscard]] bool send_to_coordinator(CoreContext& context, RequestManager& request_manager,
                                       Request& request);

}  // namespace esc::broker
