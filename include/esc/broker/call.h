// Asynchronous calls between cores. The sender passes a pointer to a Call, so the object is never copied. The
// target core has exclusive access to the object until it replies, and then access returns to the origin
// core.
#pragma once

#include <cstdint>

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/base/units.h"

namespace esc::broker {

class Broker;
class Gather;

struct Call : ListNode<Call> {
  // Runs on the target core. The target must eventually pass the call to Router::reply(), either inside this
  // function or later.
  void (*run)(Call&, Broker& target) = nullptr;
  // Runs on the origin core after the reply.
  void (*done)(Call&, Broker& origin) = nullptr;
  CoreId origin;
  CoreId target;
  // The object on the origin core that counts the replies to a set of calls (see scatter.h), or null if this
  // call is not part of such a set.
  Gather* gather = nullptr;
};

// Work that is too slow for an event loop. It runs on a background thread (a side thread) and may access
// only the data that it was given. Calls run concurrently and may complete in any order.
struct SideCall {
  void (*run)(SideCall&) = nullptr;
  // Runs on the sending core after `run` has returned.
  void (*done)(SideCall&, Broker& origin) = nullptr;
  // True if an unauthenticated client can trigger this work. If the node has a TLS handshake thread, such
  // work runs there, so that it cannot delay the processing of records on the side thread.
  bool unauthenticated = false;
};

// The heap state of calls for which no component waits. See Router::keep().
struct DetachedCalls : ListNode<DetachedCalls> {
  virtual ~DetachedCalls() = default;
};

// Delivers calls between the cores of a node. Calls from one core to another arrive in order. If a core calls
// itself, `run` executes inside send() and `done` inside reply().
class Router {
 public:
  virtual ~Router() {
    detached_.for_each([](DetachedCalls& calls) {
      calls.unlink();
      delete &calls;
    });
  }
  // Frees `calls` if the node stops before the last reply, whose handler otherwise unlinks and frees them.
  void keep(DetachedCalls& calls) { detached_.push_back(calls); }
  virtual void send(Call& call) = 0;   // sets `origin`; the caller must set `target`
  virtual void reply(Call& call) = 0;  // must be called on the target core
  virtual void send_to_side_thread(SideCall& call) = 0;
  // Returns the wall-clock time, derived from the clocks of all reachable nodes.
  [[nodiscard]] virtual WallMs time() const = 0;
  [[nodiscard]] virtual std::uint32_t cores() const = 0;
  [[nodiscard]] virtual CoreId self() const = 0;
  // Returns the core that runs the local replica. Raft group 0 runs on core 0.
  [[nodiscard]] virtual CoreId core_of(RaftGroupId id) const = 0;

 private:
  IntrusiveList<DetachedCalls> detached_;
};

}  // namespace esc::broker
