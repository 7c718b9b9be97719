// Typed calls between cores, and the ownership of calls on the heap.
#include "../../src/broker/core/every_core.h"
#include "world.h"

namespace esc::broker::test {
namespace {

// The use count of `steps` shows whether the call still exists.
template <class Base>
struct TracedCall : Base, RouterOwned {
  explicit TracedCall(std::shared_ptr<std::string> trace) : steps(std::move(trace)) {}
  static void work(TracedCall& call) { *call.steps += "run "; }
  static void finish(CoreContext& origin, TracedCall& call) { *call.steps += origin.options().cluster_id; }

  std::shared_ptr<std::string> steps;
};

void run_traced(CoreContext& target, TracedCall<Call>& call) {
  TracedCall<Call>::work(call);
  target.router().reply(call);
}

void send_traced(Router& router, CoreId core, const std::shared_ptr<std::string>& steps) {
  router.call<&run_traced, &TracedCall<Call>::finish>(core, std::make_unique<TracedCall<Call>>(steps));
}

void send_traced_to_side_thread(Router& router, const std::shared_ptr<std::string>& steps) {
  using Traced = TracedCall<SideCall>;
  router.call_side_thread<&Traced::work, &Traced::finish>(std::make_unique<Traced>(steps));
}

TEST(Calls, the_router_frees_a_heap_call_after_its_callbacks) {
  World world(1);
  world.set_cores(2);
  const std::array traces = {std::make_shared<std::string>(), std::make_shared<std::string>(),
                             std::make_shared<std::string>()};
  send_traced(world, CoreId(0), traces[0]);
  EXPECT_EQ(traces[0].use_count(), 1) << "a call to the same core completes immediately";
  send_traced(world, CoreId(1), traces[1]);
  send_traced_to_side_thread(world, traces[2]);
  for (const auto& steps : traces) {
    EXPECT_TRUE(world.turn_until([&] { return steps.use_count() == 1; }));
    EXPECT_EQ(*steps, "run test");
  }
}

TEST(Calls, the_router_frees_the_calls_in_flight_when_the_node_stops) {
  const auto steps = std::make_shared<std::string>();
  {
    World world(1);
    world.set_cores(2);
    send_traced(world, CoreId(1), steps);
    send_traced_to_side_thread(world, steps);
    ask_every_core(world, [](CoreContext&) {}, [kept = steps](auto&) { *kept += "gathered"; });
    EXPECT_EQ(steps.use_count(), 4);
  }
  EXPECT_EQ(steps.use_count(), 1);
  EXPECT_EQ(*steps, "");
}

}  // namespace
}  // namespace esc::broker::test
