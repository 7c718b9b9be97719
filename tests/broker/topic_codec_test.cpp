// Tests topics with a fixed compression type. Batches with another codec are recompressed before they are
// stored, and are otherwise unchanged.
#include <algorithm>
#include <array>

#include "esc/wire/api/fetch.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::Codec;
using wire::ErrorCode;

constexpr std::array kCodecs = {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd};
constexpr std::array<std::string_view, 5> kNames = {"uncompressed", "gzip", "snappy", "lz4", "zstd"};

std::vector<std::byte> compressed(Codec codec, ByteView plain) {
  const wire::BatchView batch = *wire::BatchView::parse(plain);
  if (codec == Codec::none) return {plain.begin(), plain.end()};
  std::vector<std::byte> out(wire::compressed_bytes_max(codec, plain.size()) + wire::kBatchHeaderBytes);
  const auto result = wire::compress_batch(codec, batch, out);
  EXPECT_TRUE(result.has_value());
  out.resize(result->size());
  return out;
}

// Three records with everything that a record can have, of an idempotent producer.
std::vector<std::byte> plain_batch(World& world, std::size_t value_bytes, std::int32_t sequence = 0) {
  std::vector<std::byte> buffer(3 * value_bytes + 4096);
  wire::BatchBuilder builder(buffer, {.producer_id = 77, .producer_epoch = 0, .base_sequence = sequence});
  std::vector<std::byte> value(value_bytes);
  for (int i = 0; i < 3; ++i) {
    // Words, which packers find the better the harder they look.
    for (std::size_t at = 0; at < value.size();) {
      const std::uint64_t word = world.prng.below(500);
      for (std::uint64_t letter = 0; letter < 3 + word % 9 && at < value.size(); ++letter)
        value[at++] = static_cast<std::byte>('a' + word * (letter + 1) % 26);
    }
    const std::string id = "id" + std::to_string(sequence + i);
    const std::array headers = {wire::Header{"event-id", wire::NullableBytes(as_bytes(id))}};
    EXPECT_TRUE(builder.append(world.clock.wall_ms() - 1000 * i, wire::NullableBytes(as_bytes("key")),
                               wire::NullableBytes(value), headers));
  }
  const ByteView whole = builder.finish();
  return {whole.begin(), whole.end()};
}

ErrorCode create(World& world, std::string_view name,
                 const std::vector<std::pair<std::string, std::string>>& with) {
  std::vector<wire::CreateTopicsRequest::Config> configs;
  for (const auto& [key, value] : with) configs.push_back({.name = key, .value = std::string_view(value)});
  const std::array topics = {wire::CreateTopicsRequest::Topic{
      .name = name, .num_partitions = 1, .replication_factor = -1, .configs = configs}};
  wire::CreateTopicsRequest request;
  request.topics = topics;
  return world.call<wire::CreateTopicsResponse>(request, 7).topics[0].error_code;
}

// The batch at this offset, as it is stored.
std::vector<std::byte> stored(World& world, std::string_view topic, std::int64_t offset) {
  const std::array partitions = {
      wire::FetchRequest::Partition{.fetch_offset = offset, .partition_max_bytes = 1}};
  const std::array topics = {wire::FetchRequest::Topic{.topic = topic, .partitions = partitions}};
  wire::FetchRequest request;
  request.topics = topics;
  const auto answer = world.call<wire::FetchResponse>(request, 12);
  const ByteView records = answer.responses[0].partitions[0].records.bytes;
  return {records.begin(), records.end()};
}

std::vector<std::byte> records_of(ByteView batch) {
  wire::PlainRecords plain;
  const auto records = plain.of(*wire::BatchView::parse(batch), 64 * kMiB);
  EXPECT_TRUE(records.has_value());
  return {records->begin(), records->end()};
}

class TopicCodec : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(world.lead());
    ASSERT_NO_FATAL_FAILURE(world.finalize());
  }
  World world{1};
};

TEST_F(TopicCodec, batches_are_stored_in_it_whatever_they_came_in) {
  for (std::size_t target = 0; target < kCodecs.size(); ++target) {
    ASSERT_EQ(create(world, kNames[target], {{"compression.type", std::string(kNames[target])}}),
              ErrorCode::none);
    std::int64_t offset = 0;
    std::int32_t sequence = 0;
    for (const std::size_t value_bytes : {100, 5'000, 100'000}) {  // on the core, beside it, likewise long
      for (const Codec codec : kCodecs) {
        SCOPED_TRACE(std::string(kNames[target]) + " from " + std::to_string(static_cast<int>(codec)) + ", " +
                     std::to_string(value_bytes));
        const std::vector<std::byte> plain = plain_batch(world, value_bytes, sequence);
        const std::vector<std::byte> sent = compressed(codec, plain);
        world.ask_produce(sent, {kNames[target]});
        const auto result = world.produced();
        ASSERT_EQ(result.error_code, ErrorCode::none);
        EXPECT_EQ(result.base_offset, offset);
        const std::vector<std::byte> batch = stored(world, kNames[target], offset);
        const wire::BatchView after = *wire::BatchView::parse(batch);
        const wire::BatchView before = *wire::BatchView::parse(plain);
        EXPECT_EQ(after.codec(), kCodecs[target]);
        EXPECT_TRUE(after.crc_valid());
        EXPECT_EQ(records_of(batch), records_of(plain));
        EXPECT_EQ(after.base_timestamp(), before.base_timestamp());
        EXPECT_EQ(after.max_timestamp(), before.max_timestamp());
        EXPECT_EQ(after.producer_id(), 77);
        EXPECT_EQ(after.base_sequence(), sequence);
        EXPECT_EQ(after.record_count(), 3);
        // The producer has not heard of it.
        world.ask_produce(sent, {kNames[target]});
        EXPECT_EQ(world.produced().base_offset, offset);
        offset += 3;
        sequence += 3;
      }
    }
  }
}

TEST_F(TopicCodec, batches_in_it_are_stored_as_they_come) {
  ASSERT_EQ(create(world, "t", {{"compression.type", "gzip"}, {"compression.gzip.level", "9"}}),
            ErrorCode::none);
  const std::vector<std::byte> sent = compressed(Codec::gzip, plain_batch(world, 50'000));
  world.ask_produce(sent, {"t"});
  ASSERT_EQ(world.produced().error_code, ErrorCode::none);
  const std::vector<std::byte> batch = stored(world, "t", 0);
  EXPECT_TRUE(std::ranges::equal(ByteView(batch).subspan(wire::kBatchHeaderBytes),
                                 ByteView(sent).subspan(wire::kBatchHeaderBytes)));
}

TEST_F(TopicCodec, a_long_request_is_packed_as_it_arrives) {
  const std::vector<std::string_view> names = {"packed", "longer", "as-it-came"};
  ASSERT_EQ(create(world, names[0], {{"compression.type", "zstd"}}), ErrorCode::none);
  ASSERT_EQ(create(world, names[1], {{"compression.type", "uncompressed"}}), ErrorCode::none);
  ASSERT_EQ(create(world, names[2], {}), ErrorCode::none);
  const std::vector<std::byte> plain = plain_batch(world, 300'000);
  const std::vector<std::byte> sent = compressed(Codec::lz4, plain);
  ASSERT_GT(names.size() * sent.size(), kMiB) << "this is no long request";
  world.ask_produce(sent, names);
  ASSERT_EQ(world.produced().error_code, ErrorCode::none);
  const std::array codecs = {Codec::zstd, Codec::none, Codec::lz4};
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::vector<std::byte> batch = stored(world, names[i], 0);
    EXPECT_EQ(wire::BatchView::parse(batch)->codec(), codecs[i]) << names[i];
    EXPECT_EQ(records_of(batch), records_of(plain)) << names[i];
  }
}

TEST_F(TopicCodec, its_level_decides_how_small_a_batch_gets) {
  const std::vector<std::byte> plain = plain_batch(world, 100'000);
  for (const auto& [codec, low, high] :
       {std::array{"gzip", "1", "9"}, std::array{"lz4", "9", "12"}, std::array{"zstd", "-50", "19"}}) {
    std::vector<std::size_t> bytes;
    for (const char* level : {low, high}) {
      const std::string name = std::string(codec) + level;
      const std::string key = "compression." + std::string(codec) + ".level";
      ASSERT_EQ(create(world, name, {{"compression.type", codec}, {key, level}}), ErrorCode::none);
      world.ask_produce(plain, {name});
      ASSERT_EQ(world.produced().error_code, ErrorCode::none);
      bytes.push_back(stored(world, name, 0).size());
    }
    EXPECT_GT(bytes[0], bytes[1]) << codec;
  }
}

TEST_F(TopicCodec, the_longest_messages_are_packed_anew) {
  ASSERT_EQ(create(world, "t", {{"compression.type", "lz4"}, {"max.message.bytes", "33554432"}}),
            ErrorCode::none);
  std::vector<std::byte> buffer(66 * kMiB);
  for (const auto& [megabytes, wanted] :
       {std::pair{32, ErrorCode::none}, std::pair{65, ErrorCode::message_too_large}}) {
    wire::BatchBuilder builder(buffer);
    const std::vector<std::byte> value(static_cast<std::size_t>(megabytes) * kMiB, std::byte{'v'});
    ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(value)));
    const ByteView plain = builder.finish();
    world.ask_produce(compressed(Codec::zstd, plain), {"t"});
    ASSERT_EQ(world.produced().error_code, wanted) << megabytes;
    if (wanted == ErrorCode::none) {
      EXPECT_EQ(records_of(stored(world, "t", 0)), records_of(plain));
    }
  }
}

TEST_F(TopicCodec, a_batch_that_is_too_large_in_it_is_refused) {
  ASSERT_EQ(create(world, "t", {{"compression.type", "uncompressed"}, {"max.message.bytes", "100000"}}),
            ErrorCode::none);
  std::vector<std::byte> buffer(400'000);
  for (const auto& [value_bytes, wanted] :
       {std::pair{90'000, ErrorCode::none}, std::pair{110'000, ErrorCode::message_too_large}}) {
    wire::BatchBuilder builder(buffer);
    const std::vector<std::byte> value(static_cast<std::size_t>(value_bytes), std::byte{'v'});
    ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(value)));
    const std::vector<std::byte> sent = compressed(Codec::zstd, builder.finish());
    ASSERT_LT(sent.size(), 1'000u);
    world.ask_produce(sent, {"t"});
    EXPECT_EQ(world.produced().error_code, wanted) << value_bytes;
  }
}

TEST_F(TopicCodec, duplicates_are_found_by_their_event_ids) {
  ASSERT_EQ(create(world, "t", {{"compression.type", "zstd"}, {"dedup.window.ms", "60000"}}),
            ErrorCode::none);
  for (const std::size_t value_bytes : {100, 50'000}) {
    std::vector<std::byte> buffer(value_bytes + 1024);
    const std::vector<std::byte> value(value_bytes, std::byte{'v'});
    const std::string id = "event " + std::to_string(value_bytes);
    const std::array headers = {wire::Header{"event-id", wire::NullableBytes(as_bytes(id))}};
    wire::BatchBuilder builder(buffer);
    ASSERT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(value), headers));
    const std::vector<std::byte> sent = compressed(Codec::gzip, builder.finish());
    world.ask_produce(sent, {"t"});
    const std::int64_t first = world.produced().base_offset;
    world.ask_produce(sent, {"t"});
    EXPECT_EQ(world.produced().base_offset, first);
    const std::vector<std::byte> batch = stored(world, "t", first);
    EXPECT_EQ(wire::BatchView::parse(batch)->codec(), Codec::zstd);
  }
}

}  // namespace
}  // namespace esc::broker::test
