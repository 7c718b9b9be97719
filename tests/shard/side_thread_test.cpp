// Also under the thread sanitizer, which sees what lacks a lock.
#include "esc/shard/side_thread.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <set>
#include <thread>
#include <vector>

#include "../io/loop_fixture.h"
#include "esc/wire/compression.h"

namespace esc::shard {
namespace {

constexpr int kCalls = 2000;
constexpr int kOnTheWayMax = 50;

struct Sum : broker::SideCall {
  explicit Sum(int wanted) : SideCall{.run = add, .done = nullptr}, number(wanted) {}
  static void add(SideCall& call) {
    auto& self = static_cast<Sum&>(call);
    for (int i = 1; i <= self.number; ++i) self.result += i;
  }
  int number;
  int result = 0;
};

// Checks that each call returns to its core once, with its result.
void be_a_core(SideThreadPool& side, CoreId core, bool in_order) {
  const auto loop = io::test::make_loop();
  std::vector<Sum> calls;
  for (int i = 0; i < kCalls; ++i) calls.emplace_back(i % 100);
  std::set<broker::SideCall*> pending;
  for (Sum& call : calls) pending.insert(&call);
  int given = 0;
  int back = 0;
  const auto turn = [&] {
    for (broker::SideCall* call : side.take(core)) {
      EXPECT_EQ(pending.erase(call), 1u);
      EXPECT_TRUE(!in_order || call == &calls[static_cast<std::size_t>(back)]);
      ++back;
      const int n = static_cast<Sum*>(call)->number;
      EXPECT_EQ(static_cast<Sum*>(call)->result, n * (n + 1) / 2);
    }
    while (given < kCalls && given - back < kOnTheWayMax)
      side.give(core, *loop, calls[static_cast<std::size_t>(given++)]);
    return back == kCalls;
  };
  EXPECT_TRUE(io::test::run_until(*loop, turn, 60 * kSecond))
      << back << " of " << kCalls << " have come back";
}

TEST(SideThreadPool, calls_of_each_core_come_back_to_it) {
  for (const std::uint32_t threads : {1U, 4U}) {
    std::atomic<std::uint32_t> prepared = 0;
    {
      SideThreadPool side(3, threads, [&] { ++prepared; });
      std::vector<std::thread> cores;
      for (std::uint32_t core = 0; core < 3; ++core)
        cores.emplace_back([&side, core, threads] { be_a_core(side, CoreId(core), threads == 1); });
      for (std::thread& core : cores) core.join();
    }
    EXPECT_EQ(prepared.load(), threads);
  }
}

struct BlockedCall : broker::SideCall {
  explicit BlockedCall(std::latch& latch) : SideCall{.run = wait, .done = nullptr}, release(&latch) {}
  static void wait(SideCall& call) { static_cast<BlockedCall&>(call).release->wait(); }
  std::latch* release;
};

TEST(SideThreadPool, a_call_completes_while_all_other_threads_are_busy) {
  const auto loop = io::test::make_loop();
  std::latch release(1);
  std::vector<BlockedCall> slow(3, BlockedCall(release));
  Sum fast(10);
  SideThreadPool side(1, 4, [] {});
  for (BlockedCall& call : slow) side.give(CoreId(0), *loop, call);
  side.give(CoreId(0), *loop, fast);
  std::vector<broker::SideCall*> completed;
  const auto any_completed = [&] {
    if (completed.empty()) completed = side.take(CoreId(0));
    return !completed.empty();
  };
  EXPECT_TRUE(io::test::run_until(*loop, any_completed, 60 * kSecond));
  EXPECT_EQ(completed, std::vector<broker::SideCall*>{&fast});
  release.count_down();
}

struct RoundTrip : broker::SideCall {
  RoundTrip(wire::Codec chosen, std::byte fill)
      : SideCall{.run = convert, .done = nullptr}, codec(chosen), input(20'000, fill), output(input.size()) {}
  static void convert(SideCall& call) {
    auto& self = static_cast<RoundTrip&>(call);
    std::vector<std::byte> buffer(wire::compressed_bytes_max(self.codec, self.input.size()));
    const ByteView compressed = wire::compress(self.codec, self.input, buffer).value();
    EXPECT_TRUE(wire::decompress(self.codec, compressed, self.output).has_value());
  }
  wire::Codec codec;
  std::vector<std::byte> input;
  std::vector<std::byte> output;
};

TEST(SideThreadPool, threads_share_no_codec_context) {
  const auto loop = io::test::make_loop();
  std::vector<RoundTrip> calls;
  for (const wire::Codec codec : {wire::Codec::gzip, wire::Codec::lz4, wire::Codec::zstd}) {
    for (int fill = 1; fill <= 50; ++fill) calls.emplace_back(codec, static_cast<std::byte>(fill));
  }
  {
    SideThreadPool side(1, 4, [] {});
    for (RoundTrip& call : calls) side.give(CoreId(0), *loop, call);
  }
  for (const RoundTrip& call : calls) EXPECT_EQ(call.output, call.input);
}

TEST(SideThreadPool, what_was_given_runs_before_it_ends) {
  const auto loop = io::test::make_loop();
  std::vector<Sum> calls(100, Sum(10));
  {
    SideThreadPool side(1, 3, [] {});
    for (Sum& call : calls) side.give(CoreId(0), *loop, call);
  }
  for (const Sum& call : calls) EXPECT_EQ(call.result, 55);
}

}  // namespace
}  // namespace esc::shard
