// Answers that say "not the leader here" also say who is, and where (KIP-951): the client goes there at once,
// without asking for metadata first, which some clients do seconds later.
//
// While a group changes its leader nobody knows the next one. That takes tens of milliseconds, and such an
// answer waits for it, also at a node that is being stopped: it has just handed its groups over.
//
// Threading: the core of the connection. Memory: the requests'.
#pragma once

#include "../requests/respond.h"
#include "esc/broker/core_context.h"
#include "esc/wire/api/current_leader.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// A partition of an answer that the client should ask another node for, or in another epoch.
struct LeaderHint {
  RaftGroupId group;
  wire::LeaderIdAndEpoch* leader = nullptr;  // in the answer
  bool sought = false;                       // not here
  LeaderHint* next = nullptr;
};

class LeaderHints {
 public:
  // Until this core has heard that this node leads no more.
  static constexpr Nanos kUpdateDelay = 20 * kMillisecond;

  LeaderHints(CoreContext& context, RequestManager& request_manager)
      : context_(context), request_manager_(request_manager) {}

  // Notes the partition if its outcome is one that another node, or another epoch, helps against.
  static void note(Request& request, RaftGroupId group, wire::ErrorCode code, wire::LeaderIdAndEpoch& leader);
  // Answers, with the leaders of what was noted. `patient`: nothing in the answer is lost by waiting for
  // them.
  template <class Response>
  void respond(Request& request, const Response& response, bool patient = true) {
    if (request.leader_notes == nullptr) return request_manager_.respond(request, response);
    const auto kept = request.memory.allocate<Response>(1);
    const auto waits = request.memory.allocate<Wait>(1);
    if (kept.data() == nullptr || waits.data() == nullptr)
      return request_manager_.protocol_error(request, "no memory for the response");
    kept[0] = response;
    request.state = kept.data();
    waits[0].patient = patient;
    begin(waits[0], request, [](LeaderHints& news, Request& waited) {
      auto& send_response = *static_cast<Response*>(waited.state);
      send_response.node_endpoints = news.name_leaders(waited);
      news.request_manager_.respond(waited, send_response);
    });
  }
  std::uint32_t do_work(Nanos now);
  // Every group has a leader, or has had its time to find one.
  [[nodiscard]] bool all_known(Nanos now) const;

 private:
  struct Wait : ListNode<Wait> {
    Request* request = nullptr;
    const LeaderHint* unknown = nullptr;  // those before it are known
    bool patient = true;
    Nanos since = 0;
    void (*send_response)(LeaderHints&, Request&) = nullptr;
  };

  void begin(Wait& wait, Request& request, void (*send_response)(LeaderHints&, Request&));
  [[nodiscard]] bool is_known(RaftGroupId group, Nanos now) const;
  [[nodiscard]] bool is_over(Wait& wait, Nanos now) const;
  // Writes them into the answer. Returns where they are.
  [[nodiscard]] std::span<const wire::NodeEndpoint> name_leaders(Request& request) const;

  CoreContext& context_;
  RequestManager& request_manager_;
  IntrusiveList<Wait> waiting_;
};

}  // namespace esc::broker
