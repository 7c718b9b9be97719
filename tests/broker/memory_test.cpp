// What clients that hold memory can do to others: crowds that are cut off inside a request, that read
// nothing, or that wait for long.
#include <array>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

constexpr std::size_t kCrowd = 500;
constexpr std::size_t kLongEvent = 200'000;  // its request spans receive buffers

// A world with a topic, an ordinary client, and a crowd that does not go on.
class Memory : public testing::Test {
 protected:
  void SetUp() override { world.lead_with_topic("orders", 1); }

  void adopt_crowd(std::size_t clients = kCrowd) {
    for (std::size_t i = 0; i < clients; ++i) world.broker->adopt({});
  }
  // Each of them sends this and nothing more.
  void crowd_sends(ByteView bytes) {
    for (std::size_t i = 1; i < world.net.connections(); ++i) world.net.receive(bytes, i);
  }
  std::vector<std::byte> batch_of(std::size_t value_bytes) {
    std::vector<std::byte> buffer(value_bytes + 1024);
    wire::BatchBuilder builder(buffer);
    const std::vector<std::byte> value(value_bytes, std::byte{'v'});
    EXPECT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(value)));
    const ByteView batch = builder.finish();
    return {batch.begin(), batch.end()};
  }
  std::vector<std::byte> frame_of(const auto& message, std::int16_t version) {
    std::vector<std::byte> frame(kLongEvent + 4096);
    wire::Writer writer(frame);
    wire::encode_request(writer, message, version, 1, std::nullopt);
    frame.resize(writer.total_bytes());
    return frame;
  }
  // The request arrives in two pieces, and so needs memory before it is whole. Returns how long it took.
  Nanos produce_long_event() {
    const std::vector<std::byte> batch = batch_of(kLongEvent);
    const std::array partitions = {wire::ProduceRequest::Partition{.records = wire::NullableBytes(batch)}};
    const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 30'000;
    request.topic_data = topics;
    const std::vector<std::byte> frame = frame_of(request, 9);
    const Nanos began = world.clock.now();
    world.net.sent.clear();
    world.net.receive(ByteView(frame).first(frame.size() / 2));
    world.net.receive(ByteView(frame).subspan(frame.size() / 2));
    EXPECT_EQ(world.produced().error_code, wire::ErrorCode::none);
    return world.clock.now() - began;
  }
  void produce_event() {
    const std::vector<std::byte> batch = batch_of(100);
    world.ask_produce(batch);
    ASSERT_EQ(world.produced().error_code, wire::ErrorCode::none);
  }
  wire::FetchRequest fetch_of(std::int64_t offset, std::int32_t min_bytes, std::int32_t max_wait_ms) {
    asked = {wire::FetchRequest::Partition{.fetch_offset = offset, .partition_max_bytes = 50 << 20}};
    asked_topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = asked}};
    wire::FetchRequest request;
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = min_bytes;
    request.max_bytes = 50 << 20;
    request.topics = asked_topics;
    return request;
  }

  World world{1};
  const Nanos time_limit = BrokerOptions{}.stall_timeout;
  std::array<wire::FetchRequest::Partition, 1> asked;
  std::array<wire::FetchRequest::Topic, 1> asked_topics;
};

TEST_F(Memory, requests_that_are_cut_off_stop_nobody) {
  std::vector<std::byte> half(100'000);
  store_be(half.data(), std::int32_t{200'000});
  adopt_crowd();
  crowd_sends(half);
  produce_event();
  EXPECT_TRUE(world.net.closed.empty()) << "a short request needs nothing of what they hold";
  // A long one gets the memory of those that have not gone on for the longest time...
  EXPECT_LT(produce_long_event(), 2 * time_limit);
  EXPECT_LT(world.net.closed.size(), kCrowd / 4);
  // ...and from then on has its part, whatever the crowd holds.
  for (int i = 0; i < 20; ++i) EXPECT_LT(produce_long_event(), time_limit / 10) << i;
  EXPECT_LT(world.net.closed.size(), kCrowd / 2);
  EXPECT_FALSE(world.net.closed.contains(0));
}

TEST_F(Memory, beginnings_of_one_byte_cost_next_to_nothing) {
  std::vector<std::byte> beginning(5);
  store_be(beginning.data(), std::int32_t{900'000});
  adopt_crowd(3000);
  crowd_sends(beginning);
  produce_event();
  EXPECT_LT(produce_long_event(), 2 * time_limit);
  EXPECT_FALSE(world.net.closed.contains(0));
}

TEST_F(Memory, clients_that_send_at_the_same_time_are_all_served) {
  const std::vector<std::byte> batch = batch_of(kLongEvent);
  const std::array partitions = {wire::ProduceRequest::Partition{.records = wire::NullableBytes(batch)}};
  const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 30'000;
  request.topic_data = topics;
  const std::vector<std::byte> frame = frame_of(request, 9);
  adopt_crowd(200);
  const std::uint64_t before = world.broker->context().metrics().produced_records.value();
  crowd_sends(ByteView(frame).first(frame.size() / 2));
  crowd_sends(ByteView(frame).subspan(frame.size() / 2));
  EXPECT_TRUE(world.turn_until(
      [&] { return world.broker->context().metrics().produced_records.value() == before + 200; }));
  EXPECT_TRUE(world.net.closed.empty());
}

TEST_F(Memory, readers_that_read_nothing_stop_nobody) {
  for (int i = 0; i < 20; ++i) produce_long_event();
  const std::vector<std::byte> frame = frame_of(fetch_of(0, 1, 100), 12);
  adopt_crowd();
  world.net.silent_from = 1;
  for (int i = 0; i < 20; ++i) crowd_sends(frame);
  world.turn_for(200 * kMillisecond);
  EXPECT_LE(world.broker->request_manager().response_pool().used(),
            world.broker->request_manager().response_pool().capacity() / 16 * 15);
  const Nanos before = world.clock.now();
  produce_event();
  produce_long_event();
  EXPECT_LT(world.clock.now() - before, time_limit / 10) << "producers need nothing of what they hold";
  // Nor do readers, once it is known who does not read.
  const auto read = [&] {
    const Nanos began = world.clock.now();
    const auto answer = world.call<wire::FetchResponse>(fetch_of(0, 1, 0), 12);
    EXPECT_GE(answer.responses[0].partitions[0].records.bytes.size(), kLongEvent);
    return world.clock.now() - began;
  };
  EXPECT_LT(read(), 2 * time_limit);
  EXPECT_LT(world.net.closed.size(), kCrowd / 4);
  for (int i = 0; i < 20; ++i) EXPECT_LT(read(), time_limit / 10) << i;
  EXPECT_FALSE(world.net.closed.contains(0));
}

TEST_F(Memory, the_time_limit_of_a_reader_starts_with_its_response) {
  for (int i = 0; i < 20; ++i) produce_long_event();
  const std::vector<std::byte> frame = frame_of(fetch_of(0, 1, 100), 12);
  adopt_crowd();
  world.net.silent_from = 0;
  crowd_sends(frame);
  world.ask(fetch_of(20, 1, static_cast<std::int32_t>(2 * time_limit / kMillisecond)), 12);
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  ASSERT_TRUE(world.broker->request_manager().is_under_pressure());
  world.turn_for(time_limit / 5);
  EXPECT_FALSE(world.net.closed.contains(0));
  world.turn_for(time_limit);
  EXPECT_TRUE(world.net.closed.contains(0));
}

// Each batch is larger than the first buffer of a fetch, and the read runs on another core. The readers
// arrive while the crowd tries its first buffers.
TEST_F(Memory, a_reader_that_needs_a_larger_buffer_keeps_its_position) {
  world.set_cores(2);
  ASSERT_EQ(world.create_topic("large", -1, 2), wire::ErrorCode::none);
  const auto& partitions = world.broker->context().cluster().catalog().find("large")->partitions;
  const std::int32_t remote = partitions[0].group == RaftGroupId(1) ? 0 : 1;
  const std::vector<std::byte> batch = batch_of(900'000);
  for (int i = 0; i < 2; ++i) {
    world.ask_produce(batch, {"large"}, remote);
    ASSERT_EQ(world.produced().error_code, wire::ErrorCode::none);
  }
  wire::FetchRequest fetch = fetch_of(0, 1, 0);
  asked_topics[0].topic = "large";
  asked[0].partition = remote;
  const std::vector<std::byte> frame = frame_of(fetch, 12);
  constexpr std::uint32_t kReaders = 30;
  adopt_crowd();
  world.net.silent_from = kReaders;
  for (std::size_t i = kReaders; i < kCrowd; ++i) world.net.receive(frame, i);
  for (std::size_t i = 0; i < kReaders; ++i) {
    world.turn_for(time_limit / 400);
    world.net.receive(frame, i);
  }
  world.turn_for(3 * time_limit);
  for (std::uint32_t i = 0; i < kReaders; ++i) EXPECT_GT(world.net.bytes_sent[i], batch.size()) << i;
}

TEST_F(Memory, clients_that_ask_and_never_read_stop_nobody) {
  const std::vector<std::byte> frame = frame_of(wire::ApiVersionsRequest{}, 3);
  adopt_crowd();
  world.net.silent_from = 1;
  for (int i = 0; i < 60; ++i) crowd_sends(frame);
  const Nanos before = world.clock.now();
  produce_event();
  EXPECT_LT(world.clock.now() - before, time_limit / 10);
  EXPECT_FALSE(world.net.closed.contains(0));
}

TEST_F(Memory, thousands_that_wait_for_events_stop_nobody) {
  const std::vector<std::byte> frame = frame_of(fetch_of(0, 1 << 20, 60'000), 12);
  adopt_crowd(5000);
  crowd_sends(frame);
  const Nanos before = world.clock.now();
  produce_event();
  EXPECT_LT(world.clock.now() - before, time_limit);
  EXPECT_LT(produce_long_event(), 2 * time_limit);
  EXPECT_TRUE(world.net.closed.empty());
}

TEST_F(Memory, a_large_request_gets_what_it_needs) {
  std::vector<std::byte> half(3 * kMiB);
  store_be(half.data(), static_cast<std::int32_t>(half.size()));
  store_be(half.data() + 4, static_cast<std::int16_t>(wire::ApiKey::create_topics));
  world.broker->adopt({});
  world.net.receive(half, 1);
  EXPECT_GE(world.broker->request_manager().request_pool().used(), 3 * kMiB);
}

}  // namespace
}  // namespace esc::broker::test
