// The same question to every core of this node, for cold paths.
//
//   ask_every_core(router, [](Broker& target) { return ...; }, [](auto& answers) { ... });
//
// Threading: the question runs on every core, at once, and only reads what it has captured; what follows runs
// on the core that asks, when the last answer is there, for the own core alone before this returns. Memory:
// one allocation of all calls, freed after that.
#pragma once

#include <memory>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "scatter.h"

namespace esc::broker {

template <class Ask, class Then>
class EveryCore {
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
    all.gather_.begin(&all, [](void* context) {
      const std::unique_ptr<EveryCore> owned(static_cast<EveryCore*>(context));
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

// `then` gets the parts, by core, each with its `answer`.
template <class Ask, class Then>
void ask_every_core(Router& router, Ask ask, Then then) {
  EveryCore<Ask, Then>::start(router, std::move(ask), std::move(then));
}

template <class Notify>
void notify_every_core(Router& router, Notify notify) {
  ask_every_core(router, std::move(notify), [](auto&) {});
}

}  // namespace esc::broker
