// Files that are no part of a log any more. Dropping a segment is logical and instant; its file is removed in
// the background, one at a time, when nobody uses it and no checkpoint names it.
//
// Threading: one core.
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

  // Whoever holds a pointer to a segment says so; until it leaves, the segment stays.
  static void use(Segment& segment) { ++segment.users; }
  void leave(Segment& segment);

  // The last checkpoint may name it.
  void drop(std::unique_ptr<Segment> segment);
  void drop_all(std::vector<std::unique_ptr<Segment>>& segments);
  // No checkpoint names it.
  void drop_unnamed(std::unique_ptr<Segment> segment);
  // What is wholly below the row's start; its last segment only if nothing is to be appended to that.
  void drop_old(SegmentList& row, bool last_too);

  // A checkpoint begins, which names nothing that was dropped before.
  void begin_checkpoint();
  void checkpoint_durable();

  // Files that open() met and the checkpoint does not name. Nobody knows why they are there:
  void leave_alone(SegmentName name) { orphans_.push_back(name); }
  // Beyond the end, of an earlier life, whose replay writes them anew:
  void expect(SegmentName name) { expected_.push_back(name); }
  // Drops those that the log has passed without having used them: it has ended its segments elsewhere than in
  // the earlier life, by rules that it learned with a snapshot.
  void drop_passed(const SegmentList& row);

  // Removes everything that was dropped, and every file that it knows of; `done` afterwards.
  void finish(SyncOp& op);

  [[nodiscard]] bool busy() const { return removing_ != nullptr; }
  [[nodiscard]] bool finishing() const { return finish_ != nullptr; }
  [[nodiscard]] bool awaits_checkpoint() const;
  [[nodiscard]] const std::vector<std::unique_ptr<Segment>>& dropped() const { return dropped_; }

 private:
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
  Segment* removing_ = nullptr;
  io::DiskOp op_{};
  detail::FileWaiter waiter_{};
  std::string path_;
  std::uint64_t punched_bytes_ = 0;
  SyncOp* finish_ = nullptr;
};

}  // namespace esc::store
