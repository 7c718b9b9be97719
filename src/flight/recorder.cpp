#include "esc/flight/recorder.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <mutex>
#include <set>
#include <thread>

#include "archive.h"
#include "budget_ledger.h"
#include "esc/base/wall_clock.h"
#include "metrics.h"
#include "sampler.h"
#include "sampling_rate.h"
#include "thinning.h"

namespace esc::flight {
namespace {

constexpr Nanos kIdleInterval = 200 * kMillisecond;
constexpr Nanos kBlockInterval = 5 * kSecond;
// A block may use the timelines that earlier blocks left unused, so a short incident is saved in full.
constexpr std::size_t kTimelinesPerBlock = 15;
constexpr std::size_t kTimelinesMax = 500;
constexpr std::size_t kUnsavedBlocksMax = 120;
// With more budgets than this, the counts are saved once per minute, so that a day fits into the files.
constexpr std::size_t kCountsPerBlock = 8;

Nanos read_clock(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

Nanos monotonic() {
  return read_clock(CLOCK_MONOTONIC);
}

void add_matches(Block& block, const Query& query, Report& report) {
  for (RecordedRequest& request : block.requests) {
    if (request.end_ms() < query.from || request.end_ms() >= query.to) continue;
    if (query.api != Api::other && query.api != request.cause.api) continue;
    if (query.topic != kAllTopics && std::ranges::count(request.topics, query.topic) == 0) continue;
    if (request.weight > 0) report.causes[request.cause] += request.weight;
    report.requests.push_back(std::move(request));
  }
}

}  // namespace

struct Recorder::Parts {
  Parts(RecorderOptions given, obs::LogSource source, obs::Scope& scope)
      : options(std::move(given)),
        log(source),
        archive(options.directory),
        sampler(options.node, options.cores),
        metrics(scope) {}

  void run_sampler();
  void collect(Nanos now, Nanos overslept);
  void close_block(bool is_last);
  void update_budgets();
  void run_writer();

  const RecorderOptions options;
  const WallMs started = wall_ms();
  obs::LogSource log;
  Archive archive;

  std::mutex mutex;  // guards the following members; no thread holds it while it uses the disk
  std::condition_variable stop_requested;
  std::condition_variable block_closed;
  bool stopping = false;
  bool sampler_stopped = false;
  Sampler sampler;
  Metrics metrics;
  BudgetLedger ledger;
  std::vector<BudgetUse> budgets;
  Block open{.id = static_cast<std::uint64_t>(read_clock(CLOCK_REALTIME))};
  std::map<Budget, BudgetCount> open_counts;
  WallMs counts_closed_at = started;
  std::size_t timelines_left = kTimelinesMax;
  std::deque<Block> unsaved;
  WallMs first_block_at = INT64_MAX;  // of this run

  std::thread sampling;
  std::thread writing;
};

void Recorder::Parts::run_sampler() {
  options.prepare_thread("esc-flight");
  RunQueueWait own_wait;
  SamplingRate rate;
  std::unique_lock lock(mutex);
  for (Nanos block_ends = monotonic() + kBlockInterval; !stopping;) {
    const Nanos interval = sampler.has_traffic() ? rate.interval() : kIdleInterval;
    const Nanos due = monotonic() + interval;
    stop_requested.wait_for(lock, std::chrono::nanoseconds(interval));
    const Nanos now = monotonic();
    collect(now, now - due - own_wait.take());
    if (now < block_ends) continue;
    block_ends = now + kBlockInterval;
    close_block(false);
    rate.adapt(read_clock(CLOCK_THREAD_CPUTIME_ID), read_clock(CLOCK_PROCESS_CPUTIME_ID));
  }
  for (CoreId id(0); id.value() < options.cores; ++id) sampler.core(id).flush();
  collect(monotonic() + kSecond, 0);  // no sample waits for later statistics
  sampler_stopped = true;
  close_block(true);
}

void Recorder::Parts::collect(Nanos now, Nanos overslept) {
  sampler.sample(now, overslept);
  const Nanos wall = read_clock(CLOCK_REALTIME);
  for (RecordedRequest& request : sampler.take_requests(wall - monotonic())) {
    metrics.count(request);
    open.requests.push_back(std::move(request));
  }
  if (open.requests.size() > 2 * kTimelinesMax) thin(open.requests, timelines_left);
  for (CoreId id(0); id.value() < options.cores; ++id) {
    sampler.core(id).counts.consume(UINT32_MAX, [&](const CountedBudget& counted) {
      ledger.add(wall / kMillisecond, counted);
      open_counts[counted.budget] += counted.count;
    });
  }
}

void Recorder::Parts::close_block(bool is_last) {
  open.at = wall_ms();
  thin(open.requests, timelines_left);
  timelines_left = std::min(
      timelines_left - std::min(timelines_left, open.requests.size()) + kTimelinesPerBlock, kTimelinesMax);
  if (is_last || open_counts.size() <= kCountsPerBlock ||
      std::abs(open.at - counts_closed_at) >= BudgetLedger::kMinuteMs) {
    for (const auto& [budget, count] : std::exchange(open_counts, {})) open.counts.push_back({budget, count});
    counts_closed_at = open.at;
  }
  ledger.expire(open.at);
  update_budgets();
  if (!open.requests.empty() || !open.counts.empty()) {
    first_block_at = std::min(first_block_at, open.at);
    unsaved.push_back(std::exchange(open, {.id = open.id + 1}));
  }
  if (unsaved.size() > kUnsavedBlocksMax) unsaved.pop_front();
  block_closed.notify_one();
}

void Recorder::Parts::update_budgets() {
  const WallMs now = wall_ms();
  for (BudgetUse& use : budgets) ledger.fill(use, now);
  metrics.show(budgets);
}

void Recorder::Parts::run_writer() {
  options.prepare_thread("esc-flight-io");
  archive.read(started - BudgetLedger::kDayMs, INT64_MAX, [this](const Block& block) {
    const std::scoped_lock lock(mutex);
    for (const CountedBudget& counted : block.counts) ledger.add(block.at, counted);
  });
  std::unique_lock lock(mutex);
  for (bool failing = false;; block_closed.wait(lock)) {
    while (!unsaved.empty()) {
      const Block block = unsaved.front();
      lock.unlock();
      const Status saved = archive.append(block);
      if (!saved && !failing) {
        log.warn("flight_not_saved", {{"cause", saved.error().message},
                                      {"fix",
                                       "free disk space or correct the directory's permissions; until then, "
                                       "the flight recorder keeps only the last ten minutes"}});
      }
      failing = !saved;
      lock.lock();
      if (failing) break;
      if (unsaved.front().id == block.id) unsaved.pop_front();
    }
    if (sampler_stopped) return;
  }
}

Recorder::Recorder(RecorderOptions options, obs::LogSource log, obs::Scope& metrics)
    : parts_(std::make_unique<Parts>(std::move(options), log, metrics)) {
  parts_->sampling = std::thread(&Parts::run_sampler, parts_.get());
  parts_->writing = std::thread(&Parts::run_writer, parts_.get());
}

Recorder::~Recorder() {
  {
    const std::scoped_lock lock(parts_->mutex);
    parts_->stopping = true;
  }
  parts_->stop_requested.notify_one();
  parts_->sampling.join();
  parts_->writing.join();
}

CoreRecorder& Recorder::core(CoreId id) {
  return parts_->sampler.core(id);
}

void Recorder::watch_this_thread(CoreId id, std::optional<std::uint32_t> cpu) {
  const std::scoped_lock lock(parts_->mutex);
  parts_->sampler.watch_this_thread(id, cpu);
}

Report Recorder::report(const Query& query) const {
  std::deque<Block> recent;
  WallMs first_block_at = 0;
  {
    const std::scoped_lock lock(parts_->mutex);
    recent = parts_->unsaved;
    recent.emplace_back(parts_->open).at = wall_ms();
    first_block_at = parts_->first_block_at;
  }
  Report report;
  const std::size_t wanted = std::min(query.requests, Query::kRequestsMax);
  std::set<std::uint64_t> seen;
  for (Block& block : recent) {
    seen.insert(block.id);
    add_matches(block, query, report);
  }
  // A pause of the process can delay a block, so later blocks may have requests of the range.
  constexpr WallMs kDelayMax = 60 * BudgetLedger::kMinuteMs;
  const WallMs oldest_saved = parts_->archive.read(
      query.from, std::min(query.to, INT64_MAX - kDelayMax) + kDelayMax, [&](Block& block) {
        if (!seen.contains(block.id)) add_matches(block, query, report);
        if (report.requests.size() > 2 * wanted) report.keep_slowest(wanted);
      });
  report.keep_slowest(wanted);
  const WallMs oldest = oldest_saved != 0 ? oldest_saved : recent.front().at;
  const bool begins_with_this_run = oldest >= parts_->started && oldest <= first_block_at;
  report.recorded_since = begins_with_this_run ? parts_->started : oldest - kBlockInterval / kMillisecond;
  return report;
}

void Recorder::set_budgets(std::vector<BudgetUse> budgets) {
  const std::scoped_lock lock(parts_->mutex);
  parts_->budgets = std::move(budgets);
  parts_->update_budgets();
}

std::vector<BudgetUse> Recorder::budgets() const {
  const std::scoped_lock lock(parts_->mutex);
  parts_->update_budgets();
  return parts_->budgets;
}

}  // namespace esc::flight
