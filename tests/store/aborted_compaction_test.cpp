// What compaction makes of the batches of transactions.
#include <algorithm>

#include "../../src/store/batch_cleaner.h"
#include "keyed.h"

namespace esc::store::testing {
namespace {

// The producer of a batch says what has become of it.
class TransactionsInCompaction : public ::testing::Test {
 protected:
  void put(BatchOutcome fate, std::string_view key, std::string_view value) {
    std::vector<std::byte> buffer(256);
    wire::BatchBuilder builder(buffer, {.base_offset = std::ssize(batches),
                                        .producer_id = static_cast<std::int64_t>(fate),
                                        .producer_epoch = 0,
                                        .base_sequence = 0,
                                        .transactional = fate != BatchOutcome::plain});
    ASSERT_TRUE(builder.append(1, as_bytes(key), as_bytes(value)));
    buffer.resize(builder.finish().size());
    batches.push_back(std::move(buffer));
  }
  Errc compact(std::uint64_t map_bytes = kMiB) {
    BatchCleaner cleaner({.map_bytes = map_bytes, .keys_max = 100, .fate_of = [](wire::BatchView batch) {
                            return static_cast<BatchOutcome>(batch.producer_id());
                          }});
    for (const auto& batch : batches) {
      const auto noted = cleaner.note(*wire::BatchView::parse(batch));
      if (!noted) return noted.error();
      if (!*noted) break;
    }
    left.clear();
    for (const auto& batch : batches) {
      EXPECT_EQ(cleaner.clean(*wire::BatchView::parse(batch), &batch == &batches.back()), Errc::ok);
      std::ranges::copy(cleaner.take(), std::back_inserter(left));
    }
    return Errc::ok;
  }

  std::vector<std::vector<std::byte>> batches;
  std::vector<std::byte> left;
};

TEST_F(TransactionsInCompaction, an_aborted_value_replaces_nothing_and_survivors_are_plain) {
  put(BatchOutcome::aborted, "a", "never");
  put(BatchOutcome::committed, "a", "kept");
  put(BatchOutcome::aborted, "a", "never");
  ASSERT_EQ(compact(), Errc::ok);
  EXPECT_EQ(records_of(left), (std::vector<KeyedRecord>{{"a", "kept", 1, Offset(1)}}));
  const wire::BatchView survivor = *wire::BatchView::parse(left);
  EXPECT_FALSE(survivor.transactional());
  EXPECT_EQ(survivor.last_offset(), 2);
}

TEST_F(TransactionsInCompaction, where_all_was_aborted_no_key_stays_and_offsets_stay_dense) {
  put(BatchOutcome::aborted, "a", "never");
  put(BatchOutcome::aborted, "b", "never");
  for (int pass = 0; pass < 2; ++pass) {
    ASSERT_EQ(compact(), Errc::ok);
    const wire::BatchView empty = *wire::BatchView::parse(left);
    EXPECT_TRUE(empty.crc_valid() && empty.size() == left.size() && !empty.transactional());
    EXPECT_EQ(std::tuple(empty.base_offset(), empty.last_offset(), empty.record_count()),
              std::tuple(0, 1, 0));
    batches = {left};
  }
}

// The smallest map holds three keys. A snapshot may continue a replica's log at any batch after them.
TEST_F(TransactionsInCompaction, aborted_batches_after_the_end_of_the_key_map_stay) {
  put(BatchOutcome::aborted, "a", "removed");
  for (const char* key : {"a", "b", "c", "d"}) put(BatchOutcome::plain, key, "kept");
  put(BatchOutcome::aborted, "a", "left for the next pass");
  put(BatchOutcome::plain, "e", "kept");
  ASSERT_EQ(compact(1), Errc::ok);
  EXPECT_EQ(records_of(left).front().offset, Offset(1));
  EXPECT_FALSE(std::ranges::search(left, batches[5]).empty());
}

TEST_F(TransactionsInCompaction, it_does_not_guess) {
  put(BatchOutcome::plain, "a", "kept");
  put(BatchOutcome::unknown, "a", "perhaps");
  EXPECT_EQ(compact(), Errc::busy);
}

}  // namespace
}  // namespace esc::store::testing
