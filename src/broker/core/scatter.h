// Splits a request among the cores that own its partitions, and gathers the results. An item is one unit of
// work, usually one partition of the request.
//
//   Gather              counts calls in flight and runs a callback after the last reply
//   Part<Item>          the call that carries the items for one core, in request order
//   Scatter             holds the items and parts, and is the base of a handler's state
//   scatter_partitions  builds that state if the response has the same structure as the request
//
// An Item must have the members of PartitionItem, and `Item* next`.
//
// Threading: the core of an item's Raft group owns the item until it replies to the part (see Call). Memory:
// from the RequestMemory that is passed to prepare().
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <span>

#include "access.h"
#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"
#include "request_fields.h"

namespace esc::broker {

class Gather {
 public:
  using Then = void (*)(void* context);

  // Starts a new set of calls. The callback `then` runs on this core once sent() has been called and all
  // replies have arrived. If the replies arrive first, the callback runs inside sent().
  void begin(void* context, Then then) {
    context_ = context;
    then_ = then;
    left_ = 1;
  }
  static void count_reply(Call& call) { call.gather->arrived(); }
  // Sends a call as in Router::call(). The last action of a custom `done` callback must be to call arrived().
  template <auto run, auto done = &Gather::count_reply, class C>
  void send(Router& router, CoreId core, C& call) {
    ++left_;
    call.gather = this;
    router.call<run, done>(core, call);
  }
  // Signals that the caller has sent all calls.
  void sent() { arrived(); }
  // Sends parts[i] to core i if `wanted` selects it, and then calls sent().
  template <auto run, class Parts, class Wanted>
  void send_parts(Router& router, Parts& parts, Wanted wanted) {
    for (std::uint32_t core = 0; core < parts.size(); ++core) {
      if (std::invoke(wanted, parts[core])) send<run>(router, CoreId(core), parts[core]);
    }
    sent();
  }
  // Prevents the callback `then` from running while the caller sends more calls. The caller must balance each
  // hold() with one call of arrived().
  void hold() { ++left_; }
  // Counts one reply, and runs `then` after the last one.
  void arrived() {
    if (--left_ == 0) then_(context_);
  }
  // Returns true if the reply being handled is the last outstanding one. Use it only inside a `done`
  // callback.
  [[nodiscard]] bool last() const { return left_ == 1; }

 private:
  void* context_ = nullptr;
  Then then_ = nullptr;
  std::uint32_t left_ = 0;
};

// Adapts a step of a handler to a Gather::Then whose context is the request.
template <Handler step>
void resume_handler(void* context) {
  auto& request = *static_cast<Request*>(context);
  step(*request.broker, request);
}

struct PartitionItem {
  PartitionId partition;
  RaftGroupId group;
  replica::RaftGroup* replica = nullptr;  // only the target core may use it
  wire::ErrorCode code = wire::ErrorCode::none;
};

// Sets the item's replica, or fails the item if this core has none.
template <class Item>
bool resolve_item(const Router& router, Item& item) {
  item.replica = router.replica_of(item.group);
  if (item.replica == nullptr) item.code = wire::ErrorCode::not_leader_or_follower;
  return item.replica != nullptr;
}

template <class T, class Owner = CoreContext>
struct Part : Call {
  using Item = T;

  // Removes the items that have no replica on this core (see call.h).
  [[nodiscard]] bool resolve(const Router& router) {
    for (Item** link = &first; *link != nullptr;) {
      if (resolve_item(router, **link))
        link = &(*link)->next;
      else
        *link = (*link)->next;
    }
    return has_items();
  }
  void each_replica(const auto& visit) const {
    for (const Item* item = first; item != nullptr; item = item->next) {
      if (item->replica != nullptr) visit(item->group);
    }
  }

  Owner* owner = nullptr;  // the component that runs the part on the target core
  Item* first = nullptr;
  std::uint32_t waiting = 0;  // the number of unfinished visits (see visit_items)

  [[nodiscard]] bool has_items() const { return first != nullptr; }
  void visited() {
    if (--waiting == 0) owner->router().reply(*this);
  }
};

// Links each item without an error into the part for its core. Returns the number of non-empty parts.
template <class P>
std::uint32_t split(const Router& router, std::span<typename P::Item> items, std::span<P> parts) {
  std::uint32_t used = 0;
  for (std::size_t i = items.size(); i-- > 0;) {  // backwards, so that the chains are in request order
    typename P::Item& item = items[i];
    if (item.code != wire::ErrorCode::none) continue;
    P& part = parts[router.core_of(item.group).value()];
    if (part.first == nullptr) ++used;
    item.next = part.first;
    part.first = &item;
  }
  return used;
}

template <class P>
struct Scatter {
  using Item = typename P::Item;

  std::span<Item> items;  // in request order
  std::span<P> parts;     // indexed by core; empty parts are not sent
  Gather gather;

  // Allocates `count` items and the parts. Returns false if there is no memory.
  [[nodiscard]] bool prepare(const Router& router, RequestMemory& memory, std::size_t count) {
    items = memory.allocate<Item>(count);
    parts = memory.allocate<P>(router.cores());
    return items.data() != nullptr && parts.data() != nullptr;
  }
  // Calls the function `run` on each core that has items. After all those cores have replied, calls the
  // function `then` on this core.
  template <auto run, Handler then>
  void send(Router& router, Request& request) {
    split(router, items, parts);
    gather.begin(&request, &resume_handler<then>);
    gather.send_parts<run>(router, parts, &P::has_items);
  }
};

// Allocates a handler's State and stores it in request.state. Returns null if there is no memory.
template <class State>
[[nodiscard]] State* make_scatter(CoreContext& context, Request& request, std::size_t count) {
  const auto states = request.memory.allocate<State>(1);
  if (states.data() == nullptr || !states[0].prepare(context.router(), request.memory, count)) return nullptr;
  request.state = &states[0];
  return &states[0];
}

// Builds the State for a request that lists partitions by topic, or returns null if there is no memory. It
// fills State::response with the same topics and partitions, and points each item's `answer` to its entry
// there.
//
// `take(partition, item, topic)` copies the API-specific fields into the item. `topic` is null for an unknown
// topic. If `needed` is set, the client must have that permission on a topic, or its items get an
// authorization error.
template <class State, class Topics, class Take>
[[nodiscard]] State* scatter_partitions(CoreContext& context, Request& request, const Topics& asked,
                                        std::optional<auth::Operation> needed, Take take) {
  using Response = decltype(State::response);
  const std::size_t count = count_partitions(asked);
  State* const state = make_scatter<State>(context, request, count);
  const auto topics = request.memory.allocate<typename Response::Topic>(asked.size());
  const auto answers = request.memory.allocate<typename Response::Partition>(count);
  if (state == nullptr || topics.data() == nullptr || answers.data() == nullptr) return nullptr;
  const Access access(context, request);
  std::size_t at = 0;
  for (std::size_t t = 0; t < asked.size(); ++t) {
    const std::string_view name = name_of(asked[t]);
    const wire::ErrorCode rejection = needed ? access.check_topic(*needed, name) : wire::ErrorCode::none;
    const TopicView* const view = context.cluster().find(name);
    topics[t] = {name, answers.subspan(at, asked[t].partitions.size())};
    for (const auto& partition : asked[t].partitions) {
      auto& item = state->items[at];
      item.answer = &answers[at++];
      index_of(*item.answer) = index_of(partition);
      (void)locate(view, index_of(partition), item);
      if (rejection != wire::ErrorCode::none) item.code = rejection;
      take(partition, item, view);
    }
  }
  state->response.topics = topics;
  return state;
}

// Calls `visit` for each item of a part, and replies when all visits have finished. Use this function as the
// part's `run` callback. If `visit` starts asynchronous work, it must increment part.waiting and call
// part.visited() when that work finishes.
template <class P, void (*visit)(P&, typename P::Item&)>
void visit_items(CoreContext& owner, P& part) {
  part.owner = &owner;
  part.waiting = 1;
  for (typename P::Item* item = part.first; item != nullptr; item = item->next) visit(part, *item);
  part.visited();
}

}  // namespace esc::broker
