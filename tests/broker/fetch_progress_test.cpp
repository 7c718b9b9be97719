// If a record exists at or after the requested offset, the fetch response has one, and no record is skipped.
#include <map>
#include <set>
#include <string>

#include "esc/wire/api/end_txn.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

// The offsets that a Kafka consumer passes to its application, from `from` on.
std::vector<std::int64_t> consumed_offsets(const wire::FetchResponse::Partition& part, std::int64_t from) {
  std::vector<std::int64_t> offsets;
  auto listed = part.aborted_transactions.value_or(wire::Array<wire::FetchResponse::AbortedTransaction>());
  std::set<std::int64_t> aborting;
  wire::PlainRecords plain;
  wire::BatchIterator batches(part.records.bytes);
  while (const auto batch = batches.next()) {
    for (; !listed.empty() && listed.front().first_offset <= batch->last_offset(); listed = listed.subspan(1))
      aborting.insert(listed.front().producer_id);
    if (batch->control()) aborting.erase(batch->producer_id());
    if (batch->control() || (batch->transactional() && aborting.contains(batch->producer_id()))) continue;
    wire::RecordIterator records(plain.of(*batch).value(), batch->record_count());
    while (const auto record = records.next()) {
      const std::int64_t offset = batch->base_offset() + record->offset_delta;
      if (offset >= from) offsets.push_back(offset);
    }
  }
  return offsets;
}

class FetchProgress : public testing::Test {
 protected:
  struct Written {
    bool aborted = false;
    bool unique_key = false;  // compaction keeps the record
  };
  struct Writer {
    std::string id;
    txn::Owner owner{};
    std::vector<std::int64_t> open{};  // offsets of its transaction in partition 0
    std::map<std::int32_t, std::int32_t> sequences{};
  };

  void create(std::string_view policy, std::int32_t partitions) {
    world.lead();
    using Topic = wire::CreateTopicsRequest::Topic;
    using Config = wire::CreateTopicsRequest::Config;
    const std::array configs = {Config{"cleanup.policy", policy},
                                Config{"segment.bytes", policy == "compact" ? "16384" : "1048576"},
                                Config{"min.cleanable.dirty.ratio", "0.01"}};
    const std::array topics = {
        Topic{.name = "orders", .num_partitions = partitions, .replication_factor = -1, .configs = configs}};
    wire::CreateTopicsRequest request;
    request.topics = topics;
    ASSERT_EQ(world.call<wire::CreateTopicsResponse>(request, 7).topics[0].error_code, wire::ErrorCode::none);
    world.finalize();
    for (Writer& writer : writers) {
      const auto answer = world.call<wire::InitProducerIdResponse>(
          wire::InitProducerIdRequest{.transactional_id = writer.id, .transaction_timeout_ms = 600'000}, 5);
      writer.owner = {answer.producer_id, answer.producer_epoch};
    }
  }

  // One batch, in the transaction of `writer` unless that is null.
  void write(Writer* writer, std::int32_t records, std::size_t value_bytes, std::int32_t partition = 0) {
    std::vector<std::byte> buffer(static_cast<std::size_t>(records) * (value_bytes + 64) + 1024);
    wire::BatchOptions options;
    if (writer != nullptr) {
      options = {.producer_id = writer->owner.producer,
                 .producer_epoch = writer->owner.epoch,
                 .base_sequence = writer->sequences[partition],
                 .transactional = true};
      writer->sequences[partition] += records;
    }
    wire::BatchBuilder builder(buffer, options);
    std::vector<bool> unique;
    const std::vector<std::byte> value(value_bytes);
    for (std::int32_t i = 0; i < records; ++i) {
      unique.push_back(random.next() % 12 == 0);
      const std::string key = unique.back() ? std::to_string(random.next()) : "hot";
      ASSERT_TRUE(builder.append(world.clock.wall_ms(), as_bytes(key), ByteView(value)));
    }
    ByteView batch = builder.finish();
    std::vector<std::byte> compressed(2 * buffer.size());
    if (value_bytes < 1000 && random.next() % 4 == 0)
      batch =
          wire::compress_batch(wire::Codec::lz4, wire::BatchView::parse(batch).value(), compressed).value();
    const std::array partitions = {wire::ProduceRequest::Partition{.index = partition, .records = batch}};
    const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
    wire::ProduceRequest request{.acks = -1, .timeout_ms = 5000, .topic_data = topics};
    if (writer != nullptr) request.transactional_id = writer->id;
    const auto result = world.call<wire::ProduceResponse>(request, 12).responses[0].partition_responses[0];
    ASSERT_EQ(result.error_code, wire::ErrorCode::none);
    for (std::int64_t offset = result.base_offset; const bool is_unique : unique) {
      if (partition != 0) break;
      if (writer != nullptr) writer->open.push_back(offset);
      written[offset++] = {.unique_key = is_unique};
    }
  }

  void end(Writer& writer, bool commit) {
    if (writer.sequences.empty()) return;
    const auto answer = world.call<wire::EndTxnResponse>(
        wire::EndTxnRequest{writer.id, writer.owner.producer, writer.owner.epoch, commit}, 5);
    ASSERT_EQ(answer.error_code, wire::ErrorCode::none);
    for (const std::int64_t offset : writer.open) written[offset].aborted = !commit;
    writer = {.id = writer.id, .owner = {answer.producer_id, answer.producer_epoch}};
    world.turn_for(50 * kMillisecond);  // until the partition has the outcome
  }

  void write_at_random(int batches) {
    for (int i = 0; i < batches; ++i) {
      Writer& writer = writers[random.next() % writers.size()];
      write(random.next() % 4 == 0 ? nullptr : &writer, static_cast<std::int32_t>(1 + random.next() % 8),
            600);
      if (random.next() % 4 == 0) end(writer, random.next() % 3 == 0);
    }
    for (Writer& writer : writers) end(writer, false);
  }

  wire::FetchResponse fetch(std::span<const wire::FetchRequest::Partition> parts, std::int32_t bytes_max,
                            bool committed) {
    const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = parts}};
    wire::FetchRequest request;
    request.max_bytes = bytes_max;
    request.isolation_level = committed ? 1 : 0;
    request.topics = topics;
    world.requests.clear();
    return world.call<wire::FetchResponse>(request, 12);
  }

  std::int64_t compacted_until() {
    const auto& where = world.broker->context().cluster().find("orders")->topic->partitions[0];
    return world.groups[where.group.value()]->find(where.id)->log().compacted_until().value();
  }

  void check_fetch(std::int64_t from, std::int32_t partition_bytes, std::int32_t bytes_max, bool committed) {
    SCOPED_TRACE(testing::Message() << "offset " << from << ", limits " << partition_bytes << " and "
                                    << bytes_max << ", read_committed " << committed);
    const std::array parts = {
        wire::FetchRequest::Partition{.fetch_offset = from, .partition_max_bytes = partition_bytes}};
    const auto part = fetch(parts, bytes_max, committed).responses[0].partitions[0];
    ASSERT_EQ(part.error_code, wire::ErrorCode::none);
    ASSERT_FALSE(part.records.bytes.empty()) << "the consumer cannot advance";
    const auto offsets = consumed_offsets(part, from);
    for (const std::int64_t offset : offsets) ASSERT_FALSE(committed && written.at(offset).aborted) << offset;
    const std::int64_t compacted = compacted_until();
    const auto next = std::find_if(written.lower_bound(from), written.end(), [&](const auto& entry) {
      const auto& [offset, record] = entry;
      return offset < compacted ? record.unique_key && !record.aborted : !(committed && record.aborted);
    });
    if (next == written.end()) return;
    ASSERT_FALSE(offsets.empty()) << "offset " << next->first << " has a record";
    ASSERT_LE(offsets.front(), next->first) << "a record is skipped";
  }

  void check_every_offset() {
    constexpr std::array kLimits = {0, 1, 100, 3000, 20'000, 1 << 20};
    const auto limit = [&] { return kLimits[random.next() % kLimits.size()]; };
    for (std::int64_t from = 0; from <= written.rbegin()->first; ++from)
      ASSERT_NO_FATAL_FAILURE(check_fetch(from, limit(), limit(), random.next() % 3 != 0));
    world.turn_for(10 * kMillisecond);
    EXPECT_EQ(world.broker->request_manager().response_pool().used(), 0U) << "a search has kept its buffer";
  }

  static std::uint64_t seed() {
    const char* const given = std::getenv("ESC_SEED");
    return given == nullptr ? 1 : std::strtoull(given, nullptr, 10);
  }

  World world{1};
  Prng random{seed()};
  std::array<Writer, 2> writers = {Writer{.id = "a"}, Writer{.id = "b"}};
  std::map<std::int64_t, Written> written;  // partition 0
};

TEST_F(FetchProgress, from_every_offset_of_a_random_compacted_log_with_transactions) {
  ASSERT_NO_FATAL_FAILURE(create("compact", 1));
  ASSERT_NO_FATAL_FAILURE(write_at_random(80));
  ASSERT_TRUE(world.turn_until([&] { return compacted_until() > 0; }, 200'000));
  ASSERT_NO_FATAL_FAILURE(write_at_random(30));
  check_every_offset();
}

TEST_F(FetchProgress, over_an_aborted_range_that_begins_in_the_files_and_ends_in_memory) {
  ASSERT_NO_FATAL_FAILURE(create("delete", 1));
  ASSERT_NO_FATAL_FAILURE(write_at_random(20));
  // The batches are larger than the first buffer of a search, and together larger than the tail cache.
  for (int i = 0; i < 12; ++i) ASSERT_NO_FATAL_FAILURE(write(writers.data(), 1, 400'000));
  ASSERT_NO_FATAL_FAILURE(end(writers[0], false));
  ASSERT_NO_FATAL_FAILURE(write(nullptr, 1, 10));
  check_every_offset();
}

TEST_F(FetchProgress, aborted_records_are_listed_when_another_partition_needs_a_larger_buffer) {
  ASSERT_NO_FATAL_FAILURE(create("delete", 4));
  const auto& partitions = world.broker->context().cluster().find("orders")->topic->partitions;
  std::int32_t same_core = 0;
  std::int32_t other_core = 0;
  for (std::int32_t i = 1; i < 4; ++i)
    (partitions[static_cast<std::size_t>(i)].group == partitions[0].group ? same_core : other_core) = i;
  ASSERT_TRUE(same_core != 0 && other_core != 0);
  write(nullptr, 1, 50'000, same_core);
  write(nullptr, 1, 10, other_core);
  write(writers.data(), 1, 10);
  end(writers[0], false);
  world.set_cores(2);
  using Part = wire::FetchRequest::Partition;
  const std::array parts = {Part{.partition = same_core, .partition_max_bytes = 5000},
                            Part{.partition = 0, .partition_max_bytes = 5000},
                            Part{.partition = other_core, .partition_max_bytes = 5000}};
  const auto part = fetch(parts, 10'000, true).responses[0].partitions[1];
  ASSERT_FALSE(part.records.bytes.empty());
  EXPECT_EQ(consumed_offsets(part, 0), std::vector<std::int64_t>());
}

}  // namespace
}  // namespace esc::broker::test
