// Compressed batches are unpacked before they are stored: a broken one would end every consumer there for
// good.
#include "esc/wire/compression.h"

#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::Codec;
using wire::ErrorCode;

constexpr std::array kCompressingCodecs = {Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd};

// Records that do not pack well, or, with one byte repeated, very well.
std::vector<std::byte> batch_of(World& world, Codec codec, std::size_t value_bytes, bool repeated = false) {
  std::vector<std::byte> buffer(value_bytes + 1024);
  wire::BatchBuilder builder(buffer);
  std::vector<std::byte> value(value_bytes, std::byte{'v'});
  if (!repeated)
    for (std::byte& byte : value) byte = static_cast<std::byte>(world.prng.next());
  EXPECT_TRUE(builder.append(world.clock.wall_ms(), {}, wire::NullableBytes(value)));
  const wire::BatchView plain = *wire::BatchView::parse(builder.finish());
  std::vector<std::byte> compressed(wire::compressed_bytes_max(codec, plain.size()) + 1024);
  const auto batch = wire::compress_batch(codec, plain, compressed);
  EXPECT_TRUE(batch.has_value());
  compressed.resize(batch->size());
  return compressed;
}

void damage(std::vector<std::byte>& batch) {
  for (std::size_t i = batch.size() / 2; i < batch.size(); ++i) batch[i] = std::byte{0x5a};
  wire::stamp_crc(batch);
}

struct Compressed : testing::TestWithParam<std::size_t> {
  Compressed() { world.lead_with_topic("orders", 1); }
  World world{1};
};

TEST_P(Compressed, a_sound_batch_is_stored_and_a_broken_one_refused) {
  std::int64_t stored = 0;
  for (const Codec codec : kCompressingCodecs) {
    std::vector<std::byte> batch = batch_of(world, codec, GetParam());
    world.ask_produce(batch);
    auto answer = world.produced();
    EXPECT_EQ(answer.error_code, ErrorCode::none) << static_cast<int>(codec);
    EXPECT_EQ(answer.base_offset, stored++);
    damage(batch);
    world.ask_produce(batch);
    answer = world.produced();
    EXPECT_TRUE(answer.error_code == ErrorCode::corrupt_message ||
                answer.error_code == ErrorCode::invalid_record)
        << static_cast<int>(codec) << " " << static_cast<int>(answer.error_code);
  }
}
INSTANTIATE_TEST_SUITE_P(ShortAndLong, Compressed, testing::Values(500, 20'000, 300'000, 900'000));

// 40 MB in a few kilobytes: more than is ever held.
TEST_F(Compressed, records_that_are_too_many_to_be_held_are_unpacked_to_their_end) {
  for (const Codec codec : kCompressingCodecs) {
    std::vector<std::byte> batch = batch_of(world, codec, 40'000'000, true);
    if (batch.size() > 1'000'000) continue;  // snappy does not pack that well
    world.ask_produce(batch);
    EXPECT_EQ(world.produced().error_code, ErrorCode::none) << static_cast<int>(codec);
    damage(batch);
    world.ask_produce(batch);
    EXPECT_NE(world.produced().error_code, ErrorCode::none) << static_cast<int>(codec);
  }
}

TEST_F(Compressed, what_a_connection_sends_behind_a_long_batch_stays_behind_it) {
  const std::vector<std::byte> slow = batch_of(world, Codec::zstd, 500'000);
  const std::vector<std::byte> fast = batch_of(world, Codec::none, 100);
  world.ask_produce(slow);
  world.ask_produce(fast);
  world.ask_produce(slow);
  world.ask_produce(fast);
  std::vector<std::int64_t> offsets;
  while (offsets.size() < 4) offsets.push_back(world.produced().base_offset);
  EXPECT_EQ(offsets, (std::vector<std::int64_t>{0, 1, 2, 3}));
}

TEST_F(Compressed, batches_keep_their_order_if_side_threads_finish_in_reverse) {
  const std::vector<std::byte> batch = batch_of(world, Codec::zstd, 100'000);
  for (int i = 0; i < 3; ++i) world.ask_produce(batch);
  std::vector<SideCall*> calls;
  ASSERT_TRUE(world.turn_until([&] {
    world.broker->do_work(world.clock.now());
    for (SideCall* call : std::exchange(world.aside, {})) calls.push_back(call);
    return calls.size() == 3;
  }));
  world.aside.assign(calls.rbegin(), calls.rend());
  for (std::int64_t offset = 0; offset < 3; ++offset) EXPECT_EQ(world.produced().base_offset, offset);
}

// Clients leave them out and send the others again.
TEST_F(Compressed, every_record_without_a_key_is_named) {
  using Alter = wire::IncrementalAlterConfigsRequest;
  const std::array configs = {Alter::Resource::Config{.name = "cleanup.policy", .value = "compact"}};
  const std::array resources = {
      Alter::Resource{.resource_type = 2, .resource_name = "orders", .configs = configs}};
  (void)world.call<wire::IncrementalAlterConfigsResponse>(Alter{.resources = resources}, 1);
  for (const Codec codec : {Codec::none, Codec::zstd}) {
    for (const std::size_t value_bytes : {std::size_t{10}, std::size_t{200'000}}) {  // one is read aside
      std::vector<std::byte> value(value_bytes);
      for (std::byte& byte : value) byte = static_cast<std::byte>(world.prng.next());
      std::vector<std::byte> buffer(4 * value_bytes + 1024);
      wire::BatchBuilder builder(buffer);
      for (int i = 0; i < 4; ++i) {
        const auto key = i % 2 == 0 ? wire::NullableBytes(as_bytes("k")) : std::nullopt;
        ASSERT_TRUE(builder.append(world.clock.wall_ms(), key, wire::NullableBytes(value)));
      }
      const wire::BatchView plain = *wire::BatchView::parse(builder.finish());
      std::vector<std::byte> compressed(wire::compressed_bytes_max(Codec::zstd, plain.size()) + 1024);
      if (codec == Codec::none) {
        world.ask_produce(builder.finish());
      } else {
        world.ask_produce(*wire::compress_batch(codec, plain, compressed));
      }
      const auto answer = world.produced();
      EXPECT_EQ(answer.error_code, ErrorCode::invalid_record);
      ASSERT_EQ(answer.record_errors.size(), 2U);
      EXPECT_EQ(answer.record_errors[0].batch_index, 1);
      EXPECT_EQ(answer.record_errors[1].batch_index, 3);
    }
  }
}

TEST_F(Compressed, max_decompressed_message_bytes_is_of_one_record) {
  using Alter = wire::IncrementalAlterConfigsRequest;
  const std::array configs = {
      Alter::Resource::Config{.name = "max.decompressed.message.bytes", .value = "1000"}};
  const std::array resources = {
      Alter::Resource{.resource_type = 2, .resource_name = "orders", .configs = configs}};
  (void)world.call<wire::IncrementalAlterConfigsResponse>(Alter{.resources = resources}, 1);
  const auto send = [&](Codec codec, std::size_t bytes) {
    world.ask_produce(batch_of(world, codec, bytes, true));
    return world.produced().error_code;
  };
  EXPECT_EQ(send(Codec::gzip, 900), ErrorCode::none);
  EXPECT_EQ(send(Codec::gzip, 1'000), ErrorCode::invalid_record);
  EXPECT_EQ(send(Codec::none, 1'000), ErrorCode::none);
  EXPECT_EQ(send(Codec::gzip, 40'000'000), ErrorCode::message_too_large) << "too much to look at each record";
}

TEST_F(Compressed, an_error_names_the_record) {
  std::vector<std::byte> buffer(4096);
  wire::BatchBuilder builder(buffer);
  for (int i = 0; i < 3; ++i)
    ASSERT_TRUE(builder.append(world.clock.wall_ms(), wire::NullableBytes(as_bytes("k")), {}));
  const ByteView whole = builder.finish();
  std::vector<std::byte> batch(whole.begin(), whole.end());
  // The offset delta of the second record: each has as many bytes.
  const std::size_t record_bytes = (batch.size() - wire::kBatchHeaderBytes) / 3;
  batch[wire::kBatchHeaderBytes + record_bytes + 3] = std::byte{8};
  wire::stamp_crc(batch);
  world.ask_produce(batch);
  const auto answer = world.produced();
  EXPECT_EQ(answer.error_code, ErrorCode::invalid_record);
  ASSERT_EQ(answer.record_errors.size(), 1u);
  EXPECT_EQ(answer.record_errors[0].batch_index, 1);
  EXPECT_EQ(answer.record_errors[0].batch_index_error_message, "record offsets are not consecutive");
}

}  // namespace
}  // namespace esc::broker::test
