// Runs a function on every core of this node and collects the results. It is not meant for hot paths.
//
//   ask_every_core(router, [](Broker& target) { return ...; }, [](auto& results) { ... });
//
// Threading: `ask` runs on all cores concurrently, so it must not modify its captures. `then` runs on the
// calling core after the last result arrives. With only one core, that happens before ask_every_core()
// returns. Memory: the calls are allocated on the heap and freed after `then`, or after the broker if the
// node stops first.
#pragma once

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "scatter.h"

namespace esc::broker {

template <class Ask, class Then>
class EveryCore final : public DetachedCalls {
 public:
  using Returned = std::invoke_result_t<const Ask&, Broker&>;
  using CoreResult = std::conditional_t<std::is_void_v<Returned>, std::monostate, Returned>;
  struct CorePart : Call {
    EveryCore* all = nullptr;
    CoreResult answer{};
  };

  EveryCore(Ask ask, Then then, std::uint32_t cores)
      : ask_(std::move(ask)), then_(std::move(then)), parts_(cores) {}

  static void start(Router& router, Ask ask, Then then) {
    EveryCore& all = *std::make_unique<EveryCore>(std::move(ask), std::move(then), router.cores()).release();
    router.keep(all);
    all.gather_.begin(&all, [](void* context) {
      const std::unique_ptr<EveryCore> owned(static_cast<EveryCore*>(context));
      owned->unlink();
      owned->then_(owned->parts_);
    });
    for (CorePart& part : all.parts_) part.all = &all;
    all.gather_.send_parts(router, all.parts_, &run);
  }

 private:
  static void run(Call& base, Broker& target) {
    auto& part = static_cast<CorePart&>(base);
    const Ask& ask = part.all->ask_;
    if constexpr (std::is_void_v<Returned>) {
      ask(target);
    } else {
      part.answer = ask(target);
    }
    target.context().router().reply(base);
  }

  const Ask ask_;
  Then then_;
  std::vector<CorePart> parts_;
  Gather gather_;
};

// Runs `ask` on every core. `then` receives one CorePart per core, with the result in `answer`.
template <class Ask, class Then>
void ask_every_core(Router& router, Ask ask, Then then) {
  EveryCore<Ask, Then>::start(router, std::move(ask), std::move(then));
}

template <class Notify>
void notify_every_core(Router& router, Notify notify) {
  ask_every_core(router, std::move(notify), [](auto&) {});
}

}  // namespace esc::broker
