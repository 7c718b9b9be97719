// Delays requests while this node's catalog (the replicated topics, users and ACLs) is out of date.
//
// Requests about topics wait because a stale node would report existing topics as unknown (catalog_age.h).
// All requests of a client wait if its user or ACLs may be stale (catalog_lease.h). The requests resume
// in arrival order. After kTimeout the node closes the connection, so that the client tries another broker.
//
// Lookups such as Metadata are forwarded to the leader of Raft group 0, or to the other nodes in turn if no
// leader is known. The client receives that node's response unchanged:
//
//   client -> this node --kServiceForwardedRequest--> a node with a current catalog
//   client <- this node <-kServiceForwardedResponse-- the encoded response
//
// Messages can be lost, so forwarded requests are resent. This is safe because they are read-only.
//
// Threading: one instance per core. The instance on the core of Raft group 0 does the forwarding.
#pragma once

#include <deque>
#include <vector>

#include "../core/service_router.h"
#include "esc/broker/request_manager.h"

namespace esc::broker {

struct ForwardedRequest : Call, RouterOwned, ListNode<ForwardedRequest> {
  Request* request = nullptr;
  std::vector<std::byte> frame;   // the encoded request, without its size prefix
  std::vector<std::byte> answer;  // the response with its size prefix; empty until it arrives
  peer::Rpc::Tag tag = 0;
  Nanos deadline = 0;
};

class CatalogWaiters {
 public:
  static constexpr Nanos kTimeout = 2 * kSecond;

  // `resume` runs the handler of a request that has waited.
  CatalogWaiters(CoreContext& context, ServiceRouter& services, RequestManager& request_manager,
                 Handler resume)
      : context_(context), services_(services), request_manager_(request_manager), resume_(resume) {}

  // Returns true if the request must wait for the catalog or for earlier waiting requests.
  [[nodiscard]] bool holds_up(const Request& request) const;
  // Queues or forwards the request. When a queued request resumes, its handler runs from the start.
  void hold(Request& request);

  // Handles kServiceForwardedRequest.
  void on_request(const peer::RpcCaller& caller, ByteView frame);

  std::uint32_t do_work(Nanos now);

 private:
  void pass_on(Request& request);
  void enqueue(ForwardedRequest& forwarded);
  void take_response(ForwardedRequest& forwarded);
  // Returns the connected nodes in turn, or 0 if there is none.
  [[nodiscard]] NodeId linked_node(std::uint32_t turn) const;
  // Sends the response to the node that forwarded the request.
  void pass_back(const Request& request);

  CoreContext& context_;
  ServiceRouter& services_;
  RequestManager& request_manager_;
  const Handler resume_;
  std::deque<Request*> waiting_;
  IntrusiveList<ForwardedRequest> forwarded_;
};

}  // namespace esc::broker
