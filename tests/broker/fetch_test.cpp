// Tests reads from segment files. Each partition in a Fetch gets its own records, and a read reports any
// corruption that it finds.
#include <algorithm>
#include <array>
#include <cstring>
#include <string>

#include "esc/wire/api/fetch.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

constexpr std::int32_t kPartitions = 4;
constexpr std::int64_t kBatches = 320;  // of each partition: more than the memory of a group holds of two
constexpr std::size_t kValueBytes = 10'000;

// One record, which says where it belongs.
std::vector<std::byte> record_of(std::int32_t partition, std::int64_t offset) {
  std::vector<std::byte> value(kValueBytes, std::byte{'.'});
  const std::string text = std::to_string(partition) + "/" + std::to_string(offset) + " ";
  std::memcpy(value.data(), text.data(), text.size());
  return value;
}

void produce_at(World& world, std::int32_t partition, std::int64_t offset) {
  std::vector<std::byte> buffer(kValueBytes + 1024);
  wire::BatchBuilder builder(buffer);
  const std::vector<std::byte> value = record_of(partition, offset);
  ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, ByteView(value)));
  world.ask_produce(builder.finish(), {"orders"}, partition);
  const auto result = world.produced();
  ASSERT_EQ(result.error_code, wire::ErrorCode::none);
  ASSERT_EQ(result.base_offset, offset);
  world.requests.clear();
}

using Parts = std::vector<wire::FetchRequest::Partition>;

wire::FetchResponse ask(World& world, const Parts& parts, std::int32_t bytes_max = 1 << 20) {
  const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = parts}};
  wire::FetchRequest request;
  request.max_bytes = bytes_max;
  request.topics = topics;
  return world.call<wire::FetchResponse>(request, 12);
}

// Asks for all partitions at once, each so many times, and returns how many records each part of the answer
// has.
std::vector<std::int64_t> fetched_offsets(World& world, std::int64_t offset, std::int32_t partition_bytes,
                                          int times = 1) {
  Parts parts;
  for (std::int32_t i = 0; i < kPartitions * times; ++i) {
    parts.push_back(
        {.partition = i % kPartitions, .fetch_offset = offset, .partition_max_bytes = partition_bytes});
  }
  std::vector<std::int64_t> counts;
  for (const auto& part : ask(world, parts).responses[0].partitions) {
    EXPECT_EQ(part.error_code, wire::ErrorCode::none);
    std::int64_t& count = counts.emplace_back(0);
    wire::BatchIterator batches(part.records.bytes);
    while (const auto batch = batches.next()) {
      EXPECT_TRUE(batch->crc_valid());
      EXPECT_EQ(batch->base_offset(), offset + count);
      const auto record = wire::RecordIterator(batch->payload(), 1).next();
      EXPECT_TRUE(record && record->value);
      const std::vector<std::byte> expected = record_of(part.partition_index, offset + count);
      EXPECT_TRUE(record && record->value && std::ranges::equal(*record->value, expected))
          << "partition " << part.partition_index << " offset " << offset + count;
      ++count;
    }
  }
  return counts;
}

class Fetch : public testing::Test {
 protected:
  void SetUp() override {
    world.lead_with_topic("orders", kPartitions);
    for (std::int64_t offset = 0; offset < kBatches; ++offset) {
      for (std::int32_t partition = 0; partition < kPartitions; ++partition)
        ASSERT_NO_FATAL_FAILURE(produce_at(world, partition, offset));
    }
  }
  World world{1};
};

// The index of a segment knows every third of these batches, or fewer. A reader that comes to an offset for
// the first time begins to read before it, so that what it is given does not begin where its memory begins.
TEST_F(Fetch, several_partitions_from_the_files_each_get_their_own_records) {
  for (const std::int64_t offset : {7, 8, 9, 10, 11, 12, 50, 99}) {
    for (const std::int64_t count : fetched_offsets(world, offset, 64 * kKiB)) EXPECT_GT(count, 0) << offset;
  }
  EXPECT_GT(world.resources->stats().position_misses, 0u) << "every place in the files was known";
}

TEST_F(Fetch, more_parts_than_are_read_side_by_side_all_get_their_records) {
  const auto counts = fetched_offsets(world, 20, 4 * (kValueBytes + kKiB), 5);
  EXPECT_EQ(counts.size(), 5u * kPartitions);
  for (const std::int64_t count : counts) EXPECT_GT(count, 0);
}

TEST_F(Fetch, no_partition_takes_more_from_the_files_than_it_is_allowed) {
  for (const std::int64_t count : fetched_offsets(world, 20, 4 * (kValueBytes + kKiB))) {
    EXPECT_GT(count, 0);
    EXPECT_LE(count, 4);
  }
}

TEST_F(Fetch, the_first_batch_of_the_first_partition_comes_over_all_limits) {
  for (const std::int64_t offset : {std::int64_t{20}, kBatches - 1}) {  // in the files, in memory
    for (const std::int32_t limit : {1, 100, 5'000}) {
      const auto counts = fetched_offsets(world, offset, limit);
      EXPECT_EQ(counts, (std::vector<std::int64_t>{1, 0, 0, 0})) << offset << " limit " << limit;
    }
  }
}

TEST(FetchFromTwoCores, ends_when_the_own_core_has_records_and_the_other_has_none) {
  World world(1);
  world.lead_with_topic("orders", 2);
  const auto& partitions = world.broker->context().cluster().find("orders")->topic->partitions;
  const std::int32_t own = partitions[0].group == RaftGroupId(0) ? 0 : 1;
  ASSERT_NE(partitions[0].group, partitions[1].group);
  ASSERT_NO_FATAL_FAILURE(produce_at(world, own, 0));
  world.set_cores(2);
  const std::array parts = {wire::FetchRequest::Partition{.partition = 0, .partition_max_bytes = 1 << 20},
                            wire::FetchRequest::Partition{.partition = 1, .partition_max_bytes = 1 << 20}};
  const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = parts}};
  wire::FetchRequest request;
  request.max_wait_ms = 200;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  request.topics = topics;
  world.ask(request, 12);
  world.turn_for(50 * kMillisecond);
  ASSERT_TRUE(world.answered()) << "it waits for the other core";
  const auto answer = world.answer<wire::FetchResponse>(12);
  EXPECT_FALSE(answer.responses[0].partitions[static_cast<std::size_t>(own)].records.bytes.empty());
}

// --- damage --------------------------------------------------------------------------------------------

class DamagedFiles : public Fetch {
 protected:
  // Every batch of the first segment of orders-0.
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Fetch::SetUp());
    const auto& home = world.broker->context().cluster().find("orders")->topic->partitions[0];
    owner = world.groups[home.group.value()].get();
    const std::string parent = "/group-" + std::to_string(home.group.value()) + "/partitions";
    const auto partitions = world.files.list(parent);
    ASSERT_TRUE(partitions);
    for (const auto& directory : *partitions) {
      if (!directory.name.ends_with("-orders-0")) continue;
      const std::string path = parent + "/" + directory.name + "/00000000000000000000.log";
      const auto bytes = io::read_whole_file(world.files, path, 64 * kMiB);
      ASSERT_TRUE(bytes);
      for (std::size_t at = kValueBytes / 2; at < bytes->size(); at += kValueBytes / 2)
        world.fs.corrupt(path, at, 1);
      return;
    }
    FAIL() << "orders-0 has no directory";
  }
  replica::RaftGroup* owner = nullptr;
};

TEST_F(DamagedFiles, are_not_served_and_reported_by_a_fetch) {
  const auto answer = ask(world, {{.partition = 0, .fetch_offset = 5, .partition_max_bytes = 1 << 20}});
  EXPECT_EQ(answer.responses[0].partitions[0].error_code, wire::ErrorCode::kafka_storage_error);
  EXPECT_TRUE(answer.responses[0].partitions[0].records.bytes.empty());
  EXPECT_EQ(owner->stats().damage_found, 1u);
}

// What the damaged partition was given of the buffer leaves less than a batch for the next one, or nothing.
TEST_F(DamagedFiles, do_not_keep_the_next_partition_from_being_read) {
  for (const std::int32_t bytes_max : {36'000, 30'000}) {
    const auto answer = ask(world,
                            {{.partition = 0, .fetch_offset = 5, .partition_max_bytes = 30'000},
                             {.partition = 1, .fetch_offset = 5, .partition_max_bytes = 30'000}},
                            bytes_max);
    EXPECT_EQ(answer.responses[0].partitions[0].error_code, wire::ErrorCode::kafka_storage_error);
    EXPECT_FALSE(answer.responses[0].partitions[1].records.bytes.empty()) << bytes_max;
  }
}

TEST_F(DamagedFiles, are_reported_by_a_lookup_by_time) {
  const std::array partitions = {wire::ListOffsetsRequest::Partition{.partition_index = 0, .timestamp = 1}};
  const std::array topics = {wire::ListOffsetsRequest::Topic{.name = "orders", .partitions = partitions}};
  wire::ListOffsetsRequest request;
  request.topics = topics;
  const auto answer = world.call<wire::ListOffsetsResponse>(request, 7);
  EXPECT_EQ(answer.topics[0].partitions[0].error_code, wire::ErrorCode::kafka_storage_error);
  EXPECT_EQ(owner->stats().damage_found, 1u);
}

}  // namespace
}  // namespace esc::broker::test
