// Rpc calls a service on a given node or on the leader of a Raft group. It chooses the tags, matches the
// responses, resends requests and enforces timeouts (docs/formats/peer.md, "Services between brokers").
//
// Any message may be lost. A request of call() may also arrive several times and at several leaders, so its
// handler must be idempotent. The kind of a response is the kind of its request plus one.
//
// Threading: one instance per core. A `Done` callback runs from the event loop, never inside the function
// that starts the call, and it may use any method. Memory: one heap object per call in flight.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/io/clock.h"
#include "esc/peer/codec.h"

namespace esc::peer {

// The replica of a Raft group on one node.
struct RpcAddress {
  RaftGroupId group{0};
  NodeId node{0};  // as a destination, 0 selects the current leader
};

struct RpcMethod {
  std::uint16_t kind = 0;
  Nanos timeout = 0;
  Nanos resend_after = 0;  // unused by call_once()
};

// The sender and the header of a received message. A handler may keep a copy and respond later.
struct RpcCaller {
  RpcAddress address;
  Service service;
};

struct RpcResponse {
  NodeId from;
  ByteView payload;  // valid only during the callback
};

class RpcTransport {
 public:
  virtual ~RpcTransport() = default;
  // Returns 0 if the leader is unknown.
  [[nodiscard]] virtual NodeId leader(RaftGroupId group) const = 0;
  // Copies the message and delivers it later, at most once. `to.node` is not 0, and may be this node. The
  // result false guarantees that the message will not arrive.
  [[nodiscard]] virtual bool send(RpcAddress to, Service service, ByteView payload) = 0;
};

class Rpc {
 public:
  using Tag = std::uint64_t;
  // Receives the first response, or nullopt after the timeout or shutdown().
  using Done = std::function<void(std::optional<RpcResponse>)>;
  // Returns the node to ask while the leader is unknown, or 0. `sends` counts the earlier requests.
  using Fallback = std::function<NodeId(std::uint32_t sends)>;

  // How soon call() tries again if the transport has rejected its request.
  static constexpr Nanos kUnsentRetry = 5 * kMillisecond;

  // `random` selects the first tag, so that a response to an earlier process matches no call.
  Rpc(RpcTransport& transport, io::Clock& clock, CoreId core, std::uint64_t random);
  ~Rpc();  // runs no callback
  Rpc(const Rpc&) = delete;
  Rpc& operator=(const Rpc&) = delete;

  // Sends the request, and resends it until a response arrives. A new leader gets it immediately.
  Tag call(RpcAddress to, const RpcMethod& method, std::vector<std::byte> request, Done done,
           Fallback fallback = {});
  // Sends the request at most once. Returns nullopt and drops `done` if the request cannot be sent now.
  [[nodiscard]] std::optional<Tag> call_once(RpcAddress to, const RpcMethod& method, ByteView request,
                                             Done done);
  // Ends a call without its callback. Does nothing if the call has ended.
  void cancel(Tag tag);
  // Sends a message that has no response, at most once. The result is as for RpcTransport::send().
  bool notify(RpcAddress to, Service service, ByteView payload);
  void respond(const RpcCaller& caller, ByteView payload);

  // Returns the core whose instance must get the response with this tag.
  [[nodiscard]] static CoreId core_of(Tag tag) { return CoreId(static_cast<std::uint32_t>(tag % kTagStep)); }
  void on_response(const RpcCaller& responder, ByteView payload);
  void on_leader_changed(RaftGroupId group);
  // Fails all pending and future calls. notify() and respond() continue to work.
  void shutdown();

 private:
  static constexpr Tag kTagStep = Tag{1} << 16U;  // the low bits of a tag are the core

  struct Pending : io::Timer {
    Tag tag = 0;
    RpcAddress to;
    RpcMethod method;  // `resend_after` is 0 for call_once()
    Nanos expires_at = 0;
    Done done;
    std::uint32_t sends = 0;
    std::vector<std::byte> request;
    Fallback fallback;
  };

  // The caller must arm the timer.
  Pending& add(RpcAddress to, const RpcMethod& method, Done done);
  void transmit(Pending& call);
  void on_timer(Pending& call);
  void finish(Pending& call, std::optional<RpcResponse> response);

  RpcTransport& transport_;
  io::Clock& clock_;
  Tag next_tag_;
  std::map<Tag, Pending> pending_;
  bool shut_down_ = false;
};

}  // namespace esc::peer
