// The order in which a MemoryQueue serves its waiters. memory_test.cpp tests the effect on clients.
#include "esc/broker/memory_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace esc::broker::test {
namespace {

class MemoryQueueOrder : public testing::Test {
 protected:
  static constexpr Nanos kTimeLimit = 2 * kSecond;
  static constexpr std::size_t kBlock = 128 * kKiB;

  struct Reader : MemoryWaiter {
    Reader(MemoryQueueOrder& fixture, char letter) : test(fixture), name(letter) {
      retry = [](MemoryWaiter& waiter) { static_cast<Reader&>(waiter).ask(); };
    }
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;
    ~Reader() { finish(); }

    void ask() {
      memory = test.queue.allocate(*this, bytes);
      if (memory.empty()) return test.queue.join(*this, test.now);
      test.served += name;
    }
    void ask_for_more() {
      test.queue.settle_for_retry(*this);
      test.pool.free(std::exchange(memory, {}));
      bytes *= 2;
      ask();
    }
    void finish() {
      test.queue.leave(*this);
      if (!memory.empty()) test.pool.free(std::exchange(memory, {}));
    }

    MemoryQueueOrder& test;
    char name;
    std::size_t bytes = kBlock;
    ByteSpan memory;
  };

  // Frees one of the blocks that fill the pool, and returns the names of the readers that get memory.
  std::string free_and_serve(ByteSpan block) {
    pool.free(block);
    served.clear();
    queue.serve(now);
    return served;
  }

  BufferPool pool{8 * kBlock};
  MemoryQueue queue{pool, kTimeLimit};
  // The queue leaves the last eighth of the pool to its reserves.
  ByteSpan half = pool.allocate(4 * kBlock);
  ByteSpan quarter = pool.allocate(2 * kBlock);
  ByteSpan eighth = pool.allocate(kBlock);
  Nanos now = kSecond;
  std::string served;
  Reader a{*this, 'a'};
  Reader b{*this, 'b'};
  Reader c{*this, 'c'};
};

TEST_F(MemoryQueueOrder, a_failed_retry_keeps_the_order_of_arrival) {
  for (Reader* const reader : {&a, &b, &c}) reader->ask();
  EXPECT_EQ(queue.serve(now), 0U);
  EXPECT_EQ(free_and_serve(eighth), "a");
  EXPECT_EQ(free_and_serve(quarter), "bc");
  EXPECT_TRUE(queue.empty());
}

TEST_F(MemoryQueueOrder, a_waiter_whose_block_was_too_small_returns_to_the_front) {
  for (Reader* const reader : {&a, &b, &c}) reader->ask();
  ASSERT_EQ(free_and_serve(eighth), "a");
  a.ask_for_more();
  EXPECT_EQ(free_and_serve(half), "abc");
}

TEST_F(MemoryQueueOrder, a_reader_that_has_not_waited_joins_at_the_back) {
  pool.free(eighth);
  for (Reader* const reader : {&a, &b, &c}) reader->ask();
  ASSERT_EQ(served, "a");
  a.ask_for_more();
  EXPECT_EQ(free_and_serve(half), "bca");
}

TEST_F(MemoryQueueOrder, a_reused_waiter_does_not_inherit_the_position_of_its_last_request) {
  for (Reader* const reader : {&a, &b, &c}) reader->ask();
  ASSERT_EQ(free_and_serve(eighth), "a");
  queue.settle_for_retry(a);
  a.finish();
  a.ask();
  EXPECT_EQ(free_and_serve(half), "bca");
}

TEST_F(MemoryQueueOrder, late_waiters_get_a_quarter_of_the_pool_and_the_newest_is_first) {
  Reader d(*this, 'd');
  for (Reader* const reader : {&a, &b, &c}) reader->ask();
  now += kTimeLimit;
  d.ask();
  EXPECT_EQ(free_and_serve(half), "cbd");
  EXPECT_TRUE(a.linked());
}

}  // namespace
}  // namespace esc::broker::test
