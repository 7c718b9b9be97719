// What checkpoints cost a data core whose Raft group has much state, on a real
// directory (ESC_BENCH_DIR, default: the current one). perf/README.md explains the counters.
#include <benchmark/benchmark.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "esc/io/kernel_loop.h"
#include "esc/io/posix_files.h"
#include "esc/replica/raft_group.h"
#include "esc/store/resources.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

constexpr std::size_t kRingBytes = 64 * kMiB;

Nanos thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

// A Raft group with one voter.
class Node final : RaftGroupObserver, RaftGroupOwner {
 public:
  Node() : ring_(static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, kRingBytes)), &std::free) {
    const char* const base = std::getenv("ESC_BENCH_DIR");
    directory_ = std::filesystem::absolute(base == nullptr ? "." : base) /
                 ("checkpoint_bench." + std::to_string(::getpid()));
    std::filesystem::create_directories(directory_ / "wal");
    std::fill_n(ring_.get(), kRingBytes, std::byte{0});
    loop_ = std::move(io::KernelLoop::create({}).value());
  }
  ~Node() override {
    stop();
    std::filesystem::remove_all(directory_);
  }
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void start(Nanos checkpoint_interval) {
    resources_ = store::Resources::create(*loop_, &files_);
    RaftGroupOptions options;
    options.data_directory = directory_.string();
    options.wal.directory = (directory_ / "wal").string();
    options.store.resources = resources_.get();
    options.ring_memory = {ring_.get(), kRingBytes};
    options.checkpoint_interval = checkpoint_interval;
    const io::Env env{*loop_, files_, *loop_, loop_->transport(), *loop_, prng_};
    group_ = std::move(RaftGroup::open(env, {}, options, *this, *this, [this] {
                         loop_->poll(loop_->now() + kMillisecond);
                       }).value());
    run_until([&] { return group_->leading(); });
  }
  void stop() {
    group_->begin_shutdown();
    run_until([&] { return group_->stopped(); });
    group_.reset();
    resources_.reset();
  }
  void run_until(const auto& reached) {
    while (!reached()) {
      const Nanos before = thread_cpu_time();
      const bool busy = group_->do_work(loop_->now()) > 0;
      loop_->poll(loop_->now() + (busy ? 0 : kMillisecond));
      longest_iteration_ = std::max(longest_iteration_, thread_cpu_time() - before);
    }
  }
  void produce(std::uint32_t partition, const wire::BatchOptions& options,
               const txn::Writer* writer = nullptr) {
    std::array<std::byte, 128> buffer{};
    wire::BatchBuilder builder(buffer, options);
    static_cast<void>(builder.append(loop_->wall_ms(), {}, wire::NullableBytes(as_bytes("x"))));
    const ByteView batch = builder.finish();
    run_until([&] {
      return group_->append_batch(*group_->find(PartitionId(partition + 1)), batch, {}, {}, writer)
          .has_value();
    });
  }
  void await_checkpoint() {
    run_until([this, before = group_->stats().checkpoints] { return group_->stats().checkpoints > before; });
    run_until([this, until = loop_->now() + 100 * kMillisecond] { return loop_->now() > until; });
  }
  // The size of the checkpoint file, and how much the state files have grown since the last call.
  std::uint64_t take_bytes_written() {
    std::uint64_t bytes = std::filesystem::file_size(directory_ / "checkpoint");
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      if (entry.path().filename().string().starts_with("state-"))
        bytes += entry.file_size() - std::exchange(sizes_[entry.path()], entry.file_size());
    }
    return bytes;
  }
  double take_longest_iteration_us() {
    return static_cast<double>(std::exchange(longest_iteration_, 0)) / 1e3;
  }
  [[nodiscard]] Nanos now() const { return loop_->now(); }
  [[nodiscard]] RaftGroup& group() { return *group_; }

 private:
  void on_partition(RaftGroupId, Partition&) override {}
  void on_leading(RaftGroupId, Term) override {}
  void on_leader_changed(RaftGroupId, NodeId, Term) override {}
  void on_service(RaftGroupId, NodeId, peer::Service, ByteView) override {}
  void on_failed(RaftGroupId, const std::string& what) override { ESC_UNREACHABLE(what.c_str()); }

  std::unique_ptr<std::byte, decltype(&std::free)> ring_;
  std::filesystem::path directory_;
  io::PosixFiles files_;
  Prng prng_{1};
  std::unique_ptr<io::KernelLoop> loop_;
  std::unique_ptr<store::Resources> resources_;
  std::unique_ptr<RaftGroup> group_;
  std::map<std::filesystem::path, std::uint64_t> sizes_;
  Nanos longest_iteration_ = 0;
};

void add_producers(Node& node, std::uint32_t partitions, std::int64_t producers) {
  for (std::int32_t sequence = 0; sequence < 5; ++sequence) {
    for (std::int64_t producer = 0; producer < producers; ++producer) {
      for (std::uint32_t partition = 0; partition < partitions; ++partition)
        node.produce(partition, {.producer_id = producer, .producer_epoch = 0, .base_sequence = sequence});
    }
  }
}

void add_aborts(Node& node, std::uint32_t partitions, std::int32_t aborts) {
  const txn::Writer writer{.owner = {1, 0}, .id = {}};
  Participant& participant = node.group().participant();
  for (std::int32_t sequence = 0; sequence < aborts; ++sequence) {
    node.run_until([&] {
      static_cast<void>(participant.take_messages(node.now()));  // also writes markers that had no room
      return participant.enter(writer).has_value();
    });
    for (std::uint32_t partition = 0; partition < partitions; ++partition) {
      node.produce(partition,
                   {.producer_id = 1, .producer_epoch = 0, .base_sequence = sequence, .transactional = true},
                   &writer);
    }
    node.run_until([&] { return node.group().commit_index() == node.group().core().log().last_index(); });
    participant.receive({.kind = txn::Message::Kind::end,
                         .group = {},
                         .writer = writer,
                         .number = static_cast<std::uint64_t>(sequence) + 1,
                         .verdict = txn::Verdict::abort});
  }
}

void checkpoint_cost(benchmark::State& state) {
  const auto partitions = static_cast<std::uint32_t>(state.range(0));
  Node node;
  node.start(10 * kSecond);
  for (std::uint32_t id = 1; id <= partitions; ++id)
    node.run_until([&] { return node.group().create_partition({.id = PartitionId(id), .topic = "t"}); });
  node.run_until([&] { return node.group().find(PartitionId(partitions)) != nullptr; });
  add_producers(node, partitions, state.range(1));
  add_aborts(node, partitions, static_cast<std::int32_t>(state.range(2)));
  node.stop();
  node.start(500 * kMillisecond);
  node.take_longest_iteration_us();
  node.await_checkpoint();  // the first one after a start writes all state
  state.counters["rewrite_iteration_us"] = node.take_longest_iteration_us();
  state.counters["rewrite_bytes"] = static_cast<double>(node.take_bytes_written());
  std::uint64_t bytes = 0;
  for (auto _ : state) {
    for (std::uint32_t partition = 0; partition < 15; ++partition) node.produce(partition, {});
    node.await_checkpoint();
    bytes += node.take_bytes_written();
  }
  state.counters["update_iteration_us"] = node.take_longest_iteration_us();
  state.counters["update_bytes"] = {static_cast<double>(bytes), benchmark::Counter::kAvgIterations};
}
BENCHMARK(checkpoint_cost)
    ->ArgNames({"partitions", "producers", "aborts"})
    ->Args({100, 600, 0})
    ->Args({500, 0, 2000})
    ->Args({10'000, 0, 0})
    ->Iterations(4)
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace esc::replica

BENCHMARK_MAIN();
