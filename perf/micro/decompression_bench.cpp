// Decompression on the calling thread, and in a pool of one or two side threads. The rates count output
// bytes. The codecs have Kafka's numbers: 1 is gzip, 3 is lz4 and 4 is zstd.
#include <benchmark/benchmark.h>

#include <latch>
#include <string>
#include <vector>

#include "esc/base/assert.h"
#include "esc/base/prng.h"
#include "esc/io/kernel_loop.h"
#include "esc/shard/side_thread.h"
#include "esc/wire/compression.h"

namespace esc {
namespace {

constexpr std::int64_t kLargeBatchBytes = 512 * 1024;
constexpr std::int64_t kBatchesInFlight = 64;

std::vector<std::byte> compressed_json(wire::Codec codec, std::size_t bytes) {
  Prng prng(1);
  std::string text;
  while (text.size() < bytes) {
    text += R"({"order":)" + std::to_string(prng.next());
    text += R"(,"status":"shipped","customer":)" + std::to_string(prng.below(10'000)) + "}";
  }
  std::vector<std::byte> out(wire::compressed_bytes_max(codec, bytes));
  out.resize(wire::compress(codec, as_bytes(text).first(bytes), out).value().size());
  return out;
}

void decompress_inline(benchmark::State& state) {
  const auto codec = static_cast<wire::Codec>(state.range(1));
  std::vector<std::byte> out(static_cast<std::size_t>(state.range(0)));
  const std::vector<std::byte> input = compressed_json(codec, out.size());
  for (auto _ : state) ESC_ASSERT(wire::decompress(codec, input, out).has_value());
  state.SetBytesProcessed(state.iterations() * state.range(0));
}
BENCHMARK(decompress_inline)
    ->ArgNames({"bytes", "codec"})
    ->ArgsProduct({{1024, 4096, 16384, kLargeBatchBytes}, {1, 3, 4}});

struct Decompression : broker::SideCall {
  Decompression(wire::Codec chosen, ByteView compressed)
      : SideCall{.run = work}, codec(chosen), input(compressed) {}
  static void work(SideCall& call) {
    thread_local std::vector<std::byte> out(kLargeBatchBytes);
    const auto& self = static_cast<Decompression&>(call);
    ESC_ASSERT(wire::decompress(self.codec, self.input, out).has_value());
    self.finished->count_down();
  }
  wire::Codec codec;
  ByteView input;
  std::latch* finished = nullptr;
};

void decompress_in_pool(benchmark::State& state) {
  const auto codec = static_cast<wire::Codec>(state.range(1));
  const std::vector<std::byte> input = compressed_json(codec, kLargeBatchBytes);
  std::vector<Decompression> calls(kBatchesInFlight, Decompression(codec, input));
  const auto loop = io::KernelLoop::create({});
  ESC_ASSERT(loop.has_value());
  shard::SideThreadPool pool(1, static_cast<std::uint32_t>(state.range(0)), [] {});
  for (auto _ : state) {
    std::latch finished(kBatchesInFlight);
    for (Decompression& call : calls) {
      call.finished = &finished;
      pool.give(CoreId(0), **loop, call);
    }
    finished.wait();  // polling would take a CPU from the pool
    for (std::size_t taken = 0; taken < calls.size(); std::this_thread::yield())
      taken += pool.take(CoreId(0)).size();
  }
  state.SetBytesProcessed(state.iterations() * kBatchesInFlight * kLargeBatchBytes);
}
BENCHMARK(decompress_in_pool)
    ->ArgNames({"threads", "codec"})
    ->ArgsProduct({{1, 2}, {1, 3, 4}})
    ->UseRealTime();

}  // namespace
}  // namespace esc

BENCHMARK_MAIN();
