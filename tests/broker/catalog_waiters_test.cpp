// A node whose catalog is older than the cluster's, and those who ask it for topics.
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

constexpr Nanos kSoon = 500 * kMillisecond;
constexpr Nanos kTooLong = 2'100 * kMillisecond;

void ask_for_all_topics(World& world) {
  world.ask(wire::MetadataRequest{}, 12);
}

void ask_for_the_end(World& world) {
  const std::array partitions = {wire::ListOffsetsRequest::Partition{.partition_index = 0, .timestamp = -1}};
  const std::array topics = {wire::ListOffsetsRequest::Topic{.name = "orders", .partitions = partitions}};
  wire::ListOffsetsRequest request;
  request.topics = topics;
  world.ask(request, 7);
}

TEST(CatalogWaiters, a_question_for_topics_waits_until_they_are_known) {
  World world(1);
  world.lead_with_topic("orders", 1);
  world.broker->context().set_catalog_current(false);
  ask_for_all_topics(world);
  world.turn_for(kSoon);
  EXPECT_FALSE(world.answered());
  world.broker->context().set_catalog_current(true);
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  const auto answer = world.answer<wire::MetadataResponse>(12);
  ASSERT_EQ(answer.topics.size(), 1u);
  EXPECT_EQ(answer.topics[0].name, "orders");
  EXPECT_TRUE(world.net.closed.empty());
}

TEST(CatalogWaiters, what_is_produced_meanwhile_is_stored_in_its_order) {
  World world(1);
  world.lead_with_topic("orders", 1);
  world.broker->context().set_catalog_current(false);
  std::vector<std::vector<std::byte>> batches;
  for (int i = 0; i < 3; ++i) {
    wire::BatchBuilder builder(batches.emplace_back(1024));
    ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(as_bytes("value"))));
    world.ask_produce(builder.finish());
    if (i == 1) world.broker->context().set_catalog_current(true);  // the next one must not overtake these
  }
  for (int i = 0; i < 3; ++i) EXPECT_EQ(world.produced().base_offset, i);
}

// franz-go takes an orderly end before any answer for a missing password, see redirect.cpp.
TEST(CatalogWaiters, who_has_waited_long_enough_is_sent_elsewhere) {
  for (const bool is_lookup_api : {true, false}) {
    World world(1);
    world.lead_with_topic("orders", 1);
    world.broker->context().set_catalog_current(false);
    if (is_lookup_api) {
      ask_for_all_topics(world);
    } else {
      ask_for_the_end(world);
    }
    world.turn_for(kSoon);
    EXPECT_TRUE(world.net.closed.empty());
    world.turn_for(kTooLong);
    EXPECT_FALSE(world.answered());
    EXPECT_TRUE(world.net.closed.contains(0));
    EXPECT_EQ(world.net.reset.contains(0), is_lookup_api);
  }
}

TEST(CatalogWaiters, nodes_are_named_at_once) {
  World world(1);
  world.lead();
  world.broker->context().set_catalog_current(false);
  wire::MetadataRequest request;
  request.topics.emplace();
  EXPECT_EQ(world.call<wire::MetadataResponse>(request, 12).brokers.size(), 3u);
}

}  // namespace
}  // namespace esc::broker::test
