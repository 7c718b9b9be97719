// Deletes the files of segments that were dropped from a partition log. Dropping takes effect immediately in
// memory. The files are deleted in the background, one at a time, once no operation uses them and no
// checkpoint references them. All calls run on the partition's core.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "log_files.h"
#include "segment_list.h"

namespace esc::store {

class Remover {
 public:
  explicit Remover(LogFiles& files) : files_(files) {}

  // Pins a segment. It is not deleted until the matching leave().
  static void use(Segment& segment) { ++segment.users; }
  void leave(Segment& segment);

  // Drops a segment that the last checkpoint may reference. Deletion waits for the next checkpoint.
  void drop(std::unique_ptr<Segment> segment);
  void drop_all(std::vector<std::unique_ptr<Segment>>& segments);
  // Drops a segment that no checkpoint references. Deletion may start immediately.
  void drop_unnamed(std::unique_ptr<Segment> segment);
  // Drops the segments entirely below the log start offset, including the active one only if `last_too` is
  // set.
  void drop_old(SegmentList& row, bool last_too);

  // Records the start of a checkpoint, which will not reference the segments dropped so far.
  void begin_checkpoint();
  void checkpoint_durable();

  // Registers an unexplained file that recovery found. It is kept until the partition is deleted.
  void leave_alone(SegmentName name) { orphans_.push_back(name); }
  // Registers a file beyond the checkpointed end, which WAL replay is expected to rewrite.
  void expect(SegmentName name) { expected_.push_back(name); }
  // Drops the expected files that appends have passed without reusing them. This happens when a snapshot
  // changes the roll rules, and with them the segment boundaries.
  void drop_passed(const SegmentList& row);

  // Deletes all dropped and registered files, then calls `op.done`.
  void finish(SyncOp& op);

  [[nodiscard]] bool busy() const { return removal_ != nullptr; }
  [[nodiscard]] bool finishing() const { return finish_ != nullptr; }
  [[nodiscard]] bool awaits_checkpoint() const;
  [[nodiscard]] const std::vector<std::unique_ptr<Segment>>& dropped() const { return dropped_; }

 private:
  // The state of a deletion in progress. It is allocated on demand, because most partitions have none.
  struct Removal {
    Segment* segment = nullptr;
    io::DiskOp op{};
    detail::FileWaiter waiter{};
    std::string path;
    std::uint64_t punched_bytes = 0;
  };

  void next();
  void close();
  void open_to_punch();
  void opened_to_punch();
  void punch();
  void remove_log_file();
  void remove_index_file();
  void removed();
  template <auto Next>
  void submit(io::DiskOp::Kind kind);

  LogFiles& files_;
  std::vector<std::unique_ptr<Segment>> dropped_;
  std::vector<SegmentName> orphans_;
  std::vector<SegmentName> expected_;
  std::unique_ptr<Removal> removal_;
  SyncOp* finish_ = nullptr;
};

}  // namespace esc::store
