// Requests for topics at a node whose catalog is older than the cluster's (catalog_age.h): it would say of
// existing topics that there are none. And all requests of clients whose users or rights may be out of date
// (authorization_lease.h).
//
// They wait until it knows, in order. What only asks where things are is passed on meanwhile: to the node
// that leads group 0, or to the others in turn while nobody is known to. The client gets that answer as it
// is:
//
//   client -> this node --kServiceQuestion--> a node that knows: answered as its own client's
//   client <- this node <--kServiceAnswer---- the bytes of the answer
//
// Who has waited for kTimeout is sent elsewhere.
//
// Threading: one instance per core; that of group 0's core has what is passed on. Messages may be lost, and
// older releases drop them: questions are asked again, and may be.
#pragma once

#include <deque>
#include <vector>

#include "esc/broker/request_manager.h"

namespace esc::broker {

struct ForwardedRequest : Call {
  Request* request = nullptr;
  std::vector<std::byte> frame;   // the request, without its size
  std::vector<std::byte> answer;  // with its size; empty: nobody has told
  std::uint64_t tag = 0;
  std::size_t asked = 0;  // so often
  Nanos deadline = 0;
  Nanos ask_again_at = 0;
};

class CatalogWaiters {
 public:
  static constexpr Nanos kTimeout = 2 * kSecond;

  CatalogWaiters(CoreContext& context, RequestManager& request_manager)
      : context_(context), request_manager_(request_manager) {}
  ~CatalogWaiters();

  // Whether the request has to wait: for the catalog, or for those before it.
  [[nodiscard]] bool holds_up(const Request& request) const;
  // The handler runs once it can, from its beginning.
  void hold(Request& request);

  // kServiceForwardedRequest and kServiceForwardedResponse, on the core of group 0.
  void on_service(NodeId from, peer::Service service, ByteView payload);

  std::uint32_t do_work(Nanos now);

 private:
  void pass_on(Request& request);
  void take_response(ForwardedRequest& forwarded);
  [[nodiscard]] bool is_over(ForwardedRequest& forwarded, Nanos now);
  [[nodiscard]] NodeId next_target(std::size_t asked) const;
  // The answer to a question of another node.
  void pass_back(const Request& request);
  void respond_for(NodeId from, std::uint64_t tag, ByteView frame);

  CoreContext& context_;
  RequestManager& request_manager_;
  std::deque<Request*> waiting_;
  IntrusiveList<Call> forwarded_;
  std::uint64_t last_tag_ = 0;
};

}  // namespace esc::broker
