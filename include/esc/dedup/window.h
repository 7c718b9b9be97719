// The deduplication window of one partition, which holds the event ids of recently committed records. An
// event id is a client-supplied key that identifies duplicates. The window is divided by time into slices
// (class Generation). The newest slice is in memory. Older slices are in files and keep only their index in
// memory.
//
// The window's current time and its Limits come from the committed Raft log entries, so every replica has
// identical slices and files. An id expires exactly `window_ms` after the log time at which it was inserted.
// The window never removes an id earlier, so the leader must enforce `bytes_max`.
//
// The window performs no I/O. Lookups get on-disk entries from an EntrySource. The owner writes the data from
// take_unflushed() and deletes the files listed by take_forgotten().
//
// One core owns the window. Each id takes 12 to 24 bytes of index, plus 24 bytes while in the newest slice.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "esc/base/byte_codec.h"
#include "esc/base/result.h"
#include "esc/dedup/generation.h"

namespace esc::dedup {

// The size charged against bytes_max for each id, covering its entry and its index slot.
inline constexpr std::uint64_t kBytesPerId = 40;
inline constexpr std::uint64_t kBytesMin = 1 * kMiB;
// The window is limited because times within one of its slices are stored as 32-bit milliseconds.
inline constexpr std::int64_t kWindowMsMax = std::int64_t{90} * 24 * 3600 * 1000;

struct Limits {
  std::int64_t window_ms = 0;
  std::uint64_t bytes_max = 256 * kMiB;
  bool operator==(const Limits&) const = default;
  [[nodiscard]] std::uint64_t ids_max() const { return bytes_max / kBytesPerId; }
};

// The location of an entry in a slice's file.
struct Place {
  std::uint64_t generation = 0;  // Generation::serial()
  std::uint32_t position = 0;
  auto operator<=>(const Place&) const = default;
};

class EntrySource {
 public:
  virtual ~EntrySource() = default;
  // Returns the entry, valid until the next call. Returns null if it has not been read from disk yet.
  virtual const Entry* read(Place place) = 0;
};

struct Found {
  enum class State : std::uint8_t { absent, duplicate, unknown };
  State state = State::absent;
  Offset original{-1};  // for a duplicate, the offset of the original record
};

class Window {
 public:
  // --- lookup, by a leader ---------------------------------------------------------------------

  void prefetch(Id id) const {
    for (const auto& generation : generations_) generation->prefetch(id);
  }
  // Looks up an id and ignores expired entries. Expiry is evaluated at the log time that a Raft log entry
  // with the timestamp `now` would have (see base/log_time.h). Returns `unknown` if `source` has not yet read
  // a needed entry from disk. The caller then retries later.
  [[nodiscard]] Found find(Id id, WallMs now, const Limits& limits, EntrySource& source) const;
  // Returns the number of ids that would remain after begin(). A slice counts until its newest id expires.
  [[nodiscard]] std::uint64_t ids_at(WallMs now, std::int64_t window_ms) const;
  // Returns the lowest offset of such a slice, or -1 if there is none.
  [[nodiscard]] Offset first_offset_at(WallMs now, std::int64_t window_ms) const;

  // --- commit, on every replica ----------------------------------------------------------------

  // Advances the time and removes expired slices. Call it once per Raft log entry, before inserting its ids.
  void begin(WallMs time, const Limits& limits);
  void prefetch_for_insert(Id id) const {
    if (!generations_.empty()) generations_.back()->prefetch_for_insert(id);
  }
  void insert(Id id, Offset offset);
  // Removes all slices. Called when the partition is deleted.
  void clear();

  // --- state -----------------------------------------------------------------------------------

  [[nodiscard]] bool empty() const { return generations_.empty(); }
  [[nodiscard]] std::uint64_t ids() const { return ids_; }
  [[nodiscard]] std::size_t generations() const { return generations_.size(); }
  [[nodiscard]] std::uint64_t memory_bytes() const;
  [[nodiscard]] std::uint64_t expired() const { return expired_; }  // number of ids removed by window_ms

  // Returns the entries that are not yet in files and marks them as flushed. The caller must make these
  // entries durable before it stores the metadata from save(), which refers to them. Afterward,
  // drop_flushed() frees the entries of all slices except the newest.
  [[nodiscard]] std::vector<Unflushed> take_unflushed();
  void drop_flushed();
  // Returns the serial numbers of the slices removed since the last call.
  [[nodiscard]] std::vector<std::uint64_t> take_forgotten();
  // Returns the serial numbers of the current slices.
  [[nodiscard]] std::vector<std::uint64_t> live() const;

  // Appends the window's metadata, without the ids, to `out`. Call take_unflushed() first.
  void save(std::vector<std::byte>& out) const;
  // Loads saved metadata into an empty window. The caller must then read each file that files() lists and
  // pass its contents to load_entries().
  [[nodiscard]] Status load(ByteView state);
  struct File {
    std::uint64_t generation = 0;
    std::uint32_t entries = 0;
    std::uint32_t crc = 0;
  };
  [[nodiscard]] const std::vector<File>& files() const { return files_; }
  // Loads the next part of a slice's file. `bytes` must hold whole entries.
  void load_entries(std::uint64_t generation, ByteView bytes);
  // Finishes loading a slice. Returns false if its entry count or CRC differs from the saved metadata.
  [[nodiscard]] bool finish_loading(std::uint64_t generation);
  // Returns the files that the saved metadata `state` lists, without loading them. The metadata may come from
  // another node.
  [[nodiscard]] static Result<std::vector<File>> files_of(ByteView state);

 private:
  [[nodiscard]] std::int64_t slice_ms() const;
  [[nodiscard]] std::uint32_t slice_entries_max() const;
  [[nodiscard]] std::span<const std::unique_ptr<Generation>> unexpired(WallMs now,
                                                                       std::int64_t window_ms) const;
  void forget_oldest();
  [[nodiscard]] Generation* find_generation(std::uint64_t serial) const;

  std::vector<std::unique_ptr<Generation>> generations_;  // oldest first; the last is being filled
  Limits limits_;
  WallMs time_ = 0;
  std::uint64_t ids_ = 0;
  std::uint64_t next_serial_ = 1;
  std::uint64_t expired_ = 0;
  std::vector<std::uint64_t> forgotten_;
  // The files that the saved metadata lists. This member is used only during loading.
  std::vector<File> files_;
};

}  // namespace esc::dedup
