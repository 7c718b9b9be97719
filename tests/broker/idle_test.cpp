// Clients that send nothing for a long time are disconnected; those that wait for an answer are not.
#include <array>

#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/fetch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

constexpr Nanos kIdle = 3 * kSecond;

class Idle : public testing::Test {
 protected:
  static BrokerOptions options(Nanos idle) {
    BrokerOptions options;
    options.connection_idle = idle;
    return options;
  }
  [[nodiscard]] bool closed() const { return world.net.closed.contains(0); }
  [[nodiscard]] std::uint64_t counted() const {
    return world.broker->context().metrics().connections_idle.value();
  }

  World world{1, options(kIdle)};
};

TEST_F(Idle, a_silent_client_is_disconnected_when_its_time_is_over) {
  world.turn_for(kIdle - 100 * kMillisecond);
  EXPECT_FALSE(closed());
  world.turn_for(200 * kMillisecond);
  EXPECT_TRUE(closed());
  EXPECT_EQ(counted(), 1u);
  EXPECT_EQ(world.broker->connection_count(), 0u);
}

TEST_F(Idle, each_request_begins_the_time_anew) {
  for (int i = 0; i < 4; ++i) {
    world.turn_for(kIdle - kSecond);
    world.call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{}, 0);
    ASSERT_FALSE(closed()) << i;
  }
  world.turn_for(kIdle - 100 * kMillisecond);
  EXPECT_FALSE(closed());
  world.turn_for(200 * kMillisecond);
  EXPECT_TRUE(closed());
}

TEST_F(Idle, who_waits_for_an_answer_is_not_idle) {
  ASSERT_NO_FATAL_FAILURE(world.lead_with_topic("orders", 1));
  const std::array partitions = {wire::FetchRequest::Partition{.partition_max_bytes = 1000}};
  const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = partitions}};
  wire::FetchRequest request;
  request.max_wait_ms = 3 * static_cast<std::int32_t>(kIdle / kMillisecond);
  request.min_bytes = 1;
  request.topics = topics;
  world.ask(request, 12);
  world.turn_for(3 * kIdle - 100 * kMillisecond);
  EXPECT_FALSE(closed());
  EXPECT_FALSE(world.answered());
  world.turn_for(200 * kMillisecond);
  EXPECT_TRUE(world.answered());
  world.turn_for(kIdle - 200 * kMillisecond);
  EXPECT_FALSE(closed()) << "the response restarted the idle timeout";
  world.turn_for(200 * kMillisecond);
  EXPECT_TRUE(closed());
}

TEST_F(Idle, half_a_request_is_no_request) {
  const std::vector<std::byte> half = {std::byte{0}, std::byte{0}, std::byte{1}, std::byte{0}, std::byte{0}};
  world.net.receive(half);
  world.turn_for(kIdle + 100 * kMillisecond);
  EXPECT_TRUE(closed());
}

TEST(NeverIdle, a_negative_time_keeps_silent_clients) {
  BrokerOptions options;
  options.connection_idle = -kMillisecond;
  World world(1, options);
  world.turn_for(30 * kSecond);
  EXPECT_FALSE(world.net.closed.contains(0));
}

}  // namespace
}  // namespace esc::broker::test
