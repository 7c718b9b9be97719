// One request, split among the cores that have what it is about, and gathered again.
//
//   Gather              counts what is under way, and goes on when the last is back
//   Part<Item>          the items of a request that concern one core's groups, in request order
//   Scatter             items, parts and their memory: a handler's state derives from it
//   scatter_partitions  that state, for a request whose answer has its shape
//
// Threading: as Call; an item is touched by its group's core until its part has been replied to. Memory: that
// of the request, or of whoever prepares it. `Item` has RaftGroupId group, wire::ErrorCode code and Item*
// next.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <span>

#include "access.h"
#include "esc/broker/broker.h"
#include "esc/wire/error_code.h"
#include "request_fields.h"

namespace esc::broker {

class Gather {
 public:
  using Then = void (*)(void* context);

  // `then` runs on this core when everything that is sent from now on is back, within sent() at the earliest.
  void begin(void* context, Then then) {
    context_ = context;
    then_ = then;
    left_ = 1;
  }
  void send(Router& router, Call& call, CoreId core, void (*run)(Call&, Broker&)) {
    send(router, call, core, run, [](Call& base, Broker&) { base.gather->arrived(); });
  }
  // For a `done` of the caller's, which ends with arrived().
  void send(Router& router, Call& call, CoreId core, void (*run)(Call&, Broker&),
            void (*done)(Call&, Broker&)) {
    ++left_;
    call.gather = this;
    call.target = core;
    call.run = run;
    call.done = done;
    router.send(call);
  }
  void sent() { arrived(); }
  // Those of the parts, one for each core, that `wanted` picks; and then sent().
  template <class Parts, class Wanted>
  void send_parts(Router& router, Parts& parts, void (*run)(Call&, Broker&), Wanted wanted) {
    for (std::uint32_t core = 0; core < parts.size(); ++core) {
      if (std::invoke(wanted, parts[core])) send(router, parts[core], CoreId(core), run);
    }
    sent();
  }
  template <class Parts>
  void send_parts(Router& router, Parts& parts, void (*run)(Call&, Broker&)) {
    send_parts(router, parts, run, [](const auto&) { return true; });
  }
  // More will be sent: `then` waits for arrived() once more.
  void hold() { ++left_; }
  void arrived() {
    if (--left_ == 0) then_(context_);
  }
  // Besides the call that is arriving nothing is under way.
  [[nodiscard]] bool last() const { return left_ == 1; }

 private:
  void* context_ = nullptr;
  Then then_ = nullptr;
  std::uint32_t left_ = 0;
};

template <class T>
struct Part : Call {
  using Item = T;

  Broker* owner = nullptr;  // where it runs
  Item* first = nullptr;
  std::uint32_t waiting = 0;  // visits that have not ended, see visit_items

  [[nodiscard]] bool has_items() const { return first != nullptr; }
  void visited() {
    if (--waiting == 0) owner->context().router().reply(*this);
  }
};

// Every item without an error goes to its core's part. Returns how many parts have any.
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
  using Finish = void (*)(Broker&, Request&);

  std::span<Item> items;  // in request order
  std::span<P> parts;     // by core; one without items does not travel
  Gather gather;
  Finish finish = nullptr;

  // False: no memory.
  [[nodiscard]] bool prepare(const Broker& broker, RequestMemory& memory, std::size_t count) {
    items = memory.allocate<Item>(count);
    parts = memory.allocate<P>(broker.context().router().cores());
    return items.data() != nullptr && parts.data() != nullptr;
  }
  // Runs `run` for the items of each core; then `then` here, for a request whose state this is.
  void send(Broker& broker, Request& request, void (*run)(Call&, Broker&), Finish then) {
    split(broker.context().router(), items, parts);
    finish = then;
    gather.begin(&request, [](void* context) {
      auto& gathered = *static_cast<Request*>(context);
      static_cast<Scatter*>(gathered.state)->finish(*gathered.broker, gathered);
    });
    gather.send_parts(broker.context().router(), parts, run, &P::has_items);
  }
};

// A state of the handler's, which begins with its Scatter, becomes that of the request. Null: no memory.
template <class State>
[[nodiscard]] State* make_scatter(Broker& broker, Request& request, std::size_t count) {
  const auto states = request.memory.allocate<State>(1);
  if (states.data() == nullptr || !states[0].prepare(broker, request.memory, count)) return nullptr;
  request.state = &states[0];
  return &states[0];
}

// The state of a request that names partitions topic by topic. It has a `response` of the same shape, in
// which all but the outcomes is written; each item has its place there as `answer`. `take(asked, item,
// topic)` adds what the API asks of a partition; the topic is null when there is none. Topics to which the
// client may not do what is `needed` are refused; without `needed` none is. Null: no memory.
template <class State, class Topics, class Take>
[[nodiscard]] State* scatter_partitions(Broker& broker, Request& request, const Topics& asked,
                                        std::optional<auth::Operation> needed, Take take) {
  using Response = decltype(State::response);
  const std::size_t count = count_partitions(asked);
  State* const state = make_scatter<State>(broker, request, count);
  const auto topics = request.memory.allocate<typename Response::Topic>(asked.size());
  const auto answers = request.memory.allocate<typename Response::Partition>(count);
  if (state == nullptr || topics.data() == nullptr || answers.data() == nullptr) return nullptr;
  const Access access(broker.context(), request);
  std::size_t at = 0;
  for (std::size_t t = 0; t < asked.size(); ++t) {
    const std::string_view name = name_of(asked[t]);
    const wire::ErrorCode rejection = needed ? access.check_topic(*needed, name) : wire::ErrorCode::none;
    const TopicView* const view = broker.context().cluster().find(name);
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

// What a part runs when its items can be visited one by one. A visit that waits adds one to part.waiting and
// ends with part.visited().
template <class P, void (*visit)(P&, typename P::Item&)>
void visit_items(Call& base, Broker& owner) {
  auto& part = static_cast<P&>(base);
  part.owner = &owner;
  part.waiting = 1;
  for (typename P::Item* item = part.first; item != nullptr; item = item->next) visit(part, *item);
  part.visited();
}

}  // namespace esc::broker
