// Events of a topic in the order of their times, from a place on into the past or towards the end: one
// partition after the other is read where the next event may be, and what the filter takes is kept as it will
// be shown. So a walk over 100 GB holds little. A partition that is read alone is read ahead: the disk works
// while the last read is looked at.
//
// Within a partition the order of the log counts. Events of transactions are given whatever has become of
// them, and say so. Threading: the server's thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "esc/async/alarm.h"
#include "esc/async/pending_result.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/read.h"
#include "esc/base/units.h"
#include "esc/search/names.h"
#include "esc/search/records.h"
#include "esc/search/scan_throttle.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/compression.h"

namespace esc::search {

struct WalkOptions {
  bool newest_first = true;
  std::size_t wanted = 50;                 // events: the walk gives no more
  RecordDisplay look{};                    // how they are shown
  ScanThrottle::Reader* reader = nullptr;  // outlives the walk; null: it is a short one
  std::size_t held_max = 32 * kMiB;        // bytes of events in memory; searches share them
};

class Walk {
 public:
  using Clock = std::chrono::steady_clock;

  // Over events at `from` or behind it, and before `to`. The filter outlives the walk.
  Walk(Kafka& kafka, const std::string& topic, const async_client::Offsets& from,
       const async_client::Offsets& to, const RecordFilter& filter, WalkOptions options);
  Walk(const Walk&) = delete;
  Walk& operator=(const Walk&) = delete;

  struct Sight {
    std::int64_t offset = 0;
    std::int64_t timestamp = -1;
    std::size_t bytes = 0;  // about what it takes in memory
    Json json;
  };
  // The next event, as soon as it is certain that none comes before it. Nothing: the time is up, or over().
  [[nodiscard]] Task<Outcome<std::optional<Sight>>> next(Clock::time_point until);
  // Everything was looked at and given.
  [[nodiscard]] bool over() const;
  // Where another walk of this direction goes on: with events before it, or from it on.
  [[nodiscard]] async_client::Offsets position() const;

  struct Progress {
    std::int64_t searched = 0;  // events
    std::int64_t bytes = 0;     // that were read
    double share = 1;           // of the way
    std::int64_t reached = -1;  // the time of the events that are looked at; -1: not known
  };
  [[nodiscard]] Progress progress() const;

 private:
  // A partition. What is left of it lies from `first` on and before `last`.
  struct Cursor {
    std::int32_t partition = 0;
    std::int64_t first = 0;
    std::int64_t last = 0;
    std::deque<Sight> found{};           // the next one first
    std::optional<std::int64_t> edge{};  // the time next to what is left; nothing: not known yet
    std::int64_t part_events = 0;        // of the next part
    std::int64_t event_bytes = 0;        // of late
    std::int64_t part_bytes = 0;         // of the part that is read
    bool part_begins = false;
    bool let_go = false;   // some of the part, for want of room
    std::size_t held = 0;  // bytes of `found`

    [[nodiscard]] bool is_read() const { return first >= last; }
  };

  // Offsets that are read one after the other.
  struct Part {
    std::int64_t from = 0;
    std::int64_t to = 0;
  };
  struct Read {
    client::Reply<wire::FetchResponse> reply;
    bool is_stable = true;  // no open transaction begins before its batches: aborts are listed
    // If set, the batches before this offset are those that a read_committed fetch has skipped, and the other
    // batches are ignored.
    std::optional<std::int64_t> aborted_until{};

    [[nodiscard]] ByteView batches() const;
    [[nodiscard]] const wire::FetchResponse::Partition& told() const {
      return reply->responses[0].partitions[0];
    }
  };
  using Fetched = Outcome<Read>;

  [[nodiscard]] bool comes_first(std::int64_t time, std::int64_t other) const;
  [[nodiscard]] Cursor* cursor_of_next();
  // Which have to be read before the next event is certain; those that come first are first.
  [[nodiscard]] std::vector<Cursor*> unsure(const Cursor* next);
  [[nodiscard]] Task<Outcome<void>> read_some(std::vector<Cursor*> cursors);
  Task<void> read_part(Cursor& cursor);
  [[nodiscard]] Task<Outcome<void>> read_between(Cursor& cursor, Part part);
  // The part that is next to this offset.
  [[nodiscard]] Part part_at(const Cursor& cursor, std::int64_t edge) const;
  static void size_next_part(Cursor& cursor, std::int64_t events);
  [[nodiscard]] Task<Fetched> next_reply(const Cursor& cursor, Part part);
  void read_ahead(const Cursor& cursor, Part part);
  // Fetches with read_committed, and with read_uncommitted the records which that withholds or skips.
  [[nodiscard]] Task<Fetched> fetch(std::int32_t partition, std::int64_t offset, std::int32_t bytes_max);
  // From whoever leads the partition, which is waited for.
  [[nodiscard]] Task<Fetched> fetch_as(client::Isolation isolation, std::int32_t partition,
                                       std::int64_t offset, std::int32_t bytes_max);
  [[nodiscard]] Task<Outcome<void>> find_leaders();
  // Counts what has come, and returns where to read on.
  std::int64_t measure(Cursor& cursor, ByteView batches, Part part);
  // Returns where to go on; the end of the part: all of it was looked at.
  std::int64_t look_at(Cursor& cursor, const Read& read, Part part);
  // To others who want the server's thread, and for a while to producers, after work since then.
  Task<void> give_way(const Cursor& cursor, Clock::time_point began);
  void keep(Cursor& cursor, const async_client::RecordView& event);
  // As much as the walk gives in all, or as there is room for.
  [[nodiscard]] bool has_enough(const Cursor& cursor) const {
    return cursor.found.size() >= options_.wanted || cursor.held >= held_max_;
  }

  Kafka& kafka_;
  const std::string topic_;
  const RecordFilter& filter_;
  const WalkOptions options_;
  std::vector<Cursor> cursors_;
  std::size_t held_max_ = 0;  // bytes of each lane, but one event in any case
  std::int64_t way_ = 0;      // offsets in all
  std::int64_t searched_ = 0;
  std::int64_t bytes_ = 0;
  std::map<std::int32_t, std::string> leaders_;  // addresses by partition
  std::map<std::int32_t, Part> skipped_;  // by partition: the last range that a read_committed fetch skipped
  wire::PlainRecords plain_;
  async_client::RecordView event_;  // that is looked at

  const Cursor* ahead_of_ = nullptr;  // the lane that is read ahead
  std::int64_t ahead_from_ = 0;
  async::PendingResult<Fetched> ahead_;  // ends before what it uses

  std::size_t reading_ = 0;  // lanes
  std::optional<ApiError> failure_;
  async::Alarm read_;
  Tasks readers_;  // end first
};

}  // namespace esc::search
