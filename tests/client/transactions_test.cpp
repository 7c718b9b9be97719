#include "esc/client/transactions.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

namespace esc::client {
namespace {

using AbortedRange = wire::FetchResponse::AbortedTransaction;

// A log of one batch a letter, from offset `first` on. 'a' is in a transaction of producer 1, 'b' in one of
// producer 2; 'A' and 'B' are their markers; '1' is of producer 1 outside of any. Aborted ones become '-'.
std::string without_aborted(std::string log, const std::vector<AbortedRange>& listed,
                            std::int64_t first = 0) {
  wire::FetchResponse::Partition fetched;
  fetched.aborted_transactions = listed;
  AbortedBatches aborted(fetched);
  for (char& letter : log) {
    std::array<std::byte, 128> buffer{};
    const std::int64_t producer = letter == 'b' || letter == 'B' ? 2 : 1;
    wire::BatchBuilder builder(
        buffer, {.base_offset = first++, .producer_id = producer, .transactional = letter != '1'});
    EXPECT_TRUE(builder.append(0, {}, {}));
    const ByteView bytes = builder.finish();
    if (letter == 'A' || letter == 'B') buffer[22] |= std::byte{wire::kAttributeControl};
    if (aborted.next_is_aborted(*wire::BatchView::parse(bytes))) letter = '-';
  }
  return log;
}

TEST(AbortedBatches, are_those_from_the_listed_offset_up_to_the_marker) {
  EXPECT_EQ(without_aborted("aaaaAaa", {{1, 2}}), "aa--Aaa") << "commits leave no marker";
  EXPECT_EQ(without_aborted("aaa", {}), "aaa");
}

TEST(AbortedBatches, of_one_producer_leave_the_others_alone) {
  EXPECT_EQ(without_aborted("ab1abAb", {{1, 0}}), "-b1-bAb");
  EXPECT_EQ(without_aborted("abaBabAab", {{1, 0}, {2, 1}}), "---B-bAab");
}

TEST(AbortedBatches, are_found_again_and_again_in_whatever_order_they_are_listed) {
  EXPECT_EQ(without_aborted("aAaaAaAa", {{1, 5}, {1, 0}, {1, 3}}), "-Aa-A-Aa");
}

TEST(AbortedBatches, may_have_begun_before_what_was_fetched) {
  EXPECT_EQ(without_aborted("baAa", {{1, 7}}, 100), "b-Aa");
  EXPECT_EQ(without_aborted("Aa", {{1, 7}}, 100), "Aa");
}

TEST(Isolation, has_kafkas_names_and_decides_where_a_partition_ends) {
  EXPECT_EQ(isolation_named("READ_COMMITTED"), Isolation::read_committed);
  EXPECT_EQ(isolation_named("read_uncommitted"), Isolation::read_uncommitted);
  EXPECT_FALSE(isolation_named("read_committed "));
  wire::FetchResponse::Partition fetched{.high_watermark = 9, .last_stable_offset = 4};
  EXPECT_EQ(readable_end(fetched, Isolation::read_committed), 4);
  EXPECT_EQ(readable_end(fetched, Isolation::read_uncommitted), 9);
  fetched.last_stable_offset = -1;
  EXPECT_EQ(readable_end(fetched, Isolation::read_committed), 9);
}

TEST(Transaction, has_an_age_while_it_is_open) {
  EXPECT_EQ((Transaction{.state = "Ongoing", .started = 1'000}.open_ms(1'500)), 500);
  EXPECT_EQ((Transaction{.state = "PrepareCommit", .started = 1'000}.open_ms(900)), 0);
  EXPECT_EQ((Transaction{.state = "Ongoing", .started = -1}.open_ms(900)), -1);
  EXPECT_EQ((Transaction{.state = "CompleteCommit", .started = 1'000}.open_ms(1'500)), -1);
}

TEST(Transaction, many_or_long_ids_are_described_by_several_requests) {
  const std::string longest(32'767, 'x');
  EXPECT_EQ(ids_for_one_request(std::vector<wire::String>(3, "a")).size(), 3u);
  EXPECT_EQ(ids_for_one_request(std::vector<wire::String>(2'000, "a")).size(), 500u);
  EXPECT_EQ(ids_for_one_request(std::vector<wire::String>(3, longest)).size(), 1u);
}

}  // namespace
}  // namespace esc::client
