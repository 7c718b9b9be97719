// Asynchronous calls between cores. The sender passes a pointer to a Call, so the object is never copied. The
// target core has exclusive access to the object until it replies, and then access returns to the origin
// core.
//
//   router.call<&ProducerIds::enqueue, &AuditTopic::on_producer_id>(core, call);
//
// The signature of a callback names the component that it needs on the core where it runs:
//
//   void Component::callback(SomeCall&)
//   void callback(Component&, SomeCall&)
//   void callback(SomeCall&)
//
// Only the router turns a Raft group id into a replica. A call that needs replicas has the method
// `bool resolve(const Router&)`, which runs on the target core before the callback. If it returns false, the
// router replies instead. It never forwards the call to another core, because that could reorder batches.
// The method `each_replica(visit)` names the Raft groups of the replicas that it found. These replicas stay
// alive until the reply, even if they are closed meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/base/units.h"
#include "esc/broker/raft_group_table.h"

namespace esc::replica {
class RaftGroup;
}

namespace esc::broker {

class Broker;
class Gather;
class Router;

// The core that follows the catalog, and runs the local replica of Raft group 0 if there is one.
inline constexpr CoreId kControllerCore{0};

// Returns a component of the broker. broker.cpp lists the components that callbacks may name.
template <class Component>
Component& component_of(Broker& broker);

// These declarations only serve to deduce the component from the signature of a callback.
template <class Component, class Argument>
Component* named_component(void (Component::*)(Argument&));
template <class Component, class Argument>
Component* named_component(void (*)(Component&, Argument&));

// Runs `callback` with the component that its signature names.
template <auto callback, class Argument>
void with_component([[maybe_unused]] Broker& broker, Argument& argument) {
  if constexpr (std::is_invocable_v<decltype(callback), Argument&>) {
    callback(argument);
  } else {
    using Component = std::remove_pointer_t<decltype(named_component(callback))>;
    std::invoke(callback, component_of<Component>(broker), argument);
  }
}

struct Call {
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
  // Ends the use of the replicas that the call has resolved. Null if it uses none.
  void (*release)(Call&, Router& target) = nullptr;
};

// The `done` callback of a call that has no result.
inline void ignore_reply(Call&) {}

// Work that is too slow for an event loop. It runs on a background thread (a side thread) and may access
// only the data that it was given. Calls run concurrently and may complete in any order.
struct SideCall {
  void (*run)(SideCall&) = nullptr;
  // Runs on the sending core after `run` has returned.
  void (*done)(SideCall&, Broker& origin) = nullptr;
  // True if an unauthenticated client can trigger this work. If the node has a TLS handshake thread, such
  // work runs there, so that it cannot delay the processing of records on the side thread.
  bool unauthenticated = false;
  // Selects the one thread that may wait for the disk. Its calls run in order.
  bool on_file_thread = false;
};

// The base of a heap object that has calls in flight. The origin's Router owns it during that time.
struct RouterOwned : ListNode<RouterOwned> {
  virtual ~RouterOwned() = default;
};

// Delivers calls between the cores of a node. Calls from one core to another arrive in order. If a core calls
// itself, `run` executes inside call() and `done` inside reply().
class Router {
 public:
  virtual ~Router() {
    owned_.for_each([](RouterOwned& object) { reclaim(object).reset(); });
  }

  // Runs the callback `run` on `target`, and the callback `done` on this core after the reply.
  template <auto run, auto done, class C>
  void call(CoreId target, C& sent) {
    sent.target = target;
    sent.run = &resolve_and_deliver<run, C>;
    sent.done = &deliver<done, C, Call>;
    send(sent);
  }
  // This overload owns the call and frees it after `done`.
  template <auto run, auto done, class C>
  void call(CoreId target, std::unique_ptr<C> sent) {
    call<run, &finish_owned<done, C>>(target, keep(std::move(sent)));
  }
  // Runs `run(sent)` on a side thread, and then the callback `done` on this core.
  template <auto run, auto done, class C>
  void call_side_thread(C& sent) {
    sent.run = [](SideCall& base) { run(static_cast<C&>(base)); };
    sent.done = &deliver<done, C, SideCall>;
    send_to_side_thread(sent);
  }
  template <auto run, auto done, class C>
  void call_side_thread(std::unique_ptr<C> sent) {
    call_side_thread<run, &finish_owned<done, C>>(keep(std::move(sent)));
  }

  // Owns the object until reclaim(). If the node stops first, the router frees the object after the broker.
  template <class T>
  T& keep(std::unique_ptr<T> object) {
    owned_.push_back(*object);
    return *object.release();
  }
  template <class T>
  [[nodiscard]] static std::unique_ptr<T> reclaim(T& object) {
    static_cast<RouterOwned&>(object).unlink();
    return std::unique_ptr<T>(&object);
  }

  // Must be called on the target core.
  void reply(Call& call) {
    if (call.release != nullptr) std::exchange(call.release, nullptr)(call, *this);
    send_reply(call);
  }
  // Returns the wall-clock time, derived from the clocks of all reachable nodes.
  [[nodiscard]] virtual WallMs time() const = 0;
  [[nodiscard]] virtual std::uint32_t cores() const = 0;
  [[nodiscard]] virtual CoreId self() const = 0;

  [[nodiscard]] RaftGroupTable& group_table() { return groups_; }
  [[nodiscard]] const RaftGroupTable& group_table() const { return groups_; }
  // Returns the target of a call for this Raft group. Without a local replica, that is this core, where the
  // call fails.
  [[nodiscard]] CoreId core_of(RaftGroupId id) const {
    const std::optional<CoreId> core = groups_.core(id);
    return core ? *core : self();
  }
  // Returns null unless the replica is open on this core.
  [[nodiscard]] replica::RaftGroup* replica_of(RaftGroupId id) const {
    return id.value() < replicas_.size() ? replicas_[id.value()].open : nullptr;
  }
  void add_replica(RaftGroupId id, replica::RaftGroup& group) {
    if (id.value() >= replicas_.size()) replicas_.resize(id.value() + 1);
    replicas_[id.value()].open = &group;
  }
  void remove_replica(RaftGroupId id) { replicas_[id.value()].open = nullptr; }
  // Returns true while a call that has resolved the replica awaits its reply.
  [[nodiscard]] bool uses_replica(RaftGroupId id) const { return replicas_[id.value()].users > 0; }

 private:
  struct LocalReplica {
    replica::RaftGroup* open = nullptr;
    std::uint32_t users = 0;
  };

  virtual void send(Call& call) = 0;  // sets `origin`
  virtual void send_reply(Call& call) = 0;
  virtual void send_to_side_thread(SideCall& call) = 0;

  template <auto callback, class C, class Base>
  static void deliver(Base& base, Broker& broker) {
    with_component<callback>(broker, static_cast<C&>(base));
  }
  template <auto run, class C>
  static void resolve_and_deliver(Call& base, Broker& target) {
    C& sent = static_cast<C&>(base);
    if constexpr (requires(const Router& router) { sent.resolve(router); }) {
      Router& router = component_of<Router>(target);
      if (!sent.resolve(router)) return router.reply(sent);
      sent.each_replica([&router](RaftGroupId id) { ++router.replicas_[id.value()].users; });
      base.release = [](Call& done, Router& self) {
        static_cast<C&>(done).each_replica([&self](RaftGroupId id) { --self.replicas_[id.value()].users; });
      };
    }
    with_component<run>(target, sent);
  }
  template <auto done, class C>
  static void finish_owned(Broker& origin, C& sent) {
    const std::unique_ptr<C> owned = reclaim(sent);
    with_component<done>(origin, *owned);
  }

  IntrusiveList<RouterOwned> owned_;
  RaftGroupTable groups_;
  std::vector<LocalReplica> replicas_;  // indexed by Raft group id
};

// A call for the local replica of one Raft group. Send it to Router::core_of(group).
struct RaftGroupCall : Call {
  [[nodiscard]] bool resolve(const Router& router) {
    replica = router.replica_of(group);
    return replica != nullptr;
  }
  void each_replica(const auto& visit) const { visit(group); }

  RaftGroupId group;
  // Only the target core may use the replica. In `done`, null means that `run` has not run.
  replica::RaftGroup* replica = nullptr;
};

}  // namespace esc::broker
