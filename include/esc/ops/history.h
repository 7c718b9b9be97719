// A small time series store for the console's charts. It keeps one value per series and minute for 24 hours,
// in a file that survives restarts. docs/formats/history.md describes the format. It also keeps the last hour
// at a finer step, in memory.
//
// The store holds up to kSeriesMax series, with names of any length. The slot of a series is reused after a
// day without values.
//
// Threading: any thread except a data core, under a mutex. A background thread writes the file, so a stalled
// disk does not block the caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/ops/recent_history.h"

namespace esc::ops {

class History {
 public:
  static constexpr std::int64_t kMinutes = 1440;
  static constexpr std::size_t kSeriesMax = 1024;
  static constexpr std::size_t kMarksMax = 512;
  static constexpr std::int64_t kMinuteMs = 60'000;
  static constexpr std::int64_t kTicksPerMinute = kMinuteMs / RecentHistory::kTickMs;

  // Creates a history that is kept only in memory.
  History();
  // Loads the last 24 hours from the file. A corrupt file, or one in another format, is reset. Fails if the
  // file cannot be opened.
  [[nodiscard]] static Result<std::unique_ptr<History>> open(const std::string& path, WallMs now);
  ~History();
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  struct Number {
    std::string name;
    double value = 0;
  };
  // Stores the values for `minute`, counted from the Unix epoch. A value replaces any earlier value of the
  // same series and minute.
  void record(std::int64_t minute, const std::vector<Number>& numbers);
  // Returns true if this minute has been recorded.
  [[nodiscard]] bool has(std::int64_t minute) const;
  // Returns `count` values of a series, starting at `minute`. Missing values are NaN.
  [[nodiscard]] std::vector<double> read(std::string_view name, std::int64_t minute, std::size_t count) const;

  // These two functions count in ticks (see RecentHistory). Before a series has values for ticks, as after a
  // restart, each tick has the value of its minute.
  void record_recent(std::int64_t tick, const std::vector<Number>& numbers);
  [[nodiscard]] std::vector<double> read_recent(std::string_view name, std::int64_t tick,
                                                std::size_t count) const;

  // An annotation on the charts, such as a leader change. The caller defines the meaning of the fields.
  struct Mark {
    WallMs at = 0;
    std::int32_t kind = 0;
    std::int32_t node = -1;
    std::int32_t before = -1;
    std::int32_t group = -1;
    friend bool operator==(const Mark&, const Mark&) = default;
  };
  void mark(const Mark& mark);
  // Returns the most recent marks (at most kMarksMax), oldest first.
  [[nodiscard]] std::vector<Mark> marks() const;

 private:
  class BackgroundWriter;  // writes the file on the background thread
  struct Row {
    std::int64_t minute = -1;
    std::vector<float> values;  // indexed by series slot
  };

  void read_file(std::string_view bytes, std::int64_t now);
  // Finds or allocates the slot of a series. Returns kSeriesMax if all slots are in use.
  [[nodiscard]] std::size_t place_of(std::uint64_t series, std::int64_t minute);

  mutable std::mutex mutex_;
  RecentHistory recent_;
  std::vector<std::uint64_t> series_;  // the hash of each slot's name, or 0 for a free slot
  std::vector<std::int64_t> last_;     // the latest minute with a value, for each slot
  std::vector<Row> rows_;              // a ring buffer indexed by minute
  std::vector<Mark> marks_;
  std::uint64_t marks_made_ = 0;  // total since the file was created
  std::unique_ptr<BackgroundWriter> scribe_;
};

}  // namespace esc::ops
