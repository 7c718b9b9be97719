// Serves OffsetFetch on a node that is not the coordinator. The node sends the
// consumer group name and the member id to the coordinator. The coordinator validates the member, confirms
// that it is still the Raft leader, and returns its commit index (ReadIndex, Raft dissertation 6.4). The node
// waits until its own replica has reached that index, and then reads the offsets locally. The read is
// linearizable. No offsets are sent between the nodes, so the messages stay small.
//
// Threading: the core of the Raft group. Errors: NOT_COORDINATOR (16) after kTimeout.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class Coordinators;
struct CoordinatorCall;

// Identifies the client that reads offsets. If the client is not a member of the consumer group, `member` is
// empty and `epoch` is -1.
struct OffsetReader {
  std::string group;
  std::string member;
  std::int32_t epoch = -1;
  static void describe(auto& fields, auto& self) { fields(self.group, self.member, self.epoch); }
};

class ForwardedReads {
 public:
  // How long a forwarded read may take before it fails. This is longer than a normal election takes, so a
  // read survives a leader change. Without a limit, the clients of an isolated node would never try another
  // broker.
  static constexpr Nanos kTimeout = kSecond;

  ForwardedReads(CoreContext& context, peer::Rpc& rpc, Coordinators& coordinators)
      : context_(context), rpc_(rpc), coordinators_(coordinators) {}

  // Takes over a call that this node cannot coordinate. Returns false if the call cannot be forwarded.
  [[nodiscard]] bool forward(CoordinatorCall& call);
  // Handles kServiceOffsetRead.
  void on_request(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  struct Response {
    wire::ErrorCode code = wire::ErrorCode::none;
    Index index{0};
    static void describe(auto& fields, auto& self) { fields(self.code, self.index); }
  };
  // A read of a local client that waits until the local replica has reached the coordinator's index.
  struct Read {
    CoordinatorCall* call = nullptr;
    Nanos deadline = 0;
    Response response;
  };
  // A read that another node has forwarded to this coordinator. The read waits until this node has confirmed
  // that it is still the leader.
  struct Confirmation {
    replica::RaftGroup* group = nullptr;
    peer::RpcCaller caller;
    wire::ErrorCode code = wire::ErrorCode::none;
    std::optional<Errc> outcome;
    replica::CommitWaiter waiter;
  };

  void on_response(Read read, const std::optional<peer::RpcResponse>& response);
  // Returns true when the read is finished.
  [[nodiscard]] bool advance(const Read& read, Nanos now);
  // Sends the result of the leadership check to the forwarding node. Returns false while there is none.
  [[nodiscard]] bool respond(const Confirmation& confirmation);

  CoreContext& context_;
  peer::Rpc& rpc_;
  Coordinators& coordinators_;
  std::vector<Read> reads_;
  std::list<Confirmation> confirmations_;
};

}  // namespace esc::broker
