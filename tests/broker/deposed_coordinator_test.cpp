// One message can take a coordinator's office and commit its successor's entry in the place of its own. Here
// the office ends by a stop, likewise between two turns of the broker.
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/offset_commit.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

// `code_of` finds the error code in a response.
template <class Response, class Request>
void expect_no_answer_of_the_deposed(const Request& request, std::int16_t version, auto code_of) {
  const auto answer_with = [&](InjectedBug injected_bug) {
    BrokerOptions options;
    options.injected_bug = injected_bug;
    World world(1, options);
    world.lead_with_topic("orders", 2);
    world.finalize();
    EXPECT_EQ(code_of(world.call<Response>(request, version)), ErrorCode::none);
    world.turn_for(50 * kMillisecond);
    world.ask(request, version);
    world.broker->do_work(world.clock.now());
    world.broker->context().begin_shutdown();
    for (int turn = 0; turn < 100; ++turn, world.step()) {
      for (const auto& group : world.groups) group->do_work(world.clock.now());
    }
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return code_of(world.answer<Response>(version));
  };
  EXPECT_EQ(answer_with(InjectedBug::none), ErrorCode::not_coordinator);
  EXPECT_EQ(answer_with(InjectedBug::deposed_coordinator_responds), ErrorCode::none)
      << "the test misses the moment";
}

TEST(DeposedCoordinator, gives_no_epoch_for_what_is_committed_before_its_next_turn) {
  const wire::InitProducerIdRequest request{.transactional_id = "id", .transaction_timeout_ms = 1000};
  expect_no_answer_of_the_deposed<wire::InitProducerIdResponse>(
      request, 5, [](const auto& response) { return response.error_code; });
}

TEST(DeposedCoordinator, acknowledges_no_offset_for_what_is_committed_before_its_next_turn) {
  const std::array partitions = {wire::OffsetCommitRequest::Partition{.committed_offset = 7}};
  const std::array topics = {wire::OffsetCommitRequest::Topic{.name = "orders", .partitions = partitions}};
  const wire::OffsetCommitRequest request{.group_id = "readers", .topics = topics};
  expect_no_answer_of_the_deposed<wire::OffsetCommitResponse>(
      request, 8, [](const auto& response) { return response.topics[0].partitions[0].error_code; });
}

}  // namespace
}  // namespace esc::broker::test
