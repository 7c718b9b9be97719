// Adds the current leader and its address to NOT_LEADER_OR_FOLLOWER (6) and FENCED_LEADER_EPOCH (74)
// responses (KIP-951). The client can then retry at once without a metadata refresh, which some clients delay
// by seconds.
//
// A leader change takes tens of milliseconds, and the response waits until the new leader is known. This also
// applies on a node that is shutting down, because that node has just transferred its leaderships.
//
// Threading: the connection's core. Memory: allocated from each request.
#pragma once

#include "../requests/respond.h"
#include "esc/broker/core_context.h"
#include "esc/wire/api/current_leader.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// A partition that the client should retry on another node or with another leader epoch.
struct LeaderHint {
  RaftGroupId group;
  wire::LeaderIdAndEpoch* leader = nullptr;  // the response field to fill in
  bool sought = false;                       // the error was NOT_LEADER_OR_FOLLOWER (6)
  LeaderHint* next = nullptr;
};

class LeaderHints {
 public:
  // Just after this node loses leadership, this core's cluster view may still name it as the leader. In that
  // case a NOT_LEADER_OR_FOLLOWER (6) response waits up to this long for the view to be updated.
  static constexpr Nanos kUpdateDelay = 20 * kMillisecond;

  LeaderHints(CoreContext& context, RequestManager& request_manager)
      : context_(context), request_manager_(request_manager) {}

  // Adds a hint to the request if `code` is NOT_LEADER_OR_FOLLOWER (6) or FENCED_LEADER_EPOCH (74). `leader`
  // is the response field that respond() fills in later.
  static void note(Request& request, RaftGroupId group, wire::ErrorCode code, wire::LeaderIdAndEpoch& leader);
  // Sends the response with the leaders of the partitions passed to note(). If `patient` is true, the
  // response may wait for elections to finish.
  template <class Response>
  void respond(Request& request, const Response& response, bool patient = true) {
    if (request.pending_leader_hints == nullptr) return request_manager_.respond(request, response);
    const auto kept = request.memory.allocate<Response>(1);
    const auto waits = request.memory.allocate<Wait>(1);
    if (kept.data() == nullptr || waits.data() == nullptr)
      return request_manager_.protocol_error(request, "no memory for the response");
    kept[0] = response;
    request.state = kept.data();
    waits[0].patient = patient;
    begin(waits[0], request, [](LeaderHints& hints, Request& waited) {
      auto& kept_response = *static_cast<Response*>(waited.state);
      kept_response.node_endpoints = hints.name_leaders(waited);
      hints.request_manager_.respond(waited, kept_response);
    });
  }
  std::uint32_t do_work(Nanos now);
  // Returns false while any Raft group that recently lost its leader is still electing a new one.
  [[nodiscard]] bool all_known(Nanos now) const;

 private:
  struct Wait : ListNode<Wait> {
    Request* request = nullptr;
    const LeaderHint* unknown = nullptr;  // first hint whose leader is still unknown
    bool patient = true;
    Nanos since = 0;
    void (*send_response)(LeaderHints&, Request&) = nullptr;
  };

  void begin(Wait& wait, Request& request, void (*send_response)(LeaderHints&, Request&));
  [[nodiscard]] bool is_known(RaftGroupId group, Nanos now) const;
  [[nodiscard]] bool is_over(Wait& wait, Nanos now) const;
  // Writes the leaders into the response and returns their endpoints.
  [[nodiscard]] std::span<const wire::NodeEndpoint> name_leaders(Request& request) const;

  CoreContext& context_;
  RequestManager& request_manager_;
  IntrusiveList<Wait> waiting_;
};

}  // namespace esc::broker
