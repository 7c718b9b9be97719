// Open segment files of one core: opened on demand, kept in least-recently-used order, closed beyond a
// limit. A file that is pinned (an operation is using it) or kept (written since its last sync) is
// never closed.
//
// Threading: one core. Ownership: entries live in segments; slots for open and close in the cache.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/io/disk.h"
#include "esc/store/partition_log.h"
#include "esc/store/resources.h"

namespace esc::store {

inline constexpr std::size_t kDirectoryBytesMax = 1000;
inline constexpr std::size_t kPathBytesMax = 1040;

// Identifies a segment file. The generation lets a rewritten segment coexist with the one that it replaces.
struct SegmentName {
  Offset base;
  std::uint32_t generation = 0;  // omitted from the file name if 0
  auto operator<=>(const SegmentName&) const = default;
};

// Writes `<directory>/<base offset, 20 digits>[.<generation>]<suffix>` and a NUL to `into` (kPathBytesMax).
void format_segment_path(char* into, const std::string& directory, SegmentName name, const char* suffix);
[[nodiscard]] std::string segment_path(const std::string& directory, SegmentName name, const char* suffix);

class FileCache;

struct CachedFile : ListNode<CachedFile> {
  enum class State : std::uint8_t { closed, opening, open, closing };
  CachedFile(const std::string& in_directory, SegmentName file_name, bool around_cache)
      : directory(in_directory), name(file_name), direct(around_cache) {}

  const std::string& directory;  // owned by the partition log, which outlives its segments
  const SegmentName name;
  const bool direct;  // O_DIRECT
  io::FileHandle handle{};
  State state = State::closed;
  bool create = false;   // open with create; cleared when it exists
  bool existed = false;  // creation found an old file with unknown contents and size
  bool kept = false;
  std::uint32_t pins = 0;
  detail::FileWaiter* waiters = nullptr;  // FIFO list of callbacks waiting for the file to open
  detail::FileWaiter* closer = nullptr;   // callback waiting for the file to close
  CachedFile* next_turn = nullptr;        // next file in the queue for a slot
};

class FileCache {
 public:
  FileCache(io::Disk& disk, io::Files* files, const ResourceLimits& limits, ResourceStats& stats);

  // Pins the file and returns true if it is open. Otherwise, returns false, opens it and calls
  // `waiter.ready`, with the file pinned on success.
  [[nodiscard]] bool acquire(CachedFile& file, detail::FileWaiter& waiter);
  void release(CachedFile& file);
  // Sets whether the file has unsynced writes, which exempt it from eviction.
  void keep(CachedFile& file, bool kept);
  // Closes a file that has no pins or waiters. Returns true if it was already closed, and otherwise calls
  // `waiter.ready` later.
  [[nodiscard]] bool close(CachedFile& file, detail::FileWaiter& waiter);
  // Closes the file with a blocking call. Used when its segment is destroyed.
  void forget(CachedFile& file);

 private:
  struct Slot {
    io::DiskOp op{};
    FileCache* cache = nullptr;
    CachedFile* file = nullptr;
    Slot* next = nullptr;
    char path[kPathBytesMax]{};
  };
  void take_turn(CachedFile& file);
  void start(Slot& slot, CachedFile& file);
  void submit_open(Slot& slot, bool exclusive);
  void on_done(Slot& slot);
  void opened(CachedFile& file, Errc error, int os_error);
  void closed(CachedFile& file);
  void trim();

  io::Disk& disk_;
  io::Files* files_;
  std::uint32_t open_files_max_;
  ResourceStats& stats_;
  std::unique_ptr<Slot[]> slots_;
  Slot* free_ = nullptr;
  std::uint32_t slots_busy_ = 0;
  CachedFile* turn_first_ = nullptr;
  CachedFile* turn_last_ = nullptr;
  IntrusiveList<CachedFile> lru_;  // open, unpinned, not kept; the oldest first
};

}  // namespace esc::store
