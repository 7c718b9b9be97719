// Throttles large scans while producers are active, because both use the same disks and CPUs.
//
// Threading: the HTTP server's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "esc/base/units.h"
#include "esc/obs/metrics.h"

namespace esc::search {

class ScanThrottle {
 public:
  // `metrics` is used to detect writes and must outlive this object. If it is null, scans are not throttled.
  explicit ScanThrottle(const obs::Registry* metrics) : metrics_(metrics) {}

  // Registers one scan for the lifetime of this object.
  class Reader {
   public:
    explicit Reader(ScanThrottle& scan_throttle) : scan_throttle_(scan_throttle) {
      ++scan_throttle_.readers_;
    }
    ~Reader() { --scan_throttle_.readers_; }
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    // Returns how long to pause after a read that took `work`. `side_by_side` is the number of concurrent
    // reads of this scan. While producers are active, all scans together run at most half of the time.
    // Otherwise the pause is 0.
    [[nodiscard]] Nanos rest_after(Nanos work, std::size_t side_by_side);
    // Returns the number of active scans, including this one.
    [[nodiscard]] std::size_t count() const { return scan_throttle_.readers_; }

   private:
    ScanThrottle& scan_throttle_;
  };

 private:
  [[nodiscard]] bool producers_are_active();

  const obs::Registry* metrics_;
  std::unique_ptr<obs::Histogram> writes_ = std::make_unique<obs::Histogram>();
  std::uint64_t written_ = 0;  // the number of durable WAL writes at the last check
  Nanos looked_at_ = 0;        // the time of the last check
  bool produces_ = false;      // true if the last check found new WAL writes
  std::size_t readers_ = 0;
};

}  // namespace esc::search
