#include "../../src/mirror/batch_converter.h"

#include <gtest/gtest.h>

#include <map>

#include "esc/base/prng.h"
#include "esc/wire/filler.h"
#include "esc/wire/rewrite.h"

namespace esc::mirror {
namespace {

using Bytes = std::vector<std::byte>;
using Records = std::map<std::int64_t, std::pair<WallMs, std::string>>;  // timestamp and key, by offset

// A partition log of the source, with the records that a read_committed consumer sees.
struct SourceLog {
  void add_data(int count, wire::Codec codec, bool is_aborted = false) {
    Bytes plain(4096);
    wire::BatchBuilder builder(plain, {end, epoch, 42, 1, 0, true});
    if (is_aborted) aborted.push_back({42, end});
    for (int i = 0; i < count; ++i, ++end) {
      const std::string key = "key-" + std::to_string(end);
      EXPECT_TRUE(builder.append(1000 + end, as_bytes(key), as_bytes(key)));
      if (!is_aborted) visible[end] = {1000 + end, key};
    }
    Bytes compressed(8192);
    const ByteView batch =
        *wire::compress_batch(codec, *wire::BatchView::parse(builder.finish()), compressed);
    batches.emplace_back(batch.begin(), batch.end());
  }
  void add_marker() {
    Bytes buffer(256);
    wire::BatchBuilder builder(buffer, {end++, epoch, 42, 1, -1, true, true});
    const std::array<std::byte, 4> key{};
    EXPECT_TRUE(builder.append(1000 + end, ByteView(key), ByteView(key)));
    buffer.resize(builder.finish().size());
    batches.push_back(buffer);
  }
  // Converts the response to a fetch from `from` with at most `count` batches.
  Converted fetch(std::int64_t from, std::size_t count, Bytes& out) {
    Bytes records;
    for (const Bytes& batch : batches) {
      if (wire::BatchView::parse(batch)->next_offset() <= from || count == 0) continue;
      records.insert(records.end(), batch.begin(), batch.end());
      --count;
    }
    std::vector<wire::FetchResponse::AbortedTransaction> listed;
    for (std::size_t i = 0; i < aborted.size(); ++i) {
      if (abort_markers[i] >= from) listed.push_back(aborted[i]);
    }
    return converter.convert({.aborted_transactions = listed, .records = {records}}, from, out);
  }

  std::int64_t end = 0;
  std::int32_t epoch = 3;
  std::vector<Bytes> batches;
  std::vector<wire::FetchResponse::AbortedTransaction> aborted;
  std::vector<std::int64_t> abort_markers;
  Records visible;
  BatchConverter converter;
};

// Also checks that the batches are valid for a copy from `from` to `until`.
Records records_in(ByteView bytes, std::int64_t from, std::int64_t until) {
  Records records;
  wire::PlainRecords plain;
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    EXPECT_EQ(batch->base_offset(), std::exchange(from, batch->next_offset()));
    EXPECT_TRUE(batch->crc_valid() && !batch->has_producer_id() && batch->record_count() > 0);
    EXPECT_EQ(batch->transactional(), batch->control());
    EXPECT_LT(batch->last_offset_delta(), wire::kFilledOffsetsMax);
    wire::RecordIterator iterator(*plain.of(*batch), batch->record_count());
    std::int64_t last = -1;
    while (const auto record = iterator.next()) {
      last = batch->base_offset() + record->offset_delta;
      if (!batch->control())
        records[last] = {batch->base_timestamp() + record->timestamp_delta,
                         std::string(as_text(*record->key))};
    }
    EXPECT_EQ(last, batch->last_offset()) << "some clients mishandle a batch that is extended forward";
  }
  EXPECT_EQ(from, until);
  return records;
}

TEST(BatchConverter, random_logs_keep_their_committed_records_at_their_offsets) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Prng prng(seed);
    SourceLog log;
    for (int i = 0; i < 12; ++i) {
      if (prng.chance(1, 3))
        log.end += static_cast<std::int64_t>(prng.below(prng.chance(1, 4) ? 3'000'000'000 : 9));
      const bool is_aborted = prng.chance(1, 3);
      log.add_data(1 + static_cast<int>(prng.below(5)), static_cast<wire::Codec>(prng.below(5)), is_aborted);
      if (is_aborted) log.abort_markers.push_back(log.end);
      if (is_aborted || prng.chance(1, 2)) log.add_marker();
    }
    const auto start = static_cast<std::int64_t>(prng.below(4));  // often inside the first batch
    Bytes copy;
    for (std::int64_t end = start; end < log.end;) {
      const Converted converted = log.fetch(end, 1 + prng.below(4), copy);
      ASSERT_EQ(converted.problem, "");
      ASSERT_GT(converted.end, end);
      end = converted.end;
    }
    std::erase_if(log.visible, [&](const auto& record) { return record.first < start; });
    ASSERT_EQ(records_in(copy, start, log.end), log.visible) << "seed " << seed;
  }
}

TEST(BatchConverter, a_small_gap_needs_no_filler_and_an_empty_response_proves_none) {
  SourceLog log;
  log.end = 10;
  Bytes copy;
  EXPECT_EQ(log.converter.convert({.high_watermark = 10, .last_stable_offset = 10}, 0, copy).end, 0);
  log.add_data(2, wire::Codec::zstd);
  EXPECT_EQ(log.fetch(0, 1, copy).epoch, 3);
  EXPECT_EQ(wire::BatchView::parse(copy)->size(), copy.size());
}

TEST(BatchConverter, a_compacted_batch_leaves_the_epoch_unknown) {
  SourceLog log;
  log.add_data(2, wire::Codec::none);
  wire::stretch_batch(log.batches[0], 9);
  Bytes copy;
  const Converted converted = log.fetch(0, 1, copy);
  EXPECT_EQ(converted.end, 10);
  EXPECT_EQ(converted.epoch, -1);
  copy.clear();
  EXPECT_EQ(log.fetch(5, 1, copy).end, 10) << "only the gap of the batch is left";
  EXPECT_EQ(records_in(copy, 5, 10), Records());
}

TEST(BatchConverter, stops_before_a_bad_batch_and_names_it) {
  const auto problem_after = [](const auto& spoil) {
    SourceLog log;
    for (int i = 0; i < 3; ++i) log.add_data(2, wire::Codec::none);
    Bytes records = log.batches[0];
    spoil(log.batches[1]);
    for (const std::size_t i : {1U, 2U})
      records.insert(records.end(), log.batches[i].begin(), log.batches[i].end());
    Bytes copy;
    const Converted converted = log.converter.convert({.records = {records}}, 0, copy);
    EXPECT_EQ(records_in(copy, 0, converted.end).size(), 2U);
    return converted.problem;
  };
  EXPECT_TRUE(problem_after([](Bytes& batch) {
                batch.back() ^= std::byte{1};
              }).contains("offset 2 has a wrong checksum"));
  EXPECT_TRUE(problem_after([](Bytes& batch) { batch[16] = std::byte{1}; }).contains("before Kafka 0.11"));
  EXPECT_TRUE(problem_after([](Bytes& batch) {
                wire::stamp_base_offset(batch, INT64_MAX);
              }).contains("invalid header"));
  EXPECT_TRUE(
      problem_after([](Bytes& batch) { wire::stamp_base_offset(batch, -5); }).contains("invalid header"));
}

}  // namespace
}  // namespace esc::mirror
