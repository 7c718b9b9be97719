// The I/O-free part of log compaction, which determines the records to keep and rewrites their batches. The
// caller makes two passes over a range of batches, in offset order:
//   1. Call note() for each batch from `dirty_from` on, until the key map is full.
//   2. Call clean() for every batch, and collect the output with take().
//
// The offset ranges of the output stay contiguous, as segment readers require. The first batch starts at the
// start of the range, and each batch's lastOffsetDelta is extended to reach the next batch.
//
// Below map_end(), aborted batches and transaction markers are removed, and their keys are ignored. Committed
// batches lose their transactional flag. Clients compare a batch's last offset with the start of an aborted
// range, so they would otherwise skip a batch that was extended into one.
//
// The cleaner is not thread-safe. It holds the key map and buffers for one decompressed batch.
#pragma once

#include <cstdint>
#include <expected>
#include <limits>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/store/partition_log.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"
#include "key_map.h"

namespace esc::store {

struct CleanerSettings {
  Offset from;        // where the range begins
  Offset dirty_from;  // keys are already unique below this offset
  WallMs now_ms = 0;
  std::int64_t delete_retention_ms = 0;
  std::uint64_t map_bytes = 0;
  std::uint64_t keys_max = 0;  // an upper bound of how many keys there can be
  dedup::IdKey hash_key;
  FateOf fate_of{};
  // After this many offsets without a retained record, the cleaner emits a placeholder (a tombstone or an
  // empty batch), because a batch can span at most 2^31 offsets.
  std::int64_t gap_max = std::int64_t{1} << 29;
  std::size_t batch_bytes_max = 1'048'588;  // a batch that grows beyond it is cut in two
};

class BatchCleaner {
 public:
  explicit BatchCleaner(const CleanerSettings& settings)
      : settings_(settings), map_(settings.map_bytes, settings.keys_max) {}

  // Adds the batch's keys to the key map. Returns false if the map is full, which ends the first pass. Fails
  // if the records cannot be decoded, or with busy if the transaction's outcome is unknown.
  [[nodiscard]] std::expected<bool, Errc> note(wire::BatchView batch);
  // Returns the first offset that the key map does not cover. All batches from there on stay, even aborted
  // ones, because snapshots treat them as uncompacted.
  [[nodiscard]] Offset map_end() const { return map_end_; }

  // Removes obsolete records from a batch. `last` is true for the final batch of the range.
  [[nodiscard]] Errc clean(wire::BatchView batch, bool last);
  // Returns the finished batches, concatenated and valid until the next call. A retained batch is finished
  // only when the next retained batch is known or the range ends.
  [[nodiscard]] ByteSpan take();

  // Returns the bytes compressed and decompressed since the last call, weighted by CPU cost.
  [[nodiscard]] std::uint64_t take_effort() { return std::exchange(effort_, 0); }
  [[nodiscard]] std::uint64_t records_kept() const { return records_kept_; }
  [[nodiscard]] std::uint64_t records_removed() const { return records_removed_; }
  // Returns the latest delete horizon of the retained tombstones, or 0 if there are none.
  [[nodiscard]] WallMs tombstones_until() const { return tombstones_until_; }

 private:
  struct Verdict {
    std::size_t kept = 0;
    bool tombstones = false;  // some retained records are tombstones that will expire
  };
  [[nodiscard]] std::expected<ByteView, Errc> records_of(wire::BatchView batch);
  [[nodiscard]] dedup::Id id_of(ByteView key) const { return dedup::siphash128(settings_.hash_key, key); }
  [[nodiscard]] std::expected<Verdict, Errc> evaluate(wire::BatchView batch, ByteView records);
  [[nodiscard]] bool stays(wire::BatchView batch, const wire::Record& record, Verdict& verdict) const;
  [[nodiscard]] Errc rewrite(wire::BatchView batch, ByteView records, const Verdict& verdict);
  [[nodiscard]] Errc rewrite_part(wire::BatchView batch, ByteView records, std::size_t from, std::size_t to,
                                  std::optional<WallMs> horizon);
  [[nodiscard]] Errc leave_mark(wire::BatchView batch, ByteView records);
  void leave_empty(wire::BatchView batch);
  [[nodiscard]] BatchOutcome fate(wire::BatchView batch) const {
    return batch.transactional() && settings_.fate_of ? settings_.fate_of(batch) : BatchOutcome::plain;
  }
  void add(ByteView batch);
  [[nodiscard]] bool any() const { return !pending_.empty(); }

  const CleanerSettings settings_;
  KeyMap map_;
  Offset map_end_{std::numeric_limits<std::int64_t>::max()};
  wire::PlainRecords plain_;           // decompressed records of the current batch
  std::vector<std::byte> rewritten_;   // the retained records
  std::vector<std::byte> compressed_;  // the rewritten batch
  std::vector<std::uint8_t> keep_;
  std::vector<std::int32_t> offsets_;  // offset deltas of the current batch's records
  std::vector<std::byte> pending_;     // the last retained batch, if any
  std::vector<std::byte> ready_;
  bool taken_ = false;
  bool committed_ = false;  // the current batch belongs to a committed transaction
  std::uint64_t effort_ = 0;
  std::uint64_t records_kept_ = 0;
  std::uint64_t records_removed_ = 0;
  WallMs tombstones_until_ = 0;
};

}  // namespace esc::store
