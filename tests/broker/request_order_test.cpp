// The requests of one connection take effect in order, and only independent ones overlap.
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_fetch.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

class RequestOrderTest : public testing::Test {
 protected:
  void SetUp() override { world.lead_with_topic("orders", 1); }

  void produce(std::size_t value_bytes = 1) {
    const std::vector<std::byte> value(value_bytes);
    std::vector<std::byte> buffer(value_bytes + 128);
    wire::BatchBuilder builder(buffer, {});
    ASSERT_TRUE(builder.append(1, {}, wire::NullableBytes(value)));
    const ByteView batch = builder.finish();
    world.ask_produce(batch, std::vector<std::string_view>(value_bytes > 1 ? 2 : 1, "orders"));
  }
  void list_end() {
    const wire::ListOffsetsRequest::Partition partition{.timestamp = wire::kLatestTimestamp};
    const wire::ListOffsetsRequest::Topic topic{.name = "orders", .partitions = {&partition, 1}};
    world.ask(wire::ListOffsetsRequest{.topics = {&topic, 1}}, 5);
  }
  void commit(std::int64_t offset) {
    const wire::OffsetCommitRequest::Partition partition{.committed_offset = offset};
    const wire::OffsetCommitRequest::Topic topic{.name = "orders", .partitions = {&partition, 1}};
    world.ask(wire::OffsetCommitRequest{.group_id = "billing", .topics = {&topic, 1}}, 8);
  }
  template <class Response>
  Response next(std::int16_t version) {
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<Response>(version);
  }
  std::int64_t listed_end() { return next<wire::ListOffsetsResponse>(5).topics[0].partitions[0].offset; }
  std::uint64_t started() { return world.broker->context().metrics().requests.value(); }
  std::uint64_t appended() { return world.broker->context().metrics().produced_batches.value(); }

  World world{1};
};

TEST_F(RequestOrderTest, a_read_sees_the_writes_before_it_and_none_behind_it) {
  produce();
  list_end();
  produce(600'000);  // two batches, so that the request is streamed
  list_end();
  EXPECT_EQ(world.produced().base_offset, 0);
  EXPECT_EQ(listed_end(), 1);
  EXPECT_EQ(world.produced().base_offset, 1);
  EXPECT_EQ(listed_end(), 3);
}

TEST_F(RequestOrderTest, commits_are_pipelined_and_a_read_returns_the_last) {
  commit(0);
  ASSERT_EQ(next<wire::OffsetCommitResponse>(8).topics[0].partitions[0].error_code, wire::ErrorCode::none);
  const std::uint64_t before = started();
  for (const int offset : {5, 9, 7}) commit(offset);
  const std::int32_t partition = 0;
  const wire::OffsetFetchRequest::Topic topic{"orders", {&partition, 1}};
  world.ask(wire::OffsetFetchRequest{.group_id = "billing",
                                     .topics = wire::Array<wire::OffsetFetchRequest::Topic>(&topic, 1)},
            7);
  EXPECT_EQ(started(), before + 3);
  for (int i = 0; i < 3; ++i) (void)next<wire::OffsetCommitResponse>(8);
  EXPECT_EQ(next<wire::OffsetFetchResponse>(7).topics[0].partitions[0].committed_offset, 7);
}

TEST_F(RequestOrderTest, neither_a_waiting_fetch_nor_a_lookup_delays_produce_requests) {
  const wire::FetchRequest::Partition partition{.partition_max_bytes = 1000};
  const wire::FetchRequest::Topic topic{.topic = "orders", .partitions = {&partition, 1}};
  world.ask(wire::FetchRequest{.max_wait_ms = 60'000, .min_bytes = 1, .topics = {&topic, 1}}, 11);
  produce();
  world.ask(wire::MetadataRequest{}, 9);
  produce();
  EXPECT_EQ(appended(), 2U);
}

TEST_F(RequestOrderTest, nothing_takes_effect_behind_a_request_that_closes_the_connection) {
  produce();
  world.ask(wire::ProduceRequest{}, 3);
  world.requests.push_back(world.requests.back());
  store_be(world.requests.back().data() + 6, std::int16_t{99});  // the version
  world.net.receive(world.requests.back());
  produce();
  ASSERT_TRUE(world.turn_until([&] { return world.net.closed.contains(0); }));
  world.turn_for(kSecond);
  EXPECT_EQ(appended(), 1U);
  EXPECT_TRUE(world.broker->request_manager().quiet());
}

}  // namespace
}  // namespace esc::broker::test
