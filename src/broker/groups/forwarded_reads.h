// Serves OffsetFetch on a node that is not the coordinator, from feature level 4 on. The node sends the
// consumer group name and the member id to the coordinator. The coordinator validates the member, confirms
// that it is still the Raft leader, and returns its commit index (ReadIndex, Raft dissertation 6.4). The node
// waits until its own replica has reached that index, and then reads the offsets locally. The read is
// linearizable. No offsets are sent between the nodes, so the messages stay small.
//
// Threading: the core of the Raft group. Errors: NOT_COORDINATOR (16) after kTimeout.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <string>

#include "esc/broker/core_context.h"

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
  static constexpr FeatureLevel kSince{4};
  // How long a forwarded read may take before it fails. This is longer than a normal election takes, so a
  // read survives a leader change. Without a limit, the clients of an isolated node would never try another
  // broker.
  static constexpr Nanos kTimeout = kSecond;

  ForwardedReads(CoreContext& context, Coordinators& coordinators)
      : context_(context), coordinators_(coordinators) {}

  // Takes over a call that this node cannot coordinate. Returns false if the call cannot be forwarded.
  [[nodiscard]] bool forward(CoordinatorCall& call);
  void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  struct Response {
    wire::ErrorCode code = wire::ErrorCode::none;
    Index index{0};
    static void describe(auto& fields, auto& self) { fields(self.code, self.index); }
  };
  // A read that this node has forwarded for one of its clients.
  struct Read {
    CoordinatorCall* call = nullptr;
    std::vector<std::byte> request;
    Nanos deadline = 0;
    Nanos send_at = 0;
    std::optional<Response> response{};
  };
  // A read that another node has forwarded to this coordinator. The read waits until this node has confirmed
  // that it is still the leader.
  struct Confirmation {
    replica::RaftGroup* group = nullptr;
    NodeId from;
    std::uint64_t tag = 0;
    wire::ErrorCode code = wire::ErrorCode::none;
    std::optional<Errc> outcome;
    replica::CommitWaiter waiter;
  };

  void confirm(RaftGroupId group, NodeId from, std::uint64_t tag, const OffsetReader& reader);
  // Advances a read that this node has forwarded. Returns true when the read is finished.
  [[nodiscard]] bool advance(std::uint64_t tag, Read& read, Nanos now);
  // Sends the result of the leadership check to the forwarding node. Returns true when nothing remains to do.
  [[nodiscard]] static bool respond(const Confirmation& confirmation);

  CoreContext& context_;
  Coordinators& coordinators_;
  std::map<std::uint64_t, Read> reads_;  // by tag
  std::list<Confirmation> confirmations_;
  std::uint64_t last_tag_ = 0;
};

}  // namespace esc::broker
