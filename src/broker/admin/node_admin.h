// Changes of the cluster's nodes, on the core of group 0 at the node that leads it: one after the other, each
// a whole list of nodes in group 0's log. A removal takes two of them: `leaving` first, which every group's
// leader answers by taking the node out of its members; and when no group counts it any more, the list
// without it.
//
// Threading: the core of group 0. Memory: one small object per order.
#pragma once

#include <string>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"
#include "node_addresses.h"
#include "upgrade.h"

namespace esc::broker {

struct Request;

struct NodeChangeRequest : Call, ListNode<NodeChangeRequest> {
  Request* request = nullptr;
  bool remove = false;
  replica::NodeRecord record;  // to remove: only the id
  wire::ErrorCode code = wire::ErrorCode::none;
  std::string message;
  Index index;  // of the proposal; 0: none
};

class NodeAdmin {
 public:
  // `upgrade`: what depends on the level of a new log waits for it.
  NodeAdmin(CoreContext& context, const Upgrade& upgrade);

  void enqueue(NodeChangeRequest& admin_request) { admin_requests_.push_back(admin_request); }
  // `master`: what group 0 has committed; `known`: up to where every core of this node knows it.
  std::uint32_t do_work(Nanos now, const replica::Catalog& master, Index known);

  // kServiceHome: where another node lives.
  void on_home(NodeId from, ByteView payload) { homes_.on_report(from, payload); }

  // The nodes now: those of the log, or of the configuration as long as the log has none.
  [[nodiscard]] static replica::NodeList current(const replica::Catalog& master,
                                                 const BrokerOptions& options);
  // What is wrong with adding this node to those; empty: nothing. Pure.
  [[nodiscard]] static std::string reject_add(const replica::NodeList& nodes,
                                              const replica::NodeRecord& added);

 private:
  std::uint32_t respond(const replica::Catalog& master, Index known);
  // False: no room now, try again.
  [[nodiscard]] bool apply_change(NodeChangeRequest& admin_request, const replica::Catalog& master);
  void request_add(NodeChangeRequest& admin_request, replica::NodeList& nodes);
  void request_remove(NodeChangeRequest& admin_request, replica::NodeList& nodes);
  [[nodiscard]] std::string reject_remove(const replica::NodeList& nodes, NodeId node) const;
  [[nodiscard]] bool propose(const replica::NodeList& nodes, Index& index);
  void report_address(Nanos now, const replica::Catalog& master);
  void follow_homes(Nanos now, const replica::Catalog& master);
  [[nodiscard]] bool has_all_members(const replica::NodeList& nodes) const;
  void finish_removal(Nanos now, const replica::Catalog& master);
  void check_leaving(NodeId node);

  CoreContext& context_;
  const Upgrade& upgrade_;
  IntrusiveList<NodeChangeRequest> admin_requests_;
  Index pending_;  // proposed last; the next one waits for it
  Term term_;
  bool checking_ = false;
  NodeId nobody_counts_;  // a node that is leaving, and has left every group
  Nanos next_check_ = 0;
  NodeAddresses homes_;
  Nanos next_settling_ = 0;
  obs::LogLimiter rejection_limiter_{.burst = 1, .interval = 60 * kSecond};
};

}  // namespace esc::broker
