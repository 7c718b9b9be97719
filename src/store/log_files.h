// The directory, I/O helpers and error state of one partition log. One core owns it, and it outlives the
// segments.
#pragma once

#include <memory>
#include <string>

#include "esc/store/partition_log.h"
#include "resources.h"
#include "segment.h"

namespace esc::store {

struct LogFiles {
  LogFiles(io::Disk& log_disk, const std::string& log_directory, const Options& log_options,
           CoreResources& core_resources)
      : disk(log_disk), directory(log_directory), options(log_options), resources(core_resources) {}
  LogFiles(const LogFiles&) = delete;
  LogFiles& operator=(const LogFiles&) = delete;
  ~LogFiles() {
    if (indexed) --resources.indexed_logs();
  }

  io::Disk& disk;
  const std::string directory;
  const Options options;
  CoreResources& resources;
  bool directory_exists = false;
  bool directory_dirty = false;      // files were created since it was synced
  bool parent_dirty = false;         // the directory was created
  bool failed = false;               // a write or sync failed: nothing is written any more
  bool indexed = false;              // counted in CoreResources::indexed_logs()
  std::uint32_t generation_max = 0;  // highest generation of any file, including dropped ones
  std::string last_error;

  [[nodiscard]] std::unique_ptr<Segment> new_segment(SegmentName name, std::uint32_t index_entries);
  [[nodiscard]] std::uint32_t index_entries_max(std::uint64_t segment_bytes) const {
    return index_entries_allowed(resources.indexed_logs(), segment_bytes);
  }
  void describe(const Segment& segment, std::uint64_t position, const std::string& what);
  // Records a failed open in `last_error` and returns the error code for the operation.
  [[nodiscard]] Errc open_error(const Segment& segment, Errc error, int os_error, bool for_append);

  // Runs `(self.*Next)()` when the operation is complete.
  template <auto Next, class Self>
  void submit(io::DiskOp& op, Self& self) {
    op.context = &self;
    op.done = [](io::DiskOp& done) { (static_cast<Self*>(done.context)->*Next)(); };
    disk.submit(op);
  }

  // Opens and pins the file, then calls `(self.*Next)(error, os_error)`. The callback runs inside this call
  // if the file is already open. On error, the file is not pinned.
  template <auto Next, class Self>
  void acquire(CachedFile& file, detail::FileWaiter& waiter, Self& self) {
    waiter.context = &self;
    waiter.ready = [](detail::FileWaiter& ready, Errc error, int os_error) {
      (static_cast<Self*>(ready.context)->*Next)(error, os_error);
    };
    if (resources.files().acquire(file, waiter)) (self.*Next)(Errc::ok, 0);
  }
};

}  // namespace esc::store
