// Runs a function on every core of this node and collects the results. It is not meant for hot paths.
//
//   ask_every_core(router, [](CoreContext& target) { return ...; }, [](auto& results) { ... });
//
// Threading: `ask` runs on all cores concurrently, so it must not modify its captures. `then` runs on the
// calling core after the last result arrives. With only one core, that happens before ask_every_core()
// returns. Memory: the calls are allocated on the heap and freed after `then`, or by the Router if the
// node stops first.
#pragma once

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "scatter.h"

namespace esc::broker {

// Sends a call of type C to every core, where the callback `run` must reply to it. The member C::shared
// points to `shared`. After the last reply, `then(shared, calls)` runs on this core.
template <class C, auto run, class Shared, class Then>
void call_every_core(Router& router, Shared shared, Then then) {
  struct Calls final : RouterOwned {
    Calls(Shared&& input, Then&& next, std::uint32_t cores)
        : data(std::move(input)), finish(std::move(next)), calls(cores) {}

    Shared data;
    Then finish;
    std::vector<C> calls;
    Gather gather;
  };
  Calls& all = router.keep(std::make_unique<Calls>(std::move(shared), std::move(then), router.cores()));
  for (C& call : all.calls) call.shared = &all.data;
  Gather& gather = all.gather;
  gather.begin(&all, [](void* context) {
    const auto owned = Router::reclaim(*static_cast<Calls*>(context));
    owned->finish(owned->data, owned->calls);
  });
  gather.send_parts<run>(router, all.calls, [](const C&) { return true; });
}

template <class Component, class Ask>
struct AskCall : Call {
  using Returned = std::invoke_result_t<const Ask&, Component&>;

  static void ask(Broker& target, AskCall& call) {
    if constexpr (std::is_void_v<Returned>) {
      (*call.shared)(component_of<Component>(target));
    } else {
      call.answer = (*call.shared)(component_of<Component>(target));
    }
    component_of<CoreContext>(target).router().reply(call);
  }

  const Ask* shared = nullptr;
  std::conditional_t<std::is_void_v<Returned>, std::monostate, Returned> answer{};
};

// Runs `ask` with the Component of every core. `then` receives one AskCall per core, with the result in
// `answer`.
template <class Component = CoreContext, class Ask, class Then>
void ask_every_core(Router& router, Ask ask, Then then) {
  using C = AskCall<Component, Ask>;
  call_every_core<C, &C::ask>(
      router, std::move(ask),
      [next = std::move(then)](const Ask&, std::vector<C>& cores) mutable { next(cores); });
}

template <class Component = CoreContext, class Notify>
void notify_every_core(Router& router, Notify notify) {
  ask_every_core<Component>(router, std::move(notify), [](auto&) {});
}

}  // namespace esc::broker
