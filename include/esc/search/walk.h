// Iterates forward or backward over a topic's records, merging the partitions by timestamp. Within a
// partition, records are returned by offset. Records of open and aborted transactions are included and
// marked.
//
// The walk reads only the partitions that may contain the next record, and buffers only formatted matches. It
// therefore needs little memory even for 100 GB of data. When a search reads only one partition, it
// prefetches, so that disk reads overlap with filtering. Threading: the HTTP server's thread.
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
#include "esc/search/report.h"
#include "esc/search/scan_throttle.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/compression.h"

namespace esc::search {

struct WalkOptions {
  bool newest_first = true;
  std::size_t wanted = 50;                 // the maximum number of records to return
  RecordDisplay look{};                    // how records are formatted
  ScanThrottle::Reader* reader = nullptr;  // must outlive the walk; null for a short, unthrottled walk
  // The maximum size of the buffered matches in bytes. Concurrent searches each use a fraction of it.
  std::size_t held_max = 32 * kMiB;
};

class Walk {
 public:
  using Clock = std::chrono::steady_clock;

  // Covers the offsets [from, to) of each partition. The filter must outlive the walk.
  Walk(Kafka& kafka, const std::string& topic, const async_client::Offsets& from,
       const async_client::Offsets& to, const RecordFilter& filter, WalkOptions options);
  Walk(const Walk&) = delete;
  Walk& operator=(const Walk&) = delete;

  // A matching record, formatted as JSON.
  struct MatchedRecord {
    std::int64_t offset = 0;
    std::int64_t timestamp = -1;
    std::size_t bytes = 0;  // approximate memory use
    Json json;
  };
  // Returns the next matching record, as soon as no partition can have one that precedes it. Returns nullopt
  // if the deadline passes or over() is true.
  [[nodiscard]] Task<Outcome<std::optional<MatchedRecord>>> next(Clock::time_point until);
  // Returns true if the whole range has been read and all matches have been returned.
  [[nodiscard]] bool over() const;
  // Returns the offsets at which a later walk can resume. Pass them as `to` if the walk goes backward, and as
  // `from` if it goes forward.
  [[nodiscard]] async_client::Offsets position() const;

  struct Progress {
    std::int64_t searched = 0;  // records examined
    std::int64_t bytes = 0;     // bytes read
    double share = 1;           // the completed fraction, from 0 to 1
    std::int64_t reached = -1;  // the timestamp that the walk has reached; -1 if unknown
  };
  [[nodiscard]] Progress progress() const;
  [[nodiscard]] const SearchReport& report() const { return report_; }

 private:
  // The state of one partition. The offsets [first, last) are still unread. The walk reads them in chunks
  // (see Part), starting at `first` if it goes forward and at `last` if it goes backward.
  struct Cursor {
    std::int32_t partition = 0;
    std::int64_t first = 0;
    std::int64_t last = 0;
    std::deque<MatchedRecord> found{};  // buffered matches, in the order of delivery
    // The timestamp of the record at the boundary between the examined and the unread offsets, or nullopt
    // before the first read. A forward walk assumes that the partition's unread records are no older than
    // this time. A backward walk assumes that they are no newer.
    std::optional<std::int64_t> edge{};
    std::int64_t part_events = 0;  // the number of offsets in the next Part
    std::int64_t event_bytes = 0;  // the recent average record size
    std::int64_t part_bytes = 0;   // bytes fetched for the current Part
    bool part_begins = false;      // true until the first record of the current Part has been examined
    // True if a backward walk has dropped the oldest matches of the current Part because `found` was full.
    // Their offsets stay in the unread range and are read again later.
    bool let_go = false;
    std::size_t held = 0;  // the size of `found` in bytes

    [[nodiscard]] bool is_read() const { return first >= last; }
  };

  // A chunk of a partition, with the offsets [from, to). Fetch can only read forward, so a backward walk
  // reads each chunk in ascending order and then reverses the matches.
  struct Part {
    std::int64_t from = 0;
    std::int64_t to = 0;
  };
  // A Fetch response for one partition, with the information needed to mark its transactional records.
  struct Read {
    client::Reply<wire::FetchResponse> reply;
    bool is_stable = true;  // true for a read_committed response, which lists the aborted transactions
    // A broker may skip aborted batches at the start of a read_committed response. The walk then fetches them
    // with read_uncommitted and sets this field to the end of the skipped range. batches() returns only the
    // batches before this offset.
    std::optional<std::int64_t> aborted_until{};

    [[nodiscard]] ByteView batches() const;
    [[nodiscard]] const wire::FetchResponse::Partition& told() const {
      return reply->responses[0].partitions[0];
    }
  };
  using Fetched = Outcome<Read>;

  // Returns true if the timestamp `time` precedes `other` in the walk's direction.
  [[nodiscard]] bool comes_first(std::int64_t time, std::int64_t other) const;
  // Returns the cursor whose first buffered match precedes all others, or null if no match is buffered.
  [[nodiscard]] Cursor* cursor_of_next();
  // Returns the partitions whose unread records may precede the first buffered match of `next`. The walk must
  // read them before it returns that match. They are sorted by `edge`, in the walk's direction.
  [[nodiscard]] std::vector<Cursor*> unsure(const Cursor* next);
  // Reads one Part from each of the first few cursors, concurrently.
  [[nodiscard]] Task<Outcome<void>> read_some(std::vector<Cursor*> cursors);
  Task<void> read_part(Cursor& cursor);
  [[nodiscard]] Task<Outcome<void>> read_between(Cursor& cursor, Part part);
  // Returns the Part that begins at offset `edge` in a forward walk, or that ends there in a backward walk.
  [[nodiscard]] Part part_at(const Cursor& cursor, std::int64_t edge) const;
  static void size_next_part(Cursor& cursor, std::int64_t events);
  // Returns the response for the start of `part`, and uses the prefetched response if it matches.
  [[nodiscard]] Task<Fetched> next_reply(const Cursor& cursor, Part part);
  void read_ahead(const Cursor& cursor, Part part);
  // Fetches with read_committed, to learn which transactions were aborted. If the broker omits the records at
  // `offset` because they are aborted or not yet stable, fetches them with read_uncommitted.
  [[nodiscard]] Task<Fetched> fetch(std::int32_t partition, std::int64_t offset, std::int32_t bytes_max);
  // Fetches from the partition's leader. If the partition has no leader, waits for an election.
  [[nodiscard]] Task<Fetched> fetch_as(client::Isolation isolation, std::int32_t partition,
                                       std::int64_t offset, std::int32_t bytes_max);
  [[nodiscard]] Task<Outcome<void>> find_leaders();
  // Adds the batches to the byte counters, and returns the next offset to fetch.
  std::int64_t measure(Cursor& cursor, ByteView batches, Part part);
  // Filters the fetched records. Returns the next offset to examine, which is `part.to` if none is left.
  std::int64_t look_at(Cursor& cursor, const Read& read, Part part);
  // Yields to other coroutines, and pauses as the throttle requires for the work done since `began`.
  Task<void> give_way(const Cursor& cursor, Clock::time_point began);
  // Counts the record as examined, and adds it to `cursor.found` if it matches the filter.
  void keep(Cursor& cursor, const async_client::RecordView& event);
  // Returns true if the partition's buffer is full or has as many matches as the whole walk needs.
  [[nodiscard]] bool has_enough(const Cursor& cursor) const {
    return cursor.found.size() >= options_.wanted || cursor.held >= held_max_;
  }

  Kafka& kafka_;
  const std::string topic_;
  const RecordFilter& filter_;
  const WalkOptions options_;
  SearchReport report_;
  std::vector<Cursor> cursors_;
  // The size limit of each cursor's `found` buffer in bytes. An empty buffer accepts a record of any size.
  std::size_t held_max_ = 0;
  std::int64_t way_ = 0;  // the total number of offsets to read
  std::int64_t searched_ = 0;
  std::int64_t bytes_ = 0;
  std::map<std::int32_t, std::string> leaders_;  // addresses by partition
  std::map<std::int32_t, Part> skipped_;  // by partition: the last range that a read_committed fetch skipped
  wire::PlainRecords plain_;
  async_client::RecordView event_;  // the record that is being examined

  const Cursor* ahead_of_ = nullptr;  // the cursor that `ahead_` prefetches for
  std::int64_t ahead_from_ = 0;       // the offset at which the prefetch starts
  // The running or completed prefetch. It uses the members above, so it must be destroyed before them.
  async::PendingResult<Fetched> ahead_;

  std::size_t reading_ = 0;  // the number of cursors with a read in progress
  std::optional<ApiError> failure_;
  async::Alarm read_;  // wakes read_some() when a cursor has finished its Part
  Tasks readers_;      // declared last, so that the coroutines are destroyed first
};

}  // namespace esc::search
