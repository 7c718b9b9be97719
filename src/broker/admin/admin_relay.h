// Forwards admin calls (metadata changes) to the leader of Raft group 0, so that clients can send them to any
// node. Many clients send topic configuration changes to an arbitrary node.
//
//   client -> this node --kServiceAdmin--> leader, which applies the call like a local one
//   client <- this node <--kServiceAdminDone-- outcomes, and the Raft index to apply before responding
//
// A deposed leader reports which requests it did not apply, and the relay sends those to the new leader. If
// the link or the leader fails before the response arrives, the relay resends idempotent requests, such as
// configuration changes. The others fail with REQUEST_TIMED_OUT (7), because their outcome is unknown.
//
// Threading: the core of Raft group 0. The class does no I/O itself, but uses peer::Rpc, Hooks and View.
// Memory: the calls belong to their requests.
#pragma once

#include <functional>

#include "admin_call.h"
#include "esc/base/intrusive_list.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class AdminRelay {
 public:
  static constexpr Nanos kResponseTimeout = 30 * kSecond;  // for the response of a connected leader
  static constexpr Nanos kFinalResponseTimeout =
      3 * kSecond;  // The timeout for the response of a deposed leader, which may be stalled.
  static constexpr Nanos kAskAgainAfter = 20 * kMillisecond;

  // Callbacks into the rest of the broker.
  struct Hooks {
    std::function<LinkSet(NodeId)> links_to;
    std::function<void(AdminCall&)> apply_change;  // applies the call locally, if this node leads
    std::function<void(AdminCall&)> reply;         // called when all outcomes are final
  };
  struct View {
    Nanos now = 0;
    // The leader of Raft group 0. It is 0 if the leader is unknown, and also if this node is the leader.
    NodeId leader;
    bool leading = false;  // this node leads Raft group 0
    bool shutting_down = false;
    Index known;  // the index of Raft group 0 that all local cores have applied
  };

  AdminRelay(peer::Rpc& rpc, Hooks hooks) : rpc_(rpc), hooks_(std::move(hooks)) {}

  // Queues a local call for forwarding. Admin requests that already have a final outcome or an error code are
  // not forwarded.
  void take(AdminCall& call, Nanos now);
  std::uint32_t do_work(const View& view);
  // Returns true if this node has applied a change for one of the calls, whose response must wait.
  [[nodiscard]] bool has_delayed_response();

 private:
  // Returns true if the relay has finished with the call.
  [[nodiscard]] bool advance(AdminCall& call, const View& view);
  // Returns true if the relay should stop waiting for a response, because the node that received the call is
  // disconnected or has lost leadership.
  [[nodiscard]] bool should_stop_waiting(AdminCall& call, const View& view);
  void ask(AdminCall& call, const View& view);
  void on_outcomes(AdminCall& call, ByteView payload);
  // Handles the loss of the link or the leader before the response has arrived.
  void lost(AdminCall& call, Nanos now);

  peer::Rpc& rpc_;
  Hooks hooks_;
  IntrusiveList<AdminCall> waiting_;
  Nanos last_now_ = 0;
};

}  // namespace esc::broker
