// Whoever reads very much gives way to producers: they share disks and processors.
//
// Threading: the server's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "esc/base/units.h"
#include "esc/obs/metrics.h"

namespace esc::search {

class ScanThrottle {
 public:
  // The metrics outlive it; null: there are no producers.
  explicit ScanThrottle(const obs::Registry* metrics) : metrics_(metrics) {}

  // One of those who read very much, as long as it lives.
  class Reader {
   public:
    explicit Reader(ScanThrottle& scan_throttle) : scan_throttle_(scan_throttle) {
      ++scan_throttle_.readers_;
    }
    ~Reader() { --scan_throttle_.readers_; }
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    // How long to rest after so much work, of which this reader does so many side by side: all readers
    // together take half of the time at most while anybody produces, and all of it otherwise.
    [[nodiscard]] Nanos rest_after(Nanos work, std::size_t side_by_side);
    // Of readers, this one too.
    [[nodiscard]] std::size_t count() const { return scan_throttle_.readers_; }

   private:
    ScanThrottle& scan_throttle_;
  };

 private:
  [[nodiscard]] bool producers_are_active();

  const obs::Registry* metrics_;
  std::unique_ptr<obs::Histogram> writes_ = std::make_unique<obs::Histogram>();
  std::uint64_t written_ = 0;  // durable writes of the logs, when somebody looked
  Nanos looked_at_ = 0;
  bool produces_ = false;
  std::size_t readers_ = 0;
};

}  // namespace esc::search
