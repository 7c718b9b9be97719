// A log-linear histogram of non-negative 64-bit values (usually nanoseconds), modeled on HdrHistogram.
//
// The range between two consecutive powers of two is split into 128 equal buckets. A reported percentile is
// therefore at most 1/128 (0.8 %) above the true one and never below it. Values under 256 are exact.
// Recording takes constant time and never allocates. An object occupies 36 KiB, so avoid it as a local
// variable in deep call stacks.
//
// Values above kValueMax (2^42 - 1, or 73 minutes in nanoseconds) are counted in the last bucket, but max()
// stays exact for them. Negative values count as 0.
//
// Threading: one thread writes, and any thread may read or copy the histogram at the same time. The counters
// are relaxed atomics, so a reader never sees a partly written counter. It may miss the latest few samples.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace esc::obs {

class Histogram {
 public:
  static constexpr unsigned kSubBucketBits = 7;
  static constexpr unsigned kValueBits = 42;
  static constexpr std::int64_t kValueMax = (std::int64_t{1} << kValueBits) - 1;
  static constexpr std::size_t kBucketCount = std::size_t{kValueBits - kSubBucketBits + 1} << kSubBucketBits;

  Histogram() = default;
  Histogram(const Histogram& other) { *this = other; }
  Histogram& operator=(const Histogram& other);

  void record(std::int64_t value) { record_many(value, 1); }
  // As if record(value) were called `count` times.
  void record_many(std::int64_t value, std::uint64_t count);
  // Adds all samples of `other`.
  void merge(const Histogram& other);
  void reset();

  [[nodiscard]] std::uint64_t count() const { return count_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::int64_t sum() const { return sum_.load(std::memory_order_relaxed); }
  // Returns 0 if the histogram is empty.
  [[nodiscard]] std::int64_t min() const { return count() == 0 ? 0 : min_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::int64_t max() const { return max_.load(std::memory_order_relaxed); }
  [[nodiscard]] double mean() const;
  // Returns the smallest bucket bound b such that at least `percent` percent of the samples are <= b. Returns
  // the exact maximum for 100, and 0 if the histogram is empty. `percent` is clamped to [0, 100].
  [[nodiscard]] std::int64_t percentile(double percent) const;

  // These functions expose the buckets to tests and exporters.
  [[nodiscard]] static std::size_t bucket_index(std::int64_t value);
  [[nodiscard]] static std::int64_t bucket_highest(std::size_t index);
  [[nodiscard]] std::uint64_t bucket_count(std::size_t index) const {
    return buckets_[index].load(std::memory_order_relaxed);
  }

 private:
  template <class T>
  static void add_relaxed(std::atomic<T>& cell, T n) {
    cell.store(cell.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }

  std::array<std::atomic<std::uint64_t>, kBucketCount> buckets_{};
  std::atomic<std::uint64_t> count_{0};
  std::atomic<std::int64_t> sum_{0};
  std::atomic<std::int64_t> min_{INT64_MAX};
  std::atomic<std::int64_t> max_{0};
};

inline std::size_t Histogram::bucket_index(std::int64_t value) {
  if (value < 0) return 0;
  if (value > kValueMax) value = kValueMax;
  const auto v = static_cast<std::uint64_t>(value);
  const unsigned width = static_cast<unsigned>(std::bit_width(v));
  // A value of at most kSubBucketBits + 1 bits is its own index. For larger values the shift keeps that many
  // leading bits, and each further power of two adds 128 buckets.
  if (width <= kSubBucketBits + 1) return v;
  const unsigned shift = width - (kSubBucketBits + 1);
  return (std::size_t{shift} << kSubBucketBits) + (v >> shift);
}

inline void Histogram::record_many(std::int64_t value, std::uint64_t count) {
  if (value < 0) value = 0;
  add_relaxed(buckets_[bucket_index(value)], count);
  add_relaxed(count_, count);
  add_relaxed(sum_, value * static_cast<std::int64_t>(count));
  if (value < min_.load(std::memory_order_relaxed)) min_.store(value, std::memory_order_relaxed);
  if (value > max_.load(std::memory_order_relaxed)) max_.store(value, std::memory_order_relaxed);
}

}  // namespace esc::obs
